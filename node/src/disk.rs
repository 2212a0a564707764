//! The node's store: one redb database with a few tables that map bytes to bytes, behind a
//! write-ahead log ([`wal`]). A third file counts the transactions ([`witness`]). The node reads the
//! whole store at startup. After that, it only writes, and another thread moves the log into the
//! database ([`checkpoint`]).
//!
//! The node refuses to [`open`] a store whose files are damaged, have lost transactions or do not
//! belong together ([`check`]). It never repairs one, and writes nothing before it has checked all
//! files. A Raft member that has lost durable entries must not continue under the same identity,
//! because other members may have counted its votes or acknowledgements.

mod check;
mod checkpoint;
mod error;
mod folder;
mod former;
mod held;
mod open;
mod size;
mod space;
mod stamp;
mod tables;
#[cfg(test)]
mod tests;
mod wal;
mod witness;

use checkpoint::{Checkpoint, Checkpointer};
use error::{corrupt, io_error, redb_error};
use folder::Directory;
use group0_core::store::{Image, Persist, Write};
use redb::StorageBackend;
use std::{
    io,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    thread,
};
use tables::{Meta, Phase};
use wal::Wal;
use witness::{Count, Witness};

pub use error::DiskError;
pub use space::await_space;
pub use wal::FILE as WAL_FILE;

/// The name of the database in the work directory.
pub const FILE: &str = "group0.redb";

/// The name prefix of threads that open a database.
const OPENING: &str = "open-database ";
const PANICKED: &str = "its structure is damaged";

/// An open file of the store.
type File = Arc<dyn StorageBackend>;

/// The open store. If it is dropped without [`Self::close`], its files are as after a crash.
#[derive(Debug)]
pub struct Disk {
    path: PathBuf,
    progress: Mutex<Progress>,
    /// Keeps other processes out. It is dropped last.
    _lock: Option<Directory>,
}

/// The part of the store that changes with each transaction.
#[derive(Debug)]
struct Progress {
    checkpointer: Checkpointer,
    wal: Option<Wal>,
    witness: Option<Witness>,
    /// For the next checkpoint: it counts the transactions in `wal`, too.
    meta: Meta,
    /// Whether a call has failed. A later one could overwrite records of a failed checkpoint.
    has_failed: bool,
}

impl Disk {
    /// Opens the store in the work directory, and verifies every page of it. Creates the directory
    /// and the store if they do not exist.
    ///
    /// The database is opened in a separate thread, because redb panics on some kinds of damage. A
    /// panic of this thread is reported as damage. [`report_panic`] recognizes the thread by its
    /// name.
    pub fn open(workdir: &Path) -> Result<Self, DiskError> {
        let path = workdir.join(FILE);
        let open = || {
            let directory = Directory::lock(workdir).map_err(|error| io_error(&path, &error))?;
            let disk = open::folder(&directory, workdir, wal::SEGMENT_BYTES)?;
            Ok(Self { _lock: Some(directory), ..disk })
        };
        let opened = thread::scope(|scope| {
            let name = format!("{OPENING}{}", path.display());
            let thread = thread::Builder::new().name(name).spawn_scoped(scope, open);
            thread.map(thread::ScopedJoinHandle::join)
        });
        match opened {
            Ok(Ok(result)) => result,
            Ok(Err(_)) => Err(corrupt(&path, PANICKED)),
            Err(error) => Err(io_error(workdir, &error)),
        }
    }

    /// Opens or creates a store on a storage backend other than a file. The store has no
    /// write-ahead log, and starts no thread. Error messages show `name` as the store's path.
    pub fn on(storage: impl StorageBackend, name: &Path) -> Result<Self, DiskError> {
        open::backends(Arc::new(storage), None, name)
    }

    /// Like [`Self::on`], with a small write-ahead log.
    pub fn with_wal_on<S: StorageBackend>(
        storage: S,
        wal: S,
        name: &Path,
    ) -> Result<Self, DiskError> {
        open::backends(Arc::new(storage), Some(Arc::new(wal)), name)
    }

    /// Reads all rows of all tables.
    pub fn load(&self) -> Result<Image, DiskError> {
        self.with(|progress| {
            if progress.wal.as_ref().is_some_and(|wal| !wal.is_empty()) {
                progress.checkpoint_now(&[])?;
            }
            progress.checkpointer.load()
        })
    }

