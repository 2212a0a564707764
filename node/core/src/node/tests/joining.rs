//! Tests the first boot of new hosts: when they may join the cluster, and whether they get the
//! whole schema. A new host that dies before it has joined can block the upgrade, so the other
//! hosts must be able to remove it.

use super::{
    KEYSPACE, agree, has_table, is_final, proceed,
    recovery::{ENTER, LEAVE},
    report,
    rules::foreign_rows,
    steps::{LIMIT, create, voters},
    upgraded,
    world::{Host, World},
};
use crate::{
    gossip::RingStatus,
    ids::{GroupId, HostId},
    io::{AdminReply, AdminRequest, JoinReply, Order, RecoveryPlan, RecoveryStep},
    node::{
        Node,
        boot::{Boot, JoinStep},
        local::key,
    },
    store::{Point, Table},
    upgrade::{UpgradeState, UpgradeStep, machine::Event},
};
use std::time::Duration;
use uuid::Uuid;

/// Returns three running hosts that have a table and are not upgraded, and a fourth host that has
/// never run. The next start of each host turns `consistent_cluster_management` on.
pub(super) fn three_and_a_fourth() -> World {
    let mut world = World::new(4);
    (0..3).for_each(|host| world.start(host));
    let meet = |world: &World| {
        world.hosts[..3]
            .iter()
            .all(|host| host.node.as_ref().is_some_and(|node| node.cluster.live().count() == 2))
    };
    world.until(LIMIT, |world| {
        meet(world) && world.hosts[..3].iter().all(|host| host.ready.is_ok())
    });
    world.execute(0, KEYSPACE);
    world.execute(1, &create("before"));
    world.run(Duration::from_secs(1));
    world.hosts.iter_mut().for_each(|host| host.settings.flag = Some(true));
    world
}

/// Starts the three hosts at the same time, with `consistent_cluster_management` on.
fn start_three(base: &World) -> World {
    let mut world = World::after(base);
    (0..3).for_each(|host| world.start(host));
    world
}

/// Returns a cluster in which two hosts wait in `synchronize` for the third one. The upgrade of the
/// third host failed before `synchronize`, and the host is down.
pub(super) fn two_in_synchronize(base: &World) -> World {
    let mut world = start_three(base);
    world.until(LIMIT, |world| {
        world.node(2).upgrade.machine.step() >= Some(UpgradeStep::PullSchema)
    });
    world.hosts[2].node.as_mut().unwrap().upgrade_event(Event::Fatal("out of luck".into()));
    world.until(LIMIT, |world| world.are(&[0, 1], UpgradeState::Synchronize));
    world.crash(2);
    world
}

/// Starts the three hosts, and waits until they have completed the upgrade.
pub(super) fn three_final(base: &World) -> World {
    let mut world = start_three(base);
    world.until(LIMIT, |world| world.are_final(&[0, 1, 2]));
    world
}

/// Waits until all four hosts are in the ring, have completed the upgrade and are voters. Then
/// checks that they have the same schema, and that it contains `tables`.
pub(super) fn ends_with_four(world: &mut World, tables: &[&str]) {
    let is_in = |node: &Node| {
        node.boot.is_completed()
            && node.upgrade_state() == UpgradeState::PostRaft
            && voters(node) == 4
    };
    world.until(LIMIT, |world| world.all(is_in));
    world.execute(3, &create("after"));
    agree(world);
    assert!(tables.iter().chain(&["before", "after"]).all(|table| has_table(world, 3, table)));
    assert!(world.all(|node| node.group0.joining.group() == world.group(0)));
}

#[test]
fn a_host_that_joins_at_any_moment_of_the_upgrade_gets_the_whole_schema() {
    let base = three_and_a_fourth();
    for millis in (0..2_000).step_by(40) {
        let mut world = start_three(&base);
        world.run(Duration::from_millis(millis));
        let id = world.client(0, &create("meanwhile"));
        world.start(3);
        world.run(Duration::from_secs(1));
        let tables = if world.acknowledges(id) { vec!["meanwhile"] } else { vec![] };
        ends_with_four(&mut world, &tables);
    }
}

