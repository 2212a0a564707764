//! The properties of the model: the invariants, and the states that a search must reach.

use crate::recovery_model::{
    person::Approved,
    search::Search,
    world::{FORMER_GROUP, Group, NODES, Node, Setup, Violation, World, indexes},
};
use group0_core::{recovery::Record, status::PlanState, upgrade::UpgradeState};
use stateright::Property;
use std::sync::Arc;

/// The invariants.
pub fn always() -> Vec<Property<Search>> {
    vec![
        Property::always("each incarnation has only one group", one_group_per_incarnation),
        Property::always(
            "no survivor deletes its group while another one takes part in it",
            |_, world: &World| world.violation != Some(Violation::GroupDeletedWhileInUse),
        ),
        Property::always("no acknowledged change is lost", no_acknowledged_change_lost),
        Property::always(
            "no node is in a group with a host that it has removed",
            no_removed_member,
        ),
        Property::always(
            "no plan is withdrawn after a group was deleted under it",
            no_withdrawal_after_reset,
        ),
        Property::always("the audit accepts every plan", |_, world: &World| {
            world.violation != Some(Violation::Audit)
        }),
        Property::always(
            "no request belongs to a plan that was never approved",
            |_, world: &World| world.violation != Some(Violation::Unapproved),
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
        Property::sometimes("recovered", |search: &Search, world: &World| {
            is_goal(&search.setup, world) && is_recovered(world)
        }),
        Property::sometimes(
            "the plan is withdrawn and all nodes are back",
            |search: &Search, world: &World| {
                let is_withdrawn = world
                    .journal
                    .recovery
                    .as_ref()
                    .is_some_and(|recovery| recovery.withdrawn.is_some());
                is_goal(&search.setup, world) && is_withdrawn && !world.is_partitioned
            },
        ),
        Property::sometimes("a removed node is back", |search: &Search, world: &World| {
            is_goal(&search.setup, world) && is_recovered(world) && !world.is_partitioned
        }),
        Property::sometimes("two recovery plans", |_, world: &World| {
            world
                .journal
                .recovery
                .as_ref()
                .is_some_and(|recovery| recovery.plan.number > 1 && recovery.ended_at.is_some())
        }),
        Property::sometimes("only some survivors are fenced", |search: &Search, world: &World| {
            let is_fenced = |record: &Record| record.stored.state == PlanState::Fenced;
            let survivors =
                || world.survivors(&search.setup).map(|at| world.nodes[at].plan.as_deref());
            survivors().any(|plan| plan.is_some_and(is_fenced))
                && survivors().any(|plan| !plan.is_some_and(is_fenced))
        }),
        Property::sometimes(
            "an acknowledged change is only in a log",
            |search: &Search, world: &World| {
                let has = |at: usize| world.nodes[at].schema & world.acknowledged != 0;
                let may_have = |at: usize| world.nodes[at].logged() & world.acknowledged != 0;
                let survivors = || world.survivors(&search.setup);
                world.is_partitioned && !survivors().any(has) && survivors().any(may_have)
            },
        ),
        Property::sometimes("an invalid hash is approved", |_, world: &World| {
            world.journal.recovery.is_some() && world.person.approved == Approved::InvalidHash
        }),
        Property::sometimes("the hash of an earlier plan is approved", |_, world: &World| {
            world.person.hashes.len() == 2 && world.person.approved == Approved::Plan(0)
        }),
        Property::sometimes("the source of the schema is lost", |_, world: &World| {
            world.journal.recovery.as_ref().is_some_and(|recovery| recovery.needs_human)
        }),
        Property::sometimes(
            "a node is lost before group 0 exists",
            |search: &Search, world: &World| {
                let has_none =
                    |at: usize| world.nodes[at].group.is_none() && world.nodes[at].removed == 0;
                world.is_partitioned && (0..NODES).all(has_none) && search.setup.is_forming
            },
        ),
        Property::sometimes("only lost nodes know the group", |search: &Search, world: &World| {
            let knows = |at: usize| {
                world.nodes[at].group == Some(FORMER_GROUP) || world.nodes[at].removed != 0
            };
            world.is_partitioned
                && indexes(search.setup.lost).all(knows)
                && !world.survivors(&search.setup).any(knows)
        }),
        Property::sometimes("a request of an earlier operator is pending", |_, world: &World| {
            let newest = world.nodes.iter().map(|node| node.epoch).max();
            world.late.iter().any(|request| Some(request.epoch) < newest)
        }),
    ]
}

fn is_recovered(world: &World) -> bool {
    world.nodes.iter().any(|node| node.group.is_some_and(|group| group != FORMER_GROUP))
}

fn one_group_per_incarnation(_: &Search, world: &World) -> bool {
    let groups = || world.nodes.iter().filter_map(|node| node.group);
    let differ = |a: Group, b: Group| a.number == b.number || a.incarnation != b.incarnation;
    groups().all(|a| groups().all(|b| differ(a, b)))
}

/// Checks that no acknowledged schema change is missing at the end of a recovery. If a majority was
/// lost, the check covers only the changes that a survivor had. If the former group continues
/// without a recovery, it is enough that at least one node's log contains the change.
fn no_acknowledged_change_lost(search: &Search, world: &World) -> bool {
    let setup = &search.setup;
    let required = if world.loses_a_minority(setup) {
        world.acknowledged
    } else {
        world.acknowledged & world.held_at_reset
    };
    let has = |node: &Arc<Node>| required & !node.schema == 0;
    let had =
        remaining_nodes(setup, world).fold(0, |rows, node| rows | node.schema | node.logged());
    let is_there = if is_recovered(world) {
        remaining_nodes(setup, world).all(has)
    } else {
        required & !had == 0
    };
    !is_goal(setup, world) || is_there
}

fn no_removed_member(_: &Search, world: &World) -> bool {
    world.nodes.iter().all(|node| {
        let is_in = |of: usize| node.group.is_some() && world.nodes[of].group == node.group;
        indexes(node.removed).all(|removed| !is_in(removed))
    })
}

/// Checks that a recovery plan is not withdrawn once a survivor has deleted its group under this
/// plan. Groups that were deleted under an earlier plan do not prevent the withdrawal.
fn no_withdrawal_after_reset(_: &Search, world: &World) -> bool {
    let records = || world.nodes.iter().filter_map(|node| node.plan.as_deref());
    let in_journal = world
        .journal
        .recovery
        .as_ref()
        .is_some_and(|it| it.withdrawn.is_some() && it.reset_at.is_some());
    let is_of =
        |plan: &Record, record: &Record| record.stored.plan.number == plan.stored.plan.number;
    let is_withdrawn = |record: &Record| record.stored.state == PlanState::Withdrawn;
    let has_reset =
        |record: &Record| matches!(record.stored.state, PlanState::Resetting | PlanState::Done);
    let withdrawn_and_reset = |plan: &Record| {
        is_withdrawn(plan) && records().any(|record| is_of(plan, record) && has_reset(record))
    };
    !(in_journal
        || records()
            .any(|record| is_withdrawn(record) && record.is_reset || withdrawn_and_reset(record)))
}

/// The nodes that are not lost, or have come back before the group was replaced.
fn remaining_nodes<'a>(setup: &'a Setup, world: &'a World) -> impl Iterator<Item = &'a Arc<Node>> {
    let is_back = !world.is_partitioned && !is_recovered(world);
    let lost = world.lost_survivors | if is_back { 0 } else { setup.lost };
    indexes(!lost).map(|at| &world.nodes[at])
}

/// Whether the search has reached its goal. All remaining nodes must have completed the upgrade and
/// be in one group. This group must have a quorum, and no recovery may be in progress.
pub fn is_goal(setup: &Setup, world: &World) -> bool {
    let nodes = || remaining_nodes(setup, world);
    let is_open =
        |record: &Record| !matches!(record.stored.state, PlanState::Done | PlanState::Withdrawn);
    let is_over =
        world.journal.recovery.as_ref().is_none_or(|recovery| recovery.ended_at.is_some());
    let is_final = nodes().all(|node| {
        node.is_in_service() && node.upgrade_state == UpgradeState::PostRaft && node.group.is_some()
    });
    let is_closed = nodes().all(|node| !node.plan.as_deref().is_some_and(is_open));
    let is_one = nodes().zip(nodes().skip(1)).all(|(one, other)| one.group == other.group);
    let has_majority = if is_recovered(world) {
        nodes().all(|node| node.removed & world.lost_survivors == world.lost_survivors)
    } else {
        !world.is_partitioned || world.loses_a_minority(setup)
    };
    world.requests.is_empty() && is_over && is_final && is_closed && is_one && has_majority
}
