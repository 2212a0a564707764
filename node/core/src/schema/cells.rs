//! The cells of one schema row, as compact in memory as on disk.

use super::{
    Cell,
    rows::{LENGTH_MAX, append, encoded, encoded_size},
};
use crate::{ids::Micros, value::Value};
use serde::{Deserialize, Deserializer, Serialize, Serializer, ser::SerializeTuple as _};
use std::{collections::BTreeMap, fmt, sync::Arc};

/// The row of a table has fewer cells than this, and all other rows have fewer than that row.
const CELLS_USUAL: usize = 20;

/// The cells of a row, by column name. Clones share their memory.
///
/// A schema has hundreds of thousands of cells, and most of them are rarely read. So they are kept
/// encoded, and decoded for each read. The encoding is that of a `BTreeMap<String, Cell>` in the
/// postcard format. The store and the messages between nodes use the same format.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Cells(Arc<[u8]>);

/// A cell whose value is not decoded.
#[derive(Clone, Copy, Debug)]
pub(super) struct EncodedCell<'a> {
    pub column: &'a [u8],
    pub at: Micros,
    /// False for a tombstone.
    pub has_value: bool,
    /// The encoding of the column name and the cell.
    pub bytes: &'a [u8],
}

impl<'a> EncodedCell<'a> {
    /// Splits off the first cell. Returns `None` if the bytes do not begin with a whole cell.
    ///
    /// Every lookup and every merge passes over the cells of a row with this function. It therefore
    /// reads only the lengths of names and texts, and does not check that they are UTF-8.
    pub fn take(bytes: &'a [u8]) -> Option<(Self, &'a [u8])> {
        Self::split::<false>(bytes)
    }

    /// With `CHECKED`, also returns `None` unless the cell is certainly valid, and encoding it again
    /// would give the same bytes.
    fn split<const CHECKED: bool>(bytes: &'a [u8]) -> Option<(Self, &'a [u8])> {
        let (column, rest) = split_text::<CHECKED>(bytes)?;
        let (at, rest) = split_number::<CHECKED>(rest)?;
        // postcard stores the sign of a number in its lowest bit.
        let at = Micros((at >> 1).cast_signed() ^ -(at & 1).cast_signed());
        let (has_value, rest) = match rest {
            [0, rest @ ..] => (false, rest),
            [1, value @ ..] => (true, after_value::<CHECKED>(value)?),
            _ => return None,
        };
        Some((Self { column, at, has_value, bytes: &bytes[..bytes.len() - rest.len()] }, rest))
    }

    /// The cells that follow each other in `bytes`.
    pub fn all(mut bytes: &'a [u8]) -> impl Iterator<Item = Self> {
        std::iter::from_fn(move || {
            let (cell, rest) = Self::take(bytes)?;
            bytes = rest;
            Some(cell)
        })
    }

    pub fn decode(self) -> Option<Cell> {
        postcard::from_bytes(split_bytes::<false>(self.bytes)?.1).ok()
    }

    /// Like [`Self::decode`], but faster for a text.
    pub fn value(self) -> Option<Value> {
        match self.text() {
            Some(text) => str::from_utf8(text).ok().map(Value::text),
            None => self.decode()?.value,
        }
    }

    /// The bytes of the value, if it is a text.
    pub fn text(self) -> Option<&'a [u8]> {
        let (_, cell) = split_bytes::<false>(self.bytes)?;
        let (_, [1, TEXT, text @ ..]) = split_number::<false>(cell)? else { return None };
        Some(split_bytes::<false>(text)?.0)
    }

    /// The name of the column.
    pub fn name(self) -> &'a str {
        str::from_utf8(self.column).unwrap_or_default()
    }
}

/// The numbers of the variants of [`Value`] that are frequent in a schema.
const TEXT: u8 = 0;
const INT: u8 = 1;
const DOUBLE: u8 = 5;
const BLOB: u8 = 10;
const SET: u8 = 12;
const MAP: u8 = 13;

/// Returns the bytes after an encoded [`Value`], or `None` if the value is incomplete.
fn after_value<const CHECKED: bool>(bytes: &[u8]) -> Option<&[u8]> {
    after_frequent_value::<CHECKED>(bytes).or_else(|| {
        let (value, rest) = postcard::take_from_bytes::<Value>(bytes).ok()?;
        (!CHECKED || encoded_size(&value) == bytes.len() - rest.len()).then_some(rest)
    })
}

/// Like [`after_value`], but decodes nothing. Returns `None` for other values than the frequent ones.
fn after_frequent_value<const CHECKED: bool>(bytes: &[u8]) -> Option<&[u8]> {
    let [kind @ (SET | MAP), rest @ ..] = bytes else { return after_element::<CHECKED>(bytes) };
    let (count, rest) = split_number::<CHECKED>(rest)?;
    let elements = if *kind == MAP { count.checked_mul(2)? } else { count };
    (0..elements).try_fold(rest, |rest, _| after_element::<CHECKED>(rest))
}