#[test]
fn a_host_that_joins_during_synchronize_waits_and_gets_the_whole_schema() {
    let mut world = two_in_synchronize(&three_and_a_fourth());
    world.start(3);
    world.run(Duration::from_secs(20));
    let waits = world.hosts[3].ready.clone().unwrap_err();
    assert!(waits.contains("the cluster is upgrading to group 0"), "{waits}");
    let joining_host = world.node(3).host;
    for host in [0, 1] {
        assert!(
            !world.node(host).cluster.hosts().contains(&joining_host)
                && world.are(&[host], UpgradeState::Synchronize)
        );
        assert_eq!(world.node(host).cluster.endpoints()[&joining_host].status, RingStatus::Waiting);
    }
    world.start(2);
    ends_with_four(&mut world, &[]);
}

/// A new host that is waiting for the end of the upgrade is shut down, for example because its pod
/// is evicted. It must not count as a member that is down. Otherwise, the upgrade of the other
/// hosts would wait for it.
#[test]
fn a_waiting_host_does_not_become_a_member_by_a_shutdown() {
    let mut world = two_in_synchronize(&three_and_a_fourth());
    world.start(3);
    world.run(Duration::from_secs(20));
    let joining_host = world.node(3).host;
    assert!(world.shut_down(3));
    world.run(Duration::from_secs(10));
    assert!(
        [0, 1].into_iter().all(|host| !world.node(host).cluster.hosts().contains(&joining_host))
    );
    world.start(2);
    world.until(LIMIT, |world| world.are_final(&[0, 1, 2]));
    world.start(3);
    ends_with_four(&mut world, &[]);
}

/// A new host must not keep schema rows that another node pushed to it while it waited to join,
/// because the log of group 0 may lack those rows. Such a push can come from a node in recovery,
/// which pushes its changes to all hosts that it knows (random seed 218 of the simulator).
#[test]
fn a_joining_host_ignores_schema_rows_that_others_push() {
    for merges in [false, true] {
        let mut world = two_in_synchronize(&three_and_a_fourth());
        world.start(3);
        world.run(Duration::from_secs(5));
        let joining_host = world.hosts[3].node.as_mut().unwrap();
        // Two cases: the rows arrive while the host waits to join, or the host has already merged
        // them during an earlier attempt to join through gossip.
        if merges {
            joining_host.merge_rows(&foreign_rows());
        } else {
            joining_host.receive_rows(&foreign_rows());
        }
        assert_eq!(has_table(&world, 3, "foreign"), merges);
        world.run(Duration::from_secs(1));
        world.start(2);
        ends_with_four(&mut world, &[]);
        assert!(!has_table(&world, 3, "foreign"));
        world.restart(3);
        assert!(!has_table(&world, 3, "foreign"), "nor on its disk");
    }
}

/// A new host is so far away that a round trip takes longer than the pause between its join
/// requests. It must still be able to join.
#[test]
fn a_host_with_a_long_round_trip_can_join() {
    for mut world in [World::after(&three_and_a_fourth()), three_final(&three_and_a_fourth())] {
        world.revive(&[0, 1, 2]);
        world.run(Duration::from_secs(2));
        world.delay = Duration::from_millis(350);
        world.start(3);
        world.until(LIMIT, |world| world.node(3).boot.is_completed());
    }
}

/// A new host asks a member to add it to group 0, but that member has lost contact with the leader.
/// The new host must then ask another member.
#[test]
fn a_joining_host_asks_another_member_if_one_cannot_add_it() {
    for cut in 0..3 {
        let mut world = three_final(&three_and_a_fourth());
        let others: Vec<_> = (0..3).filter(|host| *host != cut).collect();
        world.cut(cut, &others);
        world.run(Duration::from_secs(5));
        world.start(3);
        world.until(LIMIT, |world| world.node(3).boot.is_completed());
    }
}

