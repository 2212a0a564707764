//! Models the group that the three nodes form before the recovery, with a minimal Raft: elections,
//! replication and commits. Also models how the survivors form a new group.
//!
//! Discovery and the individual steps of the upgrade are simplified here, because `tests/node/model`
//! explores them.

use crate::recovery_model::world::{
    Bits, Entry, FORMER_GROUP, Group, NODES, NodeIndex, Rule, Setup, World, indexes, others,
};
use group0_core::{recovery::Mode, upgrade::UpgradeState};

/// An event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Transition {
    /// The first node is elected with the vote of the second one.
    Elect(NodeIndex, NodeIndex),
    /// The leader appends a client's schema change to its log.
    Propose(NodeIndex),
    /// The second node stores the log of the first one.
    Replicate(NodeIndex, NodeIndex),
    /// The leader commits, applies and acknowledges the entries that a majority has stored.
    Commit(NodeIndex),
    /// While the group is being formed: all nodes are members, and this node refuses schema changes
    /// from now on.
    Synchronize(NodeIndex),
    /// The first node completes its upgrade early, by merging the schema of the second node. The
    /// second node has already completed the upgrade.
    FinishEarly(NodeIndex, NodeIndex),
    /// All members have the same schema, so the node completes the upgrade.
    Finish(NodeIndex),
    /// The node founds a group.
    Found(NodeIndex),
    /// The first node joins the group of the second one.
    Join(NodeIndex, NodeIndex),
    /// The first node pulls the schema of the second one.
    Pull(NodeIndex, NodeIndex),
}

/// The possible next events on this node.
pub fn possible(setup: &Setup, world: &World, at: NodeIndex, transitions: &mut Vec<Transition>) {
    let node = &world.nodes[at];
    let Some(process) = &node.process else { return };
    if is_voter(world, at) {
        let can_reach =
            |other: &NodeIndex| is_voter(world, *other) && world.are_connected(setup, at, *other);
        if process.leads {
            transitions.push(Transition::Commit(at));
            transitions
                .extend(others(at).filter(can_reach).map(|to| Transition::Replicate(at, to)));
            let is_asked = |other: NodeIndex| {
                has_client(world, other) && (other == at || world.are_connected(setup, at, other))
            };
            transitions.extend(
                (world.remaining.changes > 0 && (0..NODES).any(is_asked))
                    .then_some(Transition::Propose(at)),
            );
        } else {
            let votes = |by: &NodeIndex| can_reach(by) && node.last() >= world.nodes[*by].last();
            let has_term = |by: &NodeIndex| node.term.max(world.nodes[*by].term) < setup.terms;
            transitions.extend(
                others(at).filter(votes).filter(has_term).map(|by| Transition::Elect(at, by)),
            );
        }
    }
    if node.is_in_service() && node.upgrade_state != UpgradeState::PostRaft {
        match node.group {
            Some(_) => of_members(setup, world, at, transitions),
            None => of_nodes_without_group(setup, world, at, transitions),
        }
    }
    if process.mode == Mode::Yes {
        let is_inside = |from: &NodeIndex| {
            world.nodes[*from].mode() == Some(Mode::Yes) && world.are_connected(setup, at, *from)
        };
        transitions.extend(others(at).filter(is_inside).map(|from| Transition::Pull(at, from)));
    }
}

fn is_voter(world: &World, at: NodeIndex) -> bool {
    world.nodes[at].group == Some(FORMER_GROUP) && world.nodes[at].takes_part()
}

fn has_client(world: &World, at: NodeIndex) -> bool {
    is_voter(world, at) && world.nodes[at].upgrade_state == UpgradeState::PostRaft
}

/// The members of this group.
fn members(world: &World, group: Group) -> impl Iterator<Item = NodeIndex> {
    (0..NODES)
        .filter(move |other| group == FORMER_GROUP || world.nodes[*other].group == Some(group))
}

