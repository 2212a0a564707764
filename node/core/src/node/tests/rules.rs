//! Tests individual rules of a node's behaviour. A test of a whole upgrade would seldom notice if
//! one of these rules were broken. The patches in `tests/project/mutants` break some of these rules on
//! purpose, and a test of this module must then fail.

use super::{
    KEYSPACE, has_table, is_final, report, ring, steps::LIMIT, upgrade, upgraded, world::World,
};
use crate::{
    cql,
    ids::{GroupId, HostId, Incarnation, Now},
    io::{
        AdminReply, AdminRequest, ClientRequest, Effects, Input, Message, Migration, PeerRequest,
        Reply, RequestId, Send, StateReply,
    },
    node::{Node, boot::Boot, local::key},
    raft::{Member, MessageKind, RaftMessage, Snapshot},
    schema::Rows,
    store::{Point, Table},
    upgrade::{UpgradeState, UpgradeStep},
};
use std::time::Duration;

/// Returns three hosts. The first one is in `synchronize` and waits for the third one, which is
/// down.
fn waiting_for_the_third() -> World {
    let mut world = ring(3);
    world.hosts[2].crash_at = Some((Point::Synchronize, false));
    upgrade(&mut world);
    let waits = |world: &World| {
        world.is_down(2) && world.node(0).upgrade.machine.step() == Some(UpgradeStep::AwaitMembers)
    };
    world.until(LIMIT, waits);
    world
}

fn node(world: &mut World, host: usize) -> &mut Node {
    world.hosts[host].node.as_mut().unwrap()
}

/// Steps a node and returns the effects, which are not carried out.
fn step(world: &mut World, host: usize, input: Input) -> Effects {
    let now = Now { elapsed: world.now, ..Now::default() };
    node(world, host).step(now, input)
}

fn client(text: &str) -> Input {
    let request = ClientRequest {
        statement: cql::parse::parse(text).unwrap(),
        text: text.into(),
        keyspace: None,
    };
    Input::Client { id: RequestId(u64::MAX / 2), request }
}

/// Sends a host the request of another one.
fn ask(world: &mut World, host: usize, by: usize, request: PeerRequest) -> Effects {
    let header = world.node(by).header(Some(world.node(host).host));
    step(world, host, Input::Request { id: RequestId(u64::MAX / 2), header, request })
}

fn peer_replies(effects: &Effects) -> usize {
    effects.reply.iter().filter(|reply| matches!(reply, Reply::Peer { .. })).count()
}

fn raft_messages(effects: Effects, kind: u8) -> Vec<RaftMessage> {
    let raft = |send| match send {
        Send::Message { message: Message::Raft(_, message), .. }
            if message.kind == MessageKind(kind) =>
        {
            Some(message)
        }
        _ => None,
    };
    effects.send.into_iter().filter_map(raft).collect()
}

/// Returns schema rows that no host of the tested cluster has.
pub(super) fn foreign_rows() -> Rows {
    let mut other = ring(1);
    other.execute(0, KEYSPACE);
    other.execute(0, "CREATE TABLE ks.foreign (a int PRIMARY KEY)");
    other.node(0).schema.rows().clone()
}

fn says(
    node: &Node,
    upgrade_state: UpgradeState,
    group: Option<GroupId>,
    incarnation: Incarnation,
) -> StateReply {
    StateReply { upgrade_state, host: node.host, group, incarnation }
}

#[test]
fn a_stored_recovery_state_is_not_overwritten() {
    let mut world = ring(3);
    upgrade(&mut world);
    world.until(LIMIT, |world| {
        world.node(0).upgrade.machine.step() == Some(UpgradeStep::SynchronizeSchema)
    });
    let mut persist = crate::store::Persist::default();
    node(&mut world, 0).local.set_upgrade_state(&mut persist, UpgradeState::Recovery);
    world.run(LIMIT);
    assert_eq!(world.node(0).upgrade_state(), UpgradeState::Recovery, "{}", report(&world));
}

#[test]
fn the_state_of_a_host_in_another_group_is_ignored() {
    let mut world = waiting_for_the_third();
    let (group, incarnation) = (world.group(0), world.node(0).local.incarnation());
    let state =
        |group, incarnation| says(world.node(1), UpgradeState::PostRaft, group, incarnation);
    let (other, older) =
        (state(Some(GroupId::of(9)), incarnation), state(group, Incarnation(incarnation.0 - 1)));
    let (own, host) = (state(group, incarnation), world.node(1).host);
    node(&mut world, 0).state_received(host, other);
    node(&mut world, 0).state_received(host, older);
    assert_eq!(world.node(0).upgrade.machine.step(), Some(UpgradeStep::AwaitMembers));
    node(&mut world, 0).state_received(host, own);
    assert_eq!(world.node(0).upgrade.machine.step(), Some(UpgradeStep::EarlyFinish));
}

