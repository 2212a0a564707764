//! Counts the durable transactions in a file beside the database. The count reveals whether the
//! database has lost transactions.
//!
//! If the last transaction fails its checksums, redb assumes that a crash interrupted it, and rolls
//! back to the previous transaction. But the node may already have acknowledged the lost
//! transaction to clients or peers. In that case, the node must not continue.
//!
//! The count is written after each transaction, without waiting for the disk. After a power failure
//! the count may therefore be too low, and a loss may go unnoticed. The count is never too high.

use std::{
    fs::{File, OpenOptions, TryLockError},
    io::{self, ErrorKind},
    os::unix::fs::FileExt as _,
    path::Path,
};

/// The name of the file in the work directory.
const FILE: &str = "group0.commits";
/// The file has the count and its bitwise complement, which reveals damage.
const BYTES: usize = 16;

/// The open file, which is locked as long as it is open.
#[derive(Debug)]
pub struct Witness(File);

impl Witness {
    /// Opens or creates the file, locks it, and returns the recorded count of transactions. The
    /// count is `None` if the file is new or damaged.
    ///
    /// Fails with [`ErrorKind::WouldBlock`] if another process holds the lock. So if two nodes
    /// start in the same directory, only one of them creates the database.
    pub fn open(workdir: &Path) -> io::Result<(Self, Option<u64>)> {
        let file = OpenOptions::new()
            .read(true)
            .write(true)
            .create(true)
            .truncate(false)
            .open(workdir.join(FILE))?;
        match file.try_lock() {
            // Some file systems do not support locks.
            Err(TryLockError::Error(error)) if error.kind() == ErrorKind::Unsupported => {}
            locked => locked?,
        }
        let mut bytes = [0; BYTES];
        match file.read_exact_at(&mut bytes, 0) {
            Ok(()) => Ok((Self(file), decode(bytes))),
            Err(error) if error.kind() == ErrorKind::UnexpectedEof => Ok((Self(file), None)),
            Err(error) => Err(error),
        }
    }

    /// Records the number of durable transactions.
    pub fn record(&self, count: u64) -> io::Result<()> {
        self.0.write_all_at(&encode(count), 0)
    }

    /// Makes the recorded count durable.
    pub fn sync(&self) -> io::Result<()> {
        self.0.sync_all()
    }
}

fn encode(count: u64) -> [u8; BYTES] {
    (u128::from(count) | u128::from(!count) << 64).to_le_bytes()
}

fn decode(bytes: [u8; BYTES]) -> Option<u64> {
    let count = u64::from_le_bytes(bytes.first_chunk().copied()?);
    (encode(count) == bytes).then_some(count)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_tells_what_was_recorded_last_and_nothing_when_it_is_damaged() {
        let workdir = tempfile::tempdir().expect("a directory");
        let told = || Witness::open(workdir.path()).expect("a file").1;
        let record = |count| {
            Witness::open(workdir.path()).expect("a file").0.record(count).expect("written");
        };
        assert_eq!(told(), None);
        for count in [7, u64::MAX, 300] {
            record(count);
            assert_eq!(told(), Some(count));
        }
        for place in 0..BYTES as u64 {
            Witness::open(workdir.path())
                .expect("a file")
                .0
                .0
                .write_all_at(&[0xa5], place)
                .expect("written");
            assert_eq!(told(), None, "byte {place}");
            record(300);
        }
    }

    #[test]
    fn it_is_open_once() {
        let workdir = tempfile::tempdir().expect("a directory");
        let (_first, _) = Witness::open(workdir.path()).expect("a file");
        assert_eq!(
            Witness::open(workdir.path()).expect_err("it is open").kind(),
            ErrorKind::WouldBlock
        );
    }
}
