//! The schema of a node.
//!
//! [`Rows`] holds the rows of a schema or of a change, and merges them. [`Cells`] is the content of
//! a row. [`Schema`] is a whole schema with its digest and size. Cloning it is cheap. The module
//! `store` encodes a schema for the disk, `encoding` encodes rows for the network and the log, and
//! `lookup` reads a schema as tables and columns. `local_index` encodes the target of an index.
//! `buckets` finds the rows in which two schemas differ, and `surplus` deletes cells that only one
//! of them has.
//!
//! The module [`ddl`] turns schema statements into changes. The module `creation` does the
//! opposite: it turns a schema into the statements that `DESCRIBE` returns.

mod buckets;
mod cells;
mod creation;
pub mod ddl;
mod encoding;
mod local_index;
mod lookup;
mod parts;
#[cfg(test)]
mod reload;
mod rows;
mod size;
mod store;
mod surplus;

pub use buckets::Digests;
pub use cells::Cells;
pub(crate) use creation::index_creation;
pub use creation::{Creation, Ids};
pub(crate) use lookup::EMPTY_TYPE;
pub use lookup::{Column, ColumnRole, DroppedColumn, Index, Layout, Table};
pub use parts::Parts;
pub use rows::{Cell, Merged, RowKey, Rows, SchemaTable};
pub use size::BYTES_MAX;
pub use store::CorruptSchema;

use crate::ids::Micros;
use std::collections::BTreeSet;
use uuid::Uuid;

/// All schema rows of a node, with values that would be slow to compute from them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Schema {
    rows: Rows,
    /// Always equal to `rows.digest()`.
    digest: u128,
    digests: Digests,
    /// Always equal to `rows.bytes()`.
    bytes: usize,
    /// Always equal to `rows.newest()`: anything that replaces or covers a cell is at least as new
    /// as the cell.
    newest: Option<Micros>,
    tables: usize,
}

impl Schema {
    /// A schema of these rows, which need not be in canonical form.
    pub fn from_rows(rows: &Rows) -> Self {
        let mut schema = Self::default();
        let _ = schema.merge(rows);
        schema
    }

    /// The rows.
    pub const fn rows(&self) -> &Rows {
        &self.rows
    }

    /// The newest write timestamp in the schema.
    pub const fn newest(&self) -> Option<Micros> {
        self.newest
    }

    /// The schema version, derived from the digest. Equal for equal rows.
    pub const fn version(&self) -> Uuid {
        self.version_without(0)
    }

    /// See [`Rows::merge`]. The cost depends on the size of the change, not on that of the schema.
    pub fn merge(&mut self, other: &Rows) -> Merged {
        let merged = self.rows.merge(other);
        self.account_for(&merged);
        merged
    }

    /// Returns the deletions (tombstones) that may be purged because they are older than the given
    /// time. Never returns a deletion that has the newest timestamp in the schema. That timestamp
    /// must survive a purge and a restart, so that later changes get higher timestamps.
    pub fn deletions_before(
        &self,
        before: Micros,
    ) -> impl Iterator<Item = (RowKey, Micros)> + use<> {
        let before = self.newest.map_or(before, |newest| newest.min(before));
        self.rows.deletions.clone().into_iter().filter(move |(_, at)| *at < before)
    }

    /// Removes these deletions (tombstones), except those that a newer deletion has replaced. If
    /// another node still has the deleted rows, the next merge brings those rows back.
    pub fn purge(&mut self, deletions: impl IntoIterator<Item = (RowKey, Micros)>) -> Merged {
        let mut merged = Merged::default();
        for (key, at) in deletions {
            if self.rows.deletions.get(&key) == Some(&at) {
                self.rows.deletions.remove(&key);
                merged.gone.deletions.insert(key, at);
            }
        }
        self.account_for(&merged);
        merged
    }

    /// The version that the schema would have after a purge of deletions with this digest.
    pub const fn version_without(&self, digest: u128) -> Uuid {
        uuid::Builder::from_md5_bytes(self.digest.wrapping_sub(digest).to_be_bytes()).into_uuid()
    }

    /// The number of tables and views.
    pub const fn table_count(&self) -> usize {
        self.tables
    }

    /// A schema of rows in canonical form.
    fn of_canonical(rows: &Rows) -> Self {
        let count = |table| rows.live_below(&RowKey::new(table, [])).count();
        let tables = count(SchemaTable::Tables) + count(SchemaTable::Views);
        let mut schema = Self { rows: rows.clone(), tables, ..Self::default() };
        schema.summarize(rows, &Rows::default());
        schema
    }

    /// Updates the digests, the size and the newest timestamp.
    fn summarize(&mut self, added: &Rows, gone: &Rows) {
        let mut gone_bytes = 0;
        let gone = gone.summaries().map(|(key, row)| {
            gone_bytes += row.bytes;
            (key, row.digest.wrapping_neg())
        });
        let added = added.summaries().map(|(key, row)| {
            self.bytes += row.bytes;
            self.newest = self.newest.max(row.newest);
            (key, row.digest)
        });

        let rows = added.chain(gone);
        self.digests
            .add(rows.inspect(|(_, digest)| self.digest = self.digest.wrapping_add(*digest)));
        self.bytes = self.bytes.saturating_sub(gone_bytes);
    }

    /// Updates the derived values after the rows have changed.
    fn account_for(&mut self, merged: &Merged) {
        self.summarize(&merged.changed, &merged.gone);

        let keys = merged.changed.cells.keys().chain(merged.gone.cells.keys());
        let tables =
            keys.filter(|key| matches!(key.table, SchemaTable::Tables | SchemaTable::Views));
        for key in tables.collect::<BTreeSet<_>>() {
            let values = |rows: &Rows| {
                let cells = rows.cells.get(key).into_iter().flat_map(Cells::encoded);
                cells.filter(|cell| cell.has_value).count()
            };
            let was_live = merged.gone.is_live(key) || values(&self.rows) > values(&merged.changed);
            let is_live = merged.changed.is_live(key) || self.rows.is_live(key);
            self.tables = self.tables + usize::from(is_live) - usize::from(was_live);
        }
    }

    /// See [`Rows::rows_missing_from`].
    pub fn rows_missing_from(&self, other: &Rows) -> Rows {
        self.rows.rows_missing_from(other)
    }
}
