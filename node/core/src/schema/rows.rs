//! Rows of `system_schema.*`, and how the rows of two nodes are merged.
//!
//! [`Rows`] represents a whole schema as well as a change to one. It is a join-semilattice under
//! [`Rows::merge`], which is associative, commutative and idempotent. In each cell, the last write
//! wins. Among writes with the same timestamp, a tombstone wins over any value, and the larger
//! value wins over the smaller one. Deleting a key deletes the cells of every row whose key starts
//! with it, except cells that are newer than the deletion. Deleted cells are not kept, so that
//! equal schemas have equal rows and equal [`Rows::digest`]s.
//!
//! This module does not interpret the rows. [`super::Schema`] keeps the digest of a whole schema up
//! to date.

use super::{Cells, Parts, cells::EncodedCell};
use crate::{ids::Micros, value::Value};
use imbl::OrdMap;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::{collections::BTreeSet, fmt, ops::Bound};

/// A table of `system_schema`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum SchemaTable {
    /// `keyspaces(keyspace_name)`
    Keyspaces,
    /// `scylla_keyspaces(keyspace_name)`
    ScyllaKeyspaces,
    /// `tables(keyspace_name, table_name)`
    Tables,
    /// `scylla_tables(keyspace_name, table_name)`
    ScyllaTables,
    /// `columns(keyspace_name, table_name, column_name)`
    Columns,
    /// `dropped_columns(keyspace_name, table_name, column_name)`
    DroppedColumns,
    /// `types(keyspace_name, type_name)`
    Types,
    /// `indexes(keyspace_name, table_name, index_name)`
    Indexes,
    /// `views(keyspace_name, view_name)`
    Views,
}

/// The primary key of a row. With fewer parts, it stands for all rows whose key begins with these
/// parts.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct RowKey {
    /// The table.
    pub table: SchemaTable,
    /// The parts of the key. The keyspace comes first.
    pub parts: Parts,
}

/// A cell with its write timestamp.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Cell {
    /// The write timestamp.
    pub at: Micros,
    /// The value. Absent in a tombstone.
    pub value: Option<Value>,
}

/// Schema rows and deletions.
///
/// [`Rows::merge`] keeps them in canonical form: every row has at least one cell. Cells and
/// deletions are removed once a deletion of their row, or of a parent key, supersedes them.
///
/// Cloning is as cheap as copying a pointer, whatever the size of the schema. The two copies share
/// each row until one of them changes it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Rows {
    /// The cells of each row.
    pub cells: OrdMap<RowKey, Cells>,
    /// The time at which everything at or below a key was deleted.
    pub deletions: OrdMap<RowKey, Micros>,
}

/// The result of a merge.
#[must_use]
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Merged {
    /// The part of the merged rows that had an effect.
    pub changed: Rows,
    /// The cells and deletions that this part replaced or covered.
    pub gone: Rows,
}

impl Merged {
    /// Whether nothing changed.
    pub fn is_empty(&self) -> bool {
        self.changed.is_empty() && self.gone.is_empty()
    }

    /// The keys whose cells or deletion have changed.
    pub fn touched(&self) -> BTreeSet<&RowKey> {
        self.changed.keys().chain(self.gone.keys()).collect()
    }
}

impl SchemaTable {
    /// All tables.
    pub const ALL: [Self; 9] = [
        Self::Keyspaces,
        Self::ScyllaKeyspaces,
        Self::Tables,
        Self::ScyllaTables,
        Self::Columns,
        Self::DroppedColumns,
        Self::Types,
        Self::Indexes,
        Self::Views,
    ];

    /// The name of the table in `system_schema`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Keyspaces => "keyspaces",
            Self::ScyllaKeyspaces => "scylla_keyspaces",
            Self::Tables => "tables",
            Self::ScyllaTables => "scylla_tables",
            Self::Columns => "columns",
            Self::DroppedColumns => "dropped_columns",
            Self::Types => "types",
            Self::Indexes => "indexes",
            Self::Views => "views",
        }
    }
}

