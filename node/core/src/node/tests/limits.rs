//! Tests three limits: the length of a statement in the group 0 history, the size of the group 0
//! log, and the size of the schema.

use super::{has_table, upgraded, with_keyspace, world::World};
use crate::{
    cql::reply::CqlError,
    ids::Micros,
    schema::{BYTES_MAX, Cell, RowKey, Rows, SchemaTable},
    value::Value,
};
use std::time::Duration;

const LIMIT: Duration = Duration::from_secs(20);

fn comment(world: &mut World, letter: &str, bytes: usize) {
    let id =
        world.client(0, &format!("ALTER TABLE ks.t WITH comment = '{}'", letter.repeat(bytes)));
    world.outcome(id, LIMIT).unwrap();
}

#[test]
fn the_history_keeps_only_the_beginning_of_a_long_statement() {
    let mut world = upgraded(1);
    world.execute(0, "CREATE TABLE ks.t (a int PRIMARY KEY)");
    comment(&mut world, "ä", 10_000);
    let descriptions: Vec<_> =
        world.node(0).history.rows().map(|row| row.description.as_str()).collect();
    let [.., short, long] = descriptions.as_slice() else { panic!("{descriptions:?}") };
    assert_eq!(*short, "CQL DDL statement: \"CREATE TABLE ks.t (a int PRIMARY KEY)\"");
    assert!(long.starts_with("CQL DDL statement: \"ALTER TABLE ks.t WITH comment = 'ää"), "{long}");
    assert!(long.ends_with("ä…\"") && (1_000..1_100).contains(&long.len()), "{}", long.len());
}

#[test]
fn a_log_of_large_commands_is_compacted_by_size() {
    let mut world = upgraded(3);
    world.execute(0, "CREATE TABLE ks.t (a int PRIMARY KEY)");
    for letter in ["a", "b"].repeat(20) {
        comment(&mut world, letter, 900_000);
        assert!(world.all(|node| node.status().group.is_some_and(|group| group.log_length < 40)));
    }
    world.run(Duration::from_secs(1));
    assert!(
        world.all(|node| node
            .status()
            .group
            .is_some_and(|group| (5..20).contains(&group.log_length)))
    );
}

/// Makes the schema of host 0 so large that this many bytes are left up to the limit.
fn fill(world: &mut World, left: usize) {
    let schema = &mut world.hosts[0].node.as_mut().unwrap().schema;
    let at = Micros(schema.newest().unwrap().0 + 1);
    let text = "x".repeat(BYTES_MAX - schema.bytes() - left);
    let key = RowKey::new(SchemaTable::Tables, ["ks", "large"]);
    let mut rows = Rows::default();
    rows.put(&key, "comment", Cell::of(at, Value::Text(text)));
    let _ = schema.merge(&rows);
}

#[test]
fn a_change_past_the_limit_of_the_schema_is_refused_at_once() {
    for mut world in [with_keyspace(1), upgraded(1)] {
        fill(&mut world, 100);
        let id = world.client(0, "CREATE TABLE ks.t (a int PRIMARY KEY)");
        let Err(CqlError::Invalid(why)) = world.outcome(id, LIMIT) else { panic!("accepted") };
        assert!(why.contains("and the limit is 134217728") && why.contains("Drop tables"), "{why}");
        assert!(!has_table(&world, 0, "t"));
        world.execute(0, "DROP KEYSPACE ks");
        world.execute(0, super::KEYSPACE);
        world.execute(0, "CREATE TABLE ks.t (a int PRIMARY KEY)");
    }
}

/// Changes that do not conflict are checked before any of them is applied.
#[test]
fn changes_at_the_same_time_do_not_exceed_the_limit_together() {
    let mut world = upgraded(1);
    fill(&mut world, 1_000_000);
    let comment = "x".repeat(700_000);
    let create =
        |name| format!("CREATE TABLE ks.{name} (a int PRIMARY KEY) WITH comment = '{comment}'");
    let ids = ["a", "b"].map(|name| world.client(0, &create(name)));
    let accepted = ids.map(|id| world.outcome(id, LIMIT).is_ok());
    assert_eq!(accepted, [true, false]);
}
