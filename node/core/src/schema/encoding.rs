//! Encodes and decodes [`Rows`] in the postcard format, several times faster than serde. The cells
//! of a row have that format in memory, so they are copied as one block.

use super::{
    Cells, RowKey, Rows,
    rows::{LENGTH_MAX, append, encoded_size},
};

impl Rows {
    /// The size of the buffer that [`Self::encode_into`] needs. A few bytes of it may remain free.
    pub fn encoded_size_max(&self) -> usize {
        let cells = self.cells.iter().map(|(key, cells)| encoded_size(key) + cells.bytes().len());
        let deletions = self.deletions.keys().map(|key| encoded_size(key) + LENGTH_MAX);
        cells.chain(deletions).sum::<usize>() + 2 * LENGTH_MAX
    }

    /// Appends these rows to `bytes`.
    pub fn encode_into(&self, bytes: &mut Vec<u8>) {
        append(bytes, &self.cells.len());
        for (key, cells) in &self.cells {
            append(bytes, key);
            bytes.extend_from_slice(cells.bytes());
        }
        append(bytes, &self.deletions);
    }

    /// Splits off the rows at the beginning of `bytes`, which may come from a peer. Returns `None`
    /// if they are invalid.
    pub fn take(bytes: &[u8]) -> Option<(Self, &[u8])> {
        let (count, mut rest) = postcard::take_from_bytes::<usize>(bytes).ok()?;
        let mut rows = Self::default();
        for _ in 0..count {
            let (key, after) = postcard::take_from_bytes::<RowKey>(rest).ok()?;
            let (cells, after) = Cells::take_checked(after)?;
            rows.cells.insert(key, cells);
            rest = after;
        }
        (rows.deletions, rest) = postcard::take_from_bytes(rest).ok()?;
        Some((rows, rest))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::schema::{ddl::tests::World, rows::encoded};
    use proptest::{prelude::*, sample::Index};

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(100))]

        #[test]
        fn damaged_rows_are_read_or_refused_as_by_serde(
            damages in prop::collection::vec((any::<Index>(), any::<u8>()), 100),
        ) {
            let world = World::with(&["CREATE TABLE t (k int PRIMARY KEY, \"é\" text)"]);
            let whole = encoded(world.schema.rows());
            prop_assert_eq!(Rows::take(&whole), Some((world.schema.rows().clone(), &[][..])));
            for (place, byte) in damages {
                let mut bytes = whole.clone();
                *place.get_mut(&mut bytes) = byte;
                prop_assert_eq!(Rows::take(&bytes), postcard::take_from_bytes(&bytes).ok());
            }
        }
    }
}
