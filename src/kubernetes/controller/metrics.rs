//! The operator's metrics for Prometheus.

use crate::{
    crd::{Group0Upgrade, Group0UpgradeStatus, HealthStatus, Phase},
    plan::{blocker::Blocker, finding::Severity},
    stored::journal::StallClass,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube::runtime::reflector::ObjectRef;
use prometheus_client::{
    encoding::{EncodeLabelSet, text::encode},
    metrics::{counter::Counter, family::Family, gauge::Gauge},
    registry::Registry,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex, PoisonError},
};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, EncodeLabelSet)]
struct ObjectLabels {
    namespace: String,
    name: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ValueLabels {
    namespace: String,
    name: String,
    value: String,
}

/// All metrics. Clones share their values.
#[derive(Clone, Debug)]
pub struct Metrics {
    registry: Arc<Registry>,
    leads: Gauge,
    phase: Family<ValueLabels, Gauge>,
    nodes: Family<ValueLabels, Gauge>,
    stalled: Family<ValueLabels, Gauge>,
    blocked: Family<ValueLabels, Gauge>,
    /// The reasons why the upgrade has to wait for a person. The metric `stalled` uses these
    /// reasons as label values, in addition to the stall classes.
    stall_reasons: CurrentValues,
    /// The values of the metric `blocked`: the safety checks that forbid a recovery now.
    refusals: CurrentValues,
    health: Health,
    evictions: Family<ValueLabels, Gauge>,
    progress: Family<ObjectLabels, Gauge>,
    reconciles: Family<ObjectLabels, Counter>,
    failures: Family<ObjectLabels, Counter>,
}

impl Default for Metrics {
    fn default() -> Self {
        let mut registry = Registry::with_prefix("group0_operator");
        let leads = Gauge::default();
        let (phase, nodes) = (Family::default(), Family::default());
        let (stalled, blocked) = (Family::default(), Family::default());
        let (progress, reconciles, failures) =
            (Family::default(), Family::default(), Family::default());
        registry.register("leader", "1 if this process is the elected leader", leads.clone());
        registry.register(
            "upgrade_phase",
            "1 for the present phase of the upgrade, 0 for all others",
            phase.clone(),
        );
        registry.register("upgrade_nodes", "Nodes of the cluster by upgrade state", nodes.clone());
        registry.register(
            "upgrade_stalled",
            "1 for the reason why the upgrade is stalled, 0 for all other reasons",
            stalled.clone(),
        );
        registry.register(
            "recovery_blocked",
            "1 for each safety check that forbids a recovery",
            blocked.clone(),
        );
        registry.register(
            "upgrade_last_progress_timestamp_seconds",
            "When the upgrade last made progress",
            progress.clone(),
        );
        let health = Health::default();
        registry.register(
            "health",
            "1 for the present health of the cluster",
            health.status.clone(),
        );
        registry.register(
            "health_problem",
            "1 for each problem of the cluster",
            health.problems.clone(),
        );
        registry.register("health_risk", "1 for each risk of the cluster", health.risks.clone());
        registry.register(
            "voters_may_fail",
            "Voters that may fail before group 0 loses its majority; -1 if it has none",
            health.may_fail.clone(),
        );
        let evictions = Family::default();
        registry.register(
            "eviction_blocked",
            "1 for each pod whose eviction has been refused for long",
            evictions.clone(),
        );
        registry.register("looks", "Reconciles of the Group0Upgrade", reconciles.clone());
        registry.register("look_failures", "Reconciles that failed", failures.clone());
        let (registry, stall_reasons, refusals) =
            (Arc::new(registry), CurrentValues::default(), CurrentValues::default());
        Self {
            registry,
            leads,
            phase,
            nodes,
            stalled,
            blocked,
            stall_reasons,
            refusals,
            health,
            evictions,
            progress,
            reconciles,
            failures,
        }
    }
}

const PHASES: [Phase; 12] = [
    Phase::Pending,
    Phase::Preflight,
    Phase::Rolling,
    Phase::Forming,
    Phase::Synchronizing,
    Phase::Complete,
    Phase::Paused,
    Phase::Stalled,
    Phase::Recovering,
    Phase::Cancelling,
    Phase::Cancelled,
    Phase::Failed,
];
const STATES: [&str; 4] =
    ["recovery", "use_pre_raft_procedures", "synchronize", "use_post_raft_procedures"];

impl Metrics {
    /// All metrics as text.
    pub fn text(&self) -> String {
        let mut text = String::new();
        // Writing into a String cannot fail.
        let _ = encode(&mut text, &self.registry);
        text
    }

    /// Records whether this process is the leader. Also clears the gauges of each `Group0Upgrade`,
    /// because only the current leader reports them. The counters of reconciles are kept.
    pub fn lead(&self, leads: bool) {
        self.leads.set(leads.into());
        for value_labels in [&self.phase, &self.nodes, &self.stalled, &self.blocked]
            .into_iter()
            .chain(self.health.families())
        {
            value_labels.clear();
        }
        self.progress.clear();
        self.health.may_fail.clear();
    }

