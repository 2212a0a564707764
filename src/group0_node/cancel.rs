//! Cancels a run when `spec.cancel` is set before the point of no return. Removes the Raft flag
//! (`consistent_cluster_management`) from the pod templates. Then recreates each pod that has the
//! flag, one at a time.

use super::{input::PlanInput, restart};
use crate::{
    crd::Phase,
    observation::UpgradeState,
    plan::{Plan, blocker::Blocker},
};

/// Returns the plan for the next step of a cancellation. If the Raft flag is already gone from all
/// pods, returns the plan that ends the run.
pub(super) fn next(input: &PlanInput<'_>) -> Plan {
    if let Some(waiting) = restart::unreadable_pods(input) {
        return input.wait(Phase::Cancelling, waiting);
    }
    if let Some(plan) = restart::templates_first(input, Phase::Cancelling, false) {
        return plan;
    }
    if let Some(plan) = restart::recreate_corrected(input, Phase::Cancelling) {
        return plan;
    }
    match restart::next_pod(input, |_, pod| pod.flag || pod.hold) {
        Some(next) => {
            restart::recreate_gated(input, Phase::Cancelling, next, &[UpgradeState::PreRaft])
        }
        None => cancelled(input),
    }
}

/// Returns the plan that ends the run, and gives up the ownership of the StatefulSets. A later run
/// starts from the beginning.
fn cancelled(input: &PlanInput<'_>) -> Plan {
    let mut plan = input.wait(Phase::Cancelled, vec![Blocker::Cancelled]);
    plan.journal.cancelled_at.get_or_insert(input.now);
    plan.actions = input.racks().disowning();
    plan
}
