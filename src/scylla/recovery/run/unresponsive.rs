//! Tells a survivor that is down from one that has only missed some readings. Only the first needs a person.

use super::context::Context;
use crate::{
    observation::{HostId, NodeName},
    plan::finding::RefusalCode,
    scylla::recovery::refusal::RecoveryReason,
    text::listed,
};
use k8s_openapi::jiff::SignedDuration;

/// A host counts as down once it has neither answered nor been seen up for this time. A peer that has just
/// started sees all others down for some seconds.
const DOWN_AFTER: SignedDuration = SignedDuration::from_mins(1);

pub(super) fn is_down(Context { input, .. }: Context<'_>, host: HostId) -> bool {
    let since = input.state.known.unresponsive.get(&host);
    since.is_some_and(|since| input.now.duration_since(*since) >= DOWN_AFTER)
}

/// Whether a member is down that the recovery has not given up.
pub(super) fn has_further_loss(context: Context<'_>) -> bool {
    let mut hosts = context.input.state.known.unresponsive.keys();
    hosts.any(|host| !context.state.lost.contains(host) && is_down(context, *host))
}

/// Describes the wait for these unresponsive survivors, none of which is down.
pub(super) fn awaited(context: Context<'_>, nodes: &[&NodeName]) -> String {
    let input = context.input;
    let names: Vec<_> = nodes.iter().map(|node| &node.name).collect();
    let error = nodes.iter().find_map(|node| input.fresh(input.inventory.answer(node)?).err());

    format!(
        "await an answer of {}{}. That node is not lost. If it lasts, check the load of that node, \
         and the network path to it",
        listed(&names),
        error.map_or_default(|error| format!(" ({error})"))
    )
}

/// Returns the wait that takes the place of these refusals, if missed readings explain them all.
pub(super) fn instead_of(context: Context<'_>, refusals: &[RecoveryReason]) -> Option<String> {
    let inventory = context.input.inventory;
    let is_missed =
        |node: &&NodeName| context.is_unresponsive(node) && context.surviving_host(node).is_some();
    let missed: Vec<_> = inventory.names().filter(is_missed).collect();

    let is_of_unresponsive_node = |refusal: &RecoveryReason| {
        matches!(
            refusal.code,
            RefusalCode::NoSurvivor
                | RefusalCode::SurvivorStarting
                | RefusalCode::SurvivorUnreadable
        )
    };
    // No wait ends a refused login.
    let passes = !missed.is_empty()
        && refusals.iter().all(is_of_unresponsive_node)
        && !missed.iter().any(|node| inventory.refuses(node))
        && !has_further_loss(context);

    passes.then(|| awaited(context, &missed))
}
