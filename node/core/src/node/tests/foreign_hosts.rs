//! Tests that nodes refuse everything that a removed host sends: requests, Raft messages and
//! gossip. Also tests that hosts of a former group 0 can change neither the schema nor the members
//! of the present group.

use super::{
    manual_recovery::{FORGET_DISCOVERY, FORGET_GROUP},
    recovery_plans::Plan,
    rules::foreign_rows,
    steps::LIMIT,
    upgraded,
    world::{Host, World},
};
use crate::{
    discovery::{DiscoveryPeer, ExchangeReply},
    gossip::Endpoint,
    ids::{GroupId, HostId, Incarnation},
    io::{
        CallError, Header, JoinReply, Message, PeerReply, PeerRequest, RecoveryStep, Refusal,
        Replacement, StateReply,
    },
    node::{Node, departure::LEFT},
    raft::{Member, RaftMessage},
    schema::Rows,
};
use std::{collections::BTreeSet, iter::successors, time::Duration};

/// A host that sends requests to a node, and the data for these requests. `victim` is a third host,
/// which the sender asks the node to remove or replace.
struct Sender {
    endpoint: Endpoint,
    header: Header,
    group: GroupId,
    victim: HostId,
    rows: Rows,
}

impl Sender {
    /// Makes a sender from the present state of host `number`. Its requests go to host `to`.
    fn new(world: &World, number: usize, to: usize, victim: usize) -> Self {
        let node = world.node(number);
        Self {
            endpoint: node.cluster.gossip.me().clone(),
            header: world.header(number, world.id(to)),
            group: node.group0.joining.group().unwrap(),
            victim: world.id(victim),
            rows: foreign_rows(),
        }
    }

    /// Enumerates all kinds of [`PeerRequest`]: returns a request of the next kind after `request`,
    /// or `None` after the last kind. The `match` is exhaustive, so a new kind causes a compile
    /// error until it is added here.
    fn after(&self, request: &PeerRequest) -> Option<PeerRequest> {
        let me = Member { host: self.endpoint.host, address: self.endpoint.address };
        let peer = DiscoveryPeer {
            host: Some(me.host),
            address: me.address,
            generation: self.endpoint.generation,
        };
        let (group, endpoint) = (self.group, self.endpoint.clone());
        let place = Replacement { host: self.victim, ignore: vec![] };
        Some(match request {
            PeerRequest::GetGroup0UpgradeState => PeerRequest::WatchGroup0UpgradeState,
            PeerRequest::WatchGroup0UpgradeState => {
                PeerRequest::Group0PeerExchange { peers: vec![peer], bootstrapped: true }
            }
            PeerRequest::Group0PeerExchange { .. } => {
                PeerRequest::Group0ModifyConfig { group, add: vec![(me, true)], remove: vec![] }
            }
            PeerRequest::Group0ModifyConfig { remove, .. } if remove.is_empty() => {
                PeerRequest::Group0ModifyConfig { group, add: vec![], remove: vec![self.victim] }
            }
            PeerRequest::Group0ModifyConfig { .. } => PeerRequest::SchemaCheck,
            PeerRequest::SchemaCheck => {
                PeerRequest::MigrationRequest { snapshot_of: None, known: None }
            }
            PeerRequest::MigrationRequest { snapshot_of: None, .. } => {
                PeerRequest::MigrationRequest { snapshot_of: Some(group), known: None }
            }
            PeerRequest::MigrationRequest { snapshot_of: Some(_), .. } => {
                PeerRequest::DefinitionsUpdate(self.rows.clone())
            }
            PeerRequest::DefinitionsUpdate(_) => PeerRequest::JoinRing { endpoint, replaces: None },
            PeerRequest::JoinRing { replaces: None, .. } => {
                PeerRequest::JoinRing { endpoint, replaces: Some(place) }
            }
            PeerRequest::JoinRing { replaces: Some(_), .. } => {
                PeerRequest::RemoveHost { host: self.victim, agreed: true }
            }
            PeerRequest::RemoveHost { .. } => return None,
        })
    }

    fn every_request(&self) -> impl Iterator<Item = PeerRequest> {
        successors(Some(PeerRequest::GetGroup0UpgradeState), |last| self.after(last))
    }
}

/// The kind of a message. A new kind of message does not compile until it is added here.
const fn kind(message: &Message) -> &'static str {
    match message {
        Message::Gossip(_) => "Gossip",
        Message::Raft(..) => "Raft",
    }
}