fn of_members(setup: &Setup, world: &World, at: NodeIndex, transitions: &mut Vec<Transition>) {
    let node = &world.nodes[at];
    let is_same_group = |other: &NodeIndex| {
        world.nodes[*other].group == node.group && world.are_connected(setup, at, *other)
    };
    let is_final = |other: &NodeIndex| {
        world.nodes[*other].is_in_service()
            && world.nodes[*other].upgrade_state == UpgradeState::PostRaft
    };
    transitions.extend(
        others(at).filter(is_same_group).filter(is_final).map(|of| Transition::FinishEarly(at, of)),
    );
    let group = node.group.expect("a member");
    // Steps 0 and 2 of the upgrade: every host of the ring answers and is in the group.
    let all_are_in = indexes(!node.removed).all(|other| {
        let is_ready = world.nodes[other].is_in_service()
            && world.nodes[other].upgrade_state != UpgradeState::PostRaft;
        other == at || is_same_group(&other) && is_ready
    });
    let schemas_are_equal =
        members(world, group).all(|other| world.nodes[other].schema == node.schema);
    let refuses = |other: NodeIndex| world.nodes[other].upgrade_state == UpgradeState::Synchronize;
    let is_refused = !setup.is_forming || indexes(!node.removed).all(refuses);
    transitions.extend(
        (setup.is_forming && all_are_in && !refuses(at)).then_some(Transition::Synchronize(at)),
    );
    transitions.extend(
        all_are_in.then_some(Transition::Finish(at)).filter(|_| schemas_are_equal && is_refused),
    );
    let can_pull =
        |from: &NodeIndex| is_same_group(from) && world.nodes[*from].schema & !node.schema != 0;
    transitions.extend(
        others(at).filter(|_| all_are_in).filter(can_pull).map(|from| Transition::Pull(at, from)),
    );
}

fn of_nodes_without_group(
    setup: &Setup,
    world: &World,
    at: NodeIndex,
    transitions: &mut Vec<Transition>,
) {
    let node = &world.nodes[at];
    let answers = |other: &NodeIndex| {
        world.nodes[*other].is_in_service() && world.are_connected(setup, at, *other)
    };
    let is_new =
        |other: NodeIndex| answers(&other) && world.nodes[other].group.is_none() && at < other;
    let may_found = indexes(!node.removed).all(|other| other == at || is_new(other));
    transitions.extend(may_found.then_some(Transition::Found(at)));
    let of_a_group = others(at).filter(answers).filter(|other| world.nodes[*other].group.is_some());
    transitions.extend(of_a_group.map(|of| Transition::Join(at, of)));
}

/// Processes an event.
pub fn perform(setup: &Setup, world: &mut World, happens: Transition) {
    match happens {
        Transition::Elect(at, by) => elect(world, at, by),
        Transition::Propose(at) => propose(setup, world, at),
        Transition::Replicate(at, to) => replicate(world, at, to),
        Transition::Commit(at) => commit(world, at),
        Transition::Synchronize(at) => enter_stage(world, at, UpgradeState::Synchronize),
        Transition::FinishEarly(at, of) => finish_early(world, at, of),
        Transition::Finish(at) => finish(world, at),
        Transition::Found(at) => found(setup, world, at),
        Transition::Join(at, of) => join(world, at, of),
        Transition::Pull(at, from) => pull(world, at, from),
    }
}

fn elect(world: &mut World, at: NodeIndex, by: NodeIndex) {
    let term = world.nodes[at].term.max(world.nodes[by].term) + 1;
    for (voter, leads) in [(at, true), (by, false)] {
        let node = world.node_mut(voter);
        node.term = term;
        let process = node.process_mut();
        (process.leads, process.stored) = (leads, 0);
    }
}

fn propose(setup: &Setup, world: &mut World, at: NodeIndex) {
    let row = 1 << (setup.remaining.changes - world.remaining.changes);
    world.remaining.changes -= 1;
    let node = world.node_mut(at);
    node.log.push(Entry { term: node.term, row });
}

