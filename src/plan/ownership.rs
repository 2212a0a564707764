//! Decides when an upgrade takes the StatefulSets of its cluster, and when it gives them up.

use super::{Plan, blocker::Blocker, input::PlanInput};
use crate::{
    crd::Phase,
    observation::{Part, Set},
    stored::journal::Action,
};

/// Returns a blocker for each StatefulSet that another upgrade owns, or that cannot be read.
pub(crate) fn taken<N>(input: &PlanInput<'_, N>) -> Vec<Blocker> {
    let racks = 0..input.spec.cluster_ref.stateful_sets.len();
    racks
        .filter_map(|rack| input.set_of(rack).map_or_else(Some, |set| input.taken_by(set)))
        .collect()
}

/// Returns the actions that record this upgrade as the owner. They precede all other actions.
pub(crate) fn owning<N>(input: &PlanInput<'_, N>) -> Vec<Action> {
    let is_ours =
        |set: &Set| set.owner.as_ref().is_some_and(|owner| owner.uid == input.observed.object.uid);
    let is_free = |set: &Set| set.owner.as_ref().is_none_or(|owner| !owner.exists);
    let sets = input
        .observed
        .sets
        .iter()
        .filter_map(Part::known)
        .filter(|set| !is_ours(set) && is_free(set));
    if input.journal.cancelled_at.is_some() {
        return Vec::new();
    }
    sets.map(|set| Action::Own { set: set.name.clone(), version: set.version }).collect()
}

/// Returns the plan that ends a cancelled run and gives up the ownership of the StatefulSets. A later
/// run starts from the beginning.
pub(crate) fn cancelled<N>(input: &PlanInput<'_, N>) -> Plan {
    let mut plan = input.wait(Phase::Cancelled, vec![Blocker::Cancelled]);
    plan.journal.cancelled_at = plan.journal.cancelled_at.or(Some(input.now));
    let is_ours =
        |set: &&Set| set.owner.as_ref().is_some_and(|owner| owner.uid == input.observed.object.uid);
    let ours = input.observed.sets.iter().filter_map(Part::known).filter(is_ours);
    plan.actions =
        ours.map(|set| Action::Disown { set: set.name.clone(), version: set.version }).collect();
    plan
}