impl RowKey {
    /// The key with these parts.
    pub fn new<const N: usize>(table: SchemaTable, parts: [&str; N]) -> Self {
        Self { table, parts: Parts::of(parts.into_iter()) }
    }

    /// Whether `other` is this key or a key below it.
    pub fn covers(&self, other: &Self) -> bool {
        self.table == other.table && other.parts.starts_with(&self.parts)
    }

    /// A part of the key. Empty if the key has fewer parts.
    pub fn part(&self, index: usize) -> &str {
        self.parts.get(index).unwrap_or_default()
    }

    fn prefix(&self, length: usize) -> Self {
        Self { table: self.table, parts: self.parts.prefix(length) }
    }
}

impl fmt::Display for RowKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = self.parts.to_vec().join(".");
        write!(f, "the row {} of system_schema.{}", name.escape_debug(), self.table.name())
    }
}

impl Cell {
    /// A value written at that time.
    pub const fn of(at: Micros, value: Value) -> Self {
        Self { at, value: Some(value) }
    }

    /// A tombstone with that timestamp.
    pub const fn tombstone(at: Micros) -> Self {
        Self { at, value: None }
    }
}

/// Whether `cell` replaces `other`. Decodes their values only if their timestamps are equal.
fn beats(cell: EncodedCell<'_>, other: EncodedCell<'_>) -> bool {
    let by_value = || cell.decode().map(|it| it.value).cmp(&other.decode().map(|it| it.value));
    let tombstone_wins = other.has_value.cmp(&cell.has_value);
    cell.at.cmp(&other.at).then(tombstone_wins).then_with(by_value).is_gt()
}

impl Rows {
    /// Whether there is neither a cell nor a deletion.
    pub fn is_empty(&self) -> bool {
        self.cells.is_empty() && self.deletions.is_empty()
    }

    /// The newest write timestamp. This reads every row.
    pub fn newest(&self) -> Option<Micros> {
        let cells = self.cells.values().flat_map(|cells| cells.encoded().map(|cell| cell.at));
        cells.chain(self.deletions.values().copied()).max()
    }

    /// Every key with cells or a deletion. A key with both appears twice.
    pub fn keys(&self) -> impl Iterator<Item = &RowKey> {
        self.cells.keys().chain(self.deletions.keys())
    }

    /// The value of a cell. `None` if the cell is missing or deleted.
    pub fn value(&self, key: &RowKey, column: &str) -> Option<Value> {
        self.cells.get(key)?.value(column)
    }

    /// Whether the row exists for a reader: it must have a cell that is not deleted.
    pub fn is_live(&self, key: &RowKey) -> bool {
        self.cells.get(key).is_some_and(Cells::is_live)
    }

