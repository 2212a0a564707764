//! Reads from the observation of a reconcile what both an upgrade and a recovery need: the
//! [`answers`] of the nodes, their [`addresses`], and the [`hosts`] in the pods.

pub(super) mod addresses;
pub(crate) mod answers;
pub(super) mod hosts;

use super::{container::CONTAINER, node::PlanInput, procedure::commands::Commands};

/// Returns the writer of commands for this cluster.
pub(super) fn commands(input: &PlanInput<'_>) -> Commands {
    if let Some(settings) = input.observed.reach.hosting.commands.clone() {
        return Commands(settings);
    }

    Commands::in_pods(&input.observed.object.namespace, CONTAINER, &input.spec.cluster_ref)
}
