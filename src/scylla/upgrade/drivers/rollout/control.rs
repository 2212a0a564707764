//! Records whether Kubernetes leaves the restarts to the operator. The default of a new object
//! takes effect only then, so that `RollingUpdate` blocks neither a move to Raft nor a drain.

use crate::{
    observation::Part,
    scylla::{node::Observation, upgrade::context::Context},
    stored::journal::{Journal, RolloutDefault},
};

pub(crate) fn record_control(observed: &Observation, journal: &mut Journal) {
    let Some(default) = journal.rollout_default else { return };
    let Some(controlled) = controlled_racks(observed) else { return };

    // A run that has begun keeps its halt and its checks, and reports `RolloutUnguarded`.
    let is_idle =
        journal.completed_at.is_some() || (!journal.rolls_out() && journal.roll.is_none());

    // People also set `OnDelete` to prepare a recovery, which no rollout may disturb.
    let is_working = observed.answers().count() * 2 > observed.nodes.len()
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
fn controlled_racks(observed: &Observation) -> Option<Vec<bool>> {
    let homes = &observed.reach.hosting.homes;
    if homes.is_empty() {
        return None;
    }

    // scylla-operator gives the readiness gate to one pod after the other.
    if homes.values().any(|home| home.is_managed) {
        return Some(vec![homes.values().any(|home| home.is_admitted.is_some())]);
    }

    observed.sets.iter().map(|set| Some(Part::known(set)?.on_delete)).collect()
}

/// Whether the default has just taken effect, and the run has the approval of a plan without restarts.
pub(super) fn outdates_approval(context: Context<'_>) -> bool {
    let (spec, journal) = (context.input.spec, context.input.journal);

    let is_first_reconcile = journal.rollout.is_none() && spec.rollout_choice().is_none();
    let has_begun = journal.point_of_no_return_at.is_some() || journal.roll.is_some();
    let is_approved = spec.approved_run_id.as_ref() == Some(&journal.run_id);

    is_first_reconcile && is_approved && !has_begun && !spec.dry_run
}
