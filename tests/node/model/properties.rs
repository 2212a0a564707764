//! The properties of the model: the invariants, and the states that a search must reach.

use crate::model::{
    search::Search,
    world::{Entry, Node, NodeIndex, Setup, Violation, World, indexes},
};
use group0_core::upgrade::{UpgradeState, UpgradeStep};
use stateright::Property;
use std::sync::Arc;

/// The invariants.
pub fn always() -> Vec<Property<Search>> {
    vec![
        Property::always(
            "S1 no schema change through gossip from synchronize on",
            |_, world: &World| world.violation != Some(Violation::LateGossipDdl),
        ),
        Property::always("S2 no node completes the upgrade too early", |_, world: &World| {
            world.violation != Some(Violation::CompletedTooEarly)
        }),
        Property::always("S3 only one group 0", one_group),
        Property::always("S5 no acknowledged change is lost", no_acknowledged_change_lost),
        Property::always(
            "S6 once a node is final, no node changes the schema through gossip",
            |search: &Search, world: &World| {
                search.setup.has_unlisted || upgrade_states_agree(world)
            },
        ),
        Property::always(
            "S7 in the end all nodes have the same schema, with every acknowledged change",
            final_and_equal,
        ),
        Property::always(
            "a stored recovery stays until a person removes it",
            |_, world: &World| world.violation != Some(Violation::RecoveryOverwritten),
        ),
        Property::always(
            "the goal can be reached from every state",
            |search: &Search, world: &World| !search.is_stuck(world),
        ),
    ]
}

/// States that can be reached. Each setup names those that its search must reach.
pub fn reachable() -> Vec<Property<Search>> {
    vec![
        Property::sometimes("all are final", |search: &Search, world: &World| {
            is_goal(&search.setup, world)
        }),
        Property::sometimes("recovery beside a final node", |_, world: &World| {
            let has =
                |upgrade_state| world.nodes.iter().any(|node| node.upgrade_state == upgrade_state);
            has(UpgradeState::Recovery) && has(UpgradeState::PostRaft)
        }),
        Property::sometimes("missing rows merged", |_, world: &World| {
            world.log.iter().any(|entry| matches!(entry, Entry::Merge(_)))
        }),
        Property::sometimes("command twice in the log", |_, world: &World| {
            let twice =
                |entry: &Entry| world.log.iter().filter(|other| *other == entry).count() > 1;
            world.log.iter().any(|entry| matches!(entry, Entry::Ddl { .. }) && twice(entry))
        }),
        Property::sometimes("rows deferred", |_, world: &World| {
            processes(world).any(|process| process.deferred_rows != 0)
        }),
        Property::sometimes("crash in step 0", |_, world: &World| {
            may_crash_in(world, UpgradeStep::AskPeers)
        }),
        Property::sometimes("crash in step 1", |_, world: &World| {
            may_crash_in(world, UpgradeStep::JoinGroup0)
        }),
        Property::sometimes("crash in step 2", |_, world: &World| {
            may_crash_in(world, UpgradeStep::AwaitPeersInGroup0)
        }),
        Property::sometimes("crash in step 3", |_, world: &World| {
            may_crash_in(world, UpgradeStep::PullSchema)
        }),
        Property::sometimes("crash in step 4", |_, world: &World| {
            may_crash_in(world, UpgradeStep::AskMembers)
        }),
        Property::sometimes("crash in step 6", |_, world: &World| {
            may_crash_in(world, UpgradeStep::AwaitMembers)
        }),
        Property::sometimes("crash in step 7", |_, world: &World| {
            may_crash_in(world, UpgradeStep::SynchronizeSchema)
        }),
        Property::sometimes("crash in the early finish", |_, world: &World| {
            may_crash_in(world, UpgradeStep::EarlyFinish)
        }),
        Property::sometimes("restart in synchronize", restarts_in_synchronize),
        Property::sometimes(
            "recorded when the feature is enabled",
            |search: &Search, world: &World| {
                let is_new = |at: NodeIndex| world.node(at).is_new;
                let knows_one =
                    |node: &Arc<Node>| node.ring.is_enabled && indexes(node.ring.peers).any(is_new);
                search.setup.starts_before_feature && world.nodes.iter().any(knows_one)
            },
        ),
    ]
}

fn processes(world: &World) -> impl Iterator<Item = &crate::model::world::Process> {
    world.nodes.iter().filter_map(|node| node.process.as_ref())
}

/// Whether a node can crash in this step of the upgrade. This is so if a running node is in this
/// step, and the setup allows another crash.
fn may_crash_in(world: &World, step: UpgradeStep) -> bool {
    world.crashes > 0 && processes(world).any(|process| process.upgrade.step() == Some(step))
}

/// Whether a node can restart in `synchronize`. A node that is down can always start again.
fn restarts_in_synchronize(_: &Search, world: &World) -> bool {
    world
        .nodes
        .iter()
        .any(|node| node.upgrade_state == UpgradeState::Synchronize && node.process.is_none())
}

fn one_group(_: &Search, world: &World) -> bool {
    world.violation != Some(Violation::SecondGroup)
        && world.nodes.iter().all(|node| node.group.is_none() || node.group == world.group)
}

fn no_acknowledged_change_lost(_: &Search, world: &World) -> bool {
    let rows = world.nodes.iter().fold(world.logged_rows(), |rows, node| rows | node.schema);
    world.acknowledged & !rows == 0
}

fn upgrade_states_agree(world: &World) -> bool {
    let is_final = |node: &Node| node.upgrade_state == UpgradeState::PostRaft;
    let is_before = |node: &Node| node.upgrade_state == UpgradeState::PreRaft && !node.is_new;
    !(world.nodes.iter().any(|node| is_final(node))
        && world.nodes.iter().any(|node| is_before(node)))
}

/// Checks that at the end of the upgrade all nodes have the same schema, with every acknowledged
/// change. This must hold even while pushed schema rows are still in flight, because a push may get
/// lost.
fn final_and_equal(search: &Search, world: &World) -> bool {
    let remaining_nodes = || remaining_nodes(&search.setup, world).map(|at| world.node(at));
    let equal = remaining_nodes()
        .zip(remaining_nodes().skip(1))
        .all(|(one, other)| one.schema == other.schema);
    !is_goal(&search.setup, world)
        || equal && remaining_nodes().all(|node| world.acknowledged & !node.schema == 0)
}

/// All nodes that are not permanently lost.
fn remaining_nodes<'a>(setup: &'a Setup, world: &'a World) -> impl Iterator<Item = NodeIndex> + 'a {
    setup.indexes().filter(|at| world.is_up(*at) || setup.lost & 1 << at == 0)
}

/// Whether the search has reached its goal: every node is running, has completed the upgrade and
/// has applied the whole log. Permanently lost nodes are ignored.
pub fn is_goal(setup: &Setup, world: &World) -> bool {
    let is_there = |node: &Node| {
        node.process.is_some()
            && node.upgrade_state == UpgradeState::PostRaft
            && node.applied == world.log.len()
    };
    remaining_nodes(setup, world).all(|at| is_there(world.node(at)))
}
