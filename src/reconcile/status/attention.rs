//! Says whether a ScyllaDB cluster needs a person.

use crate::{
    crd::{HealthStatus, Phase},
    plan::{
        Plan,
        blocker::Blocker,
        finding::{Code, FindingSummary, Severity},
        report::{ClusterReport, NodeReport},
    },
};

fn has(health: &HealthStatus, code: Code) -> bool {
    health.findings.iter().any(|it| is_covered(&it.code, code))
}

/// Whether this is the name of that code, or of one in its group.
fn is_covered(name: &str, code: Code) -> bool {
    Code::ALL.iter().any(|exact| exact.name() == name && code.covers(*exact))
}

fn has_problem(health: &HealthStatus) -> bool {
    health.findings.iter().any(|it| it.severity == Severity::Problem.name())
}

/// Whether a finding usually ends without a person.
pub(super) fn passes(plan: &Plan, finding: &FindingSummary) -> bool {
    let health = plan.report.health.as_ref().filter(|it| !has_problem(it));
    match finding.code {
        Code::NoAnswer => health.is_some_and(|it| has(it, Code::NodeRestarting)),
        Code::NotSeenUp => health.is_some(),
        other => other.is_transient(),
    }
}

/// Whether the object only watches the cluster. The obstacles of the move then need nobody.
pub(super) fn only_watches(plan: &Plan) -> bool {
    plan.report.health.is_some() && plan.report.blockers.contains(&Blocker::DryRun)
}

/// Whether the cluster is broken in a way that no wait ends.
pub(super) fn is_broken(plan: &Plan, cluster: &ClusterReport) -> bool {
    let Some(health) = &plan.report.health else { return false };
    let lacks_sets = cluster.nodes.is_empty()
        && plan.report.blockers.iter().any(|it| matches!(it, Blocker::SetUnknown { .. }));
    let is_left_alone = only_watches(plan)
        || plan.report.blockers.iter().any(|it| is_covered(it.reason(), Code::BadConfiguration));
    lacks_sets
        || plan.report.phase == Phase::Failed
        || (is_left_alone && has(health, Code::BadConfiguration))
        || (only_watches(plan) && (has_problem(health) || has(health, Code::AccessRefused)))
}

/// Whether the present wait ends only if a person acts.
pub(super) fn waits_for_person(plan: &Plan) -> bool {
    let lasts = |why: &Blocker| {
        why.needs_human()
            || matches!(why, Blocker::ClusterNotReady { finding } if !passes(plan, finding))
    };
    !only_watches(plan) && plan.report.blockers.iter().any(lasts)
}

/// Whether all nodes serve and see each other. The peers of a dead node see it up for 20 s, so their word is not enough.
pub(super) fn is_whole(plan: &Plan, cluster: &ClusterReport) -> bool {
    let see_all = cluster
        .nodes
        .values()
        .all(|it| it.answer.as_ref().is_some_and(|it| it.does_not_see.is_empty()));

    let is_well = match &plan.report.health {
        Some(health) => see_all && !has_problem(health),
        // Each member of `group0-node` votes, so a new one is not done before it does.
        None => cluster.nodes.values().all(is_voter),
    };
    is_well && !cluster.is_degraded
}

fn is_voter(node: &NodeReport) -> bool {
    node.answer.iter().flat_map(|answer| &answer.raft).any(|raft| raft.voter)
}