/// Returns messages that host `one` sends to the other hosts. Checks that every kind is among them.
fn messages_of_every_kind(world: &mut World, one: usize) -> Vec<Message> {
    let others = (0..world.hosts.len()).filter(|other| *other != one);
    let heard: Vec<_> =
        others.flat_map(|other| world.overhear(one, other, Duration::from_secs(1))).collect();
    let kinds: BTreeSet<_> = heard.iter().map(kind).collect();
    assert_eq!(kinds, ["Gossip", "Raft"].into());
    heard
}

/// Everything on a host that an outsider could change: its store, and its view of the cluster.
fn state_of(world: &World, number: usize) -> impl PartialEq + use<> {
    let node = world.node(number);
    let raft = node
        .group0
        .raft
        .as_ref()
        .map(|(id, group)| (*id, group.status().term, group.configuration().clone()));
    let live: Vec<_> = node.cluster.live().collect();
    let view = (
        node.cluster.endpoints().clone(),
        live,
        node.cluster.peers.rows().clone(),
        node.group0.joining.discovery().known(),
    );
    let progress = (
        node.upgrade_state(),
        node.boot.clone(),
        node.evidence().incarnation,
        node.departures.host().is_some(),
    );
    (world.hosts[number].store.clone(), raft, view, progress)
}

/// Checks that every request and every message of the sender is refused without effect.
fn is_refused(
    world: &mut World,
    to: usize,
    sender: &Sender,
    messages: &[Message],
    why: impl Fn(&Refusal) -> bool,
) {
    let before = state_of(world, to);
    let header = Header { to: Some(world.id(to)), ..sender.header.clone() };
    for request in sender.every_request() {
        let verb = format!("{request:?}");
        let id = world.ask(to, header.clone(), request);
        match world.peer_replies.get(&id) {
            Some(Err(refusal)) if why(refusal) => {}
            other => panic!("{to} to {verb}: {other:?}"),
        }
        assert!(state_of(world, to) == before, "{to}: {verb} has changed something");
    }
    for message in messages {
        world.send_message(to, header.clone(), message.clone());
        assert!(state_of(world, to) == before, "{to}: {} has changed something", kind(message));
    }
}

/// Checks that the receiving host (`to`) refuses every request and message from a removed host, and
/// that its data does not change. The refusal must say that the host was removed. This must hold
/// even if the removed host claims to be in the present group 0 or in a newer one.
fn is_refused_as_removed(world: &mut World, to: usize, sender: &Sender, messages: &[Message]) {
    let gone = sender.endpoint.host;
    let is_removal = |refusal: &Refusal| CallError::Refused(refusal.clone()).is_removal_of(gone);
    is_refused(world, to, sender, messages, is_removal);
    let present = world.group(to).unwrap_or(sender.group);
    let header = Header { incarnation: Incarnation(99), ..sender.header.clone() };
    let impostor = Sender {
        header,
        group: present,
        endpoint: sender.endpoint.clone(),
        rows: sender.rows.clone(),
        ..*sender
    };
    let to_host = world.id(to);
    let of_present_group = |message: &Message| match message {
        Message::Raft(_, message) => {
            Message::Raft(present, RaftMessage { to: to_host, term: 99, ..message.clone() })
        }
        Message::Gossip(bytes) => Message::Gossip(bytes.clone()),
    };
    let messages: Vec<_> = messages.iter().map(of_present_group).collect();
    is_refused(world, to, &impostor, &messages, is_removal);
}

