//! Tests a new host at every point of its join. The tests check what its clients see, and what
//! remains in the cluster if the host is permanently lost at that point.

use super::{
    agree, has_table, is_final,
    joining::{ends_with_four, three_and_a_fourth, three_final, three_held},
    proceed, report,
    steps::{LIMIT, create, voters},
    upgrade, with_keyspace,
    world::{Host, World},
};
use crate::{
    cql::reply::CqlError,
    gossip::RingStatus,
    ids::HostId,
    node::{Node, local::key},
    store::Point,
    upgrade::{UpgradeState, UpgradeStep},
};
use std::{collections::BTreeSet, time::Duration};

/// A new host joins a cluster that has completed the upgrade. The new host goes through the same
/// upgrade states as the other hosts did, including `synchronize`. It must refuse schema changes
/// until its join is complete. Meanwhile, the other hosts must accept schema changes as usual.
#[test]
fn a_joining_host_refuses_schema_changes_until_it_has_joined() {
    let mut world = three_final(&three_and_a_fourth());
    world.start(3);
    let (mut seen, mut others) = (BTreeSet::new(), Vec::new());
    while !world.node(3).boot.is_completed() {
        let (upgrade_state, steps) = (world.node(3).upgrade_state(), world.hosts[3].steps);
        let waits = world.hosts[3].ready.clone().expect_err("it says that it can be used");
        if seen.insert((upgrade_state, waits.clone())) {
            let refused = world.client(3, &create("refused"));
            let Err(CqlError::Server(text)) = world.outcome(refused, Duration::ZERO) else {
                panic!("{upgrade_state}: not refused")
            };
            assert_eq!(text, format!("this node accepts no schema changes now: {waits}"));
            for host in 0..3 {
                assert_eq!(
                    (world.hosts[host].ready.clone(), world.node(host).upgrade_state()),
                    (Ok(()), UpgradeState::PostRaft)
                );
                let id = world.client(host, &create(&format!("during_{}_{host}", seen.len())));
                others.push((id, world.now, upgrade_state));
            }
        }
        let is_late = |(id, since, _): &(_, Duration, _)| {
            !world.acknowledges(*id) && world.now > *since + Duration::from_secs(1)
        };
        assert!(
            !others.iter().any(is_late),
            "a schema change waits for the joining host: {others:?}"
        );
        assert!(world.run_until(LIMIT, |world| world.hosts[3].steps > steps), "{waits}");
    }
    world.run(Duration::from_secs(1));
    assert!(others.iter().all(|(id, ..)| world.acknowledges(*id)));
    let states: BTreeSet<_> = seen.iter().map(|(upgrade_state, _)| *upgrade_state).collect();
    assert_eq!(
        states,
        [UpgradeState::PreRaft, UpgradeState::Synchronize, UpgradeState::PostRaft].into(),
        "{seen:?}"
    );
    ends_with_four(&mut world, &["during_1_0"]);
}

/// A node needs the schema of another node, but the network drops every schema request. The status
/// of the waiting node must say that the schema does not arrive, because nothing else would show an
/// administrator why the node waits.
#[test]
fn the_status_says_that_a_schema_does_not_arrive() {
    let mut world = three_held(&three_and_a_fourth());
    world.loses.insert("MigrationRequest");
    proceed(&mut world);
    world.run(LIMIT);
    let founder = (0..3)
        .find(|host| world.node(*host).upgrade.machine.step() != Some(UpgradeStep::JoinGroup0))
        .expect("one has founded the group");
    let leader = world.node(founder).host;
    for host in (0..3).filter(|host| *host != founder) {
        let waits: Vec<_> =
            world.node(host).procedure_waits_on().iter().map(ToString::to_string).collect();
        assert!(waits[0].ends_with("to add this host and send it a snapshot"), "{waits:?}");
        assert!(
            waits[1].ends_with(&format!(
                "copying the snapshot of group 0 from host {leader} failed: timed out"
            )),
            "{waits:?}"
        );
    }
    world.loses.clear();
    world.until(LIMIT, |world| world.are_final(&[0, 1, 2]));

    let mut world = three_held(&three_and_a_fourth());
    world.loses.insert("MigrationRequest");
    world.start(3);
    let says = |world: &World| {
        world.hosts[3]
            .ready
            .as_ref()
            .is_err_and(|why| why.contains("copying the schema of a member failed"))
    };
    world.until(LIMIT, says);
    world.run(LIMIT);
    world.loses.clear();
    world.until(LIMIT, |world| world.hosts[3].ready.is_ok());
}

