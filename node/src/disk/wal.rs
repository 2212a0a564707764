//! The write-ahead log (WAL) of the store. A transaction costs one disk write in this log, compared
//! with about ten in the database.
//!
//! The file has a fixed size, so that a sync need not update its metadata. When the file is full, a
//! *checkpoint* moves its transactions into the database, and the next record starts at offset 0.
//!
//! A record is one transaction. Its numbers are little-endian:
//!
//! | bytes | content |
//! |---|---|
//! | 4 | CRC-32 of the rest of the record |
//! | 8 | the number of the checkpoint that the record follows |
//! | 4 | the length of the writes |
//! | length | the writes, each a [`Change`] in postcard |
//!
//! The log ends before the first record with a wrong checksum or a different checkpoint number.

use group0_core::io::{Table, Write};
use redb::StorageBackend;
use serde::{Deserialize, Serialize};
use std::io;

/// The name of the file in the work directory.
pub const FILE: &str = "group0.wal";
/// The size of the file in bytes, which is part of the on-disk format. A checkpoint writes each page
/// of the database once, however many transactions have changed it. So a larger file means less work
/// in total, but a longer pause for each checkpoint.
const BYTES: usize = 1 << 20;
/// The size of the file before [`Wal::grow`], and in format 2.
const FIRST_BYTES: usize = 256 << 10;
const HEADER_BYTES: usize = 16;

/// A [`Write`] with borrowed bytes. The first field is the index of the table in [`Table::ALL`].
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub enum Change<'a> {
    Put(usize, &'a [u8], &'a [u8]),
    Delete(usize, &'a [u8]),
    DeleteRange(usize, &'a [u8], &'a [u8]),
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

/// The open log.
#[derive(Debug)]
pub struct Wal {
    file: Box<dyn StorageBackend>,
    /// A copy of the file. The records take the bytes before `end`.
    bytes: Vec<u8>,
    end: usize,
    checkpoint: u64,
}

impl Wal {
    /// Durably replaces the content of the file with an empty log.
    pub fn create(file: &dyn StorageBackend) -> io::Result<()> {
        fill(file, 0, FIRST_BYTES)
    }

    /// Durably extends the file to its full size. A crash leaves one of the two sizes.
    pub fn grow(&mut self) -> io::Result<()> {
        if self.bytes.len() < BYTES {
            fill(&*self.file, self.bytes.len(), BYTES)?;
            self.bytes.resize(BYTES, 0);
        }
        Ok(())
    }

    /// Reads the records that follow `checkpoint`, and returns the log and the number of these
    /// records.
    ///
    /// The caller must make a checkpoint before it appends, to invalidate leftover records. After a
    /// power failure, the log may end at a torn record that has intact records behind it. Without a
    /// checkpoint, overwriting the torn record could make them part of the log again.
    pub fn open(file: Box<dyn StorageBackend>, checkpoint: u64) -> io::Result<(Self, u64)> {
        let size = usize::try_from(file.len()?).unwrap_or(0);
        if ![FIRST_BYTES, BYTES].contains(&size) {
            let cause = format!("its write-ahead log {FILE} is missing or has the wrong size");
            return Err(io::Error::new(io::ErrorKind::InvalidData, cause));
        }
        let mut bytes = vec![0; size];
        file.read(0, &mut bytes)?;
        let (end, count) = records(&bytes, checkpoint)
            .fold((0, 0), |(end, count), writes| (end + HEADER_BYTES + writes.len(), count + 1));
        Ok((Self { file, bytes, end, checkpoint }, count))
    }

    /// Appends a transaction without waiting for the disk. Returns `false` if it does not fit.
    pub fn append(&mut self, writes: &[Write]) -> io::Result<bool> {
        let Some(record) = encode(writes, self.checkpoint, &mut self.bytes[self.end..]) else {
            return Ok(false);
        };
        self.file.write(self.end as u64, record)?;
        self.end += record.len();
        Ok(true)
    }

    /// Makes all records durable.
    pub fn sync(&self) -> io::Result<()> {
        self.file.sync_data()
    }

    /// The writes of all records, in order.
    pub fn changes(&self) -> io::Result<Vec<Change<'_>>> {
        let mut changes = Vec::new();
        for mut rest in records(&self.bytes[..self.end], self.checkpoint) {
            while !rest.is_empty() {
                let (change, after) = postcard::take_from_bytes(rest).map_err(|error| {
                    io::Error::new(io::ErrorKind::InvalidData, error.to_string())
                })?;
                changes.push(change);
                rest = after;
            }
        }
        Ok(changes)
    }

    /// Whether the log has no record.
    pub const fn is_empty(&self) -> bool {
        self.end == 0
    }

    /// Whether the records take enough space that an idle node makes a checkpoint.
    pub const fn is_worth_a_checkpoint(&self) -> bool {
        self.end >= BYTES / 16
    }

    /// Empties the log, after the checkpoint with this number has become durable.
    pub const fn restart(&mut self, checkpoint: u64) {
        (self.end, self.checkpoint) = (0, checkpoint);
    }
}

/// Durably sets the size of the file to `to`, and writes zeros after `from`. The zeros make the file
/// system allocate the space now.
fn fill(file: &dyn StorageBackend, from: usize, to: usize) -> io::Result<()> {
    file.set_len(to as u64)?;
    file.write(from as u64, &vec![0; to - from])?;
    file.sync_data()
}

/// Encodes a record at the start of `room`. Returns `None` if it does not fit.
fn encode<'a>(writes: &[Write], checkpoint: u64, room: &'a mut [u8]) -> Option<&'a [u8]> {
    let mut end = HEADER_BYTES;
    for write in writes {
        end += postcard::to_slice(&Change::from(write), room.get_mut(end..)?).ok()?.len();
    }
    let record = room.get_mut(..end)?;
    let length = u32::try_from(end - HEADER_BYTES).ok()?;
    record[4..12].copy_from_slice(&checkpoint.to_le_bytes());
    record[12..HEADER_BYTES].copy_from_slice(&length.to_le_bytes());
    let checksum = crc32fast::hash(&record[4..]);
    record[..4].copy_from_slice(&checksum.to_le_bytes());
    Some(record)
}

/// The encoded writes of each record of the log.
fn records(mut bytes: &[u8], checkpoint: u64) -> impl Iterator<Item = &[u8]> {
    std::iter::from_fn(move || {
        let (checksum, checked) = bytes.split_first_chunk()?;
        let (length, rest) =
            checked.strip_prefix(&checkpoint.to_le_bytes())?.split_first_chunk()?;
        let (writes, rest) = rest.split_at_checked(u32::from_le_bytes(*length) as usize)?;
        bytes = rest;
        let found = crc32fast::hash(&checked[..checked.len() - rest.len()]);
        (found == u32::from_le_bytes(*checksum)).then_some(writes)
    })
}
