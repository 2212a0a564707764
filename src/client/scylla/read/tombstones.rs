//! Reads when each table purges its tombstones.

use super::placement::TABLES_MAX;
use crate::{
    client::{
        cql::{Cell, CqlFailure},
        scylla::ask::Session,
    },
    scylla::facts::{
        placement::{CDC_LOG, INTERNAL},
        rows::kept,
    },
};
use std::collections::BTreeMap;

/// Ends the name of the table with the state of another one's lightweight transactions.
const PAXOS: &str = "$paxos";

impl Session {
    /// Returns the grace period in seconds of each table that purges by time. No client deletes from the
    /// tables that ScyllaDB adds.
    pub(crate) async fn grace_periods(&mut self) -> Result<BTreeMap<String, u32>, CqlFailure> {
        let mut tables = BTreeMap::new();
        let note = |[keyspace, table, grace, extensions]: [Cell<'_>; 4]| {
            let (Some(keyspace), Some(table)) = (keyspace.text(), table.text()) else { return };
            let is_own =
                INTERNAL.contains(&keyspace) || table.ends_with(CDC_LOG) || table.ends_with(PAXOS);
            if is_own || tables.len() >= TABLES_MAX {
                return;
            }

            // A map has its keys and values in turn.
            let mut entries =
                extensions.items().skip_while(|key| key.text() != Some("tombstone_gc"));
            let seconds = match entries.nth(1).and_then(Cell::text).and_then(mode) {
                Some("repair" | "disabled") => return,
                Some("immediate") => 0,
                _ => grace.int().and_then(|seconds| seconds.try_into().ok()).unwrap_or(0),
            };
            tables.insert(format!("{}.{}", kept(keyspace), kept(table)), seconds);
        };

        let columns = ["keyspace_name", "table_name", "gc_grace_seconds", "extensions"];
        self.cql.scan("system_schema.tables", columns, 0, note).await?;
        Ok(tables)
    }
}

/// Reads the options of `tombstone_gc`: keys and values in turn, each after four bytes with its length.
/// All are shorter than 32 bytes, so these bytes are control characters.
fn mode(options: &str) -> Option<&str> {
    let words = options.split(char::is_control).filter(|word| !word.is_empty());
    words.skip_while(|word| *word != "mode").nth(1)
}

#[test]
fn the_mode_is_read_as_the_server_writes_it() {
    let options = "\x02\0\0\0\x04\0\0\0mode\x06\0\0\0repair\x1c\0\0\0propagation_delay_in_seconds\x04\0\0\x003600";

    assert_eq!(mode(options), Some("repair"));
    for end in 0..options.find("repair").unwrap() {
        assert_eq!(mode(&options[..end]), None);
    }
}
