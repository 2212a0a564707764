//! Decodes the bodies of CQL responses. It trusts no count and no length in them, and does not
//! recurse, so that no answer can exhaust memory or stack.

use super::{Cell, CqlFailure, ERROR, Frame, RESULT, unexpected};
use crate::{scylla::facts::node::Row, text::shortened};
use cassandra_protocol::frame::{
    FromCursor as _, Version,
    message_error::{ErrorBody, ErrorType},
};
use serde_json::Value;
use std::{io::Cursor, net::IpAddr};
use uuid::Uuid;

/// The most memory for the decoded rows of the statements that are sent together, in bytes. A node
/// of a cluster with 1,000 members needs a fifth of it.
const DECODED_BYTES_MAX: usize = 24 << 20;
/// The memory of a row without its cells, and of a cell without its text, in bytes.
const ROW_BYTES: usize = 640;
const CELL_BYTES: usize = 128;
/// The most columns of a result. The widest system table has 40.
const COLUMNS_MAX: usize = 256;
/// The most types within the type of one column.
const TYPES_MAX: usize = 256;
/// The most characters that are kept of a server's error message.
const MESSAGE_CHARS_MAX: usize = 400;

const HAS_TRACING: u8 = 0x02;
const HAS_WARNINGS: u8 = 0x08;
const ROWS: usize = 2;
const ONE_TABLE: usize = 0x01;
const HAS_MORE_PAGES: usize = 0x02;

type Decoded<T> = Result<T, &'static str>;

/// The rest of a body.
#[derive(Clone, Copy)]
pub(super) struct Bytes<'a>(pub &'a [u8]);

impl<'a> Bytes<'a> {
    fn take(&mut self, count: usize) -> Decoded<&'a [u8]> {
        let (taken, rest) = self.0.split_at_checked(count).ok_or("the answer ends too early")?;
        self.0 = rest;
        Ok(taken)
    }

    fn short(&mut self) -> Decoded<u16> {
        Ok(u16::from_be_bytes(fixed(self.take(2)?)?))
    }

    fn int(&mut self) -> Decoded<i32> {
        Ok(i32::from_be_bytes(fixed(self.take(4)?)?))
    }

    fn count(&mut self) -> Decoded<usize> {
        usize::try_from(self.int()?).map_err(|_| "a count is negative")
    }

    fn string(&mut self) -> Decoded<&'a str> {
        let length = self.short()?;
        text(self.take(length.into())?)
    }

    /// A value, or `None` for null.
    pub fn cell(&mut self) -> Decoded<Option<&'a [u8]>> {
        usize::try_from(self.int()?).ok().map(|length| self.take(length)).transpose()
    }

    /// Reads a type. Returns its id and those of the types within it, in their order.
    fn kind(&mut self) -> Decoded<Vec<u16>> {
        // For each type that is still to come: whether the name of a field precedes it.
        let (mut ids, mut left) = (Vec::new(), vec![false]);
        while let Some(is_field) = left.pop() {
            if is_field {
                self.string()?;
            }
            let id = self.short()?;
            let inner = match id {
                0x00 => self.string().map(|_| 0)?,
                0x20 | 0x22 => 1,
                0x21 => 2,
                0x30 => self.string().and(self.string()).and(self.short())?,
                0x31 => self.short()?,
                _ => 0,
            };
            ids.push(id);
            if ids.len() + left.len() + usize::from(inner) > TYPES_MAX {
                return Err("the type of a column is nested too deeply");
            }
            left.extend(std::iter::repeat_n(id == 0x30, inner.into()));
        }
        Ok(ids)
    }
}

fn fixed<const N: usize>(bytes: &[u8]) -> Decoded<[u8; N]> {
    bytes.try_into().map_err(|_| "a value has the wrong length for its type")
}

fn text(bytes: &[u8]) -> Decoded<&str> {
    str::from_utf8(bytes).map_err(|_| "a text is not UTF-8")
}

