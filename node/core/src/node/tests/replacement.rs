//! Tests the replacement of a lost host by a new one.

use super::{is_final, report, steps::LIMIT, upgrade, upgraded, with_keyspace, world::World};
use crate::{ids::HostId, io::Replacement, raft::Group};
use std::{net::SocketAddr, time::Duration};

/// Stops a host, deletes its data and returns its host id. When the node next starts with the same
/// settings, it is a new host.
fn lose(world: &mut World, number: usize) -> HostId {
    let lost = world.node(number).host;
    world.crash(number);
    world.hosts[number].store.clear();
    lost
}

fn start_replacement(
    world: &mut World,
    number: usize,
    lost: HostId,
    address: Option<SocketAddr>,
    ignore: Vec<HostId>,
) {
    let settings = &mut world.hosts[number].settings;
    settings.replaces = Some(Replacement { host: lost, ignore });
    settings.broadcast_address = address.unwrap_or(settings.broadcast_address);
    settings.seeds = vec![([127, 0, 0, 1], 7000).into(), ([127, 0, 0, 2], 7000).into()];
    world.start(number);
}

fn is_replaced(world: &World, lost: HostId) -> bool {
    let knows = |node: &crate::node::Node| {
        let has_its_place = |group: &Group| {
            let voters = &group.configuration().voters;
            voters.len() == world.hosts.len() && !voters.contains(&lost)
        };
        node.group0.raft.as_ref().is_none_or(|(_, group)| has_its_place(group))
            && node.boot.is_completed()
            && node.local.removed().contains(&lost)
            && node.cluster.hosts().len() == world.hosts.len() - 1
    };
    // Check only the old hosts. The new host never knew the lost one, so it need not know of its
    // removal.
    let others = || world.hosts.iter().filter(|host| host.settings.replaces.is_none());
    others().all(|host| host.node.as_ref().is_some_and(knows))
        && world.all(|node| node.boot.is_completed())
}

fn completes_replacement(world: &mut World, lost: HostId) {
    world.until(LIMIT, |world| is_replaced(world, lost));
    for number in 0..world.hosts.len() {
        world.execute(number, &format!("CREATE TABLE ks.by_{number} (a int PRIMARY KEY)"));
    }
    world.run(Duration::from_secs(1));
    assert!(world.has_one_schema());
}

/// A new host replaces a lost one, at the address of the lost host or at another address. In both
/// cases, the replacement must succeed. At the same address, the new host also receives messages
/// for the lost host, which it must refuse.
#[test]
fn a_lost_member_can_be_replaced_at_the_same_or_another_address() {
    for (number, address) in [(2, None), (1, None), (2, Some(([127, 0, 0, 99], 7000).into()))] {
        let mut world = upgraded(3);
        let lost = lose(&mut world, number);
        start_replacement(&mut world, number, lost, address, vec![]);
        completes_replacement(&mut world, lost);
        assert!(is_final(&world));
    }
}

/// If the first seed is lost, the new host that replaces it must not found a second ring.
#[test]
fn a_lost_first_seed_can_be_replaced() {
    let mut world = upgraded(3);
    let lost = lose(&mut world, 0);
    start_replacement(&mut world, 0, lost, None, vec![]);
    completes_replacement(&mut world, lost);
}

/// The first configured seed must not found a second ring when it has lost its data and starts
/// again without `replace_node_first_boot`. It has no other seed to contact, but it learns of the
/// existing ring because the members still contact its address.
/// - If the cluster uses group 0, the seed joins as a new host.
/// - Otherwise, the members refuse the join, and their error names the lost host to replace.
#[test]
fn a_lost_first_seed_founds_no_second_ring() {
    let mut world = upgraded(3);
    lose(&mut world, 0);
    world.start(0);
    world.until(LIMIT, |world| world.hosts[0].ready.is_ok());
    world.run(Duration::from_secs(5));
    assert!(is_final(&world), "{}", report(&world));
    assert!((0..3).all(|host| world.group(host) == world.group(1)));

    let mut world = with_keyspace(3);
    let lost = lose(&mut world, 0);
    world.start(0);
    world.run(Duration::from_secs(10));
    let waits = world.hosts[0].ready.clone().expect_err("it has founded a ring of its own");
    assert!(waits.contains(&format!("replace_node_first_boot: {lost}")), "{waits}");
}

#[test]
fn the_upgrade_completes_after_a_lost_host_was_replaced() {
    let mut world = with_keyspace(4);
    let (one, other) = (lose(&mut world, 2), lose(&mut world, 3));
    world.until(LIMIT, |world| (0..2).all(|number| world.node(number).cluster.live().count() == 1));
    start_replacement(&mut world, 2, one, None, vec![]);
    world.run(Duration::from_secs(10));
    let waits = world.hosts[2].ready.clone().unwrap_err();
    assert!(waits.contains("ignore_nodes") && waits.contains(&other.to_string()), "{waits}");
    world.crash(2);
    start_replacement(&mut world, 2, one, None, vec![other]);
    world.until(LIMIT, |world| world.hosts[2].ready.is_ok());
    start_replacement(&mut world, 3, other, None, vec![]);
    completes_replacement(&mut world, other);
    upgrade(&mut world);
    world.until(LIMIT, is_final);
}

#[test]
fn a_replacing_host_is_told_why_it_must_wait() {
    let mut world = upgraded(3);
    let lost = lose(&mut world, 2);
    world.crash(1);
    world.run(Duration::from_secs(5));
    start_replacement(&mut world, 2, lost, None, vec![]);
    world.run(LIMIT);
    let waits = world.hosts[2].ready.clone().unwrap_err();
    assert!(waits.contains("is being removed") && waits.contains("; down: ["), "{waits}");
    world.start(1);
    completes_replacement(&mut world, lost);
}

#[test]
fn a_live_or_unknown_host_cannot_be_replaced() {
    let mut world = upgraded(3);
    lose(&mut world, 2);
    let alive = world.node(1).host;
    for (host, why) in [(alive, "is alive"), (HostId::of(77), "is not in this cluster")] {
        start_replacement(&mut world, 2, host, None, vec![]);
        world.run(Duration::from_secs(5));
        let waits = world.hosts[2].ready.clone().unwrap_err();
        assert!(waits.contains("cannot be replaced") && waits.contains(why), "{waits}");
        world.crash(2);
        world.hosts[2].store.clear();
    }
    assert!(world.node(0).cluster.hosts().contains(&alive));
}

/// A new host replaces a lost one and crashes in one of its transactions, before or after the
/// transaction is durable. After a restart, the new host must complete the replacement.
#[test]
fn a_crash_in_any_transaction_of_a_replacement_is_survived() {
    for (transaction, after) in
        (1..).flat_map(|transaction| [(transaction, false), (transaction, true)])
    {
        let mut world = upgraded(3);
        let lost = lose(&mut world, 2);
        world.hosts[2].crash_in = Some((transaction, after));
        start_replacement(&mut world, 2, lost, None, vec![]);
        world.run_until(Duration::from_secs(10), |world| world.is_down(2));
        if world.hosts[2].crash_in.is_some() {
            assert!(transaction > 3, "it is in after {transaction} transactions");
            break;
        }
        world.start(2);
        completes_replacement(&mut world, lost);
    }
}