/// Copies the leader's log to another node. The leader gets the acknowledgement in the same step,
/// because a late acknowledgement would make no difference.
fn replicate(world: &mut World, at: NodeIndex, to: NodeIndex) {
    let leader = world.nodes[at].clone();
    if world.nodes[to].term > leader.term {
        return;
    }
    let node = world.node_mut(to);
    node.process_mut().leads = false;
    (node.term, node.log) = (leader.term, leader.log.clone());
    node.commit = node.commit.max(leader.commit);
    node.schema |= node.committed();
    world.node_mut(at).process_mut().stored = u8::try_from(leader.log.len()).unwrap();
}

/// Commits and acknowledges the log entries that a majority has stored. Here, a majority is the
/// leader plus one other voter. As in Raft, the last of these entries must be from the leader's own
/// term. Older entries are committed together with it.
fn commit(world: &mut World, at: NodeIndex) {
    let node = world.node_mut(at);
    let stored = node.process.as_ref().map_or(0, |process| process.stored);
    let is_of_term = node
        .log
        .get(usize::from(stored).wrapping_sub(1))
        .is_some_and(|entry| entry.term == node.term);
    if is_of_term && stored > node.commit {
        node.commit = stored;
        let rows = node.committed();
        node.schema |= rows;
        world.acknowledged |= rows;
    }
}

/// Completes the upgrade of a node (`at`) early, because another member (`of`) has already
/// completed the upgrade. The schemas of the two nodes are merged. The result is committed through
/// the group, so every member gets it.
fn finish_early(world: &mut World, at: NodeIndex, of: NodeIndex) {
    let schema: Bits = world.nodes[at].schema | world.nodes[of].schema;
    let group = world.nodes[at].group.expect("a member");
    for member in members(world, group).collect::<Vec<_>>() {
        if world.nodes[member].group == Some(group) {
            world.node_mut(member).schema |= schema;
        }
    }
    finish(world, at);
}

fn finish(world: &mut World, at: NodeIndex) {
    enter_stage(world, at, UpgradeState::PostRaft);
}

fn enter_stage(world: &mut World, at: NodeIndex, upgrade_state: UpgradeState) {
    let node = world.node_mut(at);
    (node.upgrade_state, node.reached) = (upgrade_state, upgrade_state);
}

fn found(setup: &Setup, world: &mut World, at: NodeIndex) {
    let node = &world.nodes[at];
    let reported = indexes(!node.removed)
        .map(|other| world.nodes[other].incarnation)
        .max()
        .unwrap_or_default();
    let planned =
        node.plan.as_ref().map_or(0, |record| u8::try_from(record.stored.plan.number).unwrap());
    let known = if setup.enforces(Rule::IncarnationExceedsPlans) {
        reported.max(planned)
    } else {
        reported
    };
    let incarnation = known + u8::from(setup.enforces(Rule::NewIncarnation));
    let is_former = setup.is_forming && at == 0 && incarnation == FORMER_GROUP.incarnation;
    let number = if is_former { FORMER_GROUP.number } else { u8::try_from(at).unwrap() + 1 };
    enter(world, at, Group { number, incarnation });
}

fn join(world: &mut World, at: NodeIndex, of: NodeIndex) {
    let group = world.nodes[of].group.expect("a member");
    enter(world, at, group);
}

fn enter(world: &mut World, at: NodeIndex, group: Group) {
    let node = world.node_mut(at);
    (node.group, node.incarnation) = (Some(group), node.incarnation.max(group.incarnation));
}

fn pull(world: &mut World, at: NodeIndex, from: NodeIndex) {
    let (schema, generation) = (world.nodes[from].schema, world.nodes[from].generation);
    let node = world.node_mut(at);
    node.schema |= schema;
    if node.mode() == Some(Mode::Yes) {
        node.process_mut().pulled[from] = generation;
    }
}