#[inline]
fn after_element<const CHECKED: bool>(bytes: &[u8]) -> Option<&[u8]> {
    match bytes {
        [TEXT, rest @ ..] => Some(split_text::<CHECKED>(rest)?.1),
        [BLOB, rest @ ..] => Some(split_bytes::<CHECKED>(rest)?.1),
        [DOUBLE, rest @ ..] => Some(split_number::<CHECKED>(rest)?.1),
        [INT, rest @ ..] => {
            let (number, rest) = split_number::<CHECKED>(rest)?;
            u32::try_from(number).is_ok().then_some(rest)
        }
        _ => None,
    }
}

/// Splits off an unsigned number. postcard stores seven bits in each byte, the lowest bits first.
#[inline]
fn split_number<const CHECKED: bool>(bytes: &[u8]) -> Option<(u64, &[u8])> {
    if let [short @ ..0x80, rest @ ..] = bytes {
        return Some((u64::from(*short), rest));
    }

    let mut number = 0;
    for (index, &byte) in bytes.iter().take(LENGTH_MAX).enumerate() {
        number |= u64::from(byte & 0x7f) << (7 * index);
        if byte & 0x80 == 0 {
            let is_canonical = byte != 0 && (index + 1 < LENGTH_MAX || byte == 1);
            return (!CHECKED || is_canonical).then(|| (number, &bytes[index + 1..]));
        }
    }
    None
}

/// Splits off a blob, which follows its length.
#[inline]
fn split_bytes<const CHECKED: bool>(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (length, rest) = split_number::<CHECKED>(bytes)?;
    rest.split_at_checked(usize::try_from(length).ok()?)
}

#[inline]
fn split_text<const CHECKED: bool>(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let is_text = |text: &[u8]| text.is_ascii() || str::from_utf8(text).is_ok();
    split_bytes::<CHECKED>(bytes).filter(|(text, _)| !CHECKED || is_text(text))
}

impl Cells {
    /// Splits off the cells that [`Self::bytes`] has encoded. Returns `None` if they are invalid.
    pub(super) fn take(bytes: &[u8]) -> Option<(Self, &[u8])> {
        let (count, rest) = split_number::<false>(bytes)?;
        let rest = (0..count).try_fold(rest, |rest, _| Some(EncodedCell::take(rest)?.1))?;
        Some((Self(bytes[..bytes.len() - rest.len()].into()), rest))
    }

    /// Like [`Self::take`] for bytes from a peer. Rows with equal cells must have equal bytes, so
    /// cells in another order or encoding are decoded and encoded again.
    pub(super) fn take_checked(bytes: &[u8]) -> Option<(Self, &[u8])> {
        Self::take_canonical(bytes).or_else(|| postcard::take_from_bytes(bytes).ok())
    }

    fn take_canonical(bytes: &[u8]) -> Option<(Self, &[u8])> {
        let (count, mut rest) = split_number::<true>(bytes)?;
        let mut previous = None;
        for _ in 0..count {
            let (cell, after) = EncodedCell::split::<true>(rest)?;
            if previous >= Some(cell.column) {
                return None;
            }
            (previous, rest) = (Some(cell.column), after);
        }
        Some((Self(bytes[..bytes.len() - rest.len()].into()), rest))
    }

    /// Joins cells to a row. If a column occurs several times, its first cell is kept.
    pub(super) fn join<'a>(cells: impl IntoIterator<Item = EncodedCell<'a>>) -> Self {
        let (all, mut cells) = (cells, Vec::with_capacity(CELLS_USUAL));
        cells.extend(all);
        cells.sort_by_key(|cell| cell.column);
        cells.dedup_by_key(|cell| cell.column);
        let size = cells.iter().map(|cell| cell.bytes.len()).sum::<usize>();
        let mut bytes = Vec::with_capacity(LENGTH_MAX + size);
        append(&mut bytes, &cells.len());
        for cell in cells {
            bytes.extend_from_slice(cell.bytes);
        }
        Self(bytes.into())
    }

    /// This row with further cells, which replace those of the same columns.
    pub(super) fn with<'a>(&self, cells: impl IntoIterator<Item = EncodedCell<'a>>) -> Self {
        // The closure shortens the lifetime of each cell to that of this row.
        let cells = cells.into_iter().map(|cell| EncodedCell { ..cell });
        Self::join(cells.chain(self.encoded()))
    }

    /// The cells, sorted by column name.
    pub fn iter(&self) -> impl Iterator<Item = (&str, Cell)> {
        let mut rest = self.entries();
        std::iter::from_fn(move || {
            let (cell, after) = postcard::take_from_bytes(rest).ok()?;
            rest = after;
            Some(cell)
        })
    }

    /// Like [`Self::iter`], but decodes no value.
    pub(super) fn encoded(&self) -> impl Iterator<Item = EncodedCell<'_>> {
        EncodedCell::all(self.entries())
    }

    pub(super) fn find(&self, column: &[u8]) -> Option<EncodedCell<'_>> {
        self.encoded().find(|cell| cell.column == column)
    }

    /// The value of a column. `None` if the cell is missing or deleted.
    pub fn value(&self, column: &str) -> Option<Value> {
        self.find(column.as_bytes())?.value()
    }

    /// The cell of a column.
    pub fn get(&self, column: &str) -> Option<Cell> {
        self.find(column.as_bytes())?.decode()
    }

    /// Stores the value of each named column in its place. The names must be sorted.
    pub(crate) fn read_into<'a>(
        &self,
        places: impl IntoIterator<Item = (&'a str, &'a mut Option<Value>)>,
    ) {
        let mut cells = self.encoded().peekable();
        for (name, place) in places {
            while let Some(cell) = cells.next_if(|cell| cell.column <= name.as_bytes()) {
                if cell.column == name.as_bytes() {
                    *place = cell.value();
                }
            }
        }
    }

    /// Whether there is no cell.
    pub fn is_empty(&self) -> bool {
        self.entries().is_empty()
    }

    /// Whether a cell is not deleted.
    pub fn is_live(&self) -> bool {
        self.encoded().any(|cell| cell.has_value)
    }

    /// The encoding of the cells in postcard.
    pub fn bytes(&self) -> &[u8] {
        &self.0
    }

    /// The bytes after the number of cells.
    fn entries(&self) -> &[u8] {
        split_number::<false>(&self.0).map_or(&[], |(_, entries)| entries)
    }

    /// The decoded cells.
    pub fn to_map(&self) -> BTreeMap<String, Cell> {
        self.iter().map(|(column, cell)| (column.to_owned(), cell)).collect()
    }
}