/// Returns the body of a frame, without the tracing id and the warnings that may precede it.
fn body(frame: &Frame) -> Decoded<Bytes<'_>> {
    let mut bytes = Bytes(&frame.body);
    if frame.flags & HAS_TRACING != 0 {
        bytes.take(16)?;
    }
    if frame.flags & HAS_WARNINGS != 0 {
        for _ in 0..bytes.short()? {
            bytes.string()?;
        }
    }
    Ok(bytes)
}

fn garbled(why: &str) -> CqlFailure {
    CqlFailure::Foreign(format!("its answer is not valid CQL: {why}"))
}

/// Returns the server's error, if this frame is one.
pub(super) fn refusal(frame: &Frame) -> Option<CqlFailure> {
    let read = || {
        let mut bytes = body(frame)?;
        let (code, message) = (bytes.int()?, shortened(bytes.string()?, MESSAGE_CHARS_MAX));
        let code = error_type(code, bytes).unwrap_or(ErrorType::Server);
        Ok(CqlFailure::Refused { code, message })
    };
    (frame.opcode == ERROR).then(|| read().unwrap_or_else(garbled))
}

/// Reads the details of an error. The library allocates by the counts in some errors, lacks those of
/// ScyllaDB, and panics at a string that is cut off or longer than 32 KiB. So it gets no message, and
/// only details that are known to be safe.
fn error_type(code: i32, details: Bytes<'_>) -> Option<ErrorType> {
    const WRITE_TIMEOUT: i32 = 0x1100;
    const ALREADY_EXISTS: i32 = 0x2400;
    let mut rest = details;
    let is_safe = match code {
        WRITE_TIMEOUT => rest.take(10).and(rest.string()).is_ok_and(|kind| kind.len() < 100),
        ALREADY_EXISTS => (0..2).all(|_| rest.string().is_ok_and(|name| name.len() < 1_000)),
        _ => matches!(code, 0x000A | 0x0100 | 0x1000..=0x1300 | 0x2000..=0x2300),
    };
    let body = is_safe.then(|| [&code.to_be_bytes()[..], &[0, 0], details.0].concat())?;
    ErrorBody::from_cursor(&mut Cursor::new(&body[..]), Version::V4).ok().map(|error| error.ty)
}

/// One page of a result.
pub(super) struct Page(Frame);

/// The beginning of a page of rows.
struct Head<'a> {
    /// The paging state for the next page, if there is one.
    next: Option<&'a [u8]>,
    columns: Vec<(&'a str, Vec<u16>)>,
    rows: usize,
    cells: Bytes<'a>,
}

impl Page {
    pub fn read(frame: Frame) -> Result<Self, CqlFailure> {
        if frame.opcode != RESULT {
            return Err(refusal(&frame).unwrap_or_else(|| unexpected(frame.opcode)));
        }
        let page = Self(frame);
        page.head().map_err(garbled)?;
        Ok(page)
    }

    /// Returns what the server needs to send the next page, if there is one.
    pub fn next(&self) -> Option<Vec<u8>> {
        self.head().ok()?.next.map(<[u8]>::to_vec)
    }