/// A joining host must receive a schema change that was made after it got its snapshot of group 0.
/// The cluster's only member makes that change in recovery. The test looks for the change after
/// both hosts have completed the upgrade.
///
/// The join is held up in one of two ways:
/// - The new host has installed the snapshot, but its join requests get lost (random seed 74164 of
///   the simulator).
/// - The new host crashes right after it has stored `synchronize` (random seed 95294).
#[test]
fn a_joining_host_gets_changes_made_in_recovery_after_its_snapshot() {
    for upgrade_state in [UpgradeState::PreRaft, UpgradeState::Synchronize] {
        let mut world = with_keyspace(1);
        upgrade(&mut world);
        world.until(LIMIT, is_final);
        world.hosts.push(Host::new(2));
        world.hosts[1].settings.flag = Some(true);
        world.loses.insert("MigrationRequest");
        world.start(1);
        let joining_host = world.node(1).host;
        let is_added = |world: &World| {
            world.node(0).consensus().unwrap().1.configuration.contains(&joining_host)
        };
        world.until(LIMIT, is_added);
        if upgrade_state == UpgradeState::PreRaft {
            world.crash(1);
            world.loses = ["JoinRing"].into();
            world.start(1);
            world.until(LIMIT, |world| world.hosts[1].points.contains(&Point::Snapshot));
        } else {
            world.hosts[1].crash_at = Some((Point::Synchronize, true));
            world.loses.clear();
            world.until(LIMIT, |world| world.is_down(1));
        }
        world.restart_after(0, super::recovery::ENTER);
        world.execute(0, &create("in_recovery"));
        if upgrade_state == UpgradeState::Synchronize {
            world.start(1);
            world.run(Duration::from_secs(2));
        }
        assert_eq!(world.node(1).upgrade_state(), upgrade_state);
        world.restart_after(0, super::recovery::LEAVE);
        world.loses.clear();
        world.until(LIMIT, |world| is_final(world) && world.all(|node| node.boot.is_completed()));
        agree(&mut world);
        assert!(has_table(&world, 1, "in_recovery"));
    }
}

/// The stage of a lost host's join, as another host has recorded it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Known {
    Unknown,
    /// In gossip only.
    Waiting,
    /// In `system.peers`, but not in the ring yet.
    Joining,
    /// In group 0 without a vote, and in no host's ring.
    NonVoter,
    /// In group 0 with a vote, and in no host's ring.
    Voter,
    /// In the ring.
    InRing,
}

fn known_to(node: &Node, host: HostId) -> Known {
    let configuration = node.group0.configuration();
    match node.cluster.peers.rows().get(&host).map(|row| row.status) {
        Some(RingStatus::Joining) => Known::Joining,
        Some(_) => Known::InRing,
        None if configuration.is_some_and(|it| it.voters.contains(&host)) => Known::Voter,
        None if configuration.is_some_and(|it| it.contains(&host)) => Known::NonVoter,
        None if node.cluster.endpoints().contains_key(&host) => Known::Waiting,
        None => Known::Unknown,
    }
}

