//! Tests which host founds the ring. Only the first configured seed may found a ring, and only if
//! it finds no sign of an existing ring.

use super::{
    joining::{ends_with_four, three_and_a_fourth, three_final, two_in_synchronize},
    proceed,
    steps::LIMIT,
    world::World,
};
use crate::{
    gossip::RingStatus,
    ids::HostId,
    node::{Node, local::key},
    store::{Point, Table},
    upgrade::UpgradeState,
};
use std::{collections::BTreeSet, time::Duration};

/// The first configured seed has lost its data. It starts empty and learns of the existing ring.
/// Then it restarts while all other hosts are down. It must not found a second ring, although no
/// host answers (random seed 2230 of the simulator with `WITH=disaster`).
#[test]
fn a_seed_that_has_learned_of_a_ring_founds_no_other_one() {
    let mut base = three_and_a_fourth();
    base.hosts[3].settings.is_first_seed = true;
    let mut world = two_in_synchronize(&base);
    world.start(3);
    world.run(Duration::from_secs(5));
    (0..4).for_each(|host| world.crash(host));
    world.start(3);
    world.run(Duration::from_secs(20));
    assert!(!world.node(3).boot.is_completed());
    (0..3).for_each(|host| world.start(host));
    ends_with_four(&mut world, &[]);
}

/// The first configured seed starts without data while all members of the existing ring are
/// restarting. It must wait for these unresponsive hosts and must not found a second ring (random
/// seed 7068 of the simulator with `WITH=disaster`).
#[test]
fn the_first_seed_founds_no_ring_while_hosts_are_restarting() {
    let mut base = three_and_a_fourth();
    base.hosts[3].settings.is_first_seed = true;
    let mut world = three_final(&base);
    (0..3).for_each(|host| world.crash(host));
    world.start(3);
    world.run(Duration::from_secs(2));
    let why = world.hosts[3].ready.clone().expect_err("nobody has answered");
    assert!(
        why.ends_with(
            "If that does not change, this node bootstraps a new cluster 4 s after its start"
        ),
        "{why}"
    );
    (0..3).for_each(|host| world.start(host));
    ends_with_four(&mut world, &[]);
}

/// The first configured seed starts without data. The DNS names of the other seeds do not resolve,
/// because their pods are being recreated. The first seed must not found a second ring.
#[test]
fn the_first_seed_founds_no_ring_while_seed_names_cannot_be_resolved() {
    let mut base = three_and_a_fourth();
    base.hosts[3].settings.is_first_seed = true;
    let mut world = three_final(&base);
    (0..3).for_each(|host| world.crash(host));
    world.has_names = false;
    world.start(3);
    world.run(Duration::from_secs(2));
    let why = world.hosts[3].ready.clone().expect_err("nobody could be asked");
    assert!(why.contains("the host names of 1 configured seeds cannot be resolved"), "{why}");
    world.has_names = true;
    (0..3).for_each(|host| world.start(host));
    ends_with_four(&mut world, &[]);
}

#[test]
fn the_first_seed_does_not_wait_forever_for_an_unresponsive_host() {
    let mut world = World::after(&three_and_a_fourth());
    world.hosts[3].settings.is_first_seed = true;
    world.start(3);
    world.run(Duration::from_millis(3_900));
    assert!(!world.node(3).boot.is_completed());
    world.until(Duration::from_secs(1), |world| world.node(3).boot.is_completed());
}

/// The first configured seed starts in a new cluster. One host never answers, because it is powered
/// off or behind a packet filter. After some time, the seed must found the ring without that host.
#[test]
fn the_first_seed_founds_a_ring_without_a_host_that_never_answers() {
    let mut world = World::new(3);
    world.hosts[0].settings.seeds =
        (0..3).map(|host| world.hosts[host].settings.broadcast_address).collect();
    world.cut(2, &[0, 1]);
    for host in [2, 1, 0] {
        world.start(host);
    }
    world.run(Duration::from_millis(4_900));
    assert!(!world.node(0).boot.is_completed());
    world.until(Duration::from_secs(2), |world| world.node(0).boot.is_completed());
    world.until(LIMIT, |world| world.node(1).boot.is_completed());
}