    /// The live rows at and below a key, ascending.
    pub fn live_below<'a>(
        &'a self,
        above: &RowKey,
    ) -> impl Iterator<Item = (&'a RowKey, &'a Cells)> + use<'a> {
        self.live_after(above, None)
    }

    /// The live rows at and below a key, ascending. Begins after the row `last`, if it is given.
    pub fn live_after<'a>(
        &'a self,
        above: &RowKey,
        last: Option<&RowKey>,
    ) -> impl Iterator<Item = (&'a RowKey, &'a Cells)> + use<'a> {
        let above = above.clone();
        let start = match last {
            Some(last) if *last >= above => Bound::Excluded(last.clone()),
            _ => Bound::Included(above.clone()),
        };
        let rows = self.cells.range((start, Bound::Unbounded));
        let rows = rows.take_while(move |(key, _)| above.covers(key));
        rows.filter(|(_, cells)| cells.is_live())
    }

    /// Writes a cell while a change is being built. Replaces an existing cell.
    pub fn put(&mut self, key: &RowKey, column: &str, cell: Cell) {
        self.put_all(key, [(column, cell)]);
    }

    /// Like [`Self::put`] for several different columns, but encodes the row only once.
    pub fn put_all<'a>(&mut self, key: &RowKey, cells: impl IntoIterator<Item = (&'a str, Cell)>) {
        // Most rows fit into this capacity.
        let mut bytes = Vec::with_capacity(1_024);
        for cell in cells {
            append(&mut bytes, &cell);
        }
        self.extend(key, EncodedCell::all(&bytes));
    }

    /// Writes several cells of a row.
    fn extend<'a>(&mut self, key: &RowKey, cells: impl IntoIterator<Item = EncodedCell<'a>>) {
        let row = match self.cells.get(key) {
            Some(former) => former.with(cells),
            None => Cells::join(cells),
        };
        self.cells.insert(key.clone(), row);
    }

    /// Merges `other` into these rows. Returns the parts of `other` that were newer, together with
    /// the cells and deletions that those parts replaced.
    ///
    /// `other` may come from a peer, and need not be in canonical form.
    pub fn merge(&mut self, other: &Self) -> Merged {
        let mut merged = Merged::default();
        // A key sorts before the keys below it, so a wider deletion comes first.
        for (key, &at) in &other.deletions {
            self.merge_deletion(key, at, &mut merged);
        }
        for (key, cells) in &other.cells {
            self.merge_row(key, cells, &mut merged);
        }
        merged
    }

    fn merge_deletion(&mut self, above: &RowKey, at: Micros, merged: &mut Merged) {
        if self.covered_since(above).is_some_and(|since| since >= at) {
            return;
        }
        for key in keys_below(&self.deletions, above) {
            if self.deletions.get(&key).is_some_and(|&former| former <= at) {
                self.deletions.remove(&key).map(|former| merged.gone.deletions.insert(key, former));
            }
        }
        for key in keys_below(&self.cells, above) {
            self.drop_covered(&key, at, &mut merged.gone);
        }
        self.deletions.insert(above.clone(), at);
        merged.changed.deletions.insert(above.clone(), at);
    }

    fn drop_covered(&mut self, key: &RowKey, at: Micros, gone: &mut Self) {
        let Some(cells) = self.cells.get(key).cloned() else { return };
        let (covered, kept): (Vec<_>, Vec<_>) = cells.encoded().partition(|cell| cell.at <= at);
        if covered.is_empty() {
            return;
        }
        if kept.is_empty() {
            self.cells.remove(key);
        } else {
            self.cells.insert(key.clone(), Cells::join(kept));
        }
        // A narrower deletion in the same merge may cover more cells of this row.
        gone.extend(key, covered);
    }

    fn merge_row(&mut self, key: &RowKey, cells: &Cells, merged: &mut Merged) {
        let former = self.cells.get(key).cloned();
        let won = self.winning(key, cells, former.as_ref());
        if won.is_empty() {
            return;
        }
        if let Some(former) = former {
            let mut winners = won.encoded().peekable();
            let is_replaced = |cell: &EncodedCell<'_>| {
                while winners.next_if(|winner| winner.column < cell.column).is_some() {}
                winners.peek().is_some_and(|winner| winner.column == cell.column)
            };
            let mut gone = former.encoded().filter(is_replaced).peekable();
            if gone.peek().is_some() {
                merged.gone.extend(key, gone);
            }
            self.cells.insert(key.clone(), former.with(won.encoded()));
        } else {
            self.cells.insert(key.clone(), won.clone());
        }
        merged.changed.cells.insert(key.clone(), won);
    }

    /// The cells of another version of the row that replace `ours`, the version in these rows.
    fn winning(&self, key: &RowKey, cells: &Cells, ours: Option<&Cells>) -> Cells {
        if ours == Some(cells) {
            return Cells::default();
        }
        let covered = self.covered_since(key);
        if ours.is_none() && covered.is_none() {
            return cells.clone();
        }
        let wins = |cell: &EncodedCell<'_>| {
            let former = ours.and_then(|ours| ours.find(cell.column));
            covered.is_none_or(|since| cell.at > since)
                && former.is_none_or(|former| beats(*cell, former))
        };
        if cells.encoded().all(|cell| wins(&cell)) {
            return cells.clone();
        }
        Cells::join(cells.encoded().filter(wins))
    }

    /// The newest deletion at or above a key.
    fn covered_since(&self, key: &RowKey) -> Option<Micros> {
        if self.deletions.is_empty() {
            return None;
        }
        (0..=key.parts.len())
            .filter_map(|length| self.deletions.get(&key.prefix(length)).copied())
            .max()
    }

    /// The part of these rows that would change `other` in a merge.
    pub fn rows_missing_from(&self, other: &Self) -> Self {
        let deletions = self
            .deletions
            .iter()
            .filter(|(key, at)| other.covered_since(key).is_none_or(|since| **at > since));
        let winning = |key, cells| other.winning(key, cells, other.cells.get(key));
        let cells = self.cells.iter().map(|(key, cells)| (key.clone(), winning(key, cells)));
        Self {
            deletions: deletions.map(|(key, &at)| (key.clone(), at)).collect(),
            cells: cells.filter(|(_, cells)| !cells.is_empty()).collect(),
        }
    }

    /// Returns a digest of all cells and deletions: the sum of their hashes. Equal rows have equal
    /// digests. Different rows practically never have the same digest. Because the digest is a sum,
    /// [`super::Schema::merge`] can update it without hashing the unchanged rows again.
    pub fn digest(&self) -> u128 {
        self.summaries().map(|(_, row)| row.digest).fold(0, u128::wrapping_add)
    }

    /// Summarizes each row and each deletion.
    pub(super) fn summaries(&self) -> impl Iterator<Item = (&RowKey, Summary)> {
        let rows = self.cells.iter().map(|(key, cells)| {
            (key, Summary::of(key, cells.encoded().map(|cell| (cell.at, cell.bytes))))
        });
        let deletions = self.deletions.iter();
        rows.chain(deletions.map(|(key, at)| (key, Summary::of(key, [(*at, &*encoded(at))]))))
    }

    /// The total size in bytes of all cells and deletions, each encoded with its key. A transfer to
    /// a peer is smaller, because it encodes the key only once per row. Like [`Rows::digest`], the
    /// size is a sum, so [`super::Schema::merge`] can update it incrementally.
    pub fn bytes(&self) -> usize {
        let cells = self.cells.iter().flat_map(|(key, cells)| {
            let key = encoded_size(key);
            cells.encoded().map(move |cell| key + cell.bytes.len())
        });
        let deletions = self.deletions.iter().map(|deletion| encoded_size(&deletion));
        cells.chain(deletions).sum()
    }

    /// The part of these rows on which the effect of a merge with `change` depends.
    pub fn at_keys_of(&self, change: &Self) -> Self {
        let mut part = Self::default();
        for above in change.keys() {
            let cells = self.cells.range(above.clone()..);
            let cells = cells.take_while(|(key, _)| above.covers(key));
            part.cells.extend(cells.map(|(key, cells)| (key.clone(), cells.clone())));
            let deletions = self.deletions.range(above.clone()..);
            let deletions = deletions.take_while(|(key, _)| above.covers(key));
            part.deletions.extend(deletions.map(|(key, at)| (key.clone(), *at)));
            let wider = (0..above.parts.len()).map(|length| above.prefix(length));
            let wider = wider.filter_map(|key| self.deletions.get_key_value(&key));
            part.deletions.extend(wider.map(|(key, at)| (key.clone(), *at)));
        }
        part
    }

    /// Returns a cell that is larger than `max_bytes`, including its key. [`Rows::split`] cannot
    /// split such a cell.
    pub fn oversized(&self, max_bytes: usize) -> Option<(&RowKey, &str)> {
        self.cells.iter().find_map(|(key, cells)| {
            let room = max_bytes.saturating_sub(encoded_size(key) + LENGTH_MAX);
            cells.encoded().find(|cell| cell.bytes.len() > room).map(|cell| (key, cell.name()))
        })
    }

    /// Splits the rows into pieces, each of at most `max_bytes` when encoded. A piece exceeds this
    /// limit only if it consists of a single oversized cell. The pieces may be merged in any order.
    pub fn split(self, max_bytes: usize) -> Vec<Self> {
        let mut pieces = Pieces { max_bytes, done: Vec::new(), last: Self::default(), size: 0 };
        for (key, at) in self.deletions {
            let size = encoded_size(&(&key, at));
            if !pieces.has_room(size) {
                pieces.begin();
            }
            pieces.size += size;
            pieces.last.deletions.insert(key, at);
        }
        for (key, cells) in self.cells {
            let key_size = encoded_size(&key) + LENGTH_MAX;
            let mut part = Vec::new();
            for cell in cells.encoded() {
                if !pieces.has_room(key_size + cell.bytes.len()) {
                    pieces.add(&key, &mut part);
                    pieces.begin();
                }
                pieces.size += key_size + cell.bytes.len();
                part.push(cell);
            }
            pieces.add(&key, &mut part);
        }
        pieces.finish()
    }
}

