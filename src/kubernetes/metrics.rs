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
    collections::BTreeMap,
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
#[derive(Clone, Debug, Default)]
pub struct Metrics {
    leads: Gauge,
    phase: ValueGauge,
    nodes: ValueGauge,
    stalled: ValueGauge,
    blocked: ValueGauge,
    progress: Family<ObjectLabels, Gauge>,
    health: ValueGauge,
    problems: ValueGauge,
    risks: ValueGauge,
    may_fail: Family<ObjectLabels, Gauge>,
    evictions: Family<ValueLabels, Gauge>,
    reconciles: Family<ObjectLabels, Counter>,
    failures: Family<ObjectLabels, Counter>,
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
    /// Returns all metrics as text.
    pub fn text(&self) -> String {
        let mut text = String::new();
        // Writing into a String cannot fail.
        let _ = encode(&mut text, &self.clone().registry());
        text
    }

    fn registry(self) -> Registry {
        let mut registry = Registry::with_prefix("group0_operator");
        registry.register("leader", "1 if this process is the elected leader", self.leads);

        registry.register(
            "upgrade_phase",
            "1 for the present phase of the upgrade, 0 for all others",
            self.phase.family,
        );
        registry.register(
            "upgrade_nodes",
            "Nodes of the cluster by upgrade state",
            self.nodes.family,
        );
        registry.register(
            "upgrade_stalled",
            "1 for the reason why the upgrade is stalled, 0 for all other reasons",
            self.stalled.family,
        );
        registry.register(
            "recovery_blocked",
            "1 for each safety check that forbids a recovery",
            self.blocked.family,
        );
        registry.register(
            "upgrade_last_progress_timestamp_seconds",
            "When the upgrade last made progress",
            self.progress,
        );

        registry.register("health", "1 for the present health of the cluster", self.health.family);
        registry.register(
            "health_problem",
            "1 for each problem of the cluster",
            self.problems.family,
        );
        registry.register("health_risk", "1 for each risk of the cluster", self.risks.family);
        registry.register(
            "voters_may_fail",
            "Voters that may fail before group 0 loses its majority; -1 if it has none",
            self.may_fail,
        );
        registry.register(
            "eviction_blocked",
            "1 for each pod whose eviction has been refused for long",
            self.evictions,
        );

        registry.register("looks", "Reconciles of the Group0Upgrade", self.reconciles);
        registry.register("look_failures", "Reconciles that failed", self.failures);
        registry
    }

    const fn value_gauges(&self) -> [&ValueGauge; 7] {
        let Self { phase, nodes, stalled, blocked, health, problems, risks, .. } = self;
        [phase, nodes, stalled, blocked, health, problems, risks]
    }

    /// Records whether this process is the leader. Also clears the gauges of each `Group0Upgrade`,
    /// because only the current leader reports them. The counters of reconciles are kept.
    pub fn lead(&self, leads: bool) {
        self.leads.set(leads.into());

        for gauge in self.value_gauges() {
            gauge.family.clear();
        }
        self.progress.clear();
        self.may_fail.clear();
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
        if let Some(at) = &status.last_progress_at {
            self.progress.get_or_create(&object).set(at.0.as_second());
        }

        let phases = PHASES.map(|phase| (phase.to_string(), (phase == status.phase).into()));
        self.phase.replace(&object, phases.into());

        let count = |state| {
            let nodes = status.nodes.iter();
            let count = nodes.filter(|node| node.upgrade_state.as_deref() == Some(state)).count();
            i64::try_from(count).unwrap_or(i64::MAX)
        };
        self.nodes.replace(&object, STATES.map(|state| (state.into(), count(state))).into());

        // Each class has a series at all times. The reason of a wait has one only while it holds.
        let mut stalls: Series =
            StallClass::ALL.iter().map(|class| (class.to_string(), 0)).collect();
        stalls.extend(ones(stalled(status)));
        self.stalled.replace(&object, stalls);

        let refusals = blockers.iter().filter(|blocker| blocker.refuses_recovery());
        self.blocked.replace(&object, ones(refusals.map(Blocker::reason)));

        self.set_health(&object, status.health.as_ref());
    }

    fn set_health(&self, object: &ObjectLabels, health: Option<&HealthStatus>) {
        let codes = |severity: Severity| {
            let findings = health.into_iter().flat_map(|health| &health.findings);
            let severe = findings.filter(|finding| finding.severity == severity.name());
            ones(severe.map(|finding| finding.code.as_str()))
        };
        self.health.replace(object, ones(health.map(|health| health.status.as_str())));
        self.problems.replace(object, codes(Severity::Problem));
        self.risks.replace(object, codes(Severity::Risk));

        if let Some(health) = health
            && (health.status != "unknown" || health.voters_may_fail.is_some())
        {
            self.may_fail.get_or_create(object).set(health.voters_may_fail.unwrap_or(-1).into());
        } else {
            self.may_fail.remove(object);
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

        for gauge in self.value_gauges() {
            gauge.replace(&object, Series::new());
        }
        for family in [&self.progress, &self.may_fail] {
            family.remove(&object);
        }
        for family in [&self.reconciles, &self.failures] {
            family.remove(&object);
        }
    }
}

/// The numbers of one object in a gauge, by their label `value`.
type Series = BTreeMap<String, i64>;

fn ones<'a>(values: impl IntoIterator<Item = &'a str>) -> Series {
    values.into_iter().map(|value| (value.to_owned(), 1)).collect()
}

/// A gauge with several series for each object.
#[derive(Clone, Debug, Default)]
struct ValueGauge {
    family: Family<ValueLabels, Gauge>,
    /// A family cannot list its series.
    exported: Arc<Mutex<BTreeMap<ObjectLabels, Series>>>,
}

impl ValueGauge {
    /// Exports these series of the object, and no others.
    fn replace(&self, object: &ObjectLabels, series: Series) {
        let mut exported = self.exported.lock().unwrap_or_else(PoisonError::into_inner);

        let former = exported.remove(object).unwrap_or_default();
        for value in former.keys().filter(|value| !series.contains_key(*value)) {
            self.family.remove(&value_labels(object, value));
        }
        for (value, number) in &series {
            self.family.get_or_create(&value_labels(object, value)).set(*number);
        }

        if !series.is_empty() {
            exported.insert(object.clone(), series);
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
        observation::{HostId, NodeName},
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
        let pod = |ordinal| NodeName::new(0, "db", ordinal);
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
