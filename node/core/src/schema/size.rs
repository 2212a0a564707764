//! The size of a schema, and its limit.

use super::{Rows, Schema};
use crate::cql::reply::CqlError;

/// The maximum size of a schema in bytes, including its deletions, as [`Rows::bytes`] counts it. A
/// schema of 10,000 tables with eight columns each needs less than half of this limit.
///
/// The limit lets a joining or returning node copy the whole schema and the history of group 0 in a
/// transfer of limited size. It applies only to schema changes from clients. Rows from other nodes
/// are always merged, because the nodes would otherwise have different schemas.
pub const BYTES_MAX: usize = 128 << 20;

impl Schema {
    /// The size of the schema in bytes, as [`Rows::bytes`] counts it.
    pub const fn bytes(&self) -> usize {
        self.bytes
    }

    /// Returns an error if a client's change makes the schema grow past [`BYTES_MAX`]. `accepted`
    /// is the size of changes that were accepted before and are not merged yet. A change that makes
    /// the schema smaller is always allowed.
    pub fn check_size(&self, change: &Rows, accepted: usize) -> Result<(), CqlError> {
        self.size_after(change, accepted, BYTES_MAX).map_or(Ok(()), |bytes| {
            Err(CqlError::Invalid(format!(
                "Cannot change the schema: it would grow to {bytes} bytes, and the limit is \
                 {BYTES_MAX}. Other nodes might be unable to copy a larger schema. Nothing was \
                 changed. Drop tables or types that you do not need, or shorten their comments"
            )))
        })
    }

    /// Returns the size after the change if the change makes the schema grow past `max`.
    fn size_after(&self, change: &Rows, accepted: usize, max: usize) -> Option<usize> {
        let before = self.bytes + accepted;
        if before + change.bytes() <= max {
            return None;
        }
        let merged = self.rows.at_keys_of(change).merge(change);
        let after = (before + merged.changed.bytes()).saturating_sub(merged.gone.bytes());
        (after > max && after > before).then_some(after)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;
    use crate::schema::{RowKey, SchemaTable, ddl::tests::World, rows::tests::any_rows};
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn the_size_follows_every_merge(changes in prop::collection::vec(any_rows(), 0..6)) {
            let mut schema = Schema::default();
            for change in &changes {
                let before = schema.bytes();
                let foreseen = schema.size_after(change, 0, 0);
                let _ = schema.merge(change);
                prop_assert_eq!(schema.bytes(), schema.rows().bytes());
                let count = |table| schema.rows().live_below(&RowKey::new(table, [])).count();
                let tables = count(SchemaTable::Tables) + count(SchemaTable::Views);
                prop_assert_eq!(schema.table_count(), tables);
                prop_assert_eq!(foreseen, Some(schema.bytes()).filter(|after| *after > before));
            }
        }
    }

    /// The rows of a statement, which is not executed.
    fn rows(world: &World, statement: &str) -> Rows {
        let mut copy = World { schema: world.schema.clone(), now: world.now, version: None };
        copy.run(statement).unwrap().unwrap().rows
    }

    #[test]
    fn at_the_limit_only_changes_that_free_space_are_allowed() {
        let comment = "x".repeat(1_000);
        let mut world = World::with(&[&format!(
            "CREATE TABLE t (k int PRIMARY KEY) WITH comment = '{comment}'"
        )]);
        let max = world.schema.bytes();
        let grows = |world: &World, statement: &str| {
            world.schema.size_after(&rows(world, statement), 0, max).is_some()
        };
        assert!(grows(&world, "CREATE TABLE u (k int PRIMARY KEY)"));
        assert!(grows(&world, "ALTER TABLE t ADD v int"));
        assert!(!grows(&world, "ALTER TABLE t WITH comment = 'short'"));
        assert!(!grows(&world, "DROP TABLE t"));
        assert!(!grows(&world, "DROP KEYSPACE ks"));
        world.ok("DROP TABLE t");
        let next = rows(&world, "CREATE TABLE u (k int PRIMARY KEY)");
        assert_eq!(world.schema.size_after(&next, 0, max), None);
        assert!(world.schema.size_after(&next, max, max).is_some(), "accepted changes count");
    }

    #[test]
    fn as_many_tables_as_are_allowed_take_less_than_half_of_the_limit() {
        let mut world = World::with(&[]);
        let before = world.schema.bytes();
        world.ok(
            "CREATE TABLE some_application_table (k int, c text, v1 text, v2 int, v3 map<text, \
             text>, v4 timestamp, v5 uuid, v6 list<int>, PRIMARY KEY (k, c))",
        );
        let table = world.schema.bytes() - before;
        assert!(table * crate::schema::ddl::TABLES_MAX < BYTES_MAX / 2, "{table} bytes a table");
    }
}
