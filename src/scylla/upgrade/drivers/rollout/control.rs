//! Records whether Kubernetes leaves the restarts to the operator. The default of a new object
//! takes effect only then, so that `RollingUpdate` blocks neither a move to Raft nor a drain.

use crate::{
    observation::Part,
    scylla::{input::PlanInput, inventory::Inventory, upgrade::context::Context},
    stored::journal::{Journal, RolloutDefault},
};

pub(crate) fn record_control(inventory: &Inventory<'_>, journal: &mut Journal) {
    let Some(default) = journal.rollout_default else { return };
    let Some(controlled) = controlled_racks(inventory) else { return };

    // A run that has begun keeps its halt and its checks, and reports `RolloutUnguarded`.
    let is_idle =
        journal.completed_at.is_some() || (!journal.rolls_out() && journal.roll.is_none());

    // People also set `OnDelete` to prepare a recovery, which no rollout may disturb.
    let is_working = inventory.answers().count() * 2 > inventory.size()
        && journal.active_database_recovery().is_none();

    journal.rollout_default = Some(if !controlled.contains(&false) && is_working {
        RolloutDefault::Active
    } else if !controlled.contains(&true) && is_idle {
        RolloutDefault::Bypassed
    } else {
        default
    });
}

/// Says for each rack whether the operator controls its restarts. Returns `None` if that is unknown.
fn controlled_racks(inventory: &Inventory<'_>) -> Option<Vec<bool>> {
    let pods = inventory.pods().filter(|pods| !pods.instances.is_empty())?;

    // scylla-operator gives the readiness gate to one pod after the other.
    if inventory.is_managed() {
        return Some(vec![pods.instances.values().any(|pod| pod.is_admitted.is_some())]);
    }

    pods.observed.sets.iter().map(|set| Some(Part::known(set)?.on_delete)).collect()
}

/// Whether the default has just taken effect, and the run has the approval of a plan without restarts.
pub(super) fn outdates_approval(context: Context<'_>) -> bool {
    let PlanInput { request, state, .. } = context.input;

    let is_first_reconcile = state.rollout.is_none() && request.restarts.rollout.enabled.is_none();
    let has_begun = state.run.point_of_no_return_at.is_some() || state.run.roll.is_some();

    is_first_reconcile && request.approves(&state.known.run_id) && !has_begun && !request.is_dry_run
}