    /// Records the outcome of a reconcile.
    pub fn reconciled(
        &self,
        object: &ObjectRef<Group0Upgrade>,
        blockers: &[Blocker],
        status: &Group0UpgradeStatus,
    ) {
        let object = labels(object);
        self.reconciles.get_or_create(&object).inc();
        for phase in PHASES {
            self.phase
                .get_or_create(&value_labels(&object, &phase.to_string()))
                .set((phase == status.phase).into());
        }
        for state in STATES {
            let count = status
                .nodes
                .iter()
                .filter(|node| node.upgrade_state.as_deref() == Some(state))
                .count();
            self.nodes
                .get_or_create(&value_labels(&object, state))
                .set(i64::try_from(count).unwrap_or(i64::MAX));
        }
        let stalled = stalled(status);
        for class in StallClass::ALL.iter().map(ToString::to_string) {
            self.stalled
                .get_or_create(&value_labels(&object, &class))
                .set((stalled == Some(&class)).into());
        }
        let unclassed = stalled.filter(|value| StallClass::named(value).is_none());
        self.stall_reasons.replace(
            &self.stalled,
            &object,
            unclassed.map(str::to_owned).into_iter().collect(),
        );
        let refusals = blockers.iter().filter(|blocker| blocker.refuses_recovery());
        let guards = refusals.map(|blocker| blocker.reason().to_owned()).collect();
        self.refusals.replace(&self.blocked, &object, guards);
        self.health.set(&object, status.health.as_ref());
        if let Some(at) = &status.last_progress_at {
            self.progress.get_or_create(&object).set(at.0.as_second());
        }
    }

    /// Records whether the webhook has refused this pod for long. A process that does not lead reports that, too.
    pub fn eviction(&self, [namespace, name, pod]: &[String; 3], is_blocked: bool) {
        let labels = value_labels(&object(namespace, name), pod);
        if is_blocked {
            self.evictions.get_or_create(&labels).set(1);
        } else {
            self.evictions.remove(&labels);
        }
    }

    /// Counts a reconcile that failed.
    pub fn failed(&self, object: &ObjectRef<Group0Upgrade>) {
        self.failures.get_or_create(&labels(object)).inc();
    }

    /// Removes the values of a deleted object.
    pub fn forget(&self, namespace: &str, name: &str) {
        let object = object(namespace, name);
        for phase in PHASES {
            self.phase.remove(&value_labels(&object, &phase.to_string()));
        }
        for state in STATES {
            self.nodes.remove(&value_labels(&object, state));
        }
        for class in StallClass::ALL {
            self.stalled.remove(&value_labels(&object, &class.to_string()));
        }
        self.stall_reasons.replace(&self.stalled, &object, BTreeSet::new());
        self.refusals.replace(&self.blocked, &object, BTreeSet::new());
        self.health.set(&object, None);
        self.progress.remove(&object);
        self.reconciles.remove(&object);
        self.failures.remove(&object);
    }
}

/// The metrics of `status.health`.
#[derive(Clone, Debug, Default)]
struct Health {
    status: Family<ValueLabels, Gauge>,
    problems: Family<ValueLabels, Gauge>,
    risks: Family<ValueLabels, Gauge>,
    /// The values of these three.
    current: [CurrentValues; 3],
    may_fail: Family<ObjectLabels, Gauge>,
}

impl Health {
    const fn families(&self) -> [&Family<ValueLabels, Gauge>; 3] {
        [&self.status, &self.problems, &self.risks]
    }

