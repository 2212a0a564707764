//! Models what an operator's requests do to a node. The real state machine of the node decides
//! which actions follow from a request, and this module applies them to the state of the model.

use crate::recovery_model::world::{
    Bits, Node, NodeIndex, Process, Request, Rule, Setup, Violation, World, index_of,
};
use group0_core::{
    io::{RecoveryPlan, RecoveryStep},
    recovery::{self, Mode, Record, View},
    status::PlanState,
    upgrade::UpgradeState,
};
use group0_operator::testing::stored::journal::Action;

/// Starts the process from its durable state.
pub fn start(world: &mut World, at: NodeIndex) {
    let node = world.node_mut(at);
    let mode = if node.upgrade_state == UpgradeState::Recovery { Mode::Yes } else { Mode::No };
    node.generation += 1;
    node.process = Some(Process { mode, ..Process::default() });
}

/// Ends the process.
pub fn crash(world: &mut World, at: NodeIndex) {
    world.node_mut(at).process = None;
}

/// A request arrives. It has no effect if it is refused or the node is unreachable.
pub fn carry_out(setup: &Setup, world: &mut World, request: &Request) {
    let at = request.at();
    let is_away =
        world.is_partitioned && setup.lost & 1 << at != 0 || world.lost_survivors & 1 << at != 0;
    let is_old = request.epoch < world.nodes[at].epoch;
    if is_away || is_old || !world.nodes[at].is_up() {
        return;
    }
    match &request.action {
        Action::ClaimEpoch { .. } => claim(world, at, request.epoch),
        Action::Restart { generation, .. }
            if *generation == u64::from(world.nodes[at].generation) =>
        {
            start(world, at);
        }
        // The model does not cover how an existing group removes lost nodes.
        Action::Restart { .. } | Action::RemoveHost { .. } => {}
        Action::Recover { plan, verb, .. } => {
            recover(setup, world, at, *plan, *verb, request.plan.as_ref());
        }
        other => panic!("not an action of a recovery: {other}"),
    }
}

/// Claims an epoch. The node refuses requests of earlier operators from now on.
fn claim(world: &mut World, at: NodeIndex, epoch: u64) {
    world.node_mut(at).epoch = epoch;
    let is_refused = |request: &Request| request.epoch < epoch && request.at() == at;
    world.late.retain(|request| !is_refused(request));
}

/// Carries out a step of a recovery. All its effects are one transaction.
pub fn recover(
    setup: &Setup,
    world: &mut World,
    at: NodeIndex,
    number: u64,
    step: RecoveryStep,
    plan: Option<&RecoveryPlan>,
) {
    let record = stored_record(setup, world, at);
    let step = |view: &View<'_>| recovery::step(record.as_ref(), view, number, step, plan);
    let Ok(actions) = world.with_view(setup, at, step) else { return };
    for action in actions {
        match action {
            recovery::Action::Enter => enter(world.node_mut(at)),
            recovery::Action::Leave => leave(world.node_mut(at)),
            recovery::Action::ForgetGroup => forget_group(setup, world, at),
            recovery::Action::ForgetHost(host) => world.node_mut(at).removed |= 1 << index_of(host),
            recovery::Action::ApplyLog => apply_log(setup, world.node_mut(at)),
            recovery::Action::PullSchema(source) => {
                pull_from_source(setup, world, at, index_of(source), number);
            }
            recovery::Action::Store(record) => world.node_mut(at).plan = Some(record.into()),
        }
    }
}

/// Returns the recovery plan that a node has stored, as input for the node's state machine. If the
/// rule `NoWithdrawalAfterReset` is switched off, the result hides the fact that the node has
/// deleted its group.
fn stored_record(setup: &Setup, world: &World, at: NodeIndex) -> Option<Record> {
    let record = Record::clone(world.nodes[at].plan.as_ref()?);
    if setup.enforces(Rule::NoWithdrawalAfterReset) {
        return Some(record);
    }
    let mut without_reset = Record { is_reset: false, ..record };
    if without_reset.stored.state == PlanState::Resetting {
        without_reset.stored.state = PlanState::Fenced;
    }
    Some(without_reset)
}

fn enter(node: &mut Node) {
    node.upgrade_state = UpgradeState::Recovery;
    let process = node.process_mut();
    if process.mode == Mode::No {
        process.mode = Mode::Requested;
    }
}

/// Takes a node out of recovery mode, with effect from its next start. If the node has a stored
/// group, it then continues in that group. Otherwise it begins the upgrade again.
fn leave(node: &mut Node) {
    if node.upgrade_state == UpgradeState::Recovery {
        node.upgrade_state = if node.group.is_some() {
            node.reached.min(UpgradeState::Synchronize)
        } else {
            UpgradeState::PreRaft
        };
    }
}

/// Deletes the group of a node. This deletion is the recovery's point of no return. Records a
/// violation if this node is the first to delete the group, and a survivor is still taking part in
/// that group.
fn forget_group(setup: &Setup, world: &mut World, at: NodeIndex) {
    let has_reset =
        |other: NodeIndex| world.nodes[other].plan.as_ref().is_some_and(|record| record.is_reset);
    let survivors = || world.survivors(setup);
    if survivors().any(|other| world.nodes[other].takes_part() && !has_reset(other))
        && !survivors().any(has_reset)
    {
        world.violation = Some(Violation::GroupDeletedWhileInUse);
    }
    let has: Bits = world.nodes[at].schema | world.nodes[at].logged();
    world.held_at_reset |= has;
    let node = world.node_mut(at);
    (node.group, node.reached, node.term, node.commit) = (None, UpgradeState::PreRaft, 0, 0);
    node.log.clear();
}

fn apply_log(setup: &Setup, node: &mut Node) {
    node.schema |=
        if setup.enforces(Rule::ApplyWholeLog) { node.logged() } else { node.committed() };
}

fn pull_from_source(
    setup: &Setup,
    world: &mut World,
    at: NodeIndex,
    source: NodeIndex,
    number: u64,
) {
    if !world.are_connected(setup, at, source) {
        return;
    }
    let of = &world.nodes[source];
    let upgrade_state = if of.is_in_service() { of.upgrade_state } else { UpgradeState::Recovery };
    let schema = of.schema;
    if let Ok(record) =
        recovery::rolled_forward(world.nodes[at].plan.as_deref(), number, upgrade_state)
    {
        let node = world.node_mut(at);
        node.schema |= schema;
        node.plan = Some(record.into());
    }
}
