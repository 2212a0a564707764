//! Decides when the database file is compacted.
//!
//! redb reuses the pages of deleted rows, but returns only the free pages at the end of the file to
//! the file system. Without compaction, the file keeps the largest size that it ever had.

/// The database is compacted only after its rows have shrunk by this many bytes.
const FREED_BYTES_MIN: u64 = 1 << 20;

/// A database with more bytes in its rows is not compacted, because no checkpoint can run
/// meanwhile, so a burst of changes may have to wait. At this size, a compaction takes a small part
/// of Raft's election timeout.
const COMPACTED_BYTES_MAX: u64 = 16 << 20;

/// The bytes in the keys and values of all rows.
#[derive(Clone, Copy, Debug, Default)]
pub struct Size {
    now: u64,
    /// The maximum since the start or the last compaction.
    peak: u64,
}

impl Size {
    /// The size of a database that was just opened or compacted.
    pub const fn of(bytes: u64) -> Self {
        Self { now: bytes, peak: bytes }
    }

    /// Records a transaction. `bytes` is negative if the rows have shrunk.
    pub fn add(&mut self, bytes: i64) {
        self.now = self.now.saturating_add_signed(bytes);
        self.peak = self.peak.max(self.now);
    }

    /// Whether to compact the database now. If so, the peak is forgotten. A compaction may copy all
    /// rows, so it must free at least a quarter of their size.
    pub fn take_compaction(&mut self) -> bool {
        let is_due = self.now <= COMPACTED_BYTES_MAX
            && self.peak - self.now >= FREED_BYTES_MIN.max(self.now / 4);
        if is_due {
            self.peak = self.now;
        }
        is_due
    }
}
