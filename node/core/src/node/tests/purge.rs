//! Tests that dropped tables leave nothing in the stored schema, and never come back.

use super::{agree, has_table, upgraded, with_keyspace, world::World};
use crate::store::Table;
use std::time::Duration;

const WAIT: Duration = Duration::from_secs(100);

fn stored_rows(world: &World) -> Vec<usize> {
    let stores = world.hosts.iter().map(|host| &host.store);
    stores.map(|store| store.keys().filter(|(table, _)| *table == Table::Schema).count()).collect()
}

fn cycles(world: &mut World, count: usize) {
    for number in 0..count {
        world.execute(0, &format!("CREATE TABLE ks.t{number} (k int PRIMARY KEY)"));
        world.execute(0, &format!("DROP TABLE ks.t{number}"));
    }
    // The deletions of the latest change always stay.
    world.execute(0, "ALTER KEYSPACE ks WITH durable_writes = true");
}

fn skip_days(world: &mut World, hosts: usize, days: u64) {
    for host in &mut world.hosts[..hosts] {
        host.fast += Duration::from_hours(24 * days);
    }
    world.run(WAIT);
}

fn pulls(world: &World) -> usize {
    world.calls.iter().filter(|(.., verb)| *verb == "MigrationRequest").count()
}

#[test]
fn deletions_stay_until_a_member_that_was_down_has_them() {
    for mut world in [with_keyspace(3), upgraded(3)] {
        cycles(&mut world, 0);
        let before = stored_rows(&world);
        world.execute(0, "CREATE TABLE ks.old (k int PRIMARY KEY)");
        world.crash(2);
        world.run(Duration::from_secs(5));
        world.execute(0, "DROP TABLE ks.old");
        // So many changes that the member needs a snapshot.
        cycles(&mut world, 600);
        let with_deletions = stored_rows(&world);
        skip_days(&mut world, 3, 9);
        assert_eq!(stored_rows(&world), with_deletions);
        world.start(2);
        world.run(WAIT);
        assert_eq!(stored_rows(&world), before);
        assert!(!has_table(&world, 2, "old"));
        agree(&mut world);
    }
}

#[test]
fn before_the_upgrade_all_nodes_purge_together_after_the_grace_period() {
    let mut world = with_keyspace(3);
    cycles(&mut world, 3);
    skip_days(&mut world, 3, 6);
    assert!(world.all(|node| !node.schema.rows().deletions.is_empty()));
    let before = pulls(&world);
    skip_days(&mut world, 3, 2);
    assert!(world.all(|node| node.schema.rows().deletions.is_empty()));
    assert_eq!(pulls(&world), before);
}

#[test]
fn a_node_takes_the_deletions_back_if_the_others_do_not_follow() {
    let mut world = with_keyspace(3);
    cycles(&mut world, 3);
    skip_days(&mut world, 1, 9);
    let before = pulls(&world);
    world.run(WAIT);
    assert_eq!(pulls(&world), before, "the node does not try again on the same day");
    agree(&mut world);
}

#[test]
fn a_table_can_be_created_again_after_a_drop_by_a_fast_clock() {
    let mut world = upgraded(3);
    world.hosts[0].fast = Duration::from_hours(1);
    cycles(&mut world, 1);
    world.until(WAIT, |world| world.node(1).schema.rows().deletions.is_empty());
    world.restart(1);
    world.execute(1, "CREATE TABLE ks.t0 (k int PRIMARY KEY)");
    world.run(Duration::from_secs(2));
    assert!((0..3).all(|host| has_table(&world, host, "t0")));
}
