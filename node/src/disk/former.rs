//! Reads the write-ahead log and the count of formats 1 to 3, for their migration.
//!
//! Such a log has no header, and its records begin at offset 0. Their numbers are little-endian:
//!
//! | bytes | content |
//! |---|---|
//! | 4 | CRC-32 of the rest of the record |
//! | 8 | the number of the checkpoint that the record follows |
//! | 4 | the length of the writes |
//! | length | the writes, as in the current format |
//!
//! The log ends before the first record with a wrong checksum or a different checkpoint number.

use super::{stamp::Stamp, tables::Meta, wal::Logged, witness::Count};

/// The sizes of the log in formats 2 and 3, in bytes.
const LOG_BYTES: [usize; 2] = [256 << 10, 1 << 20];

/// Reads the transactions that follow those of the database. `None` if the file has a wrong size.
pub fn log(mut bytes: &[u8], database: &Meta) -> Option<Logged> {
    let mut logged = LOG_BYTES.contains(&bytes.len()).then(Logged::default)?;
    while let Some((checkpoint, writes, rest)) = record(bytes) {
        if checkpoint > database.checkpoints && logged.count == 0 && database.stamp.start == 0 {
            // Such a record follows a checkpoint that the database lacks. A stamp says the same.
            logged.stamp.start = 1;
        }
        if checkpoint != database.checkpoints {
            break;
        }
        logged.records.0.extend_from_slice(writes);
        logged.count += 1;
        bytes = rest;
    }
    Some(logged)
}

/// The checkpoint number and the writes of an intact record, and the bytes after it.
fn record(bytes: &[u8]) -> Option<(u64, &[u8], &[u8])> {
    let (checksum, checked) = bytes.split_first_chunk()?;
    let (checkpoint, rest) = checked.split_first_chunk()?;
    let (length, rest) = rest.split_first_chunk()?;
    let (writes, rest) = rest.split_at_checked(u32::from_le_bytes(*length) as usize)?;
    (crc32fast::hash(&checked[..checked.len() - rest.len()]) == u32::from_le_bytes(*checksum))
        .then_some((u64::from_le_bytes(*checkpoint), writes, rest))
}

/// Reads the count, which is followed by its bitwise complement. `None` if it is damaged.
pub fn count(bytes: &[u8]) -> Option<Count> {
    let ([count, complement], []) = bytes.as_chunks() else { return None };
    let commits = u64::from_le_bytes(*count);
    let count = Count { stamp: Stamp::default(), commits, checkpointed: 0 };
    (commits == !u64::from_le_bytes(*complement)).then_some(count)
}
