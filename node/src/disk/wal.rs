//! The write-ahead log (WAL) of the store. A transaction costs one disk write in this log, compared
//! with about ten in the database.
//!
//! The file has a fixed size, so that a sync need not update its metadata. It has a header with the
//! store's [`Stamp`], and two segments. When one segment is full, the log continues in the other,
//! while a *checkpoint* moves the full one into the database.
//!
//! A record is one transaction. Its numbers are little-endian:
//!
//! | bytes | content |
//! |---|---|
//! | 8 | the nonce of the stamp, so that records of earlier starts do not count |
//! | 4 | CRC-32 of the rest of the record |
//! | 8 | the number of the transaction |
//! | 8 | the number of the last transaction that was durable before this one was written |
//! | 4 | the length of the writes |
//! | length | the writes, each a [`Change`] in postcard |
//!
//! The log ends before the first transaction without an intact record. A later record may prove
//! that this is damage, and not a write that a power failure has interrupted.

use super::{File, stamp::Stamp};
use group0_core::store::{Table, Write};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, error::Error, io, mem};

/// The name of the file in the work directory.
pub const FILE: &str = "group0.wal";
/// The size of a segment in bytes. A checkpoint writes each page of the database once, however many
/// transactions have changed it. So a larger segment means less work, but a longer start.
pub const SEGMENT_BYTES: usize = 4 << 20;
/// The size of the file's header in bytes: one page, which no record shares.
const HEADER_BYTES: usize = 4_096;
/// The file is filled in parts of this size, which bounds the units in which Linux caches it.
const FOLIO_BYTES_MAX: usize = 64 << 10;
/// An idle node leaves fewer bytes than this in its log. A few of them can delete many rows, whose
/// space becomes free only after a checkpoint.
const IDLE_BYTES_MAX: usize = 64 << 10;
const RECORD_HEADER_BYTES: usize = 32;
/// The maximum number of bytes that the encoding adds to a write: its kind, its table, two lengths.
const CHANGE_OVERHEAD_BYTES: usize = 12;

/// A [`Write`] with borrowed bytes. The first field is the index of the table in [`Table::ALL`].
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub enum Change<'a> {
    Put(
        usize,
        #[serde(serialize_with = "whole")] &'a [u8],
        #[serde(serialize_with = "whole")] &'a [u8],
    ),
    Delete(usize, &'a [u8]),
    DeleteRange(usize, &'a [u8], &'a [u8]),
}

/// Copies the bytes at once. The encoding is that of a sequence, which is written byte by byte.
fn whole<S: serde::Serializer>(bytes: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_bytes(bytes)
}

impl<'a> From<&'a Write> for Change<'a> {
    fn from(write: &'a Write) -> Self {
        let index = |table: &Table| *table as usize;
        match write {
            Write::Put(table, key, value) => Self::Put(index(table), key, value),
            Write::Delete(table, key) => Self::Delete(index(table), key),
            Write::DeleteRange(table, from, to) => Self::DeleteRange(index(table), from, to),
        }
    }
}

/// The encoded writes of consecutive transactions.
#[derive(Clone, Debug, Default)]
pub struct Records(pub Vec<u8>);

impl Records {
    /// The writes, in order.
    pub fn changes(&self) -> io::Result<Vec<Change<'_>>> {
        let (mut changes, mut rest) = (Vec::new(), self.0.as_slice());
        while !rest.is_empty() {
            let (change, after) = postcard::take_from_bytes(rest).map_err(invalid)?;
            changes.push(change);
            rest = after;
        }
        Ok(changes)
    }
}

fn invalid(error: impl Error + Send + Sync + 'static) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, error)
}

/// The content of a log, as a start finds it.
#[derive(Debug, Default)]
pub struct Logged {
    /// The default if the log has a former format.
    pub stamp: Stamp,
    /// The transactions that follow those of the database.
    pub records: Records,
    /// Their number.
    pub count: u64,
    /// The number of the last transaction that the log proves to have been durable.
    pub durable: u64,
}

impl Logged {
    /// Reads the transactions after the one with the number `after`. `None` if the header is
    /// damaged, or the file has another size than the header says.
    pub fn read(bytes: &[u8], after: u64) -> Option<Self> {
        let (stamp, [size, _]) = Stamp::unseal(bytes)?;
        let mut rest = bytes.get(HEADER_BYTES..).filter(|_| size == bytes.len() as u64)?;
        let (mut logged, mut found) = (Self { stamp, ..Self::default() }, BTreeMap::new());
        let nonce = stamp.nonce.to_le_bytes();
        let finder = memchr::memmem::Finder::new(&nonce);
        while let Some(start) = finder.find(rest) {
            rest = &rest[start..];
            let mut length = 1;
            if let Some((number, durable, writes)) = decode(rest) {
                found.insert(number, writes);
                logged.durable = logged.durable.max(durable);
                length = RECORD_HEADER_BYTES + writes.len();
            }
            rest = &rest[length..];
        }
        let next = |count: u64| found.get(&after.checked_add(count)?.checked_add(1)?);
        while let Some(writes) = next(logged.count) {
            logged.records.0.extend_from_slice(writes);
            logged.count += 1;
        }
        Some(logged)
    }
}

