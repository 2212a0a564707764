//! Tests that a cluster has only one group 0. None of these may lead to a second group: removed
//! members, hosts of other clusters, late snapshots, or the loss of the founder.

use super::{
    KEYSPACE, agree, has_table, is_final, proceed, ring, roll,
    steps::{LIMIT, create},
    upgrade, upgraded,
    world::World,
};
use crate::{
    cql::reply::CqlError,
    discovery::ExchangeReply,
    ids::{GroupId, HostId},
    io::{Message, PeerReply, PeerRequest, Refusal},
    node::{calls::Purpose, departure::LEFT, local::key},
    store::Point,
    upgrade::UpgradeState,
};
use std::time::Duration;

#[test]
fn a_schema_change_on_a_removed_host_fails_with_the_reason() {
    let mut world = upgraded(4);
    let gone = world.id(3);
    world.cut(3, &[0, 1, 2]);
    world.until(LIMIT, |world| !world.node(0).cluster.is_up(gone));
    world.remove(0, gone, &[]).unwrap();
    let proposed = world.client(3, &create("in_vain"));
    world.run(Duration::from_secs(1));
    world.cuts.clear();
    assert!(world.outcome(proposed, LIMIT).is_err());
    world.until(LIMIT, |world| world.hosts[3].ready == Err(LEFT.to_owned()));
    let again = world.client(3, &create("in_vain"));
    let Err(CqlError::Server(text)) = world.outcome(again, Duration::ZERO) else {
        panic!("not refused")
    };
    assert!(text.contains(LEFT), "{text}");
    world.execute(0, &create("after"));
    world.crash(3);
    agree(&mut world);
    assert!(!has_table(&world, 0, "in_vain"));
}

/// Two clusters have the same name, and each has its own group 0. Then a host of one cluster
/// contacts the other cluster. The groups must not merge, and no schema change may pass between
/// them.
#[test]
fn two_clusters_with_the_same_name_do_not_merge() {
    let mut world = World::new(2);
    world.hosts[1].settings.seeds = vec![world.hosts[1].settings.broadcast_address];
    world.hosts[1].settings.is_first_seed = true;
    for host in 0..2 {
        world.hosts[host].settings.flag = Some(true);
        world.start(host);
    }
    world.until(LIMIT, is_final);
    world.execute(0, KEYSPACE);
    let groups = [world.group(0), world.group(1)];
    assert!(groups[0] != groups[1] && groups.iter().all(Option::is_some));
    world.crash(1);
    world.hosts[1].settings.seeds = vec![world.hosts[0].settings.broadcast_address];
    world.start(1);
    world.run(Duration::from_secs(10));
    assert!(world.all(|node| node.cluster.live().count() == 1), "they have not met");
    world.execute(0, &create("ours"));
    world.execute(1, &KEYSPACE.replace("ks", "theirs"));
    world.run(Duration::from_secs(10));
    assert_eq!([world.group(0), world.group(1)], groups);
    assert!((0..2).all(|host| world.raft(host).configuration().members().len() == 1));
    assert!(has_table(&world, 0, "ours") && !has_table(&world, 1, "ours"));
    let header = world.header(1, world.id(0));
    let request = PeerRequest::Group0ModifyConfig {
        group: groups[1].unwrap(),
        add: vec![],
        remove: vec![world.id(0)],
    };
    let id = world.ask(0, header, request);
    assert!(matches!(world.peer_replies[&id], Err(Refusal::OtherGroup { .. })));
}

#[test]
fn a_node_without_a_group_refuses_requests_about_one() {
    let mut world = ring(2);
    let header = world.header(1, world.id(0));
    let theirs = GroupId::of(5);
    let members =
        PeerRequest::Group0ModifyConfig { group: theirs, add: vec![], remove: vec![world.id(1)] };
    for request in
        [members, PeerRequest::MigrationRequest { snapshot_of: Some(theirs), known: None }]
    {
        let id = world.ask(0, header.clone(), request);
        assert_eq!(
            world.peer_replies[&id].as_ref().err(),
            Some(&Refusal::OtherGroup { ours: None, theirs })
        );
    }
    let mut grouped = upgraded(2);
    for message in grouped.overhear(1, 0, Duration::from_secs(1)) {
        if matches!(message, Message::Raft(..)) {
            world.send_message(0, header.clone(), message);
        }
    }
    assert_eq!((world.group(0), world.hosts[0].stored(key::GROUP_ID)), (None, None));
    upgrade(&mut world);
    world.until(LIMIT, is_final);
}

/// Returns three hosts, of which the last one is down. While it was down, the other two appended to
/// their Raft log and compacted it. So the last host needs a snapshot.
fn one_needs_a_snapshot() -> World {
    let mut world = upgraded(3);
    world.crash(2);
    for number in 0..5 {
        world.execute(number % 2, &create(&format!("t{number}")));
    }
    world.run(Duration::from_secs(1));
    for host in &mut world.hosts[..2] {
        let (_, group) = host.node.as_mut().unwrap().group0.raft.as_mut().unwrap();
        group.compact(group.status().applied);
    }
    world.run(Duration::from_secs(1));
    world.hosts[2].points.clear();
    world
}

