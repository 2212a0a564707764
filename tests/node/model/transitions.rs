//! The possible events in each state and their effects: faults, arriving messages, timers and
//! clients.

use crate::model::{
    driver::Driver,
    first_boot, gossip_join, person, statement,
    world::{
        Bits, Call, CallKind, Entry, LOGGED_DDL, Node, NodeIndex, Rule, Sample, Samples, Setup,
        Violation, World, host, indexes,
    },
};
use group0_core::{
    group0::joining::{self, ModifyFailure},
    ids::GroupId,
    upgrade::{
        UpgradeState,
        machine::{self, Phase},
    },
};
use std::sync::Arc;

/// An event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Transition {
    /// The process of a node dies, and messages to it are lost.
    Crash(NodeIndex),
    /// The node starts again with its durable state.
    Restart(NodeIndex),
    /// A client changes the schema through gossip: the change is applied, acknowledged and pushed.
    GossipDdl(NodeIndex),
    /// A pushed row arrives.
    Push(NodeIndex, Bits),
    /// The answer to a call of the procedure arrives.
    Answer(NodeIndex, CallKind, NodeIndex, Sample),
    /// A call of the procedure times out although the peer is alive.
    Timeout(NodeIndex, CallKind, NodeIndex),
    /// An exchange or a membership change of the first node reaches the second one.
    Serve(NodeIndex, CallKind, NodeIndex),
    /// The answer to such a call arrives.
    Reply(NodeIndex, CallKind, NodeIndex),
    /// Such a call fails because the peer is down.
    Unreachable(NodeIndex, CallKind, NodeIndex),
    /// The first node learns the upgrade state of the second one by its watch.
    Watch(NodeIndex, NodeIndex),
    /// The first node learns by gossip that the schema version of the second one has changed.
    VersionChanged(NodeIndex, NodeIndex),
    /// The back-off of the procedure ends.
    Retry(NodeIndex),
    /// The back-off of `joining` ends.
    JoinRetry(NodeIndex),
    /// The read barrier passes.
    Barrier(NodeIndex),
    /// The read barrier fails.
    BarrierFails(NodeIndex),
    /// The rows that group 0 lacked are committed and applied.
    Committed(NodeIndex),
    /// The commit of these rows fails.
    CommitFails(NodeIndex),
    /// The next entry of the log is applied.
    Apply(NodeIndex),
    /// A step of a schema change through group 0.
    Statement(statement::Transition),
    /// A founder stores its bootstrap snapshot, if that is a separate step.
    Bootstrap(NodeIndex),
    /// An act of a person.
    Person(person::Transition),
    /// An event of the first boot of a new node.
    Boot(first_boot::Transition),
    /// An event before the Raft feature is enabled.
    JoinByGossip(gossip_join::Transition),
}

/// The initial state. All nodes run, and the Raft feature is enabled unless the setup says
/// otherwise.
pub fn initial(setup: &Setup) -> World {
    let nodes = setup.peers.iter().map(|seeds| Arc::new(Node::new(seeds))).collect();
    let (crashes, timeouts, recoveries) = (setup.crashes, setup.timeouts, setup.recoveries);
    let mut world = World {
        nodes,
        log: vec![],
        group: None,
        acknowledged: 0,
        crashes,
        timeouts,
        recoveries,
        violation: None,
    };
    indexes(setup.new_nodes).for_each(|at| world.node_mut(at).is_new = true);
    for at in setup.indexes() {
        world.node_mut(at).ring.is_enabled =
            !setup.starts_before_feature || setup.starts_upgraded && setup.new_nodes & 1 << at == 0;
    }
    if setup.joined || setup.starts_upgraded {
        found_together(setup, &mut world);
    }
    indexes(setup.in_recovery)
        .for_each(|at| world.node_mut(at).upgrade_state = UpgradeState::Recovery);
    for at in setup.indexes() {
        Driver { setup, world: &mut world }.start(at);
    }
    observe(setup, &mut world);
    while (setup.has_asked || setup.joined)
        && let Some(answer) = possible(setup, &world)
            .into_iter()
            .find(|step| matches!(step, Transition::Answer(_, CallKind::Ask, ..)))
    {
        world = after(setup, &world, answer);
    }
    world
}