#[test]
fn hosts_that_a_recovery_removed_are_refused_permanently() {
    let mut world = upgraded(5);
    let plan = Plan { number: 1, live: vec![1, 2], lost: vec![0, 3, 4] };
    let sender = Sender::new(&world, 0, 1, 2);
    let late = messages_of_every_kind(&mut world, 0);
    world.lose(&plan.lost);
    plan.enter(&mut world);
    plan.roll_forward(&mut world);
    plan.insist(&mut world, 1, RecoveryStep::ResetGroup0);
    is_refused_as_removed(&mut world, 1, &sender, &late);
    is_refused(&mut world, 2, &sender, &late, |why| {
        why.to_string().contains("recovery plan 1 removes host")
    });
    plan.insist(&mut world, 2, RecoveryStep::ResetGroup0);
    plan.on_each(&mut world, RecoveryStep::LeaveRecovery);
    world.restart_each(&plan.live);
    for number in [1, 2] {
        is_refused_as_removed(&mut world, number, &sender, &late);
    }
    plan.ends_final(&mut world);

    world.start(0);
    let again = world.overhear(0, 1, Duration::from_secs(2));
    assert!(!again.is_empty());
    world.until(LIMIT, |world| world.hosts[0].ready == Err(LEFT.to_owned()));
    let gone = sender.endpoint.host;
    for number in [1, 2] {
        world.restart(number);
        world.run(Duration::from_secs(3));
        is_refused_as_removed(&mut world, number, &sender, &[late.clone(), again.clone()].concat());
        assert!(!world.node(number).cluster.endpoints().contains_key(&gone));
    }
    assert_eq!(world.incarnations(&plan.live), [Incarnation(2); 2]);
    world.execute(1, "CREATE TABLE ks.after (a int PRIMARY KEY)");
}

/// A removal is permanent even without a recovery.
#[test]
fn a_removed_host_is_refused_in_every_request_and_in_gossip() {
    let mut world = upgraded(4);
    let sender = Sender::new(&world, 3, 0, 2);
    let late = messages_of_every_kind(&mut world, 3);
    world.crash(3);
    world.until(LIMIT, |world| !world.node(0).cluster.is_up(sender.endpoint.host));
    world.remove(0, sender.endpoint.host, &[]).unwrap();
    world.run(Duration::from_secs(2));
    for number in 0..3 {
        is_refused_as_removed(&mut world, number, &sender, &late);
    }
}

/// Returns three hosts that are split between an old and a new group 0. The first host was named as
/// `recovery_leader` and has founded the new group alone. The other two hosts were down, and return
/// as members of the old group. No host has removed them.
fn two_of_a_former_group() -> World {
    let mut world = upgraded(3);
    world.lose(&[1, 2]);
    world.execute(0, FORGET_DISCOVERY);
    world.execute(0, FORGET_GROUP);
    world.hosts[0].settings.recovery_leader = Some(world.id(0));
    world.restart(0);
    world.until(LIMIT, |world| world.node(0).group0.is_leader());
    world.start(1);
    world.start(2);
    world.run(Duration::from_secs(5));
    assert_eq!(world.incarnations(&[0, 1, 2]), [Incarnation(2), Incarnation(1), Incarnation(1)]);
    world
}

/// The outcome of a request from a former group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Expected {
    /// Refused, because it names another group.
    OtherGroup,
    /// Refused, because the sender belongs to an earlier incarnation of the group.
    EarlierGroup,
    /// Answered. The answer names the present group, so that the sender learns of it.
    GroupReported,
}

const fn expected(request: &PeerRequest) -> Expected {
    match request {
        PeerRequest::Group0ModifyConfig { .. }
        | PeerRequest::MigrationRequest { snapshot_of: Some(_), .. } => Expected::OtherGroup,
        PeerRequest::DefinitionsUpdate(_) | PeerRequest::RemoveHost { .. } => {
            Expected::EarlierGroup
        }
        PeerRequest::GetGroup0UpgradeState
        | PeerRequest::WatchGroup0UpgradeState
        | PeerRequest::Group0PeerExchange { .. }
        | PeerRequest::SchemaCheck
        | PeerRequest::MigrationRequest { snapshot_of: None, .. }
        | PeerRequest::JoinRing { .. } => Expected::GroupReported,
    }
}

/// Whether the reply lets the requesting node (`sender`) see that the answering node (`node`) is in
/// a different group 0. As an exception, also returns true for a refusal to replace a live host,
/// although that reply names no group.
fn names_the_group_of(node: &Node, sender: &Node, reply: &PeerReply) -> bool {
    let ours = (node.group0.joining.group(), node.local.incarnation());
    let why_foreign = |state: &StateReply| {
        (state.group, state.incarnation) == ours && sender.why_foreign(state).is_some()
    };
    match reply {
        PeerReply::State(state) | PeerReply::Schema { state, .. } => why_foreign(state),
        PeerReply::Migration(migration) => {
            why_foreign(&migration.state) && migration.snapshot.is_none()
        }
        PeerReply::Exchange { reply: ExchangeReply::Group { group, incarnation, .. }, .. }
        | PeerReply::JoinRing(JoinReply::Final { group, incarnation }) => {
            (Some(*group), *incarnation) == ours
        }
        PeerReply::JoinRing(JoinReply::Refused(why)) => why.contains("is alive"),
        _ => false,
    }
}