    /// Makes a transaction and all earlier ones durable. If [`Persist::is_deferred`] is set, the
    /// guarantee is weaker: the transaction survives a crash of the process, but may be lost in a
    /// power failure. Also fails if a checkpoint in the background has failed.
    pub fn commit(&self, persist: &Persist) -> Result<(), DiskError> {
        self.with(|progress| progress.commit(persist))
    }

    /// Does work that would otherwise delay a later transaction or waste space: moves the write-ahead
    /// log into the database, and compacts the database. Changes no row. Meant for an idle node.
    pub fn tidy(&self) -> Result<(), DiskError> {
        self.with(|progress| {
            progress.checkpointer.wait()?;
            progress.begin_tidying()?;
            progress.checkpointer.wait()
        })
    }

    /// Like [`Self::tidy`], but does not wait.
    pub(crate) fn begin_tidying(&self) -> Result<(), DiskError> {
        self.with(Progress::begin_tidying)
    }

    /// Moves the write-ahead log into the database, which then opens without the other two files.
    pub fn close(self) -> Result<(), DiskError> {
        self.with(|progress| {
            progress.meta.phase = Phase::Closed;
            progress.checkpoint_now(&[])
        })
    }

    fn with<T>(
        &self,
        work: impl FnOnce(&mut Progress) -> Result<T, redb::Error>,
    ) -> Result<T, DiskError> {
        let mut progress = lock(&self.progress);
        let refused = || Err(io::Error::other("an earlier write has failed").into());
        let result = if progress.has_failed { refused() } else { work(&mut progress) };
        progress.has_failed = result.is_err();
        result.map_err(|error| redb_error(&self.path, error))
    }
}

impl Progress {
    fn commit(&mut self, persist: &Persist) -> Result<(), redb::Error> {
        self.checkpointer.is_busy()?;
        let bytes = wal::record_bytes_max(&persist.writes);
        if self.wal.as_ref().is_some_and(|wal| wal.needs_next_segment(bytes)) {
            let checkpoint = self.next_checkpoint()?;
            self.checkpointer.begin(Some(checkpoint), false)?;
        }
        self.meta.commits += 1;
        let Some(wal) = self.wal.as_mut().filter(|wal| wal.has_room(bytes)) else {
            return self.checkpoint_now(&persist.writes);
        };
        wal.append(self.meta.commits, &persist.writes)?;
        if persist.is_deferred {
            return Ok(());
        }
        wal.sync(self.meta.commits)?;
        self.count()
    }

    /// Records that all transactions so far are durable.
    fn count(&mut self) -> Result<(), redb::Error> {
        let (commits, checkpointed) = (self.meta.commits, self.checkpointer.commits());
        if let Some(witness) = &self.witness {
            witness.record(Count { stamp: self.meta.stamp, commits, checkpointed })?;
            self.meta.witnessed = commits;
        }
        Ok(())
    }

    /// Takes the records of the log's present segment. First waits for the previous checkpoint,
    /// because the log continues in the segment that it reads.
    fn next_checkpoint(&mut self) -> Result<Checkpoint, redb::Error> {
        self.checkpointer.wait()?;
        let records = self.wal.as_mut().map_or_default(Wal::next_segment);
        Ok(Checkpoint { records, meta: self.meta, witness: self.witness.clone() })
    }

    /// Durably writes the transactions of the log and then `writes` to the database.
    fn checkpoint_now(&mut self, writes: &[Write]) -> Result<(), redb::Error> {
        let checkpoint = self.next_checkpoint()?;
        self.checkpointer.write(&checkpoint, writes)?;
        self.count()
    }

    fn begin_tidying(&mut self) -> Result<(), redb::Error> {
        if self.checkpointer.is_busy()? {
            return Ok(());
        }
        let is_due = self.wal.as_ref().is_some_and(Wal::is_worth_a_checkpoint);
        let checkpoint = is_due.then(|| self.next_checkpoint()).transpose()?;
        self.checkpointer.begin(checkpoint, true)
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The free space of the file system that contains this directory, in bytes; `None` if it cannot be
/// determined.
pub fn free_bytes(directory: &Path) -> Option<u64> {
    rustix::fs::statvfs(directory).ok().map(|of| of.f_bavail.saturating_mul(of.f_frsize))
}

/// Returns the error to report if the current panic means that a database is corrupt. Meant for a
/// panic hook: if a panic aborts the process, only the hook can still report the error.
pub fn report_panic() -> Option<DiskError> {
    let thread = thread::current();
    let path = thread.name()?.strip_prefix(OPENING)?;
    Some(corrupt(Path::new(path), PANICKED))
}