#[test]
fn a_read_barrier_waits_until_the_log_is_applied() {
    for (ahead, passes) in [(5, false), (0, true)] {
        let mut world = upgraded(3);
        let leader = world.leader().unwrap();
        let host = (leader + 1) % 3;
        let effects = step(&mut world, host, client("DROP TABLE IF EXISTS ks.t"));
        let question = raft_messages(effects, 15).pop().unwrap();
        let (id, group) = world.node(host).group0.raft.as_ref().unwrap();
        let (id, term, index) = (*id, group.status().term, group.status().applied + ahead);
        let (from, to) = (question.to, question.from);
        let answer = RaftMessage { kind: MessageKind(16), from, to, term, index, ..question };
        let header = world.node(leader).header(Some(to));
        let effects =
            step(&mut world, host, Input::Message { header, message: Message::Raft(id, answer) });
        let answers = effects.reply.iter().filter(|reply| matches!(reply, Reply::Client { .. }));
        assert_eq!(
            answers.count(),
            usize::from(passes),
            "that there is no such table is certain only after the barrier"
        );
    }
}

#[test]
fn a_membership_change_is_confirmed_once_it_is_applied() {
    let mut world = upgraded(2);
    let leader = world.leader().unwrap();
    let (group, raft) = world.node(leader).group0.raft.as_ref().unwrap();
    let (group, commit) = (*group, raft.status().commit);
    let add = vec![(Member { host: HostId::of(7), address: ([127, 0, 0, 7], 7000).into() }, false)];
    let effects = ask(
        &mut world,
        leader,
        1 - leader,
        PeerRequest::Group0ModifyConfig { group, add, remove: vec![] },
    );
    assert_eq!(world.raft(leader).status().last_index, commit + 1, "it is proposed");
    assert_eq!(peer_replies(&effects), 0);
}

#[test]
fn a_possible_founder_and_a_joining_host_delay_their_answer() {
    let mut world = ring(2);
    let smaller = usize::from(world.node(1).host < world.node(0).host);
    let exchange = || PeerRequest::Group0PeerExchange { peers: vec![], bootstrapped: true };
    assert_eq!(peer_replies(&ask(&mut world, smaller, 1 - smaller, exchange())), 0);
    assert_eq!(peer_replies(&ask(&mut world, 1 - smaller, smaller, exchange())), 1);
    world.hosts[1 - smaller].crash_at = Some((Point::Joining, true));
    upgrade(&mut world);
    world.until(LIMIT, |world| world.is_down(1 - smaller));
    world.start(1 - smaller);
    assert!(world.group(1 - smaller).is_some());
    assert_eq!(peer_replies(&ask(&mut world, 1 - smaller, smaller, exchange())), 0);
}

#[test]
fn the_raft_feature_is_not_enabled_while_a_member_is_down() {
    let mut world = ring(3);
    world.crash(2);
    upgrade_two(&mut world);
    world.run(LIMIT);
    assert!(!world.node(0).flag().enabled && !world.node(1).flag().enabled);
}

fn upgrade_two(world: &mut World) {
    for host in 0..2 {
        world.hosts[host].settings.flag = Some(true);
        world.restart(host);
    }
}

#[test]
fn an_upgraded_node_proposes_rows_that_did_not_come_through_the_log() {
    let mut world = upgraded(3);
    let rows = foreign_rows();
    node(&mut world, 0).receive_rows(&rows);
    assert!(!has_table(&world, 0, "foreign"));
    world.run(Duration::from_secs(2));
    assert!((0..3).all(|host| has_table(&world, host, "foreign")), "{}", report(&world));
}

#[test]
fn an_upgraded_member_accepts_snapshots_only_from_upgraded_ones() {
    for (upgrade_state, taken) in
        [(UpgradeState::Synchronize, false), (UpgradeState::PostRaft, true)]
    {
        let mut world = upgraded(2);
        let host = 1 - world.leader().unwrap();
        let (id, message, migration) =
            snapshot_of(world.node(1 - host), world.node(host), upgrade_state);
        node(&mut world, host).snapshot_pulled(id, message, migration);
        drop(step(&mut world, host, Input::Wake));
        assert_eq!(has_table(&world, host, "foreign"), taken, "{upgrade_state}");
    }
}

/// Builds a snapshot for the leader to send to the given host. Returns the group id, the message
/// that announces the snapshot, and the snapshot's content. The snapshot is newer than the log of
/// the receiver. It contains schema rows that no host of the tested cluster has.
fn snapshot_of(
    leader: &Node,
    to: &Node,
    upgrade_state: UpgradeState,
) -> (GroupId, RaftMessage, Migration) {
    let (id, group) = leader.group0.raft.as_ref().unwrap();
    let status = group.status();
    let (index, term, configuration) =
        (status.last_index + 9, status.term, status.configuration.clone());
    let snapshot = Some(Snapshot { index, term, configuration });
    let message = RaftMessage {
        kind: MessageKind(7),
        from: leader.host,
        to: to.host,
        term,
        log_term: 0,
        index,
        entries: vec![],
        commit: 0,
        commit_term: 0,
        snapshot: snapshot.clone(),
        request_snapshot: 0,
        reject: false,
        reject_hint: 0,
        context: bytes::Bytes::new(),
        priority: 0,
    };
    let migration = Migration {
        digests: None,
        rows: foreign_rows(),
        state: says(leader, upgrade_state, Some(*id), leader.local.incarnation()),
        version: uuid::Uuid::nil(),
        snapshot,
        history: vec![],
        purge_horizon: None,
    };
    (*id, message, migration)
}