#[test]
fn the_members_are_known_after_the_log_was_compacted() {
    let mut world = one_needs_a_snapshot();
    let members = world.raft(0).configuration().clone();
    for number in 0..2 {
        assert_eq!(world.raft(number).status().log_length, 0);
        world.crash(number);
    }
    (0..2).for_each(|number| world.start(number));
    for number in 0..2 {
        assert_eq!(*world.raft(number).configuration(), members);
    }
    world.execute(0, &create("after"));
}

#[test]
fn a_snapshot_that_arrives_during_a_start_is_installed() {
    for crash in [None, Some(false), Some(true)] {
        let mut world = one_needs_a_snapshot();
        world.hosts[2].crash_at = crash.map(|after| (Point::Snapshot, after));
        world.start(2);
        world.client(0, &create("meanwhile"));
        if crash.is_some() {
            assert!(world.run_until(LIMIT, |world| world.is_down(2)), "no snapshot");
            world.start(2);
        }
        world.run(Duration::from_secs(5));
        world.execute(2, &create("after"));
        agree(&mut world);
        assert!(world.hosts[2].points.contains(&Point::Snapshot) || crash == Some(true));
        assert!(has_table(&world, 2, "t4") && has_table(&world, 2, "meanwhile"));
    }
}

/// If host `number` is pulling a snapshot, returns the message that announced the snapshot, and the
/// sender of that message.
fn announced(world: &World, number: usize) -> Option<(HostId, Message)> {
    world.node(number).calls.purposes().find_map(|purpose| match purpose {
        Purpose::Snapshot(group, message) => {
            Some((message.from, Message::Raft(*group, (**message).clone())))
        }
        _ => None,
    })
}

#[test]
fn a_snapshot_can_arrive_twice() {
    for leader_dies in [false, true] {
        let mut world = one_needs_a_snapshot();
        world.start(2);
        world.until(LIMIT, |world| announced(world, 2).is_some());
        let (from, message) = announced(&world, 2).unwrap();
        let leader = (0..2).find(|number| world.id(*number) == from).unwrap();
        let header = world.header(leader, world.id(2));
        world.calls.clear();
        world.send_message(2, header.clone(), message.clone());
        assert!(
            !world.calls.iter().any(|(_, host, verb)| (*host, *verb) == (2, "MigrationRequest")),
            "pulled twice at once"
        );
        if leader_dies {
            world.crash(leader);
            world.until(LIMIT, |world| world.hosts[2].points.contains(&Point::Snapshot));
            world.start(leader);
        }
        world.run(Duration::from_secs(5));
        world.send_message(2, header, message);
        world.execute(2, &create("after"));
        agree(&mut world);
        assert!(has_table(&world, 2, "t4"));
    }
}

/// The founder of group 0 goes down at a time when only one other host knows of the group. The
/// remaining hosts must not found a second group, and must refuse to remove the founder. When the
/// founder returns, they must join its group.
#[test]
fn no_second_group_forms_if_the_founder_goes_down_early() {
    let mut world = ring(4);
    roll(&mut world);
    let founder = (0..4).min_by_key(|number| world.id(*number)).unwrap();
    let others: Vec<_> = (0..4).filter(|number| *number != founder).collect();
    let (first, rest) = others.split_first().unwrap();
    for number in rest {
        world.hosts[*number].crash_at = Some((Point::Joining, false));
    }
    proceed(&mut world);
    let adopted = |world: &World| world.hosts[*first].stored(key::GROUP_ID).is_some();
    world.until(LIMIT, |world| adopted(world) && rest.iter().all(|other| world.is_down(*other)));
    let (lost, id) = (world.id(founder), world.group(*first));
    world.crash(founder);
    world.cut(*first, rest);
    for number in rest {
        world.start(*number);
    }
    assert!(
        rest.iter().all(|number| world.group(*number).is_none()),
        "the others have heard of it"
    );
    world.run(Duration::from_secs(20));
    world.cuts.clear();
    for number in &others {
        let why = world.remove(*number, lost, &[]).unwrap_err();
        assert!(why.contains("start a recovery") || why.contains("alive"), "{why}");
    }
    world.run(Duration::from_secs(20));
    let is_ours = |number: &usize| [None, id].contains(&world.group(*number));
    assert!(rest.iter().all(is_ours), "a second group");
    assert!(world.are(&others, UpgradeState::PreRaft));
    world.start(founder);
    world.until(LIMIT, is_final);
    assert!((0..4).all(|number| world.group(number) == id));
}

/// A host receives a discovery request, which asks whether it knows a group 0. The host may yet
/// become the founder, so it must not answer until the group exists.
#[test]
fn a_possible_founder_answers_discovery_only_once_the_group_exists() {
    let mut world = ring(2);
    roll(&mut world);
    let founder = (0..2).min_by_key(|number| world.id(*number)).unwrap();
    let other = 1 - founder;
    let header = world.header(other, world.id(founder));
    let request = PeerRequest::Group0PeerExchange { peers: vec![], bootstrapped: true };
    let id = world.ask(founder, header, request);
    world.run(Duration::from_secs(1));
    assert!(!world.peer_replies.contains_key(&id), "{:?}", world.peer_replies[&id]);
    proceed(&mut world);
    world.until(LIMIT, is_final);
    let Ok(PeerReply::Exchange { reply: ExchangeReply::Group { group: found, .. }, .. }) =
        &world.peer_replies[&id]
    else {
        panic!("{:?}", world.peer_replies.get(&id))
    };
    assert_eq!(Some(*found), world.group(other));
}
