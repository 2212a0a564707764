//! The conditions of the `Group0Upgrade`. Every condition is always present, except
//! `RecoveryPossible`, which only ScyllaDB clusters have. `Ready`, `Reconciling` and `Stalled`
//! follow the kstatus conventions.

use super::{message, with_runbook};
use crate::{
    crd::{Group0UpgradeStatus, Phase},
    observe::{Observation, ObservedNode, Part, PodState, UpgradeState},
    plan::{
        Approval, Blocker, Plan,
        cluster::{self, Quorum},
    },
    readiness::{
        identity::{belongs, main_cluster},
        quorum::among,
    },
};
use k8s_openapi::{
    apimachinery::pkg::apis::meta::v1::{Condition, Time},
    jiff::Timestamp,
};

/// The status of a condition.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ConditionStatus {
    True,
    False,
    Unknown,
}

impl From<bool> for ConditionStatus {
    fn from(value: bool) -> Self {
        if value { Self::True } else { Self::False }
    }
}

/// Returns all conditions of the `Group0Upgrade`. Each condition records the generation of the spec
/// from which it was computed. `kubectl wait` ignores conditions with an older generation.
pub(super) fn all(
    plan: &Plan,
    observed: &Observation,
    before: &Group0UpgradeStatus,
    generation: i64,
    now: Timestamp,
) -> Vec<Condition> {
    let (reason, text) = why(plan);
    let condition = |(kind, value): (&str, ConditionStatus)| {
        let status = status_text(value);
        let old = before.conditions.iter().find(|old| old.type_ == kind && old.status == status);
        Condition {
            type_: kind.into(),
            status: status.into(),
            reason: reason.into(),
            message: text.clone(),
            observed_generation: Some(generation),
            last_transition_time: old.map_or(Time(now), |old| old.last_transition_time.clone()),
        }
    };
    let mut conditions: Vec<_> = values(plan, observed).into_iter().map(condition).collect();
    if let Some((value, reason, text)) = recovery_possible(plan, observed) {
        let condition = condition(("RecoveryPossible", value));
        conditions.push(Condition { reason: reason.into(), message: text, ..condition });
    }
    conditions
}

/// Returns the status, the reason and the message of the condition `RecoveryPossible`. The
/// condition is true if the operator would be able to recover the ScyllaDB cluster from a quorum
/// loss. If the condition is false, the message says what is missing. Returns `None` for a cluster
/// of `group0-node`, whose recovery needs no preparation.
fn recovery_possible(
    plan: &Plan,
    observed: &Observation,
) -> Option<(ConditionStatus, &'static str, String)> {
    let databases: Vec<_> = observed
        .nodes
        .iter()
        .filter_map(|(name, view)| Some((name, view.node.known()?.database.as_ref()?)))
        .collect();
    let missing = databases.iter().find_map(|(name, database)| {
        Some(format!("{name}: {}", database.rehearsal.as_ref()?.missing(&database.facts)?))
    });
    let are_all_checked = databases.len() == observed.nodes.len()
        && databases.iter().all(|(_, database)| database.rehearsal.is_some());
    // If no node answers, only the plan shows that the nodes run ScyllaDB.
    let is_database = !databases.is_empty()
        || plan.journal.database_recovery.is_some()
        || plan.report.blockers.iter().any(|why| matches!(why, Blocker::ClusterNotReady { .. }));
    match missing {
        _ if !is_database => None,
        Some(text) => Some((ConditionStatus::False, "NotPrepared", text)),
        None if are_all_checked && !databases.is_empty() => {
            let text = "a recovery is possible: every node accepts the operator's login, grants \
                        the required permissions and runs a suitable ScyllaDB release";
            Some((ConditionStatus::True, "Prepared", text.into()))
        }
        None => {
            let failure = observed.nodes.iter().find_map(|(name, view)| match &view.node {
                Part::Unknown(why) => Some(format!("{name} cannot be checked: {why}")),
                Part::Known { .. } => None,
            });
            let text = failure.unwrap_or_else(|| "some nodes were not checked yet".into());
            Some((ConditionStatus::Unknown, "NotChecked", text))
        }
    }
}

fn status_text(value: ConditionStatus) -> &'static str {
    match value {
        ConditionStatus::True => "True",
        ConditionStatus::False => "False",
        ConditionStatus::Unknown => "Unknown",
    }
}

/// Returns the reason and the message shared by all conditions except `RecoveryPossible`. Both come
/// from the first blocker or, if nothing blocks the upgrade, from the phase.
fn why(plan: &Plan) -> (&'static str, String) {
    match plan.report.blockers.first() {
        Some(why) => (why.code(), with_runbook(plan, why)),
        None => (phase_reason(plan.report.phase), message(plan)),
    }
}

fn phase_reason(phase: Phase) -> &'static str {
    match phase {
        Phase::Pending => "Pending",
        Phase::Preflight => "Preflight",
        Phase::Rolling => "Rolling",
        Phase::Forming => "Forming",
        Phase::Synchronizing => "Synchronizing",
        Phase::Complete => "Complete",
        Phase::Paused => "Paused",
        Phase::Stalled => "Stalled",
        Phase::Recovering => "Recovering",
        Phase::Cancelling => "Cancelling",
        Phase::Cancelled => "Cancelled",
        Phase::Failed => "Failed",
    }
}