/// Checks that the loss of the fourth host affects no other host. The others must be able to change
/// the schema at once. If they know of the lost host, the given host (`by`) must be able to remove
/// it by its id. Returns what the others knew of the lost host before its removal.
fn is_lost(world: &mut World, by: usize, at: &str) -> Known {
    let lost: Option<HostId> =
        world.hosts[3].stored(key::HOST_ID).map(|text| text.parse().unwrap());
    for host in 0..3 {
        world.execute(host, &create(&format!("t{host}")));
    }
    let Some(lost) = lost else { return Known::Unknown };
    assert!(
        world.run_until(LIMIT, |world| (0..3).all(|host| !world.node(host).cluster.is_up(lost))),
        "{at}"
    );
    // If one remaining host knows of the lost host, wait until all remaining hosts do, because the
    // request to remove it may go to any of them. Gossip reports a dead host only in periodic
    // messages, so this takes some seconds.
    world.run(Duration::from_secs(8));
    let known = (0..3).map(|host| known_to(world.node(host), lost)).max().unwrap();
    match world.remove(by, lost, &[]) {
        Ok(()) => assert_ne!(known, Known::Unknown, "{at}"),
        Err(why) => assert!(
            known == Known::Unknown && why.contains("is not in this cluster"),
            "{at}: {known:?}, and yet refused: {why}"
        ),
    }
    world.run(Duration::from_secs(2));
    let is_gone = |host: usize| known_to(world.node(host), lost) == Known::Unknown;
    assert!((0..3).all(is_gone), "{at}: {known:?} before, and there still\n{}", report(world));
    known
}

fn the_others_go_on(world: &mut World, at: &str) {
    for host in 0..3 {
        world.execute(host, &create(&format!("after_{host}")));
    }
    agree(world);
    assert!((0..3).all(|host| voters(world.node(host)) == 3), "{at}");
}

/// Makes a copy of `base` and starts its first three hosts.
fn started(base: &World) -> World {
    let mut world = World::after(base);
    (0..3).for_each(|host| world.start(host));
    world.until(LIMIT, |world| (0..3).all(|host| world.node(host).cluster.live().count() == 2));
    world.run(Duration::from_secs(1));
    world
}

/// Repeats the join of a fourth host, and permanently stops that host at a different point in each
/// run. The points are:
/// - right before and right after each of its transactions becomes durable;
/// - after each input that it processes.
///
/// Each run ends by removing the lost host and calling `go_on`. Returns the stages of the join that
/// the other hosts had recorded right before the removals.
fn is_lost_at_each_moment(
    base: &World,
    mut go_on: impl FnMut(&mut World, &str),
) -> BTreeSet<Known> {
    let mut known = BTreeSet::new();
    let moments = (1..).flat_map(|transaction| [(transaction, false), (transaction, true)]);
    for (number, (transaction, after)) in moments.enumerate() {
        let mut world = started(base);
        world.hosts[3].crash_in = Some((transaction, after));
        world.start(3);
        let is_over = |world: &World| {
            world.hosts[3].node.as_ref().is_none_or(|node| node.boot.is_completed())
        };
        world.until(LIMIT, is_over);
        if world.hosts[3].node.is_some() {
            break;
        }
        let at = format!("transaction {transaction}, after: {after}");
        known.insert(is_lost(&mut world, number % 3, &at));
        go_on(&mut world, &at);
    }
    for steps in 1.. {
        let mut world = started(base);
        world.start(3);
        world.until(LIMIT, |world| {
            world.hosts[3].steps >= steps || world.node(3).boot.is_completed()
        });
        if world.node(3).boot.is_completed() {
            break;
        }
        world.crash(3);
        let at = format!("{steps} steps");
        known.insert(is_lost(&mut world, usize::try_from(steps).unwrap() % 3, &at));
        go_on(&mut world, &at);
    }
    known
}

#[test]
fn a_host_lost_while_joining_blocks_nobody_and_can_be_removed() {
    let base = three_final(&three_and_a_fourth());
    let known = is_lost_at_each_moment(&base, the_others_go_on);
    assert!(
        [Known::Waiting, Known::NonVoter, Known::Voter].iter().all(|way| known.contains(way)),
        "{known:?}"
    );
}

/// Before the upgrade, a new host is permanently lost during its join. The test tries every moment
/// of the join. After the other hosts have removed the lost host, they must be able to complete the
/// upgrade.
#[test]
fn a_host_lost_while_joining_does_not_block_the_upgrade() {
    let mut base = three_and_a_fourth();
    base.hosts.iter_mut().for_each(|host| host.settings.hold = true);
    let known = is_lost_at_each_moment(&base, |world, at| {
        proceed(world);
        let are_final = |world: &World| world.are_final(&[0, 1, 2]);
        assert!(world.run_until(LIMIT, are_final), "{at}\n{}", report(world));
        the_others_go_on(world, at);
    });
    assert!(known.contains(&Known::Joining), "{known:?}");
}