/// The share of one row or deletion in the digest, the size and the newest timestamp of a schema.
#[derive(Default)]
pub(super) struct Summary {
    pub digest: u128,
    pub bytes: usize,
    pub newest: Option<Micros>,
}

impl Summary {
    fn of<'a>(key: &RowKey, cells: impl IntoIterator<Item = (Micros, &'a [u8])>) -> Self {
        let key = encoded(key);
        cells.into_iter().fold(Self::default(), |sum, (at, cell)| Self {
            digest: sum.digest.wrapping_add(hash(&key, cell)),
            bytes: sum.bytes + key.len() + cell.len(),
            newest: sum.newest.max(Some(at)),
        })
    }
}

/// The maximum size of an encoded length.
pub(super) const LENGTH_MAX: usize = 10;

struct Pieces {
    max_bytes: usize,
    done: Vec<Rows>,
    last: Rows,
    size: usize,
}

impl Pieces {
    /// Whether the last piece has room for this size. An empty piece has room for any.
    const fn has_room(&self, size: usize) -> bool {
        self.size == 0 || self.size + size + 2 * LENGTH_MAX <= self.max_bytes
    }

    /// Begins a new piece.
    fn begin(&mut self) {
        self.done.push(std::mem::take(&mut self.last));
        self.size = 0;
    }

