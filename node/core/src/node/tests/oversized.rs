//! Tests schema rows that are too large for a command of group 0. Even before the upgrade, a node
//! must refuse changes that contain such rows. If an earlier release has accepted such rows, the
//! upgrade must not silently lose them.

use super::{
    agree, finish::rows_of_elsewhere, has_table, is_final, steps::LIMIT, upgraded, with_keyspace,
    world::World,
};
use crate::{
    cql::reply::CqlError,
    ids::Micros,
    io::{PeerReply, PeerRequest},
    schema::{Cell, RowKey, Rows, SchemaTable},
    store::Point,
    upgrade::UpgradeState,
    value::Value,
};
use std::time::Duration;

const TOO_LARGE: usize = 1_200_000;

fn giant_table(comment: usize) -> String {
    format!("CREATE TABLE ks.giant (a int PRIMARY KEY) WITH comment = '{}'", "x".repeat(comment))
}

/// Rows that are too large, as an earlier release could create them.
fn giant_rows(others: &[&str]) -> Rows {
    let mut rows = rows_of_elsewhere(&[&["giant"], others].concat(), 300_000);
    let key = RowKey::new(SchemaTable::Tables, ["ks", "giant"]);
    let at = Micros(rows.newest().unwrap().0 + 1);
    rows.put(&key, "comment", Cell::of(at, Value::Text("x".repeat(TOO_LARGE))));
    rows
}

fn push(world: &mut World, from: usize, to: usize, rows: &Rows) {
    let header = world.header(from, world.node(to).host);
    let id = world.ask(to, header, PeerRequest::DefinitionsUpdate(rows.clone()));
    assert!(matches!(world.peer_replies[&id], Ok(PeerReply::Merged { .. })));
}

#[test]
fn a_change_too_large_for_group_0_is_refused_before_the_upgrade() {
    let mut world = upgraded(3);
    world.restart_after(1, super::recovery::ENTER);
    world.run(Duration::from_secs(2));
    let why = world.invalid(1, &giant_table(TOO_LARGE));
    assert!(why.contains("column comment of system_schema.tables, row ks.giant"), "{why}");
    assert!(!has_table(&world, 1, "giant"));
    world.execute(1, &giant_table(400_000));
    world.restart_after(1, super::recovery::LEAVE);
    world.until(LIMIT, is_final);
    agree(&mut world);
    assert!(has_table(&world, 0, "giant"));
}

/// A node must not complete the upgrade while it has a schema row that is too large for any command
/// of group 0. If it did, the large row would be lost, and the schemas would differ. The node must
/// still submit its other rows to group 0.
///
/// Covers invariants S5 and S7 of `node/README.md`.
#[test]
fn a_row_too_large_for_group_0_stops_the_upgrade_with_the_reason() {
    for others in [&["a", "b", "z"][..], &[]] {
        let mut world = with_keyspace(3);
        world.upgrade_until_crash(2, Point::Final, false);
        world.start(2);
        push(&mut world, 0, 2, &giant_rows(others));
        world.run(LIMIT);
        assert_eq!(world.node(2).upgrade_state(), UpgradeState::Synchronize);
        let waits = world.node(2).procedure_waits_on();
        assert!(waits.iter().any(|it| it.to_string().contains("row ks.giant")), "{waits:?}");
        assert!(others.iter().all(|table| has_table(&world, 0, table)), "the rest goes through");

        world.restart_after(2, super::recovery::ENTER);
        world.execute(2, "ALTER TABLE ks.giant WITH comment = 'short'");
        world.restart_after(2, super::recovery::LEAVE);
        world.until(LIMIT, is_final);
        agree(&mut world);
        assert!(has_table(&world, 0, "giant"));
    }
}

#[test]
fn pushed_rows_too_large_for_group_0_are_not_proposed_forever() {
    let mut world = upgraded(3);
    push(&mut world, 0, 1, &giant_rows(&["b"]));
    world.run(Duration::from_secs(2));
    assert!(has_table(&world, 1, "b"), "the rest goes through");
    let steps = world.hosts[1].steps;
    world.run(Duration::from_secs(2));
    assert!(world.hosts[1].steps - steps < 500, "{}", world.hosts[1].steps - steps);
    agree(&mut world);
}

/// A client sends a statement that is too large for a command of group 0, while the group has no
/// majority. The node must refuse the statement at once. Otherwise, the node would keep it in
/// memory while it waits for a majority that may never return.
#[test]
fn a_statement_too_large_for_group_0_is_refused_at_once() {
    let mut world = upgraded(3);
    world.crash(1);
    world.crash(2);
    let id = world.client(0, &giant_table(TOO_LARGE));
    let CqlError::Invalid(why) = world.outcome(id, Duration::ZERO).unwrap_err() else {
        panic!("another error")
    };
    assert!(why.contains("in the log of group 0; at most 1048576 are allowed"), "{why}");
}