/// Adds every node to the group, except the new nodes that join later. The log gets one entry per
/// member. A node that knows n members, itself included, starts with the first n entries applied.
/// It learns of the remaining members later, when it applies the rest of the log.
fn found_together(setup: &Setup, world: &mut World) {
    world.group = Some(GroupId::of(1));
    let members = || setup.indexes().filter(|at| setup.new_nodes & 1 << at == 0);
    world.log = members().map(Entry::Add).collect();
    for at in members() {
        let (group, applied) = (world.group, setup.peers[usize::from(at)].len() + 1);
        let node = world.node_mut(at);
        (node.group, node.applied) = (group, applied);
        if setup.starts_upgraded {
            (node.upgrade_state, node.reached) = (UpgradeState::PostRaft, UpgradeState::PostRaft);
        }
    }
}

/// All possible next events.
pub fn possible(setup: &Setup, world: &World) -> Vec<Transition> {
    let mut transitions = Vec::new();
    if world.violation.is_some() || setup.until_joined && everyone_joined(setup, world) {
        return transitions;
    }
    let any_is_down = setup.indexes().any(|at| !world.is_up(at));
    for at in setup.indexes() {
        if world.is_up(at) {
            if !setup.skips_equivalent_orders || is_listening(world, at) {
                of_calls(setup, world, at, &mut transitions);
                of_waits(setup, world, at, any_is_down, &mut transitions);
                of_watches(setup, world, at, &mut transitions);
            }
            of_timers(setup, world, at, &mut transitions);
            of_clients(setup, world, at, &mut transitions);
            transitions.extend(may_crash(setup, world, at).then_some(Transition::Crash(at)));
            transitions.extend(world.process(at).is_founding.then_some(Transition::Bootstrap(at)));
            transitions.extend(first_boot::possible(setup, world, at).map(Transition::Boot));
        } else if setup.lost & 1 << at == 0 {
            transitions.push(Transition::Restart(at));
        }
        transitions.extend(person::possible(setup, world, at).map(Transition::Person));
        transitions.extend(
            gossip_join::possible(setup, world, at).into_iter().map(Transition::JoinByGossip),
        );
    }
    transitions
}

/// Whether a node may crash. In some setups, a node that joins through gossip never returns from a
/// crash. Such a node may crash only before it has joined. If it crashed after joining, the model
/// could not remove it, and the upgrade would wait for it forever.
fn may_crash(setup: &Setup, world: &World, at: NodeIndex) -> bool {
    let is_member =
        setup.starts_before_feature && setup.lost & 1 << at != 0 && !world.node(at).is_new;
    world.crashes > 0 && setup.unbreakable & 1 << at == 0 && !is_member
}

/// Whether the upgrade procedure of a node reacts to messages. During the back-off after a failed
/// attempt, it reacts only if all members have already reported `synchronize`.
fn is_listening(world: &World, at: NodeIndex) -> bool {
    let process = world.process(at);
    !process.backoff || matches!(process.upgrade.phase, Phase::Confirm(_))
}

/// Whether all nodes run and are in the group, except permanently lost ones that were removed.
pub fn everyone_joined(setup: &Setup, world: &World) -> bool {
    let is_removed = |at: NodeIndex| {
        setup.lost & 1 << at != 0 && world.nodes.iter().all(|node| node.ring.peers & 1 << at == 0)
    };
    let is_in = |at: NodeIndex| world.applied_members(at) & 1 << at != 0;
    setup.indexes().all(|at| if world.is_up(at) { is_in(at) } else { is_removed(at) })
}

