//! The safety rules for plans on ScyllaDB. They use none of the planner's conclusions.

mod completion;
mod leader;
pub(super) mod maintenance;
mod minority;
pub(super) mod recovery;
pub(super) mod roll;
mod rollout;
pub(super) mod topology;

use super::node::Observation;
use crate::observation::{Configuration, PodName};
use k8s_openapi::jiff::SignedDuration;

/// Whether this very observation shows a fitting configuration, or the platform can read none.
fn would_start(
    observed: &Observation,
    node: &PodName,
    fits: impl Fn(&Configuration) -> bool,
) -> bool {
    let hosting = &observed.reach.hosting;
    let file = hosting.inspection(node).and_then(|it| it.configuration.as_ref());
    !hosting.is_outdated(node, SignedDuration::ZERO)
        && file.is_none_or(|it| it.as_deref().is_ok_and(fits))
}