    /// Moves cells of a row to the last piece.
    fn add(&mut self, key: &RowKey, cells: &mut Vec<EncodedCell<'_>>) {
        if !cells.is_empty() {
            self.last.cells.insert(key.clone(), Cells::join(cells.drain(..)));
        }
    }

    fn finish(mut self) -> Vec<Rows> {
        if !self.last.is_empty() {
            self.done.push(self.last);
        }
        self.done
    }
}

fn keys_below<T>(map: &OrdMap<RowKey, T>, above: &RowKey) -> Vec<RowKey> {
    map.range(above.clone()..)
        .map(|(key, _)| key)
        .take_while(|key| above.covers(key))
        .cloned()
        .collect()
}

pub(super) fn encoded_size<T: Serialize>(value: &T) -> usize {
    postcard::serialized_size(value).unwrap_or_default()
}

/// Encodes rows or a part of them. Encoding to memory does not fail for their types.
pub(super) fn encoded<T: Serialize>(value: &T) -> Vec<u8> {
    // Most keys and cells fit into this capacity.
    let mut bytes = Vec::with_capacity(64);
    append(&mut bytes, value);
    bytes
}

/// Like [`encoded`], but appends to `bytes`.
pub(super) fn append<T: Serialize>(bytes: &mut Vec<u8>, value: &T) {
    let _ = postcard::to_extend(value, bytes);
}

/// The hash of these bytes, one after the other.
fn hash(key: &[u8], value: &[u8]) -> u128 {
    let hash = Sha256::new().chain_update(key).chain_update(value).finalize();
    hash.first_chunk().map_or(0, |first| u128::from_be_bytes(*first))
}

#[cfg(test)]
pub(super) mod tests;
