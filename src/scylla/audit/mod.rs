//! The safety rules for plans on ScyllaDB. They use none of the planner's conclusions.

mod completion;
mod leader;
mod maintenance;
mod minority;
mod recovery;
pub(super) mod roll;
mod rollout;
mod topology;

use super::{
    instance::Configuration, inventory::Inventory, release::Release, request::PlanRequest,
};
use crate::{observation::NodeName, plan::Plan, stored::journal::Journal};
use k8s_openapi::jiff::SignedDuration;

/// Returns the rules that the plan breaks.
pub(crate) fn audit(
    request: &PlanRequest,
    inventory: &Inventory<'_>,
    before: &Journal,
    plan: &Plan,
) -> Vec<String> {
    let mut violations = topology::audit(request, inventory, before, plan);
    violations.extend(recovery::audit(request, inventory, plan));
    violations.extend(maintenance::audit(request, inventory, before, plan));
    violations
}

/// Whether this very observation shows a fitting configuration, or the platform can read none.
fn would_start(
    inventory: &Inventory<'_>,
    node: &NodeName,
    fits: impl Fn(&Configuration) -> bool,
) -> bool {
    let file = inventory.inspection(node).and_then(|seen| seen.configuration.as_ref());
    !inventory.is_outdated(node, SignedDuration::ZERO)
        && file.is_none_or(|file| file.as_deref().is_ok_and(fits))
}

/// Whether all nodes that answer run the same release, so that no upgrade is unfinished.
fn has_one_release(inventory: &Inventory<'_>) -> bool {
    let releases = || inventory.answers().map(|node| node.facts.version.parse::<Release>().ok());
    releases().min() == releases().max()
}
