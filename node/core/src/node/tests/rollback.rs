//! Tests hosts that start from an older copy of their store. The schema of the others must not
//! change. The host must get that schema, or stop.

use super::{
    agree, has_table, is_final,
    recovery::{ENTER, LEAVE},
    report, upgrade, upgraded, with_keyspace,
    world::World,
};
use crate::{store::Table, upgrade::UpgradeState};
use std::{collections::BTreeMap, time::Duration};

type Copy = BTreeMap<(Table, Vec<u8>), Vec<u8>>;

/// Long enough for a purge.
const WAIT: Duration = Duration::from_secs(100);
/// The host whose store goes back in time.
const OLD: usize = 2;

/// Creates two tables, and returns a copy of the store of [`OLD`] that has them.
fn create(world: &mut World) -> Copy {
    world.execute(0, "CREATE TABLE ks.dropped (k int PRIMARY KEY)");
    world.execute(0, "CREATE TABLE ks.kept (k int PRIMARY KEY, secret text)");
    world.run(Duration::from_secs(1));
    world.hosts[OLD].store.clone()
}

/// Drops a table and a column, makes `more` further changes, and waits until all hosts have purged.
fn drop_and_purge(world: &mut World, more: usize) {
    world.execute(0, "DROP TABLE ks.dropped");
    world.execute(0, "ALTER TABLE ks.kept DROP secret");
    for number in 0..=more {
        world.execute(0, &format!("ALTER TABLE ks.kept WITH comment = '{number}'"));
    }
    for host in &mut world.hosts {
        host.fast += Duration::from_hours(24 * 9);
    }
    world.run(WAIT);
    assert!(world.all(|node| node.schema.rows().deletions.is_empty()));
}

/// Restarts the other hosts, so that no leader remembers the log of [`OLD`].
fn change_leader(world: &mut World) {
    for host in 0..OLD {
        world.restart(host);
    }
    world.run(Duration::from_secs(8));
}

fn start_from(world: &mut World, copy: &Copy) {
    world.hosts[OLD].store.clone_from(copy);
    (world.hosts[OLD].may_stop, world.hosts[OLD].stopped) = (true, None);
    world.start(OLD);
}

/// Starts [`OLD`] from the copy twice, and expects it to stop both times. A client changes the
/// dropped table there, in each millisecond in which the host is up.
fn stops(world: &mut World, copy: &Copy, evidence: &str) {
    let before = world.node(0).schema.rows().clone();
    start_from(world, copy);
    for _ in 0..2 {
        for _ in 0..20 {
            world.client(OLD, "ALTER TABLE ks.dropped WITH comment = 'late'");
            world.run(Duration::from_millis(1));
        }
        world.run(Duration::from_secs(10));
        let said = world.hosts[OLD].stopped.take().unwrap_or_else(|| report(world));
        assert!(said.contains(evidence) && said.contains("outdated copy"), "{said}");
        assert!((0..OLD).all(|host| *world.node(host).schema.rows() == before));
        world.start(OLD);
    }
}

#[test]
fn a_copy_from_before_the_upgrade_stops_with_any_leader_and_any_flag() {
    for (flag, is_purged) in [(Some(true), true), (None, true), (Some(true), false)] {
        let mut world = with_keyspace(3);
        let copy = create(&mut world);
        upgrade(&mut world);
        world.until(WAIT, is_final);
        if is_purged {
            drop_and_purge(&mut world, 0);
        }
        world.crash(OLD);
        change_leader(&mut world);
        world.hosts[OLD].settings.flag = flag;
        stops(&mut world, &copy, "is a member of group 0, but has no record");
    }
}

#[test]
fn a_copy_that_knows_none_of_the_present_addresses_learns_from_the_seeds() {
    let mut world = with_keyspace(3);
    let copy = create(&mut world);
    upgrade(&mut world);
    world.until(WAIT, is_final);
    world.crash(OLD);
    for (host, last) in [(0, 11), (1, 12)] {
        world.hosts[host].settings.broadcast_address = ([127, 0, 0, last], 7000).into();
    }
    for host in &mut world.hosts {
        host.settings.seeds = vec![([127, 0, 0, 11], 7000).into()];
    }
    change_leader(&mut world);
    stops(&mut world, &copy, "is a member of group 0, but has no record");
}

#[test]
fn a_copy_of_a_lone_host_stops_although_it_has_founded_a_group_of_its_own() {
    let mut world = World::new(3);
    world.start(0);
    world.run(Duration::from_secs(3));
    let copy = world.hosts[0].store.clone();
    world.start(1);
    world.start(2);
    world.run(Duration::from_secs(10));
    upgrade(&mut world);
    world.until(WAIT, is_final);
    world.crash(0);
    world.cut(0, &[1, 2]);
    world.run(Duration::from_secs(1));
    world.hosts[0].store = copy;
    (world.hosts[0].may_stop, world.hosts[0].settings.hold) = (true, false);
    world.start(0);
    world.run(Duration::from_secs(10));
    assert_eq!(world.node(0).upgrade_state(), UpgradeState::PostRaft, "{}", report(&world));
    world.cuts.clear();
    world.run(Duration::from_secs(10));
    assert!(world.hosts[0].stopped.as_ref().is_some_and(|said| said.contains("has no record")));
}

