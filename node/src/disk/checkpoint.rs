//! Writes to the database: checkpoints of the write-ahead log, and compactions. One runs at a time,
//! in a thread of its own, so that transactions continue meanwhile.

use super::{
    lock,
    size::Size,
    tables::{self, Meta},
    wal::{Change, Records},
    witness::Witness,
};
use group0_core::store::{Image, Write};
use redb::Database;
use std::{
    io,
    sync::{Arc, Mutex},
    thread::{self, JoinHandle},
    time::Instant,
};

/// Transactions of the log that go into the database.
#[derive(Debug)]
pub struct Checkpoint {
    pub records: Records,
    /// Counts the transactions up to the last of `records`.
    pub meta: Meta,
    /// The file whose count must be durable first.
    pub witness: Option<Witness>,
}

/// The open database.
#[derive(Debug)]
pub struct Checkpointer {
    database: Arc<Mutex<(Database, Size)>>,
    /// The work under way, and the number of transactions that the database has afterwards.
    running: Option<(JoinHandle<Result<(), redb::Error>>, u64)>,
    has_thread: bool,
    commits: u64,
}

impl Checkpointer {
    /// Without a thread, [`Self::begin`] does the work before it returns.
    pub fn new(database: Database, has_thread: bool) -> Self {
        let database = Arc::new(Mutex::new((database, Size::default())));
        Self { database, running: None, has_thread, commits: 0 }
    }

    /// A number of transactions that the database certainly has.
    pub const fn commits(&self) -> u64 {
        self.commits
    }

    /// Whether work is under way. Returns the error of work that has failed.
    pub fn is_busy(&mut self) -> Result<bool, redb::Error> {
        let is_busy = self.running.as_ref().is_some_and(|(thread, _)| !thread.is_finished());
        if is_busy { Ok(true) } else { self.wait().map(|()| false) }
    }

    /// Waits for the work under way, and returns its error.
    pub fn wait(&mut self) -> Result<(), redb::Error> {
        if let Some((thread, commits)) = self.running.take() {
            thread.join().map_err(|_| io::Error::other("a checkpoint has panicked"))??;
            self.commits = commits;
        }
        Ok(())
    }

    /// Begins a checkpoint if there is one, and then a compaction if it is allowed and due.
    pub fn begin(
        &mut self,
        checkpoint: Option<Checkpoint>,
        may_compact: bool,
    ) -> Result<(), redb::Error> {
        self.wait()?;
        let commits = checkpoint.as_ref().map_or(self.commits, |it| it.meta.commits);
        let database = Arc::clone(&self.database);
        let work = move || {
            let (database, size) = &mut *lock(&database);
            if let Some(checkpoint) = checkpoint {
                size.add(checkpoint.write(database, &[])?);
            }
            if may_compact && size.take_compaction() {
                let start = Instant::now();
                database.compact(redb::CompactionMode::Balanced)?;
                tracing::info!(target: "storage", took = ?start.elapsed(), "compacted the database");
            }
            Ok(())
        };
        if self.has_thread {
            self.running =
                Some((thread::Builder::new().name("checkpoint".into()).spawn(work)?, commits));
        } else {
            work()?;
            self.commits = commits;
        }
        Ok(())
    }

    /// Makes a checkpoint, followed by `writes`, durable.
    pub fn write(&mut self, checkpoint: &Checkpoint, writes: &[Write]) -> Result<(), redb::Error> {
        self.wait()?;
        let (database, size) = &mut *lock(&self.database);
        size.add(checkpoint.write(database, writes)?);
        self.commits = checkpoint.meta.commits;
        Ok(())
    }

    /// Reads all rows of the database.
    pub fn load(&mut self) -> Result<Image, redb::Error> {
        self.wait()?;
        let (database, size) = &mut *lock(&self.database);
        let image = tables::load(database)?;
        *size =
            Size::of(image.iter().map(|(_, key, value)| (key.len() + value.len()) as u64).sum());
        Ok(image)
    }
}

impl Drop for Checkpointer {
    /// Waits, so that the files are closed afterwards. The log still has a failed checkpoint.
    fn drop(&mut self) {
        drop(self.wait());
    }
}

impl Checkpoint {
    /// Returns the number of bytes by which the rows have grown.
    fn write(&self, database: &Database, writes: &[Write]) -> Result<i64, redb::Error> {
        self.witness.iter().try_for_each(Witness::sync)?;
        let mut changes = self.records.changes()?;
        changes.extend(writes.iter().map(Change::from));
        tables::write(database, &changes, self.meta)
    }
}
