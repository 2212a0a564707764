#![allow(clippy::unwrap_used, clippy::panic)]
//! Tests whole nodes in a simulated, deterministic cluster: joins, the upgrade to group 0,
//! departures, recoveries and schema changes. Many tests crash a node right before or right after
//! one of its transactions is durable.

mod addresses;
mod applications;
mod concurrent_changes;
mod crashes;
mod departure;
mod drained;
mod durable;
mod epochs;
mod features;
mod finish;
mod foreign_hosts;
mod founding;
mod groups;
mod joining;
mod lagging;
mod limits;
mod lost_while_joining;
mod manual_recovery;
mod ordering;
mod oversized;
mod purge;
mod quorum;
mod recovery;
mod recovery_plans;
mod refusals;
mod replacement;
mod rollback;
mod rules;
mod scale;
mod schema;
mod steps;
mod visibility;
mod world;

use crate::{
    cql::reply::{ClientReply, CqlError},
    io::{AdminRequest, Order},
    schema::{RowKey, SchemaTable},
    store::Point,
    upgrade::UpgradeState,
};
use std::time::Duration;
use world::World;

const KEYSPACE: &str =
    "CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}";

fn ring(hosts: u8) -> World {
    let mut world = World::new(hosts);
    for host in 0..usize::from(hosts) {
        world.start(host);
    }
    world.until(Duration::from_secs(20), |world| {
        let expected = world.hosts.len() - 1;
        world.all(|node| {
            node.boot.is_completed()
                && node.cluster.hosts().len() == expected
                && node.cluster.live().count() == expected
        })
    });
    world
}

/// Restarts all hosts one after the other with `consistent_cluster_management` on. The upgrade does
/// not begin yet, because `consistent_cluster_management_hold` holds it back.
fn roll(world: &mut World) {
    for host in 0..world.hosts.len() {
        world.hosts[host].settings.flag = Some(true);
        world.hosts[host].settings.hold = true;
        world.restart(host);
        world.run(Duration::from_secs(4));
    }
}

/// Sends `Proceed` to all running hosts.
fn proceed(world: &mut World) {
    for host in 0..world.hosts.len() {
        if world.hosts[host].node.is_some() {
            world.admin(host, AdminRequest::Proceed(Order::default()));
        }
    }
}

fn upgrade(world: &mut World) {
    roll(world);
    proceed(world);
}

fn is_final(world: &World) -> bool {
    world.all(|node| node.upgrade_state() == UpgradeState::PostRaft)
}

fn with_keyspace(hosts: u8) -> World {
    let mut world = ring(hosts);
    world.execute(0, KEYSPACE);
    world
}

/// A cluster that has completed the upgrade. It has a keyspace, and no operation is in progress.
fn upgraded(hosts: u8) -> World {
    let mut world = with_keyspace(hosts);
    upgrade(&mut world);
    world.until(Duration::from_secs(30), is_final);
    world.run(Duration::from_secs(1));
    world
}

fn has_table(world: &World, host: usize, name: &str) -> bool {
    world.node(host).schema.rows().is_live(&RowKey::new(SchemaTable::Tables, ["ks", name]))
}

/// Checks that all running hosts have the same schema rows once the cluster is quiet.
fn agree(world: &mut World) {
    world.run(Duration::from_secs(2));
    let mut running = world.hosts.iter().filter_map(|host| host.node.as_ref());
    let first = running.next().unwrap();
    assert!(running.all(|node| node.schema.rows() == first.schema.rows()), "{}", report(world));
}

fn report(world: &World) -> String {
    let one = |host: &world::Host| {
        host.node.as_ref().map(|node| {
            let machine = node.upgrade.machine.clone();
            (host.ready.clone(), node.upgrade_state(), machine, node.procedure_waits_on())
        })
    };
    format!("{:#?}", world.hosts.iter().map(one).collect::<Vec<_>>())
}

#[test]
fn nodes_with_new_addresses_find_each_other_by_the_name_of_a_seed() {
    let mut world = ring(2);
    for host in 0..2 {
        world.crash(host);
    }
    for (host, last) in [(0, 11), (1, 12)] {
        world.hosts[host].settings.broadcast_address = ([127, 0, 0, last], 7000).into();
        world.start(host);
    }
    world
        .until(Duration::from_secs(20), |world| world.all(|node| node.cluster.live().count() == 1));
}

#[test]
fn three_nodes_upgrade_and_accept_schema_changes() {
    let mut world = ring(3);
    world.execute(0, KEYSPACE);
    world.execute(1, "CREATE TABLE ks.before (a int PRIMARY KEY)");
    upgrade(&mut world);
    let begun = world.now;
    world.until(Duration::from_secs(30), is_final);
    println!("upgrade took {:?} of virtual time", world.now.saturating_sub(begun));
    for host in 0..3 {
        println!("{:?}", world.node(host).figures);
        world.execute(host, &format!("CREATE TABLE ks.after{host} (a int PRIMARY KEY)"));
    }
    world.run(Duration::from_secs(2));
    assert!(world.has_one_schema() && (0..3).all(|host| world.group(host) == world.group(0)));
    assert_eq!(world.node(0).history.rows().count(), 3);
}