impl Default for Cells {
    fn default() -> Self {
        Self(Arc::from([0]))
    }
}

impl From<BTreeMap<String, Cell>> for Cells {
    fn from(cells: BTreeMap<String, Cell>) -> Self {
        Self(encoded(&cells).into())
    }
}

/// If a column occurs several times, its last cell is kept.
impl<C: Into<String>> FromIterator<(C, Cell)> for Cells {
    fn from_iter<I: IntoIterator<Item = (C, Cell)>>(cells: I) -> Self {
        let cells = cells.into_iter().map(|(column, cell)| (column.into(), cell));
        Self::from(cells.collect::<BTreeMap<_, _>>())
    }
}

impl fmt::Debug for Cells {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

/// Copies the encoded bytes, so the result is valid in postcard only.
impl Serialize for Cells {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // A tuple of bytes has no length before it.
        let mut bytes = serializer.serialize_tuple(self.0.len())?;
        self.0.iter().try_for_each(|byte| bytes.serialize_element(byte))?;
        bytes.end()
    }
}

impl<'de> Deserialize<'de> for Cells {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        BTreeMap::deserialize(deserializer).map(Self::from)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn any_value() -> impl Strategy<Value = Value> {
        let plain = prop_oneof![
            ".{0,200}".prop_map(Value::Text),
            any::<Vec<u8>>().prop_map(Value::Blob),
            any::<i32>().prop_map(Value::Int),
            any::<i64>().prop_map(Value::Timestamp),
            any::<f64>().prop_map(|number| Value::Double(number.into())),
            any::<bool>().prop_map(Value::Boolean),
        ];
        plain.prop_recursive(2, 8, 3, |inner| {
            prop_oneof![
                prop::collection::vec(inner.clone(), 0..3).prop_map(Value::List),
                prop::collection::vec(inner.clone(), 0..3).prop_map(Value::Set),
                prop::collection::vec((inner.clone(), inner), 0..3).prop_map(Value::Map),
            ]
        })
    }

    proptest! {
        #[test]
        fn an_encoded_cell_agrees_with_the_decoded_one(
            column in ".{0,200}", at: i64, value in prop::option::of(any_value()),
        ) {
            let cell = Cell { at: Micros(at), value };
            let bytes = encoded(&(&column, &cell, 7_u8));
            let (taken, rest) = EncodedCell::take(&bytes).expect("a whole cell");
            let expected = (column.as_str(), cell.at, cell.value.is_some(), &[7_u8][..]);
            prop_assert_eq!((taken.name(), taken.at, taken.has_value, rest), expected);
            prop_assert_eq!(&taken.value(), &cell.value);
            prop_assert_eq!(taken.decode(), Some(cell));
            prop_assert!(EncodedCell::take(&bytes[..bytes.len() - 2]).is_none());
        }

        #[test]
        fn skipping_a_value_ends_where_decoding_it_ends(value in any_value()) {
            let bytes = encoded(&(&value, 7_u8));
            for after in [after_value::<false>, after_value::<true>] {
                prop_assert_eq!(after(&bytes), Some(&[7_u8][..]));
                prop_assert_eq!(after(&bytes[..bytes.len() - 2]), None);
            }
        }

        #[test]
        fn a_checked_value_is_one_that_encodes_to_the_same_bytes(
            kind in 0..15_u8,
            rest in prop::collection::vec(prop::sample::select(&[0, 1, 2, 0x10, 0x80, 0xff]), 0..12),
        ) {
            let bytes = [vec![kind], rest].concat();
            let decoded = postcard::take_from_bytes::<Value>(&bytes).ok();
            let same = decoded.filter(|(value, rest)| [&encoded(value), *rest].concat() == bytes);
            prop_assert_eq!(after_value::<true>(&bytes), same.map(|(_, rest)| rest));
        }
    }
}
