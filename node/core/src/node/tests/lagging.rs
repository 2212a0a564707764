//! Tests what a node reports if it cannot copy a schema that it lacks.

use super::{KEYSPACE, has_table, ring, upgraded, world::World};
use crate::io::AdminRequest;
use std::time::Duration;

const TABLE: &str = "CREATE TABLE ks.t (a int PRIMARY KEY)";

/// Starts host 2, which lacks a table, while the network drops all requests to copy a schema. Then
/// runs the cluster for the given duration. Returns the `is_behind` flag of each host, or `None`
/// for a host that reports no lag.
fn returns_in_vain(world: &mut World, after: Duration) -> [Option<bool>; 3] {
    world.loses.insert("MigrationRequest");
    world.start(2);
    world.run(after);
    assert!(!has_table(world, 2, "t") && world.hosts[2].ready.is_ok(), "it answers reads");
    [0, 1, 2].map(|host| world.hosts[host].lagging.as_ref().map(|lagging| lagging.is_behind))
}

fn recovers(world: &mut World) {
    world.loses.clear();
    world.run(Duration::from_secs(10));
    assert!(has_table(world, 2, "t"));
    assert!(world.hosts.iter().all(|host| host.lagging.is_none()));
}

#[test]
fn a_member_that_cannot_copy_a_snapshot_says_that_it_is_behind() {
    let mut world = upgraded(3);
    world.crash(2);
    world.execute(0, TABLE);
    for host in [0, 1] {
        let group = world.group(host).unwrap();
        world.admin(host, AdminRequest::TriggerSnapshot(group));
    }
    assert_eq!(returns_in_vain(&mut world, Duration::from_secs(8)), [None; 3], "too early");
    world.run(Duration::from_secs(12));
    let lagging = world.hosts[2].lagging.clone().unwrap();
    assert!(lagging.is_behind && lagging.why.contains("copying the snapshot"), "{lagging:?}");
    assert!(world.hosts[..2].iter().all(|host| host.lagging.is_none()));
    recovers(&mut world);
}

/// Before the upgrade, a node restarts while no schema can be copied in either direction, so all
/// three nodes report a lag. Only the restarted node reports `is_behind`. The other two have
/// exchanged schemas with each other, so they may be up to date.
#[test]
fn before_the_upgrade_only_the_returned_node_is_certainly_behind() {
    let mut world = ring(3);
    world.execute(0, KEYSPACE);
    world.crash(2);
    world.execute(0, TABLE);
    let reported = returns_in_vain(&mut world, Duration::from_secs(30));
    assert_eq!(reported, [Some(false), Some(false), Some(true)]);
    recovers(&mut world);
}