/// The two numbers and the writes of the record at the start of `bytes`, if it is intact.
fn decode(bytes: &[u8]) -> Option<(u64, u64, &[u8])> {
    let (checksum, checked) = bytes.get(8..)?.split_first_chunk()?;
    let (number, rest) = checked.split_first_chunk()?;
    let (durable, rest) = rest.split_first_chunk()?;
    let (length, rest) = rest.split_first_chunk()?;
    let (writes, rest) = rest.split_at_checked(u32::from_le_bytes(*length) as usize)?;
    (crc32fast::hash(&checked[..checked.len() - rest.len()]) == u32::from_le_bytes(*checksum))
        .then_some((u64::from_le_bytes(*number), u64::from_le_bytes(*durable), writes))
}

/// An upper bound for the size of the record with these writes.
pub fn record_bytes_max(writes: &[Write]) -> usize {
    let bytes = |write: &Write| match write {
        Write::Put(_, one, other) | Write::DeleteRange(_, one, other) => one.len() + other.len(),
        Write::Delete(_, key) => key.len(),
    };
    writes.iter().map(|it| bytes(it) + CHANGE_OVERHEAD_BYTES).sum::<usize>() + RECORD_HEADER_BYTES
}

/// The open log.
#[derive(Debug)]
pub struct Wal {
    file: File,
    nonce: u64,
    segment_bytes: usize,
    /// The present segment, 0 or 1.
    segment: usize,
    /// The bytes of that segment that are in use.
    used: usize,
    /// The transactions in that segment.
    records: Records,
    /// The number of the last durable transaction.
    durable: u64,
}

impl Wal {
    /// Durably makes the file an empty log with this stamp. The database must contain all
    /// transactions, `commits` in number.
    pub fn start(file: File, stamp: Stamp, segment_bytes: usize, commits: u64) -> io::Result<Self> {
        let size = HEADER_BYTES + 2 * segment_bytes;
        if file.len()? != size as u64 {
            file.set_len(size as u64)?;
        }
        // The zeros make the file system allocate the space now.
        let mut bytes = stamp.seal([size as u64, 0]);
        bytes.resize(size, 0);
        // After one large write, Linux caches the file in large folios, and then passes over a whole
        // folio for each record and each sync.
        for (part, offset) in bytes.chunks(FOLIO_BYTES_MAX).zip((0..).step_by(FOLIO_BYTES_MAX)) {
            file.write(offset, part)?;
        }
        file.sync_data()?;
        let (nonce, records) = (stamp.nonce, Records::default());
        Ok(Self { file, nonce, segment_bytes, segment: 0, used: 0, records, durable: commits })
    }

    /// Whether the present segment takes a record of this size.
    pub const fn has_room(&self, bytes: usize) -> bool {
        self.used + bytes <= self.segment_bytes
    }

    /// Whether only an empty segment takes a record of this size.
    pub const fn needs_next_segment(&self, bytes: usize) -> bool {
        !self.has_room(bytes) && bytes <= self.segment_bytes
    }

    /// Appends a transaction for which the segment has room. Does not wait for the disk.
    pub fn append(&mut self, number: u64, writes: &[Write]) -> io::Result<()> {
        let (mut record, mut end) = (vec![0; record_bytes_max(writes)], RECORD_HEADER_BYTES);
        for write in writes {
            let change = Change::from(write);
            end += postcard::to_slice(&change, &mut record[end..]).map_err(invalid)?.len();
        }
        record.truncate(end);
        let length = u32::try_from(end - RECORD_HEADER_BYTES).map_err(invalid)?;
        record[..8].copy_from_slice(&self.nonce.to_le_bytes());
        record[12..20].copy_from_slice(&number.to_le_bytes());
        record[20..28].copy_from_slice(&self.durable.to_le_bytes());
        record[28..RECORD_HEADER_BYTES].copy_from_slice(&length.to_le_bytes());
        let checksum = crc32fast::hash(&record[12..]);
        record[8..12].copy_from_slice(&checksum.to_le_bytes());
        let offset = HEADER_BYTES + self.segment * self.segment_bytes + self.used;
        self.file.write(offset as u64, &record)?;
        self.used += end;
        self.records.0.extend_from_slice(&record[RECORD_HEADER_BYTES..]);
        Ok(())
    }

    /// Makes all records durable. The last one has this number.
    pub fn sync(&mut self, number: u64) -> io::Result<()> {
        self.file.sync_data()?;
        self.durable = number;
        Ok(())
    }

    /// Whether the present segment has no record.
    pub const fn is_empty(&self) -> bool {
        self.used == 0
    }

    /// Whether the records take enough space that an idle node makes a checkpoint.
    pub fn is_worth_a_checkpoint(&self) -> bool {
        self.used >= IDLE_BYTES_MAX.min(self.segment_bytes / 16)
    }

    /// Continues in the other segment, whose transactions must be durable in the database. Returns
    /// the transactions of the segment that was in use.
    pub fn next_segment(&mut self) -> Records {
        (self.segment, self.used) = (1 - self.segment, 0);
        mem::take(&mut self.records)
    }
}
