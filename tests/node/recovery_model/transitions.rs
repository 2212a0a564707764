//! The possible events in each state and their effects: faults, events of the nodes, and what the
//! operator does.

use crate::recovery_model::{
    group, observation,
    operator::Operator,
    person::{self, Approved},
    requests,
    world::{Bits, Hashed, NODES, Node, NodeIndex, Request, Rule, Setup, World, indexes, others},
};
use group0_core::{io::RecoveryStep, recovery::Mode, upgrade::UpgradeState};
use group0_operator::testing::stored::journal::Journal;
use std::sync::Arc;

/// An event.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Transition {
    /// The nodes in `Setup::lost` become unreachable.
    LoseNodes,
    /// These nodes are reachable again.
    NodesReturn,
    /// A survivor is permanently lost, too.
    LoseSurvivor(NodeIndex),
    /// A person writes this approval.
    Approve(Approved),
    /// The process of a node ends.
    Crash(NodeIndex),
    /// The process of a node starts.
    Start(NodeIndex),
    /// An event in a group.
    Group(group::Transition),
    /// A client changes the schema through gossip, outside group 0. Usually the node is in
    /// recovery.
    ChangeByGossip(NodeIndex),
    /// The operator observes, plans, and stores its intents.
    Reconcile,
    /// The operator carries out the next action of its plan.
    SendNext,
    /// Another operator takes over and continues from the stored journal.
    ReplaceOperator,
    /// A request of a former operator arrives late.
    DeliverLate(Hashed<Request>),
    /// A request reaches this node in the wrong order. This event exists only in tests that
    /// deliberately switch off the rules for the order of requests.
    OutOfOrder(NodeIndex, OutOfOrder),
}

/// The requests that may arrive out of order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum OutOfOrder {
    /// `ResetGroup0`
    Reset,
    /// `LiftFence`
    Lift,
}

/// Whether the event is a fault. A state that only another fault can repair counts as stuck.
pub fn is_fault(setup: &Setup, world: &World, step: &Transition) -> bool {
    match step {
        Transition::LoseNodes
        | Transition::NodesReturn
        | Transition::LoseSurvivor(_)
        | Transition::Crash(_)
        | Transition::ReplaceOperator
        | Transition::DeliverLate(_)
        | Transition::OutOfOrder(..)
        | Transition::ChangeByGossip(_) => true,
        Transition::Approve(approved) => person::is_mistake(setup, world, *approved),
        _ => false,
    }
}

/// All possible next events.
pub fn possible(setup: &Setup, world: &World) -> Vec<Transition> {
    if world.violation.is_some() {
        return Vec::new();
    }
    let mut transitions =
        vec![if world.requests.is_empty() { Transition::Reconcile } else { Transition::SendNext }];
    let remaining = &world.remaining;
    transitions
        .extend((remaining.losses > 0 && !world.is_partitioned).then_some(Transition::LoseNodes));
    transitions
        .extend((remaining.returns > 0 && world.is_partitioned).then_some(Transition::NodesReturn));
    transitions.extend((remaining.operator_changes > 0).then_some(Transition::ReplaceOperator));
    transitions.extend(world.late.iter().cloned().map(Transition::DeliverLate));
    let may_lose = indexes(setup.lost_later & !world.lost_survivors)
        .filter(|_| remaining.later_losses > 0 && world.phase > 0);
    transitions.extend(may_lose.map(Transition::LoseSurvivor));
    transitions.extend(person::possible(setup, world).into_iter().map(Transition::Approve));
    let stays = setup.lost | world.lost_survivors;
    let mut of_groups = Vec::new();
    for (at, node) in world.nodes.iter().enumerate() {
        group::possible(setup, world, at, &mut of_groups);
        transitions
            .extend((!node.is_up() && stays & 1 << at == 0).then_some(Transition::Start(at)));
        transitions.extend(
            (remaining.crashes > 0 && node.is_up() && stays & 1 << at == 0)
                .then_some(Transition::Crash(at)),
        );
        transitions.extend(
            (remaining.gossip_changes > 0 && changes_by_gossip(setup, node, at))
                .then_some(Transition::ChangeByGossip(at)),
        );
        out_of_order(setup, world, at, &mut transitions);
    }
    transitions.extend(of_groups.into_iter().map(Transition::Group));
    transitions
}

/// Whether this node accepts schema changes through gossip. A node accepts them in recovery mode,
/// and also before the first group 0 exists. In the second case, the model sends no changes to a
/// node that is going to be lost, because they would be lost with it.
fn changes_by_gossip(setup: &Setup, node: &Node, at: NodeIndex) -> bool {
    let is_before =
        setup.is_forming && node.is_in_service() && node.upgrade_state == UpgradeState::PreRaft;
    node.mode() == Some(Mode::Yes) || is_before && setup.lost & 1 << at == 0
}

fn out_of_order(setup: &Setup, world: &World, at: NodeIndex, transitions: &mut Vec<Transition>) {
    let is_asked = world.nodes[at].is_up() && world.nodes[at].plan.is_some();
    transitions.extend(
        (is_asked && !setup.enforces(Rule::DeleteOnlyInRecovery))
            .then_some(Transition::OutOfOrder(at, OutOfOrder::Reset)),
    );
    transitions.extend(
        (is_asked && !setup.enforces(Rule::NoWithdrawalAfterReset))
            .then_some(Transition::OutOfOrder(at, OutOfOrder::Lift)),
    );
}

