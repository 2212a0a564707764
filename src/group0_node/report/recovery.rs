//! Describes the lost nodes and their recovery: what is known, what was decided, what would be lost,
//! and which steps follow.

use crate::{
    crd::Run,
    group0_node::node::{Observation, ObservedNode},
    observation::{HostId, NodeName, Part},
    plan::{
        Plan, RECONCILE_EVERY,
        blocker::Blocker,
        effects::{self, Effect},
        report::{RecoveryReport, recovery_id},
    },
    stored::journal::{Donor, Loss, Recovery, Step, UnresponsiveHost, plan_hash},
    text::outline::Section,
};
use k8s_openapi::{apimachinery::pkg::apis::meta::v1::Time, jiff::SignedDuration};
use std::collections::BTreeSet;

/// Describes the present or the last recovery, or one that is refused. `None` if there was none.
pub(super) fn report(plan: &Plan, observed: &Observation) -> Option<RecoveryReport> {
    if let Some(removal) = plan.report.database_recovery.clone() {
        let known = plan.journal.unresponsive.iter().map(|(host, record)| silence(*host, record));
        return Some(RecoveryReport {
            step: removal.step,
            sections: known.map(Section::text).chain(removal.sections).collect(),
            hash: removal.hash,
            ..RecoveryReport::default()
        });
    }

    let is_refused = plan.report.blockers.iter().any(Blocker::refuses_recovery);
    let recovery = plan.journal.recovery.as_ref();
    let present = recovery.filter(|recovery| recovery.is_active() || !is_refused);
    (recovery.is_some() || is_refused).then(|| RecoveryReport {
        step: present.map_or(Step::Freeze, |recovery| recovery.step).name(),
        sections: lines(plan, observed).into_iter().map(Section::text).collect(),
        hash: recovery.map_or_else(String::new, |recovery| plan_hash(&recovery.plan)),
        started_at: recovery.map(|recovery| recovery.frozen_at),
        ended: recovery.and_then(|recovery| ended(&plan.journal.run_id, recovery)),
        ..RecoveryReport::default()
    })
}

/// A recovery that has ended, for history.
fn ended(run_id: &str, recovery: &Recovery) -> Option<Run> {
    let ended_at = recovery.ended_at?;
    let is_withdrawn = recovery.withdrawn.is_some();
    let millis = |duration: SignedDuration| i64::try_from(duration.as_millis()).unwrap_or(i64::MAX);
    Some(Run {
        run_id: recovery_id(run_id, &recovery.plan.number.to_string()),
        started_at: Time(recovery.frozen_at),
        ended_at: Time(ended_at),
        result: if is_withdrawn { "Withdrawn" } else { "Recovered" }.into(),
        unwatched: None,
        approved_by: String::new(),
        overridden: Vec::new(),
        plan_hash: plan_hash(&recovery.plan),
        excluded: recovery.plan.excluded.iter().map(ToString::to_string).collect(),
        schema_changes_off_millis: recovery.outage().map(millis),
        waiting_for_proof_millis: recovery.outage().map(|_| millis(recovery.wait_for_proof())),
    })
}

/// The lines of the report.
fn lines(plan: &Plan, observed: &Observation) -> Vec<String> {
    let unresponsive =
        plan.journal.unresponsive.iter().map(|(host, record)| silence(*host, record));
    let survivors = observed.nodes.iter().filter_map(|(name, view)| match &view.node {
        Part::Known { value, age } => Some(survivor(name, value, *age)),
        Part::Unknown(_) => None,
    });
    let decided =
        plan.journal.active_recovery().map(|recovery| decisions(plan, observed, recovery));
    unresponsive.chain(survivors).chain(decided.unwrap_or_default()).collect()
}

fn named(host: HostId, pod: Option<&NodeName>) -> String {
    match pod {
        Some(pod) => format!("{pod} (host {host})"),
        None => format!("host {host}"),
    }
}

fn silence(host: HostId, record: &UnresponsiveHost) -> String {
    let name = named(host, record.pod.as_ref());
    let evidence = match record.evidence.as_ref().map(|evidence| evidence.loss) {
        Some(Loss::Machine) => "its Kubernetes node is out of service",
        Some(Loss::Volume) => "its volume is gone",
        Some(Loss::NodeDeleted) => "the Kubernetes node of its local volume was deleted",
        None => "Kubernetes shows no proof that it is permanently lost",
    };
    let since = record.since.map_or_else(
        || "is seen up by other nodes".to_owned(),
        |since| format!("has been unresponsive since {since:.0}"),
    );
    format!("known: {name} {since}; {evidence}")
}

fn survivor(name: &NodeName, node: &ObservedNode, age: SignedDuration) -> String {
    let last = node.evidence.last;
    let state = node.state.as_ref().map_or_else(String::as_str, |state| state.name());
    let answers = if age <= RECONCILE_EVERY {
        "answers".to_owned()
    } else {
        format!("last answered {} s ago", age.as_secs())
    };
    format!(
        "known: {name} (host {}) {answers} and is in upgrade state {}; its Raft log ends at term \
         {} index {} and is committed up to index {}",
        node.host, state, last.term, last.index, node.evidence.commit
    )
}

fn decisions(plan: &Plan, observed: &Observation, recovery: &Recovery) -> Vec<String> {
    let name = |host: &HostId| {
        let lost_in = recovery.pods.get(host).and_then(Option::as_ref);
        named(*host, lost_in.or_else(|| plan.journal.pod_of(*host)))
    };
    let hosts = |hosts: &BTreeSet<HostId>| hosts.iter().map(name).collect::<Vec<_>>().join(", ");

    let donor = match recovery.donor {
        None => "once all survivors are in recovery mode, the survivor with the longest Raft log \
                 becomes the source of the schema. Every survivor then merges the source's schema \
                 into its own"
            .into(),
        Some(Donor::Nobody) => {
            "no survivor has a Raft log, so the survivors only exchange their schemas".into()
        }
        Some(Donor::Host(host)) => {
            format!("every survivor adds the schema of {} to its own", name(&host))
        }
    };
    let mut lines = vec![
        format!(
            "recovery plan {}: survivors: {}",
            recovery.plan.number,
            hosts(&recovery.plan.survivors)
        ),
        format!("recovery plan {}: {donor}", recovery.plan.number),
        "would be lost: schema changes that have reached only the lost nodes".into(),
        "expected: each survivor is restarted twice, one at a time; schema changes may fail until \
         the recovery ends"
            .into(),
    ];
    let entries = effects::of_node_plan(recovery).into_iter().map(|effect| {
        let text = match effect {
            Effect::RemoveHost(host) => {
                format!("permanently removed, can never rejoin: {}", name(&host))
            }
            other => other.text(|pod| observed.environment.pvcs_of(pod)),
        };
        format!("recovery plan {}: {text}", recovery.plan.number)
    });
    lines.splice(1..1, entries);

    let to_come = Step::ALL
        .iter()
        .filter(|step| **step >= recovery.step)
        .map(|step| step.name())
        .collect::<Vec<_>>();
    if !to_come.is_empty() {
        lines.push(format!("steps to come: {}", to_come.join(", ")));
    }
    lines
}