    /// Passes each row to `visit`. Cells beyond the columns of the result are null.
    pub fn each_row<const N: usize>(
        &self,
        visit: &mut impl FnMut([Cell<'_>; N]),
    ) -> Result<(), CqlFailure> {
        let Head { columns, rows, mut cells, .. } = self.head().map_err(garbled)?;
        for _ in 0..rows {
            let mut row = [Cell::default(); N];
            for column in 0..columns.len() {
                let cell = Cell(cells.cell().map_err(garbled)?);
                row.get_mut(column).into_iter().for_each(|place| *place = cell);
            }
            visit(row);
        }
        Ok(())
    }

    fn head(&self) -> Decoded<Head<'_>> {
        let mut bytes = body(&self.0)?;
        if bytes.count()? != ROWS {
            return Ok(Head { next: None, columns: Vec::new(), rows: 0, cells: bytes });
        }
        let (flags, count) = (bytes.count()?, bytes.count()?);
        if count > COLUMNS_MAX {
            return Err("it has too many columns");
        }
        let next = if flags & HAS_MORE_PAGES == 0 { None } else { bytes.cell()? };
        if flags & ONE_TABLE != 0 {
            bytes.string().and(bytes.string())?;
        }
        let column = |_| {
            if flags & ONE_TABLE == 0 {
                bytes.string().and(bytes.string())?;
            }
            Ok((bytes.string()?, bytes.kind()?))
        };
        let columns = (0..count).map(column).collect::<Decoded<_>>()?;
        let rows = bytes.count()?;
        // Each cell has at least its length.
        if rows.saturating_mul(4 * count.max(1)) > bytes.0.len() {
            return Err("it announces more rows than it has");
        }
        Ok(Head { next, columns, rows, cells: bytes })
    }
}

/// The memory that decoded rows may still take.
#[derive(Clone, Copy)]
pub(super) struct Budget(usize);

impl Default for Budget {
    fn default() -> Self {
        Self(DECODED_BYTES_MAX)
    }
}

impl Budget {
    fn spend(&mut self, bytes: usize) -> Decoded<()> {
        self.0 = self.0.checked_sub(bytes).ok_or("there are more than any cluster has")?;
        Ok(())
    }
}

/// Decodes the first `most` rows of these pages. A failure leaves the budget for other statements.
pub(super) fn rows(pages: &[Page], most: usize, budget: &mut Budget) -> Decoded<Vec<Row>> {
    let (mut rows, mut left) = (Vec::new(), *budget);
    for page in pages {
        let Head { columns, rows: count, mut cells, .. } = page.head()?;
        for _ in 0..count.min(most - rows.len()) {
            left.spend(ROW_BYTES)?;
            let cell = |(name, kind): &(&str, Vec<u16>)| {
                left.spend(name.len())?;
                Ok(((*name).to_owned(), value(kind, cells.cell()?, &mut left)?))
            };
            rows.push(columns.iter().map(cell).collect::<Decoded<Row>>()?);
        }
    }
    *budget = left;
    Ok(rows)
}

/// Decodes a plain value, or a collection of plain values. Any other value is null.
fn value(kind: &[u16], cell: Option<&[u8]>, budget: &mut Budget) -> Decoded<Value> {
    let (Some(bytes), [0x20..=0x22, ..]) = (cell, kind) else { return plain(kind, cell, budget) };
    budget.spend(ROW_BYTES)?;
    let mut bytes = Bytes(bytes);
    let count = bytes.count()?;
    let mut next = |id: &u16| plain(&[*id], bytes.cell()?, budget);
    match kind {
        [0x20 | 0x22, item] => (0..count).map(|_| next(item)).collect(),
        [0x21, key, item] => {
            let pair = |_| match (next(key)?, next(item)?) {
                (Value::String(key), item) => Ok((key, item)),
                (key, item) => Ok((key.to_string(), item)),
            };
            (0..count).map(pair).collect()
        }
        _ => Ok(Value::Null),
    }
}

fn plain(kind: &[u16], cell: Option<&[u8]>, budget: &mut Budget) -> Decoded<Value> {
    budget.spend(CELL_BYTES + cell.map_or(0, <[u8]>::len))?;
    let Some(bytes) = cell else { return Ok(Value::Null) };
    Ok(match kind {
        [0x01 | 0x0D] => text(bytes)?.into(),
        _ if bytes.is_empty() => Value::Null,
        [0x02] => i64::from_be_bytes(fixed(bytes)?).into(),
        [0x04] => (fixed::<1>(bytes)? != [0]).into(),
        [0x09] => i32::from_be_bytes(fixed(bytes)?).into(),
        [0x0C | 0x0F] => Uuid::from_bytes(fixed(bytes)?).to_string().into(),
        [0x10] if bytes.len() == 4 => IpAddr::from(fixed::<4>(bytes)?).to_string().into(),
        [0x10] => IpAddr::from(fixed::<16>(bytes)?).to_string().into(),
        _ => Value::Null,
    })
}