#[test]
fn a_host_with_the_hold_or_without_the_flag_can_join_an_upgraded_cluster() {
    let base = three_and_a_fourth();
    for (flag, hold) in [(Some(true), true), (None, false), (None, true)] {
        let mut world = three_final(&base);
        (world.hosts[3].settings.flag, world.hosts[3].settings.hold) = (flag, hold);
        world.start(3);
        ends_with_four(&mut world, &[]);
    }
}

#[test]
#[should_panic(expected = "was previously enabled in the cluster")]
fn a_host_whose_flag_is_false_exits_in_an_upgraded_cluster() {
    let mut world = three_final(&three_and_a_fourth());
    world.hosts[3].settings.flag = Some(false);
    world.start(3);
    world.run(LIMIT);
}

/// A new host restarts while it is joining a group 0. Another host then offers it a different
/// group, which is not newer than the first. This can happen if the new host reaches only hosts
/// that missed the last recovery. The new host must refuse the offer and join the first group.
#[test]
fn a_joining_host_refuses_a_group_that_is_not_newer() {
    let mut world = three_final(&three_and_a_fourth());
    world.start(3);
    let is_sent =
        |world: &World| matches!(world.node(3).boot, Boot::JoiningGroup0(_, JoinStep::Learner, _));
    world.until(LIMIT, is_sent);
    world.cut(3, &[0, 1, 2]);
    world.restart(3);
    let (ours, other) = (world.group(3).unwrap(), GroupId(Uuid::from_u128(7)));
    let address = world.hosts[0].settings.broadcast_address;
    let node = world.hosts[3].node.as_mut().unwrap();
    let reply = JoinReply::Final { group: other, incarnation: node.local.incarnation() };
    node.join_ring_answered(address, Ok(reply));
    world.run(Duration::from_millis(100));
    let expected = format!(
        "another host offers group 0 {other}. This host ignores the offer, because it is already \
         joining group 0 {ours} and the offered group is not newer"
    );
    assert!(
        world.hosts[3].ready.clone().unwrap_err().contains(&expected),
        "{:?}",
        world.hosts[3].ready
    );
    assert_eq!(world.group(3), Some(ours));
    world.cuts.clear();
    ends_with_four(&mut world, &[]);
}

/// Returns a cluster and the number of the host that leads its group 0. The upgrade of the leader
/// has failed in `synchronize`. The other hosts have completed theirs.
fn leader_is_not_final(base: &World) -> (World, usize) {
    let mut world = start_three(base);
    let leads =
        |world: &World, host: usize| world.hosts[host].node.as_ref().unwrap().group0.is_leader();
    let synchronizes = |world: &World| {
        (0..3).find(|host| leads(world, *host) && world.are(&[*host], UpgradeState::Synchronize))
    };
    world.until(LIMIT, |world| synchronizes(world).is_some());
    let leader = synchronizes(&world).unwrap();
    world.hosts[leader].node.as_mut().unwrap().upgrade_event(Event::Fatal("out of luck".into()));
    let others: Vec<_> = (0..3).filter(|host| *host != leader).collect();
    world.until(LIMIT, |world| world.are_final(&others));
    assert!(leads(&world, leader) && world.are(&[leader], UpgradeState::Synchronize));
    (world, leader)
}

#[test]
fn a_joining_host_refuses_a_snapshot_of_a_leader_that_is_not_upgraded() {
    let (mut world, leader) = leader_is_not_final(&three_and_a_fourth());
    world.start(3);
    world.run(Duration::from_secs(15));
    assert!(
        !world.node(3).boot.is_completed() && !world.hosts[3].points.contains(&Point::Snapshot),
        "{:?}",
        world.hosts[3].ready
    );
    world.admin(leader, AdminRequest::RetryUpgrade(Order::default()));
    ends_with_four(&mut world, &[]);
}

