//! Counts the durable transactions in a file beside the database. The count reveals whether the
//! store has lost transactions.
//!
//! If the last transaction fails its checksums, the database and the log assume that a crash
//! interrupted it, and drop it. But the node may already have acknowledged that transaction to
//! clients or peers. In that case, the node must not continue.
//!
//! The count is written after each transaction, and synced before each checkpoint. After a power
//! failure it may therefore be too low. It is never too high.

use super::{
    File,
    stamp::{SEALED_BYTES, Stamp},
};
use std::io;

/// The name of the file in the work directory.
pub const FILE: &str = "group0.commits";

/// The content of the file.
#[derive(Clone, Copy, Debug)]
pub struct Count {
    pub stamp: Stamp,
    /// The number of durable transactions.
    pub commits: u64,
    /// How many of them are in the database.
    pub checkpointed: u64,
}

impl Count {
    /// `None` if the bytes are damaged.
    pub fn read(bytes: &[u8]) -> Option<Self> {
        let (stamp, [commits, checkpointed]) = Stamp::unseal(bytes)?;
        Some(Self { stamp, commits, checkpointed })
    }
}

/// The open file.
#[derive(Clone, Debug)]
pub struct Witness(File);

impl Witness {
    /// Durably replaces the content of the file.
    pub fn start(file: File, count: Count) -> io::Result<Self> {
        file.set_len(SEALED_BYTES as u64)?;
        let witness = Self(file);
        witness.record(count)?;
        witness.sync().map(|()| witness)
    }

    pub fn record(&self, count: Count) -> io::Result<()> {
        Ok(self.0.write(0, &count.stamp.seal([count.commits, count.checkpointed]))?)
    }

    /// Makes the recorded count durable.
    pub fn sync(&self) -> io::Result<()> {
        Ok(self.0.sync_data()?)
    }
}