#[test]
fn requests_from_a_host_of_an_earlier_group_change_nothing() {
    let mut world = two_of_a_former_group();
    let sender = Sender::new(&world, 1, 0, 2);
    let (former, present) = (sender.group, world.group(0));
    assert_ne!(Some(former), present);
    // A discovery request makes the receiver store any new information about the ring. Send such a
    // request now, before the receiver's data is copied to `before`. Otherwise, the first discovery
    // request in the loop below would change that data, which the test expects to stay the same.
    world.ask(
        0,
        sender.header.clone(),
        PeerRequest::Group0PeerExchange { peers: vec![], bootstrapped: true },
    );
    let before = state_of(&world, 0);
    for request in sender.every_request() {
        let (expected, verb) = (expected(&request), format!("{request:?}"));
        let id = world.ask(0, sender.header.clone(), request);
        let reply = &world.peer_replies[&id];
        let is_as_expected = match (expected, reply) {
            (Expected::OtherGroup, Err(Refusal::OtherGroup { ours, theirs })) => {
                (*ours, *theirs) == (present, former)
            }
            (Expected::EarlierGroup, Err(Refusal::NotNow(why))) => {
                why.contains("incarnation 1") && why.contains("incarnation 2")
            }
            (Expected::GroupReported, Ok(reply)) => {
                names_the_group_of(world.node(0), world.node(1), reply)
            }
            _ => false,
        };
        assert!(is_as_expected, "{verb}: {reply:?}");
        assert!(state_of(&world, 0) == before, "{verb} has changed something");
    }
    for message in
        messages_of_every_kind(&mut world, 1).into_iter().filter(|message| kind(message) == "Raft")
    {
        let before = state_of(&world, 0);
        world.send_message(0, sender.header.clone(), message);
        assert!(state_of(&world, 0) == before, "Raft of the former group has changed something");
    }
}

/// One cluster has both an old and a new group 0. The hosts of the old group were not removed, so
/// gossip accepts them. They must learn by gossip that there is a newer group. No schema change may
/// pass between the two groups.
#[test]
fn a_host_of_an_earlier_group_learns_of_the_new_one_by_gossip() {
    let mut world = two_of_a_former_group();
    let groups = |world: &World| [0, 1, 2].map(|number| world.group(number));
    let before = groups(&world);
    assert!(
        [1, 2]
            .into_iter()
            .all(|number| world.node(number).evidence().incarnation == Incarnation(2))
    );
    assert!(world.node(0).cluster.is_up(world.id(1)));
    world.execute(0, "CREATE TABLE ks.present (a int PRIMARY KEY)");
    world.execute(1, "CREATE TABLE ks.former (a int PRIMARY KEY)");
    world.run(Duration::from_secs(10));
    assert_eq!(groups(&world), before);
    let has = |number: usize, name: &str| world.node(number).schema.table("ks", name).is_some();
    assert!(has(0, "present") && !has(0, "former") && has(2, "former") && !has(2, "present"));
}

/// A host is removed. Afterwards a new host joins, unaware of the removal. Then the removed host
/// returns and contacts the new host first. The new host must learn of the removal from the other
/// hosts.
#[test]
fn a_new_host_learns_of_earlier_removals() {
    let mut world = upgraded(3);
    let gone = world.id(2);
    world.crash(2);
    world.until(LIMIT, |world| !world.node(0).cluster.is_up(gone));
    world.remove(0, gone, &[]).unwrap();
    world.hosts.push(Host::new(4));
    world.start(3);
    world.until(LIMIT, |world| world.hosts[3].ready.is_ok());
    assert!(!world.node(3).local.removed().contains(&gone));
    world.cut(2, &[0, 1]);
    world.hosts[2].settings.seeds = vec![world.hosts[3].settings.broadcast_address];
    world.start(2);
    let knows_of_the_removal = |world: &World| {
        world.node(3).local.removed().contains(&gone)
            && !world.node(3).cluster.hosts().contains(&gone)
    };
    world.until(LIMIT, knows_of_the_removal);
    world.run(Duration::from_secs(5));
    assert!(knows_of_the_removal(&world) && !world.node(3).cluster.is_up(gone));
    assert_eq!(world.hosts[2].ready, Err(LEFT.to_owned()));
}