#[test]
fn an_upgraded_host_cannot_leave_before_another_one_is_upgraded() {
    let mut world = ring(2);
    upgrade(&mut world);
    let is_final =
        |world: &World, host: usize| world.node(host).upgrade_state() == UpgradeState::PostRaft;
    world.until(LIMIT, |world| is_final(world, 0) != is_final(world, 1));
    let host = usize::from(is_final(&world, 1));
    let id = world.admin(host, AdminRequest::Decommission { order: None });
    assert!(
        matches!(&world.admin_replies[&id], AdminReply::Refused(why) if why.contains("because no other host is up"))
    );
}

/// A node returns from recovery with new schema rows that do not fit into one command of group 0.
/// It must submit all of them before it completes the upgrade. The test sets and clears the
/// `recovery` state directly in the store.
#[test]
fn rows_made_in_recovery_are_committed_before_the_upgrade_completes() {
    let mut world = upgraded(3);
    restart_in(&mut world, Some(UpgradeState::Recovery));
    world.loses_pushes = true;
    let comment = "x".repeat(300_000);
    // More than a node has in flight, so the last rows are sent after the first are committed.
    let names = ["one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten"];
    for name in names {
        world.execute(
            2,
            &format!("CREATE TABLE ks.{name} (a int PRIMARY KEY) WITH comment = '{comment}'"),
        );
    }
    world.loses_pushes = false;
    restart_in(&mut world, None);
    assert!(
        world.node(2).upgrade_state() == UpgradeState::Synchronize && !has_table(&world, 0, "one")
    );
    world.until(LIMIT, is_final);
    world.crash(2);
    world.run(Duration::from_secs(5));
    for name in names {
        assert!((0..2).all(|host| has_table(&world, host, name)), "{name} is lost");
    }
}

fn restart_in(world: &mut World, upgrade_state: Option<UpgradeState>) {
    world.crash(2);
    let key = (Table::Local, key::UPGRADE_STATE.as_bytes().to_vec());
    match upgrade_state {
        Some(upgrade_state) => drop(world.hosts[2].store.insert(key, upgrade_state.name().into())),
        None => drop(world.hosts[2].store.remove(&key)),
    }
    world.start(2);
    world.run(Duration::from_millis(1));
}

/// Returns three hosts. Host 0 is the first configured seed and has not started yet. Hosts 1 and 2
/// are running. The one whose number is given (`member`) has founded a ring. The other is not in
/// any ring.
fn ring_beside_the_first_seed(member: usize) -> World {
    let mut world = World::new(3);
    let addresses: Vec<_> =
        world.hosts.iter().map(|host| host.settings.broadcast_address).collect();
    world.hosts[member].settings.is_first_seed = true;
    for host in [1, 2] {
        world.hosts[host].settings.seeds = vec![addresses[host]];
        world.start(host);
    }
    world.hosts[0].settings.seeds = addresses;
    world.run(Duration::from_secs(5));
    assert!(
        world.node(member).boot == Boot::Completed
            && world.node(3 - member).boot != Boot::Completed
    );
    world
}

#[test]
fn one_host_without_a_ring_does_not_let_the_first_seed_found_another() {
    let mut world = ring_beside_the_first_seed(2);
    world.execute(2, KEYSPACE);
    let member = world.node(2).host;
    world.cut(2, &[0, 1]);
    world.start(0);
    world.run(Duration::from_secs(1));
    // The first host learns by gossip that another host is already in a ring. That other host then
    // stays unreachable for longer than the first host would normally wait before founding a ring.
    world.cuts.remove(&(0, 2));
    world.until(LIMIT, |world| world.node(0).cluster.endpoints().contains_key(&member));
    world.cut(2, &[0]);
    world.run(Duration::from_secs(6));
    world.cuts.clear();
    world.until(LIMIT, |world| world.node(0).boot == Boot::Completed);
    assert_eq!(
        world.node(0).schema.rows(),
        world.node(2).schema.rows(),
        "it pulls the schema before it is in the ring"
    );
}

#[test]
fn the_first_seed_founds_no_ring_after_the_existing_one_refused_it() {
    let mut world = ring_beside_the_first_seed(1);
    world.start(0);
    world.until(LIMIT, |world| world.node(0).boot == Boot::Completed);
    world.crash(0);
    world.hosts[0].store.clear();
    world.start(0);
    world.run(Duration::from_millis(100));
    let why = world.hosts[0].ready.clone().unwrap_err();
    assert!(why.contains("belongs to host"), "{why}");
}