    fn set(&self, object: &ObjectLabels, health: Option<&HealthStatus>) {
        let codes = |severity: Severity| {
            let findings = health.into_iter().flat_map(|health| &health.findings);
            findings.filter(|it| it.severity == severity.name()).map(|it| it.code.clone()).collect()
        };
        let status = health.map(|health| health.status.clone()).into_iter().collect();
        let values = [status, codes(Severity::Problem), codes(Severity::Risk)];
        for ((family, current), values) in
            self.families().into_iter().zip(&self.current).zip(values)
        {
            current.replace(family, object, values);
        }
        match health.filter(|it| it.status != "unknown" || it.voters_may_fail.is_some()) {
            Some(it) => drop(
                self.may_fail.get_or_create(object).set(it.voters_may_fail.unwrap_or(-1).into()),
            ),
            None => drop(self.may_fail.remove(object)),
        }
    }
}

/// The values of a metric that are exported only while they hold, by object.
#[derive(Clone, Debug, Default)]
struct CurrentValues(Arc<Mutex<BTreeMap<ObjectLabels, BTreeSet<String>>>>);

impl CurrentValues {
    fn replace(
        &self,
        family: &Family<ValueLabels, Gauge>,
        object: &ObjectLabels,
        values: BTreeSet<String>,
    ) {
        let mut told = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let before = told.insert(object.clone(), values.clone()).unwrap_or_default();
        for value in before.difference(&values) {
            family.remove(&value_labels(object, value));
        }
        for value in values {
            family.get_or_create(&value_labels(object, &value)).set(1);
        }
    }
}

/// The value of `upgrade_stalled`: the class of the stall, or the reason of a wait that only a
/// person can end.
fn stalled(status: &Group0UpgradeStatus) -> Option<&str> {
    let is_it = |condition: &&Condition| condition.type_ == "Stalled" && condition.status == "True";
    let reason = || status.conditions.iter().find(is_it).map(|condition| condition.reason.as_str());
    status.stall.as_ref().map(|stall| stall.class.as_str()).or_else(reason)
}

fn labels(object: &ObjectRef<Group0Upgrade>) -> ObjectLabels {
    self::object(object.namespace.as_deref().unwrap_or_default(), &object.name)
}

fn object(namespace: &str, name: &str) -> ObjectLabels {
    ObjectLabels { namespace: namespace.into(), name: name.into() }
}

fn value_labels(object: &ObjectLabels, value: &str) -> ValueLabels {
    ValueLabels {
        namespace: object.namespace.clone(),
        name: object.name.clone(),
        value: value.into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        crd::Stall,
        observation::{HostId, PodName},
    };
    use k8s_openapi::{apimachinery::pkg::apis::meta::v1::Time, jiff::Timestamp};

    fn on(metrics: &Metrics, name: &str) -> Vec<String> {
        let start = format!("group0_operator_{name}{{");
        let is_on = |line: &&str| line.starts_with(&start) && line.ends_with(" 1");
        metrics.text().lines().filter(is_on).map(str::to_owned).collect()
    }

    #[test]
    fn ended_stalls_and_deleted_objects_have_no_metrics() {
        let (metrics, object) = (Metrics::default(), ObjectRef::new("demo").within("ns"));
        let since = Time(Timestamp::UNIX_EPOCH);
        let stall =
            Stall { class: StallClass::NoLeader.to_string(), evidence: "seen".into(), since };
        let mut status =
            Group0UpgradeStatus { stall: Some(stall), ..Group0UpgradeStatus::default() };
        metrics.reconciled(&object, &[], &status);
        assert!(
            matches!(on(&metrics, "upgrade_stalled").as_slice(), [line] if line.contains("NoLeader")),
            "{}",
            metrics.text()
        );
        status.stall = None;
        metrics.reconciled(&object, &[], &status);
        assert_eq!(on(&metrics, "upgrade_stalled"), Vec::<String>::new());
        metrics.forget("ns", "demo");
        assert!(!metrics.text().contains("demo"), "{}", metrics.text());
    }

    #[test]
    fn a_wait_that_needs_a_person_is_exported_by_its_reason() {
        let (metrics, object) = (Metrics::default(), ObjectRef::new("demo").within("ns"));
        let stalled = |status: &str| Condition {
            type_: "Stalled".into(),
            status: status.into(),
            reason: "CanaryFailed".into(),
            message: String::new(),
            observed_generation: None,
            last_transition_time: Time(Timestamp::UNIX_EPOCH),
        };
        let mut status = Group0UpgradeStatus {
            conditions: vec![stalled("True")],
            ..Group0UpgradeStatus::default()
        };
        metrics.reconciled(&object, &[], &status);
        let told = on(&metrics, "upgrade_stalled");
        assert!(
            matches!(told.as_slice(), [line] if line.contains("CanaryFailed")),
            "{}",
            metrics.text()
        );
        status.conditions = vec![stalled("False")];
        metrics.reconciled(&object, &[], &status);
        assert!(!metrics.text().contains("CanaryFailed"), "{}", metrics.text());
    }

    #[test]
    fn a_failing_safety_check_is_exported_until_it_passes() {
        let (metrics, object) = (Metrics::default(), ObjectRef::new("demo").within("ns"));
        let status = Group0UpgradeStatus::default();
        let unproven = |name: &str| Blocker::NotProvenDead {
            host: HostId(uuid::Uuid::from_u128(1)),
            name: name.into(),
            why: String::new(),
        };
        let pod = |ordinal| PodName::new(0, "db", ordinal);
        let foreign = Blocker::ForeignGroup { node: pod(3), other: pod(0) };
        metrics.reconciled(&object, &[unproven("db-1"), unproven("db-2"), foreign], &status);
        assert_eq!(on(&metrics, "recovery_blocked").len(), 2, "{}", metrics.text());
        metrics.reconciled(&object, &[unproven("db-1")], &status);
        let left = on(&metrics, "recovery_blocked");
        assert!(
            matches!(left.as_slice(), [line] if line.contains("NotProvenDead")),
            "{}",
            metrics.text()
        );
        metrics.forget("ns", "demo");
        assert!(!metrics.text().contains("NotProvenDead"), "{}", metrics.text());
    }
}
