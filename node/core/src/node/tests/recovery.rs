//! Tests of a recovery that people order by CQL, on one node or on several.

use super::{has_table, is_final, report, steps::LIMIT, upgraded, with_keyspace, world::World};
use crate::{
    cql::reply::CqlError, node::recovery::RESTART_FIRST, store::Point, upgrade::UpgradeState,
};
use std::time::Duration;

pub(super) const ENTER: &str =
    "UPDATE system.scylla_local SET value = 'recovery' WHERE key = 'group0_upgrade_state'";
pub(super) const LEAVE: &str =
    "DELETE value FROM system.scylla_local WHERE key = 'group0_upgrade_state'";

fn advice(world: &World, host: usize) -> Option<&'static str> {
    world.node(host).status().recovery
}

fn ends_final_with(world: &mut World, tables: &[&str]) {
    world.until(LIMIT, |world| is_final(world) && world.has_one_schema());
    for table in tables {
        assert!(world.all(|node| node.schema.table("ks", table).is_some()), "{table} is lost");
    }
}

/// One host of an upgraded cluster is in recovery and makes a schema change, which cannot reach the
/// other hosts. When the host leaves recovery, it must continue at the upgrade state `synchronize`,
/// not at `use_pre_raft_procedures`. Its change must then reach all hosts.
///
/// Covers scenarios 35, 57 and 74 of `tests/node/scenarios.md`.
#[test]
fn changes_made_in_recovery_reach_the_upgraded_cluster() {
    let mut world = upgraded(3);
    world.execute(1, ENTER);
    let refused = world.refusal(1, "CREATE TABLE ks.too_early (a int PRIMARY KEY)");
    assert_eq!(refused, CqlError::Server(RESTART_FIRST.into()));
    assert!(advice(&world, 1).unwrap().contains("restart this node"));
    world.restart(1);
    assert_eq!(
        (world.node(1).upgrade_state(), world.node(1).group0.raft.is_none()),
        (UpgradeState::Recovery, true)
    );
    assert!(advice(&world, 1).unwrap().contains("clear the stored recovery state"));
    world.loses_pushes = true;
    world.execute(1, "CREATE TABLE ks.alone (a int PRIMARY KEY)");
    world.loses_pushes = false;
    world.execute(0, "CREATE TABLE ks.others (a int PRIMARY KEY)");
    world.execute(1, LEAVE);
    assert_eq!(world.node(1).upgrade_state(), UpgradeState::Recovery, "until the restart");
    assert!(advice(&world, 1).unwrap().contains("the stored recovery state is cleared"));
    world.restart(1);
    assert_eq!(advice(&world, 1), None);
    assert_eq!(world.node(1).upgrade_state(), UpgradeState::Synchronize);
    ends_final_with(&mut world, &["alone", "others"]);
}

/// A node in recovery pushes its schema changes to its peers. The peers must submit these changes
/// to group 0.
#[test]
fn rows_pushed_by_a_node_in_recovery_go_through_the_log() {
    let mut world = upgraded(3);
    world.restart_after(1, ENTER);
    world.run(Duration::from_secs(2));
    world.execute(1, "CREATE TABLE ks.pushed (a int PRIMARY KEY)");
    world.until(LIMIT, |world| has_table(world, 0, "pushed") && has_table(world, 2, "pushed"));
    let merges = |host: usize| {
        world.node(host).history.rows().filter(|row| row.description.starts_with("merge: ")).count()
    };
    assert!(merges(0) > 0 && merges(0) == merges(2));
}

/// A host must be able to return from recovery while another member is dead.
///
/// Covers scenario 58 of `tests/node/scenarios.md`.
#[test]
fn a_host_returns_from_recovery_while_another_member_is_down() {
    let mut world = upgraded(3);
    world.restart_after(1, ENTER);
    world.loses_pushes = true;
    world.execute(1, "CREATE TABLE ks.alone (a int PRIMARY KEY)");
    world.loses_pushes = false;
    world.crash(2);
    world.restart_after(1, LEAVE);
    let is_told = |world: &World| has_table(world, 0, "alone") && has_table(world, 1, "alone");
    world.until(LIMIT, |world| world.are_final(&[0, 1]) && is_told(world));
    world.start(2);
    ends_final_with(&mut world, &["alone"]);
}

/// Two hosts wait in the upgrade state `synchronize` for a third one, which is down. A person
/// requests recovery on both, and then the third host returns. The upgrade must not overwrite the
/// stored `recovery` state of the two hosts.
///
/// Covers scenario 65 of `tests/node/scenarios.md`.
#[test]
fn no_step_of_the_upgrade_overwrites_the_stored_recovery_state() {
    let mut world = with_keyspace(3);
    world.upgrade_until_crash(2, Point::Synchronize, false);
    world.run(Duration::from_secs(1));
    assert_eq!(world.node(0).upgrade_state(), UpgradeState::Synchronize);
    for host in [0, 1] {
        world.execute(host, ENTER);
    }
    world.start(2);
    world.run(Duration::from_secs(40));
    assert!(world.are(&[0, 1], UpgradeState::Recovery), "{}", report(&world));
    for host in [0, 1] {
        world.restart(host);
        world.execute(host, &format!("CREATE TABLE ks.in_recovery_{host} (a int PRIMARY KEY)"));
    }
    for host in [0, 1] {
        world.restart_after(host, LEAVE);
    }
    ends_final_with(&mut world, &["in_recovery_0", "in_recovery_1"]);
}

/// A person requests recovery on a host, and the host crashes in the transaction that stores the
/// `recovery` state. The client must not get an answer before this transaction is durable. After a
/// restart, the host must be in recovery only if the transaction was durable.
#[test]
fn the_recovery_state_is_durable_before_the_answer() {
    for after in [false, true] {
        let mut world = upgraded(1);
        world.hosts[0].crash_at = Some((Point::Recovery, after));
        let id = world.client(0, ENTER);
        assert!(!world.replies.contains_key(&id) && world.is_down(0));
        world.start(0);
        assert_eq!(world.node(0).upgrade_state() == UpgradeState::Recovery, after);
    }
}

#[test]
fn no_other_write_to_system_tables_is_accepted() {
    let mut world = upgraded(1);
    let state =
        "UPDATE system.scylla_local SET value = 'synchronize' WHERE key = 'group0_upgrade_state'";
    for text in
        [state, "TRUNCATE system.scylla_local", "DELETE FROM system.local WHERE key = 'local'"]
    {
        assert!(matches!(world.refusal(0, text), CqlError::Unauthorized(_)), "{text}");
    }
    let why = world.invalid(0, LEAVE);
    assert!(why.contains("is not in recovery"), "{why}");
    world.execute(0, "CREATE TABLE ks.t (a int PRIMARY KEY)");
}

/// A host leaves recovery while the other two members are down. It must wait in the upgrade state
/// `synchronize`. When one of the other members returns, the host must complete the upgrade soon,
/// without waiting for its retry back-off to expire.
#[test]
fn a_host_back_from_recovery_upgrades_once_another_member_returns() {
    let mut world = upgraded(3);
    world.restart_after(0, ENTER);
    world.crash(1);
    world.crash(2);
    world.restart_after(0, LEAVE);
    world.run(Duration::from_mins(1));
    assert_eq!(world.node(0).upgrade_state(), UpgradeState::Synchronize);
    world.start(1);
    world.until(Duration::from_secs(4), |world| world.are_final(&[0]));
}