#[test]
fn a_copy_from_the_middle_of_the_upgrade_stops() {
    let in_group = |world: &World| world.node(OLD).group0.has_member(world.node(OLD).host);
    let synchronizes = |world: &World| world.node(OLD).upgrade_state() == UpgradeState::Synchronize;
    for (moment, more) in [(&in_group as &dyn Fn(&World) -> bool, 0), (&synchronizes, 1_100)] {
        let mut world = with_keyspace(3);
        create(&mut world);
        upgrade(&mut world);
        world.until(WAIT, moment);
        let copy = world.hosts[OLD].store.clone();
        world.until(WAIT, is_final);
        drop_and_purge(&mut world, more);
        world.crash(OLD);
        change_leader(&mut world);
        stops(&mut world, &copy, "which the cluster has dropped");
    }
}

#[test]
fn a_copy_stops_in_a_cluster_that_was_never_upgraded() {
    let mut world = with_keyspace(3);
    let copy = create(&mut world);
    drop_and_purge(&mut world, 0);
    world.crash(OLD);
    stops(&mut world, &copy, "which the cluster has dropped");
}

#[test]
fn a_copy_from_after_the_upgrade_gets_the_schema_from_the_log_or_a_snapshot() {
    for more in [0, 1_100] {
        let mut world = upgraded(3);
        let copy = create(&mut world);
        world.restart(OLD);
        world.run(Duration::from_secs(3));
        assert!(world.node(OLD).cluster.stored_generation.is_some(), "a restart is no rollback");
        drop_and_purge(&mut world, more);
        world.crash(OLD);
        change_leader(&mut world);
        start_from(&mut world, &copy);
        world.run(WAIT);
        assert!(world.node(OLD).cluster.stored_generation.is_none(), "the host has warned");
        assert!(!has_table(&world, OLD, "dropped"));
        agree(&mut world);
        world.restart(OLD);
        agree(&mut world);
    }
}

#[test]
fn a_copy_stops_if_the_leader_remembers_its_log() {
    let mut world = upgraded(3);
    let copy = create(&mut world);
    world.crash(OLD);
    change_leader(&mut world);
    world.start(OLD);
    drop_and_purge(&mut world, 0);
    world.crash(OLD);
    stops(&mut world, &copy, "has lost entries of the log of group 0");
}

#[test]
fn a_copy_brings_nothing_back_during_a_recovery() {
    let mut world = upgraded(3);
    create(&mut world);
    world.execute(OLD, ENTER);
    let copy = world.hosts[OLD].store.clone();
    world.restart_after(OLD, LEAVE);
    world.until(WAIT, is_final);
    drop_and_purge(&mut world, 0);
    world.crash(OLD);
    for host in 0..OLD {
        world.execute(host, ENTER);
    }
    change_leader(&mut world);
    stops(&mut world, &copy, "which the cluster has dropped");
}

#[test]
fn a_whole_cluster_starts_from_copies_that_were_taken_one_after_the_other() {
    let mut world = with_keyspace(3);
    create(&mut world);
    let mut copies = Vec::new();
    for host in 0..3 {
        world.crash(host);
        copies.push(world.hosts[host].store.clone());
        world.start(host);
        world.run(WAIT);
        world.execute(host, &format!("CREATE TABLE ks.t{host} (k int PRIMARY KEY)"));
    }
    upgrade(&mut world);
    world.until(WAIT, is_final);
    drop_and_purge(&mut world, 0);
    let mut world = World::after(&world);
    for (host, copy) in copies.into_iter().enumerate() {
        (world.hosts[host].store, world.hosts[host].settings.flag) = (copy, None);
        world.start(host);
    }
    world.run(WAIT);
    assert!((0..3).all(|host| has_table(&world, host, "dropped") && has_table(&world, host, "t1")));
    agree(&mut world);
}

#[test]
fn a_restart_gives_a_majority_while_another_host_is_down() {
    let mut world = upgraded(3);
    create(&mut world);
    drop_and_purge(&mut world, 0);
    world.crash(OLD);
    change_leader(&mut world);
    world.execute(1, "CREATE TABLE ks.later (k int PRIMARY KEY)");
}

#[test]
fn a_store_that_was_purged_without_a_horizon_gets_one() {
    for mut world in [with_keyspace(3), upgraded(3)] {
        let copy = create(&mut world);
        drop_and_purge(&mut world, 0);
        for host in 0..3 {
            world.crash(host);
            world.hosts[host].store.remove(&(Table::Local, "schema_purge_horizon".into())).unwrap();
            world.start(host);
        }
        world.run(WAIT);
        world.crash(OLD);
        start_from(&mut world, &copy);
        world.run(WAIT);
        assert!(world.hosts[OLD].stopped.is_some());
        assert!((0..OLD).all(|host| world.node(host).local.purge_horizon().is_some()));
        assert!(!has_table(&world, 0, "dropped"));
    }
}