fn of_calls(setup: &Setup, world: &World, at: NodeIndex, transitions: &mut Vec<Transition>) {
    let mut before = None;
    for ((kind, peer), call) in &world.process(at).calls {
        let (kind, peer) = (*kind, *peer);
        match call {
            Call::Sampled(_) | Call::Exchange(_)
                if setup.skips_equivalent_orders && before == Some(kind) => {}
            Call::Sampled(samples) => {
                transitions.extend(
                    samples
                        .list()
                        .into_iter()
                        .map(|sample| Transition::Answer(at, kind, peer, sample)),
                );
                transitions
                    .extend((world.timeouts > 0).then_some(Transition::Timeout(at, kind, peer)));
            }
            Call::Exchange(None) | Call::Modify(false) if !world.is_up(peer) => {
                transitions.push(Transition::Unreachable(at, kind, peer));
            }
            Call::Exchange(None) | Call::Modify(false) => {
                transitions.push(Transition::Serve(at, kind, peer));
            }
            Call::Exchange(Some(_)) | Call::Modify(true) => {
                transitions.push(Transition::Reply(at, kind, peer));
                transitions
                    .extend((world.timeouts > 0).then_some(Transition::Timeout(at, kind, peer)));
            }
        }
        before = Some(kind);
    }
}

fn of_waits(
    setup: &Setup,
    world: &World,
    at: NodeIndex,
    any_is_down: bool,
    transitions: &mut Vec<Transition>,
) {
    let (node, process) = (world.node(at), world.process(at));
    if let Some(target) = process.barrier {
        transitions.extend(
            (node.applied >= target || !setup.enforces(Rule::BarrierWaits))
                .then_some(Transition::Barrier(at)),
        );
        transitions.extend(any_is_down.then_some(Transition::BarrierFails(at)));
    }
    if let Some(target) = process.submitted {
        transitions.extend((node.applied >= target).then_some(Transition::Committed(at)));
        transitions.extend(any_is_down.then_some(Transition::CommitFails(at)));
    }
}

fn of_clients(setup: &Setup, world: &World, at: NodeIndex, transitions: &mut Vec<Transition>) {
    let node = world.node(at);
    let is_old = node.upgrade_state == UpgradeState::PreRaft && !node.is_new
        || world.process(at).is_in_recovery;
    let is_accepted = is_old
        || node.upgrade_state == UpgradeState::Synchronize
            && !setup.enforces(Rule::GossipDdlIsRefused);
    let has_client = setup.without_clients & 1 << at == 0;
    if is_accepted && has_client && gossip_ddls(world) < setup.gossip_ddls {
        transitions.push(Transition::GossipDdl(at));
    }
    transitions.extend(indexes(node.incoming).map(|bit| Transition::Push(at, 1 << bit)));
    transitions
        .extend(statement::possible(setup, world, at).into_iter().map(Transition::Statement));
}

fn gossip_ddls(world: &World) -> u32 {
    (world.acknowledged & !LOGGED_DDL).count_ones()
}

fn next_gossip_ddl(world: &World) -> Bits {
    1 << gossip_ddls(world)
}

fn of_timers(setup: &Setup, world: &World, at: NodeIndex, transitions: &mut Vec<Transition>) {
    let (node, process) = (world.node(at), world.process(at));
    let is_member = world.members(world.log.len()) & 1 << at != 0;
    let has_begun = node.applied > 0 || !node.is_new || !setup.enforces(Rule::FirstBootWaits);
    if node.group.is_some()
        && is_member
        && has_begun
        && world.is_in_service(at)
        && node.applied < world.log.len()
    {
        transitions.push(Transition::Apply(at));
    }
    transitions.extend(process.backoff.then_some(Transition::Retry(at)));
    let waits =
        process.calls.keys().any(|(kind, _)| matches!(kind, CallKind::Exchange | CallKind::Modify));
    if process.joining.is_active() && (process.join_backoff || !waits) {
        transitions.push(Transition::JoinRetry(at));
    }
}

fn of_watches(setup: &Setup, world: &World, at: NodeIndex, transitions: &mut Vec<Transition>) {
    let process = world.process(at);
    for peer in
        indexes(world.applied_members(at) & !(1 << at)).filter(|peer| world.is_in_service(*peer))
    {
        transitions.extend(
            has_unseen_state(setup, world, at, peer).then_some(Transition::Watch(at, peer)),
        );
        if process.backoff && matches!(process.upgrade.phase, Phase::Confirm(_)) {
            transitions.push(Transition::VersionChanged(at, peer));
        }
    }
}