/// A new host dies before it has joined the ring or group 0, so the other hosts know it only from
/// gossip. They must be able to remove it.
#[test]
fn a_host_that_never_joined_can_be_removed() {
    let base = three_and_a_fourth();
    let mut world = three_final(&base);
    world.hosts[3].crash_at = Some((Point::FeatureEnabled, false));
    world.start(3);
    let lost = world.node(3).host;
    world.until(LIMIT, |world| world.is_down(3));
    world.run(Duration::from_secs(10));
    world.remove(0, lost, &[]).unwrap();
    assert!((0..3).all(|host| world.node(host).local.removed().contains(&lost)));

    let mut world = two_in_synchronize(&base);
    world.start(3);
    world.run(Duration::from_secs(5));
    let (lost, away) = (world.node(3).host, base.node(2).host);
    world.crash(3);
    world.until(LIMIT, |world| !world.node(0).cluster.is_up(lost));
    world.remove(0, lost, &[away]).unwrap();
    assert!((0..2).all(|host| world.node(host).local.removed().contains(&lost)));
}

/// A person puts a new host into recovery while it is joining group 0. The host must keep its
/// stored Raft log and vote. After the recovery, it must complete its join.
///
/// Covers invariant S4 of `node/README.md`.
#[test]
fn a_joining_host_completes_its_join_after_a_recovery() {
    let base = three_and_a_fourth();
    let ways = [(Point::Snapshot, true), (Point::Joining, true)];
    for (point, after) in ways {
        let mut world = three_final(&base);
        world.hosts[3].crash_at = Some((point, after));
        world.start(3);
        assert!(world.run_until(LIMIT, |world| world.is_down(3)), "{point:?}");
        world.start(3);
        world.restart_after(3, ENTER);
        let raft = |world: &World| {
            let rows = world.hosts[3]
                .store
                .clone()
                .into_iter()
                .filter(|((table, _), _)| matches!(table, Table::RaftLog | Table::RaftState));
            rows.collect::<Vec<_>>()
        };
        let before = raft(&world);
        world.run(Duration::from_secs(10));
        assert_eq!(
            world.hosts[3].stored(key::UPGRADE_STATE).as_deref(),
            Some(UpgradeState::Recovery.name())
        );
        assert!(!before.is_empty() && raft(&world) == before, "{point:?}: its log was overwritten");
        assert!(
            world.hosts[3].ready.clone().unwrap_err().contains("clear its stored recovery state"),
            "{:?}",
            world.hosts[3].ready
        );
        refuses_a_plan(&mut world);
        world.restart_after(3, LEAVE);
        ends_with_four(&mut world, &[]);
    }
}

fn refuses_a_plan(world: &mut World) {
    let plan = RecoveryPlan {
        number: 1,
        survivors: [world.node(3).host].into(),
        excluded: [].into(),
        text: String::new(),
    };
    let (order, step) = (Order::default(), RecoveryStep::PrepareFence);
    let id = world.admin(3, AdminRequest::Recover { order, number: 1, step, plan: Some(plan) });
    let AdminReply::Refused(why) = &world.admin_replies[&id] else {
        panic!("it takes part in a plan")
    };
    assert!(why.contains("not in the ring"), "{why}");
}

#[test]
fn no_step_of_a_join_overwrites_the_stored_recovery_state() {
    let base = three_and_a_fourth();
    for at in [JoinStep::Learner, JoinStep::Barrier] {
        let mut world = three_final(&base);
        world.start(3);
        let is_there = |world: &World| matches!(&world.node(3).boot, Boot::JoiningGroup0(_, through, _) if *through == at);
        world.until(LIMIT, is_there);
        world.execute(3, ENTER);
        world.run(Duration::from_secs(10));
        assert_eq!(
            world.hosts[3].stored(key::UPGRADE_STATE).as_deref(),
            Some(UpgradeState::Recovery.name()),
            "{at:?}"
        );
        world.restart(3);
        world.restart_after(3, LEAVE);
        ends_with_four(&mut world, &[]);
    }
}