/// The state after an event.
pub fn after(setup: &Setup, operator: &Operator, world: &World, step: &Transition) -> World {
    let mut next = world.clone();
    perform(setup, operator, &mut next, step);
    exchange_messages(setup, &mut next);
    reset_lost_nodes(setup, &mut next);
    next
}

/// Clears the state of a permanently lost node, so that the search has fewer states to explore.
/// Skips a node that could still commit a change and acknowledge it to a client.
fn reset_lost_nodes(setup: &Setup, world: &mut World) {
    let is_over = world.is_partitioned
        && world.remaining.returns == 0
        && setup.lost.is_power_of_two()
        && !setup.is_forming;
    for at in indexes(setup.lost).filter(|_| is_over) {
        let node = &world.nodes[at];
        if node.process.as_ref().is_none_or(|process| process.stored <= node.commit) && node.is_up()
        {
            world.nodes[at] = Arc::new(Node { process: None, group: None, ..Node::new(false) });
        }
    }
}

/// The initial state, before any loss. The operator has reconciled once.
pub fn initial(setup: &Setup, operator: &Operator) -> World {
    let member = |at: NodeIndex| {
        if setup.is_forming {
            Node::of_no_group()
        } else {
            Node::new(setup.is_final & 1 << at != 0)
        }
    };
    let node = |at: NodeIndex| Arc::new(member(at));
    let mut world = World {
        nodes: [0, 1, 2].map(node),
        is_partitioned: false,
        lost_survivors: 0,
        phase: 0,
        person: person::Person::default(),
        journal: observation::journal().into(),
        requests: vec![],
        late: vec![],
        acknowledged: 0,
        held_at_reset: 0,
        remaining: setup.remaining,
        violation: None,
    };
    let leader = NODES - 1;
    world.node_mut(leader).process_mut().leads = !setup.is_forming;
    exchange_messages(setup, &mut world);
    operator.reconcile(setup, &mut world);
    world
}

/// Each node regularly receives messages from all nodes that can reach it.
fn exchange_messages(setup: &Setup, world: &mut World) {
    for at in 0..NODES {
        for from in others(at) {
            let is_new = world.reaches(setup, at, from)
                && world.nodes[at]
                    .process
                    .as_ref()
                    .is_some_and(|process| process.heard[from] != Some(world.phase));
            if is_new {
                let phase = world.phase;
                world.node_mut(at).process_mut().heard[from] = Some(phase);
            }
        }
    }
}

fn perform(setup: &Setup, operator: &Operator, world: &mut World, step: &Transition) {
    match step {
        Transition::LoseNodes => {
            world.remaining.losses -= 1;
            set_partitioned(world, true);
        }
        Transition::NodesReturn => {
            world.remaining.returns -= 1;
            set_partitioned(world, false);
        }
        Transition::LoseSurvivor(at) => {
            world.remaining.later_losses -= 1;
            world.lost_survivors |= 1 << at;
            world.phase += 1;
            requests::crash(world, *at);
        }
        Transition::Approve(approved) => person::approve(setup, world, *approved),
        Transition::Crash(at) => {
            world.remaining.crashes -= 1;
            requests::crash(world, *at);
        }
        Transition::Start(at) => requests::start(world, *at),
        Transition::Group(step) => group::perform(setup, world, *step),
        Transition::ChangeByGossip(at) => change_by_gossip(setup, world, *at),
        Transition::Reconcile => operator.reconcile(setup, world),
        Transition::SendNext => carry_out(setup, world),
        Transition::ReplaceOperator => replace_operator(world),
        Transition::DeliverLate(request) => {
            person::check_approval(setup, world, request);
            world.late.retain(|late| late != request);
            requests::carry_out(setup, world, request);
        }
        Transition::OutOfOrder(at, verb) => {
            let number =
                world.nodes[*at].plan.as_ref().map_or(0, |record| record.stored.plan.number);
            let step = if *verb == OutOfOrder::Reset {
                RecoveryStep::ResetGroup0
            } else {
                RecoveryStep::LiftFence
            };
            requests::recover(setup, world, *at, number, step, None);
        }
    }
}

fn set_partitioned(world: &mut World, is_partitioned: bool) {
    world.is_partitioned = is_partitioned;
    world.phase += 1;
}

/// A client changes the schema of one node through gossip. The change is acknowledged at once. The
/// model does not push the change to other nodes, because a real push may get lost, too.
fn change_by_gossip(setup: &Setup, world: &mut World, at: NodeIndex) {
    let row: Bits = 1
        << (setup.remaining.changes + setup.remaining.gossip_changes
            - world.remaining.gossip_changes);
    world.remaining.gossip_changes -= 1;
    world.node_mut(at).schema |= row;
    world.acknowledged |= row;
}

/// Carries out the next planned action and removes its intent from the journal, because the node
/// has answered.
fn carry_out(setup: &Setup, world: &mut World) {
    let request = world.requests.remove(0);
    person::check_approval(setup, world, &request);
    requests::carry_out(setup, world, &request);
    let mut journal = Journal::clone(&world.journal);
    journal.intents.retain(|intent| intent.action != request.action);
    world.journal = journal.into();
}

/// Another operator takes over with a new epoch.
fn replace_operator(world: &mut World) {
    world.remaining.operator_changes -= 1;
    world.late.extend(std::mem::take(&mut world.requests));
    world.journal =
        Journal { epoch: world.journal.epoch + 1, ..Journal::clone(&world.journal) }.into();
}