#[test]
fn the_first_seed_founds_no_ring_if_another_joining_host_knows_one() {
    let mut base = three_and_a_fourth();
    base.hosts[3].settings.seeds = vec![base.hosts[2].settings.broadcast_address];
    base.hosts[3].settings.is_first_seed = true;
    let mut world = two_in_synchronize(&base);
    world.hosts[2].store.clear();
    world.start(2);
    world.run(Duration::from_secs(5));
    (0..2).for_each(|host| world.crash(host));
    world.start(3);
    world.run(Duration::from_secs(20));
    assert!(!world.node(3).boot.is_completed() && !world.node(2).boot.is_completed());
}

/// A new host has the smallest host id and is the first configured seed. The other hosts are
/// upgrading or have completed the upgrade. The new host must join their ring and their group 0,
/// and must not found a ring or a group of its own.
#[test]
fn a_joining_host_with_the_smallest_id_founds_no_second_group() {
    let base = three_and_a_fourth();
    for mut world in [two_in_synchronize(&base), three_final(&base)] {
        world.hosts[3]
            .store
            .insert((Table::Local, key::HOST_ID.into()), HostId::of(1).to_string().into_bytes());
        world.hosts[3].settings.is_first_seed = true;
        world.start(3);
        assert!((0..2).all(|host| world.node(host).host > world.node(3).host));
        world.run(Duration::from_secs(3));
        world.revive(&[2]);
        ends_with_four(&mut world, &[]);
        assert!(!world.hosts[3].points.contains(&Point::Founded));
    }
}

/// A member of the ring approves the join of a new host, but no gossip arrives. The new host must
/// wait until it learns by gossip that the approving member is in the ring. Otherwise, the new host
/// would consider itself the only host of the ring (random seed 71797 of the simulator).
#[test]
fn an_approved_host_waits_until_gossip_shows_another_host_in_the_ring() {
    let mut world = World::new(2);
    world.hosts.iter_mut().for_each(|host| host.settings.flag = Some(true));
    world.hosts[0].settings.hold = true;
    (0..2).for_each(|host| world.start(host));
    world.until(LIMIT, |world| (0..2).all(|host| world.node(host).cluster.endpoints().len() == 2));
    world.run(Duration::from_millis(2_500));
    world.loses_gossip = true;
    world.until(LIMIT, |world| world.node(0).boot.is_completed());
    world.run(LIMIT);
    assert!(!world.node(1).boot.is_completed(), "it is in a ring of its own");
    world.loses_gossip = false;
    world.until(LIMIT, |world| world.node(1).boot.is_completed());
    proceed(&mut world);
    let is_final =
        |node: &Node| node.upgrade_state() == UpgradeState::PostRaft && node.ring().len() == 2;
    world.until(LIMIT, |world| world.all(is_final));
    let groups: BTreeSet<_> = (0..2).map(|host| world.node(host).local.group().unwrap()).collect();
    assert_eq!(groups.len(), 1, "{groups:?}");
}

/// A host of the ring restarts. Its first gossip message must already say that it is in the ring,
/// because a new host may ask it for join approval at that moment (random seed 71797 of the
/// simulator).
#[test]
fn the_first_gossip_message_after_a_restart_contains_the_ring_status() {
    let mut world = World::after(&three_and_a_fourth());
    world.hosts[0].settings.seeds = vec![world.hosts[3].settings.broadcast_address];
    world.start(3);
    world.run(Duration::from_secs(1));
    world.start(0);
    let host = world.node(0).host;
    let heard = |world: &World| {
        world.node(3).cluster.endpoints().get(&host).map(|endpoint| endpoint.status)
    };
    world.until(LIMIT, |world| heard(world).is_some());
    assert_eq!(heard(&world), Some(RingStatus::Normal));
}