/// Returns a cluster with a dead fourth host, and the id of that host. The fourth host was approved
/// to join through gossip, but died before it entered the ring.
fn dies_while_joining(base: &World) -> (World, HostId) {
    let mut world = World::after(base);
    world.hosts.iter_mut().for_each(|host| host.settings.hold = true);
    (0..3).for_each(|host| world.start(host));
    world.run(Duration::from_secs(5));
    world.hosts[3].settings.hold = false;
    world.hosts[3].crash_at = Some((Point::Bootstrapped, false));
    world.start(3);
    let dead = world.node(3).host;
    world.until(LIMIT, |world| world.is_down(3));
    let knows = |host: &Host| {
        host.node.as_ref().unwrap().cluster.peers.rows().get(&dead).map(|row| row.status)
    };
    assert!(
        world.hosts[..3].iter().any(|host| knows(host) == Some(RingStatus::Joining)),
        "nobody has recorded it"
    );
    (world, dead)
}

fn waits_for(world: &World, host: HostId) -> bool {
    world.hosts[..3].iter().filter_map(|it| it.node.as_ref()).any(|node| {
        let waits = node.procedure_waits_on();
        node.upgrade.machine.step() == Some(UpgradeStep::AskPeers)
            && waits.iter().any(|wait| wait.to_string().contains(&host.to_string()))
    })
}

#[test]
fn the_upgrade_waits_for_a_host_that_died_while_joining_and_names_it() {
    let (mut world, dead) = dies_while_joining(&three_and_a_fourth());
    proceed(&mut world);
    world.run(Duration::from_secs(20));
    assert!(
        waits_for(&world, dead) && world.are(&[0, 1, 2], UpgradeState::PreRaft),
        "{}",
        report(&world)
    );
    world.start(3);
    ends_with_four(&mut world, &[]);
}

/// A host dies while it joins through gossip, and the other hosts then enable the Raft feature. The
/// host returns without advertising that feature, and must not complete its join. Otherwise, it
/// would be in the ring but never in group 0, and all other hosts would wait for it.
#[test]
fn a_host_without_the_raft_feature_cannot_complete_its_join_once_it_is_enabled() {
    for (flag, hold) in [(Some(false), false), (None, false), (Some(true), true)] {
        let (mut world, _) = dies_while_joining(&three_and_a_fourth());
        proceed(&mut world);
        world.run(Duration::from_secs(20));
        (world.hosts[3].settings.flag, world.hosts[3].settings.hold) = (flag, hold);
        world.start(3);
        world.run(Duration::from_secs(5));
        let why = world.hosts[3].ready.clone().expect_err("it is in the ring");
        assert!(why.contains("does not advertise"), "{why}");
        if hold {
            world.admin(3, AdminRequest::Proceed(Order::default()));
        } else {
            world.hosts[3].settings.flag = Some(true);
            world.restart(3);
        }
        ends_with_four(&mut world, &[]);
    }
}

#[test]
fn a_host_that_died_while_joining_can_be_removed_during_the_upgrade() {
    let (mut world, dead) = dies_while_joining(&three_and_a_fourth());
    proceed(&mut world);
    world.run(Duration::from_secs(20));
    assert!(waits_for(&world, dead), "{}", report(&world));
    world.remove(0, dead, &[]).unwrap();
    world.until(LIMIT, |world| world.are_final(&[0, 1, 2]));
    agree(&mut world);
}

#[test]
fn a_host_can_join_at_the_address_of_one_that_died_while_joining() {
    let (mut world, dead) = dies_while_joining(&three_and_a_fourth());
    world.hosts[3].store.clear();
    world.start(3);
    world.until(LIMIT, |world| world.node(3).boot.is_completed());
    let joining_host = world.node(3).host;
    assert_ne!(joining_host, dead);
    world.until(LIMIT, |world| world.node(0).cluster.is_up(joining_host));
    world.remove(0, dead, &[]).unwrap();
    proceed(&mut world);
    ends_with_four(&mut world, &[]);
}