fn values(plan: &Plan, observed: &Observation) -> [(&'static str, ConditionStatus); 15] {
    let phase = plan.report.phase;
    let complete = phase == Phase::Complete;
    let paused = phase == Phase::Paused;
    let is_requested = |blocker: &Blocker| {
        matches!(
            blocker,
            Blocker::Paused
                | Blocker::AwaitingApproval {
                    of: Approval::Run { .. } | Approval::Topology { .. }
                }
                | Blocker::Cancelled
        )
    };
    let stalled = plan.report.stall.is_some()
        || plan.report.blockers.iter().any(|why| why.needs_human() && !is_requested(why));
    let waits = |of: fn(&Blocker) -> bool| plan.report.blockers.iter().any(of);
    let flagged = !observed.nodes.is_empty()
        && observed
            .nodes
            .values()
            .all(|view| view.pod.known().is_some_and(|pod| pod.flag && pod.hold));
    [
        ("Ready", (complete && !stalled && quorum(observed) != ConditionStatus::False).into()),
        ("Reconciling", (!complete && !paused && !stalled && phase != Phase::Cancelled).into()),
        ("Stalled", stalled.into()),
        (
            "PreflightPassed",
            (plan.journal.preflight_passed_at.is_some()
                || plan.journal.point_of_no_return_at.is_some())
            .into(),
        ),
        ("FlagRolledOut", (complete || flagged).into()),
        ("Group0Formed", every(observed, |node| node.group.is_some())),
        ("SchemaSynchronized", every(observed, |node| node.state == Ok(UpgradeState::PostRaft))),
        ("Complete", complete.into()),
        ("AwaitingApproval", waits(|why| matches!(why, Blocker::AwaitingApproval { .. })).into()),
        ("Paused", paused.into()),
        ("QuorumHealthy", quorum(observed)),
        ("RecoveryRequired", (waits(requires_recovery) || is_recovering(plan)).into()),
        ("RecoveryBlocked", waits(blocks_recovery).into()),
        ("Recovering", (phase == Phase::Recovering).into()),
        ("Degraded", degraded(observed).into()),
    ]
}

const fn requires_recovery(blocker: &Blocker) -> bool {
    matches!(
        blocker,
        Blocker::RecoveryRequired { .. }
            | Blocker::RecoveryByHand { .. }
            | Blocker::AwaitingApproval { of: Approval::DatabaseRecovery { .. } }
    )
}

fn blocks_recovery(blocker: &Blocker) -> bool {
    blocker.refuses_recovery() || matches!(blocker, Blocker::RecoveryRefused { .. })
}

/// Whether a recovery is under way that has not restored the group yet.
fn is_recovering(plan: &Plan) -> bool {
    plan.journal.active_recovery().is_some_and(|recovery| recovery.verified_at.is_none())
        || plan.journal.active_database_recovery().is_some()
}

/// Whether this holds for every node. Unknown if there is no node, or if one has no known status.
fn every(observed: &Observation, holds: impl Fn(&ObservedNode) -> bool) -> ConditionStatus {
    if observed.nodes.is_empty() {
        return ConditionStatus::Unknown;
    }
    let known: Option<Vec<bool>> =
        observed.nodes.values().map(|view| view.node.known().map(&holds)).collect();
    known.map_or(ConditionStatus::Unknown, |all| all.into_iter().all(|holds| holds).into())
}

/// Whether a majority of the voters answers and is not in recovery mode. Unknown while no node
/// reports a group.
fn quorum(observed: &Observation) -> ConditionStatus {
    if observed.all_databases().next().is_some() {
        return database_quorum(observed);
    }
    let removed = cluster::removed(observed);
    let nodes = observed.nodes.values().filter_map(|view| view.node.known());
    let members = nodes
        .filter(|node| !removed.contains(&node.host) && node.state != Ok(UpgradeState::Recovery));
    Quorum::among(members)
        .map_or(ConditionStatus::Unknown, |quorum| quorum.is_majority(quorum.answering).into())
}

/// The same for ScyllaDB. A voter that the operator cannot read counts if all nodes see it up.
fn database_quorum(observed: &Observation) -> ConditionStatus {
    let all = || observed.all_databases().map(|database| &database.facts);
    let cluster = main_cluster(all());
    let nodes: Vec<_> = all().filter(|facts| belongs(facts, &cluster)).collect();
    let quorum = among(&nodes, |_| false);
    quorum.map_or(ConditionStatus::Unknown, |quorum| quorum.is_majority().into())
}

fn degraded(observed: &Observation) -> bool {
    observed.nodes.values().any(|view| {
        let is_down = view
            .pod
            .known()
            .is_none_or(|pod| matches!(pod.state, PodState::Down(_) | PodState::Broken(_)));
        is_down || view.node.known().is_none_or(|node| node.ready.is_err())
    })
}
