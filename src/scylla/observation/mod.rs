//! Reads from the inventory what both an upgrade and a recovery need: the
//! [`answers`] of the nodes, their [`addresses`], and the [`hosts`] in the pods.

pub(super) mod addresses;
pub(crate) mod answers;
mod container;
pub(super) mod hosts;

use super::{input::PlanInput, procedure::commands::Commands};

/// Returns the writer of commands for this cluster.
pub(super) fn commands(input: &PlanInput<'_>) -> Commands {
    Commands(input.inventory.commands().clone())
}