/// Whether the observing node (`at`) has yet to learn of a change in the upgrade state of `peer`.
/// To keep the search small, only changes that can influence the observer's upgrade count:
///
/// * Before the observer has joined the group, and after its upgrade, no change counts.
/// * While the observer waits for members to reach `synchronize`, every change counts.
/// * At any other time, a change counts only if the peer has completed the upgrade or may enter
///   recovery mode. Entering that mode invalidates the peer's earlier report that it has completed
///   the upgrade.
fn has_unseen_state(setup: &Setup, world: &World, at: NodeIndex, peer: NodeIndex) -> bool {
    let (process, node) = (world.process(at), world.node(peer));
    let is_heard = match process.upgrade.phase {
        Phase::Idle | Phase::AskPeers(_) | Phase::Join | Phase::Done | Phase::Failed(..) => false,
        Phase::AwaitMembers => true,
        _ => node.upgrade_state == UpgradeState::PostRaft || setup.may_recover() & 1 << peer != 0,
    };
    is_heard
        && process.reported[usize::from(peer)] != state_for_others(node)
        && node.group == world.node(at).group
}

/// Returns the upgrade state of `node` as the model shows it to other nodes. A node on its first
/// boot always shows the placeholder `Recovery`, whatever its real state is. Its peers therefore
/// get only one notification about its state, which keeps the search small. One is enough, because
/// their upgrade does not wait for that node.
fn state_for_others(node: &Node) -> UpgradeState {
    if node.is_new { UpgradeState::Recovery } else { node.upgrade_state }
}

/// The state after an event.
pub fn after(setup: &Setup, world: &World, step: Transition) -> World {
    let mut world = world.clone();
    perform(&mut Driver { setup, world: &mut world }, step);
    observe(setup, &mut world);
    world
}

fn perform(driver: &mut Driver<'_>, step: Transition) {
    use machine::Event;
    let failed = || Err("no quorum".to_owned());
    match step {
        Transition::Crash(at) => crash(driver, at),
        Transition::Restart(at) => driver.start(at),
        Transition::GossipDdl(at) => gossip_ddl(driver, at),
        Transition::Push(at, row) => {
            driver.world.node_mut(at).incoming &= !row;
            driver.take_rows(at, row);
        }
        Transition::Answer(at, kind, from, sample) => driver.answer(at, kind, from, sample),
        Transition::Timeout(at, kind, from) => time_out(driver, at, kind, from),
        Transition::Serve(at, CallKind::Modify, by) => serve_modify(driver, at, by),
        Transition::Serve(at, _, by) => driver.serve_exchange(at, by),
        Transition::Reply(at, CallKind::Modify, from) => driver.answer_modify(at, from, Ok(())),
        Transition::Reply(at, kind, from) => {
            if let Some(Call::Exchange(Some(reply))) =
                driver.world.process(at).calls.get(&(kind, from)).cloned()
            {
                driver.answer_exchange(at, from, reply);
            }
        }
        Transition::Unreachable(at, CallKind::Modify, to) => {
            driver.answer_modify(at, to, Err(ModifyFailure::Transient("down".into())));
        }
        Transition::Unreachable(at, kind, to) => {
            driver.world.process_mut(at).calls.remove(&(kind, to));
        }
        Transition::Watch(at, from) => {
            let (upgrade_state, reported) =
                (driver.world.node(from).upgrade_state, state_for_others(driver.world.node(from)));
            driver.world.process_mut(at).reported[usize::from(from)] = reported;
            driver.reported(at, from, upgrade_state);
        }
        Transition::VersionChanged(at, of) => driver.upgrade(at, Event::VersionChanged(host(of))),
        Transition::Retry(at) => {
            driver.world.process_mut(at).backoff = false;
            driver.upgrade(at, Event::Retry);
        }
        Transition::JoinRetry(at) => {
            driver.world.process_mut(at).join_backoff = false;
            driver.join(at, joining::Event::Retry);
        }
        Transition::Barrier(at) => barrier(driver, at, Ok(())),
        Transition::BarrierFails(at) => barrier(driver, at, failed()),
        Transition::Committed(at) => submitted(driver, at, Event::MissingRowsCommitted),
        Transition::CommitFails(at) => {
            submitted(driver, at, Event::MissingRowsFailed("no quorum".into()));
        }
        Transition::Apply(at) => driver.apply(at),
        Transition::Statement(transition) => statement::perform(driver, transition),
        Transition::Bootstrap(at) => driver.bootstrap(at),
        Transition::Person(step) => person::perform(driver, step),
        Transition::Boot(step) => first_boot::perform(driver, step),
        Transition::JoinByGossip(transition) => gossip_join::perform(driver, transition),
    }
}

