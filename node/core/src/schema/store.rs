//! The schema on disk. The store has one entry for each schema row. The entry holds the row's cells
//! and its deletion (tombstone), if any. The entries are sorted by the key of the row.

use super::{
    Cells, Merged, Parts, RowKey, Rows, Schema, SchemaTable,
    rows::{LENGTH_MAX, append},
};
use crate::{
    ids::Micros,
    store::{Table, Write},
};

/// An entry of the store is not a valid schema row.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "the stored schema is corrupt at key {key:02x?}: {reason}. Nothing was changed. Replace this \
     node"
)]
pub struct CorruptSchema {
    /// The key of the entry.
    pub key: Vec<u8>,
    /// The reason why the entry is invalid.
    pub reason: String,
}

impl Schema {
    /// Returns the writes that update the stored schema after a merge. They are correct only if the
    /// store holds the schema as it was just before this merge.
    pub fn writes(&self, merged: &Merged) -> Vec<Write> {
        merged.touched().into_iter().map(|key| self.write(key)).collect()
    }

    fn write(&self, key: &RowKey) -> Write {
        let (cells, deletion) = (self.rows.cells.get(key), self.rows.deletions.get(key));
        if cells.is_none() && deletion.is_none() {
            return Write::Delete(Table::Schema, encode_key(key));
        }
        let cells = cells.cloned().unwrap_or_default();
        let mut entry = Vec::with_capacity(cells.bytes().len() + 1 + LENGTH_MAX);
        entry.extend_from_slice(cells.bytes());
        append(&mut entry, &deletion);
        Write::Put(Table::Schema, encode_key(key), entry)
    }

    /// Reads a schema from the entries of a store.
    pub fn load<'a>(
        entries: impl IntoIterator<Item = (&'a [u8], &'a [u8])>,
    ) -> Result<Self, CorruptSchema> {
        let mut rows = Rows::default();
        for (key_bytes, value) in entries {
            let corrupt = |reason: String| CorruptSchema { key: key_bytes.to_vec(), reason };
            let key =
                decode_key(key_bytes).ok_or_else(|| corrupt("not the key of a row".to_owned()))?;
            let (cells, rest) =
                Cells::take(value).ok_or_else(|| corrupt("a cell is invalid".to_owned()))?;
            let deletion: Option<Micros> =
                postcard::from_bytes(rest).map_err(|error| corrupt(error.to_string()))?;
            rows.deletions.extend(deletion.map(|at| (key.clone(), at)));
            if !cells.is_empty() {
                rows.cells.insert(key, cells);
            }
        }
        // The store holds the result of merges, so its rows are in canonical form.
        Ok(Self::of_canonical(&rows))
    }
}

/// Follows each zero byte within a part of a key, so that encoded keys sort like the keys.
const ESCAPE: u8 = 0xff;
/// Follows the zero byte that ends a part of a key.
const END: u8 = 0x01;

fn encode_key(key: &RowKey) -> Vec<u8> {
    // Most keys fit into this capacity.
    let mut bytes = Vec::with_capacity(64);
    bytes.push(key.table as u8);
    for part in key.parts.iter() {
        for &byte in part.as_bytes() {
            bytes.push(byte);
            if byte == 0 {
                bytes.push(ESCAPE);
            }
        }
        bytes.extend([0, END]);
    }
    bytes
}

fn decode_key(bytes: &[u8]) -> Option<RowKey> {
    let (&table, rest) = bytes.split_first()?;
    let table = *SchemaTable::ALL.get(usize::from(table))?;
    let (mut text, mut ends, mut rest) = (Vec::with_capacity(rest.len()), vec![0], rest.iter());
    while let Some(&byte) = rest.next() {
        match (byte, if byte == 0 { rest.next()? } else { &ESCAPE }) {
            (byte, &ESCAPE) => text.push(byte),
            (_, &END) => ends.push(text.len()),
            _ => return None,
        }
    }
    let text = str::from_utf8(&text).ok()?;
    let is_valid =
        ends.last() == Some(&text.len()) && ends.iter().all(|end| text.is_char_boundary(*end));
    let parts = ends.array_windows().map(|&[start, end]| &text[start..end]);
    is_valid.then(|| RowKey { table, parts: Parts::of(parts) })
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;
    use crate::schema::rows::tests::any_rows;
    use proptest::prelude::*;
    use std::collections::BTreeMap;

    fn any_key() -> impl Strategy<Value = RowKey> {
        let parts = prop::collection::vec("[ab\\x00é]{0,3}", 0..4);
        (0..SchemaTable::ALL.len(), parts).prop_map(|(table, parts)| RowKey {
            table: SchemaTable::ALL[table],
            parts: parts.into(),
        })
    }

    fn apply(store: &mut BTreeMap<Vec<u8>, Vec<u8>>, writes: Vec<Write>) {
        for write in writes {
            match write {
                Write::Put(Table::Schema, key, value) => drop(store.insert(key, value)),
                Write::Delete(Table::Schema, key) => {
                    assert!(store.remove(&key).is_some(), "deletes only what is there");
                }
                other => unreachable!("{other:?}"),
            }
        }
    }

    proptest! {
        #[test]
        fn keys_keep_their_order_and_come_back(a in any_key(), b in any_key()) {
            prop_assert_eq!(encode_key(&a).cmp(&encode_key(&b)), a.cmp(&b));
            prop_assert_eq!(decode_key(&encode_key(&a)), Some(a));
        }

        #[test]
        fn the_store_follows_every_merge(changes in prop::collection::vec(any_rows(), 0..6)) {
            let (mut schema, mut store) = (Schema::default(), BTreeMap::new());
            for change in &changes {
                let merged = schema.merge(change);
                apply(&mut store, schema.writes(&merged));
                let stored = store.iter().map(|(key, value)| (key.as_slice(), value.as_slice()));
                prop_assert_eq!(&Schema::load(stored).unwrap(), &schema);
            }
        }
    }

    #[test]
    fn what_is_no_row_is_named() {
        let error = Schema::load([(&[99_u8][..], &[0_u8, 0][..])]).unwrap_err();
        assert!(error.to_string().contains("corrupt at key [63]"), "{error}");
    }
}