#[test]
fn a_cluster_of_one_or_two_nodes_upgrades() {
    for hosts in [1, 2] {
        let mut world = ring(hosts);
        upgrade(&mut world);
        assert!(world.run_until(Duration::from_secs(30), is_final), "{hosts}: {}", report(&world));
        world.execute(0, KEYSPACE);
    }
}

/// As soon as the founder has founded group 0, it must answer the discovery requests that it
/// received earlier. To cause such requests, the test sends `Proceed` to one host before the
/// others. A late answer would delay the upgrade, so the test requires the upgrade to complete
/// within a second of the last `Proceed`.
#[test]
fn the_founder_answers_earlier_discovery_requests_at_once() {
    for (hosts, early) in [(2, 0), (2, 1), (3, 0), (3, 1), (3, 2)] {
        let mut world = ring(hosts);
        roll(&mut world);
        world.admin(early, AdminRequest::Proceed(Order::default()));
        world.run(Duration::from_millis(300));
        proceed(&mut world);
        assert!(
            world.run_until(Duration::from_secs(1), is_final),
            "{hosts}, {early} first: {}",
            report(&world)
        );
    }
}

fn upgrades_after_a_crash(world: &mut World, victim: usize, at: (Point, bool), limit: Duration) {
    world.hosts[victim].crash_at = Some(at);
    upgrade(world);
    world.run(Duration::from_secs(5));
    if world.is_down(victim) {
        world.start(victim);
        world.run(Duration::from_secs(2));
        world.admin(victim, AdminRequest::Proceed(Order::default()));
    }
    assert!(world.run_until(limit, is_final), "crash of {victim} at {at:?}\n{}", report(world));
}

#[test]
fn a_single_node_survives_a_crash_at_each_persisted_step() {
    for (point, after) in Point::ALL
        .iter()
        .filter(|point| point.is_of_upgrade())
        .flat_map(|point| [(*point, false), (*point, true)])
    {
        upgrades_after_a_crash(&mut ring(1), 0, (point, after), Duration::from_mins(1));
    }
}

#[test]
fn a_crash_at_each_persisted_step_is_survived() {
    let points = Point::ALL.iter().filter(|point| {
        point.is_of_upgrade() && !matches!(point, Point::FirstBoot | Point::Bootstrapped)
    });
    for (point, after) in points.flat_map(|point| [(*point, false), (*point, true)]) {
        let mut reached = 0;
        for victim in 0..3 {
            let mut world = with_keyspace(3);
            upgrades_after_a_crash(&mut world, victim, (point, after), Duration::from_mins(2));
            world.client(victim, "CREATE TABLE ks.t (a int PRIMARY KEY)");
            world.run(Duration::from_secs(2));
            if world.is_down(victim) {
                world.start(victim);
                world.run(Duration::from_secs(2));
            }
            world.execute(victim, "CREATE TABLE IF NOT EXISTS ks.t (a int PRIMARY KEY)");
            world.run(Duration::from_secs(2));
            assert!(world.has_one_schema());
            reached += usize::from(world.hosts[victim].crash_at.is_none());
        }
        assert!(reached > 0, "{point:?} was never persisted");
    }
}

#[test]
fn a_new_node_joins_through_an_upgraded_member() {
    let mut world = World::new(4);
    for host in 0..3 {
        world.start(host);
    }
    world.run(Duration::from_secs(5));
    world.execute(0, KEYSPACE);
    for host in 0..3 {
        world.hosts[host].settings.flag = Some(true);
        world.restart(host);
        world.run(Duration::from_secs(4));
    }
    world.until(Duration::from_secs(30), |world| world.are_final(&[0, 1, 2]));
    world.start(3);
    world.until(Duration::from_secs(30), |world| world.all(|node| node.boot.is_completed()));
    assert_eq!(world.node(3).upgrade_state(), UpgradeState::PostRaft);
    let incarnation = world.node(0).local.incarnation();
    assert!(
        world.all(|node| node.local.incarnation() == incarnation),
        "a report of an older incarnation must be ignored"
    );
    world.execute(3, "CREATE TABLE ks.t (a int PRIMARY KEY)");
    world.run(Duration::from_secs(2));
    assert!(world.has_one_schema() && world.all(|node| steps::voters(node) == 4));
}

#[test]
fn schema_changes_in_synchronize_are_refused_with_the_reason() {
    let mut world = ring(3);
    upgrade(&mut world);
    let found = |world: &World| (0..3).find(|host| world.are(&[*host], UpgradeState::Synchronize));
    world.until(Duration::from_secs(10), |world| found(world).is_some());
    let host = found(&world).unwrap();
    let id = world.client(host, "DROP KEYSPACE IF EXISTS nosuchkeyspace");
    assert!(
        matches!(&world.replies[&id], ClientReply::Error(CqlError::Server(text)) if text.starts_with("Cannot perform schema"))
    );
}

#[test]
fn a_node_that_has_shut_down_sets_no_timer() {
    let mut world = ring(2);
    let now = crate::ids::Now { elapsed: world.now, ..Default::default() };
    let effects = world.hosts[0].node.as_mut().unwrap().step(now, crate::io::Input::Shutdown);
    assert!(effects.apply.contains(&crate::io::Apply::Drained));
    assert_eq!(effects.wake_at, None);
}