fn time_out(driver: &mut Driver<'_>, at: NodeIndex, kind: CallKind, from: NodeIndex) {
    driver.world.timeouts -= 1;
    match kind {
        CallKind::Modify => {
            driver.answer_modify(at, from, Err(ModifyFailure::Transient("no answer".into())));
        }
        CallKind::Exchange => drop(driver.world.process_mut(at).calls.remove(&(kind, from))),
        CallKind::Ask | CallKind::Compare | CallKind::Reconcile => {
            driver.answer(at, kind, from, None);
        }
    }
}

fn crash(driver: &mut Driver<'_>, at: NodeIndex) {
    driver.world.crashes -= 1;
    end(driver, at);
}

/// The process of a node ends, and all other nodes notice it.
pub fn end(driver: &mut Driver<'_>, at: NodeIndex) {
    let is_durable = driver.setup.enforces(Rule::UpgradeStateIsDurable);
    let node = driver.world.node_mut(at);
    (node.process, node.incoming) = (None, 0);
    if !is_durable {
        node.upgrade_state = UpgradeState::PreRaft;
    }
    for other in driver.setup.indexes().filter(|other| *other != at) {
        if let Some(process) = &mut driver.world.node_mut(other).process {
            process.reported[usize::from(at)] = UpgradeState::PreRaft;
        }
    }
}

fn gossip_ddl(driver: &mut Driver<'_>, at: NodeIndex) {
    let row = next_gossip_ddl(driver.world);
    if driver.world.node(at).upgrade_state > UpgradeState::PreRaft {
        driver.world.violation = Some(Violation::LateGossipDdl);
    }
    driver.world.node_mut(at).schema |= row;
    driver.world.acknowledged |= row;
    for other in driver.setup.indexes().filter(|other| *other != at) {
        if driver.world.is_up(other) && !driver.world.node(other).is_new {
            driver.world.node_mut(other).incoming |= row;
        }
    }
}

/// A node that has not applied its own addition yet refuses membership changes.
fn serve_modify(driver: &mut Driver<'_>, at: NodeIndex, by: NodeIndex) {
    if driver.world.applied_members(by) & 1 << by == 0 || !driver.world.is_in_service(by) {
        driver.answer_modify(at, by, Err(ModifyFailure::Transient("not a member".into())));
    } else {
        driver.serve_modify(at, by);
    }
}

fn barrier(driver: &mut Driver<'_>, at: NodeIndex, outcome: Result<(), String>) {
    driver.world.process_mut(at).barrier = None;
    driver.upgrade(at, machine::Event::Barrier(outcome));
}

fn submitted(driver: &mut Driver<'_>, at: NodeIndex, event: machine::Event) {
    driver.world.process_mut(at).submitted = None;
    driver.upgrade(at, event);
}

/// Updates the pending messages after an event. If the event changed a node, pending calls to that
/// node can now return its new state. Drops pushed schema rows that the receiver already has,
/// because they would only enlarge the search.
fn observe(setup: &Setup, world: &mut World) {
    for at in setup.indexes() {
        let known = world.node(at).schema;
        if world.node(at).incoming & known != 0 {
            world.node_mut(at).incoming &= !known;
        }
        let Some(process) = &world.node(at).process else { continue };
        let changed = process.calls.iter().filter_map(|(key, call)| {
            let Call::Sampled(before) = call else { return None };
            let former = if setup.stale_answers { *before } else { Samples::default() };
            let now = former.with(world.node(key.1).sample(key.0));
            (now != *before).then_some((*key, Call::Sampled(now)))
        });
        let changed: Vec<_> = changed.collect();
        if !changed.is_empty() {
            world.process_mut(at).calls.extend(changed);
        }
    }
}
