//! The last tasks of a recovery: those that tidy `scylla.yaml` on servers, the check of the roles, and the
//! deletion of the snapshot.

use super::{context::Context, expiry};
use crate::{
    observation::NodeName,
    scylla::{facts::node::Migration, node::ScyllaNode, supervisor::Supervisor},
    stored::journal::{Action, MaintenanceTask, Mark},
};
use std::collections::BTreeSet;

/// A file whose seeds are all lost gets so many members instead.
const SEEDS_MAX: usize = 3;

/// Returns the next of these tasks. Each is tried once.
pub(super) fn next(context: Context<'_>) -> Option<Action> {
    let (node, task) = tidy_settings(context)
        .or_else(|| check_superuser(context))
        .or_else(|| expiry::deletion(context))?;
    Some(Action::Maintain { node: node.clone(), task })
}

fn servers(context: Context<'_>) -> impl Iterator<Item = (&NodeName, &ScyllaNode)> {
    let input = context.input;
    let nodes = input.inventory.names().filter_map(|name| Some((name, input.node(name)?)));
    nodes.filter(|(_, node)| !node.facts.is_group0_node())
}

/// In pods, the plan itself takes the key out of the shared file, whose seeds are names that stay.
fn tidy_settings(context: Context<'_>) -> Option<(&NodeName, MaintenanceTask)> {
    let state = context.state;
    let led =
        state.led.as_ref().filter(|_| !Supervisor::of(context.inventory()).shares_settings)?;

    let is_open = |name: &NodeName| {
        let node = name.name.clone();
        !state.has(&Mark::Tidied { node: node.clone() }) && !state.has(&Mark::Untidied { node })
    };
    let (name, server) = servers(context).find(|(name, _)| is_open(name))?;

    // A new node may have the address of a lost one.
    let members: BTreeSet<_> = server.facts.members.iter().map(|it| it.peer.to_string()).collect();
    let is_in_use = |address: &String| {
        members.contains(address) || servers(context).any(|(name, _)| name.name == *address)
    };
    let lost = led.fates.values().map(|fate| fate.node.clone());

    let task = MaintenanceTask::TidySettings {
        lost: lost.filter(|address| !is_in_use(address)).collect(),
        seeds: members.iter().take(SEEDS_MAX).cloned().collect(),
    };
    Some((name, task))
}

/// Roles on Raft are on every node, so no loss removes one.
fn check_superuser(context: Context<'_>) -> Option<(&NodeName, MaintenanceTask)> {
    if context.state.has(&Mark::CheckedSuperuser) {
        return None;
    }

    let has_legacy_roles = |node: &ScyllaNode| {
        node.facts.needs_login == Some(true) && node.facts.auth != Migration::Raft
    };
    let (name, _) = servers(context).find(|(_, node)| has_legacy_roles(node))?;
    Some((name, MaintenanceTask::CheckSuperuser { since: context.state.began_at }))
}