/// Starts three hosts that are held before the upgrade.
pub(super) fn three_held(base: &World) -> World {
    let mut world = World::after(base);
    world.hosts.iter_mut().for_each(|host| host.settings.hold = true);
    (0..3).for_each(|host| world.start(host));
    world.run(Duration::from_secs(3));
    world
}

#[test]
fn clients_are_notified_once_of_a_new_host() {
    let base = three_and_a_fourth();
    for mut world in [three_held(&base), three_final(&base)] {
        world.start(3);
        world.until(LIMIT, |world| world.hosts[3].ready.is_ok());
        world.run(Duration::from_secs(5));
        world.shut_down(3);
        world.run(Duration::from_secs(5));
        world.start(3);
        world.run(Duration::from_secs(5));
        let address = world.hosts[3].settings.rpc_address;
        assert!(
            world.hosts[..3].iter().all(|host| host.joined == [address]),
            "{:?}",
            world.hosts[0].joined
        );
    }
}

#[test]
fn a_host_that_has_joined_is_up_for_all_others() {
    let base = three_and_a_fourth();
    for mut world in [three_held(&base), three_final(&base)] {
        world.start(3);
        let joining_host = world.node(3).host;
        world.until(LIMIT, |world| world.hosts[3].ready.is_ok());
        let is_up = |host: usize| world.node(host).cluster.is_up(joining_host);
        assert!((0..3).all(is_up), "{:?}", (0..3).map(is_up).collect::<Vec<_>>());
    }
}

#[test]
fn a_member_can_restart_while_another_host_joins() {
    let base = three_and_a_fourth();
    for restarts in 0..3 {
        let mut world = three_final(&base);
        world.start(3);
        world.until(LIMIT, |world| world.node(3).group0.raft.is_some());
        world.crash(restarts);
        world.run(Duration::from_millis(200));
        world.start(restarts);
        ends_with_four(&mut world, &[]);
    }
}

/// A new host tries to join a group 0 that has no majority. The status of the new host must say so
/// and name the voter that seems dead.
#[test]
fn a_joining_host_names_the_voters_that_are_down_without_quorum() {
    let mut world = upgraded(2);
    world.crash(1);
    let dead = world.id(1);
    world.hosts.push(Host::new(3));
    world.start(2);
    world.run(Duration::from_secs(30));
    let waits = world.hosts[2].ready.clone().unwrap_err();
    assert!(waits.contains("2 voters, 1 up") && waits.contains(&dead.to_string()), "{waits}");
}

/// A joining host and the cluster's only member must both complete the upgrade, and not wait for
/// each other forever, after these events (random seed 4334 of the simulator):
/// 1. The member has completed the upgrade, and the joining host gets a snapshot of group 0.
/// 2. A person puts the member into recovery, changes the schema there, and ends the recovery.
#[test]
fn a_join_completes_although_the_only_upgraded_member_was_in_recovery() {
    for after in [false, true] {
        let mut world = upgraded(1);
        world.hosts.push(Host::new(2));
        world.hosts[1].crash_at = Some((Point::Synchronize, true));
        world.start(1);
        world.until(LIMIT, |world| world.is_down(1));
        world.restart_after(0, ENTER);
        if after {
            world.start(1);
            world.run(Duration::from_secs(5));
        }
        world.execute(0, &create("alone"));
        world.restart_after(0, LEAVE);
        assert_eq!(world.node(0).upgrade_state(), UpgradeState::Synchronize);
        if !after {
            world.start(1);
        }
        world.until(LIMIT, |world| is_final(world) && world.node(1).boot.is_completed());
        agree(&mut world);
        assert!(has_table(&world, 1, "alone"));
    }
}
