//! The node's store: one redb database with a few tables that map bytes to bytes, behind a
//! write-ahead log ([`wal`]). The node reads the whole store at startup. After that, it only
//! writes.
//!
//! The node refuses to open a database that fails its checksums or has lost transactions. A counter
//! in a separate file ([`witness`]) reveals such a loss. The node never repairs the database, and
//! instead asks the user to replace the node. A Raft member that has lost durable entries must not
//! continue under the same identity, because other members may have counted its votes or
//! acknowledgements.

mod size;
mod space;
mod tables;
mod wal;
mod witness;

use group0_core::io::{Image, Persist, Write};
use redb::{Database, DatabaseError, StorageBackend, StorageError, backends::FileBackend};
use size::Size;
use std::{
    fs::{self, File},
    io::{self, ErrorKind},
    path::{Path, PathBuf},
    sync::{Mutex, MutexGuard, PoisonError},
    thread,
    time::Instant,
};
use tables::Meta;
use wal::{Change, Wal};
use witness::Witness;

pub use space::await_space;
pub use wal::FILE as WAL_FILE;

/// The name of the database in the work directory.
pub const FILE: &str = "group0.redb";
/// The name of a new database until it is complete.
const UNFINISHED: &str = "group0.redb.new";
/// The maximum size of redb's page cache in bytes. A small cache is enough, because the node reads
/// the whole file only once, and the operating system caches it too.
const CACHE_BYTES: usize = 4 << 20;
/// The format of a database without a write-ahead log. Release 0.1.0 writes it.
const FORMAT_WITHOUT_WAL: u64 = 1;
/// The current database format. A migration only creates the write-ahead log if it is missing,
/// because each format can hold the rows of the formats before it:
/// - From format 2 on, the latest transactions are in a write-ahead log.
/// - From format 3 on, the log is larger, and the history of group 0 may have compressed blocks.
const FORMAT: u64 = 3;

/// The name prefix of threads that open a database.
const OPENING: &str = "open-database ";
const PANICKED: &str = "its structure is damaged";

/// Why the store cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum DiskError {
    /// The contents do not agree with their checksums.
    #[error(
        "the database {path} is corrupt ({cause}). Its contents cannot be trusted any more: keep \
         the file for inspection and replace this node by a new one with an empty work directory"
    )]
    Corrupt {
        /// The file.
        path: PathBuf,
        /// The damage that was found.
        cause: String,
    },
    /// Another process has the database open.
    #[error(
        "the database {path} is in use by another process. If another node runs in this work \
         directory, stop that node first"
    )]
    Locked {
        /// The file.
        path: PathBuf,
    },
    /// No space left.
    #[error(
        "no space left for the database {path}: the last transaction was not made durable. Free \
         up disk space. A running node then restarts by itself. If the node has exited, start it \
         again"
    )]
    Full {
        /// The file.
        path: PathBuf,
    },
    /// A release with another format wrote the database.
    #[error(
        "the database {path} has format {found}, but the installed release of group0-node reads \
         only formats up to {FORMAT}. Start the node with the release that wrote the database"
    )]
    Format {
        /// The file.
        path: PathBuf,
        /// Its format.
        found: u64,
    },
    /// The operating system returned an error.
    #[error(
        "cannot use {path}: {cause}. Check the disk and the permissions of the directory, then \
         start the node again"
    )]
    Io {
        /// The file or directory.
        path: PathBuf,
        /// The text of the operating system's error.
        cause: String,
    },
}

/// The open store.
#[derive(Debug)]
pub struct Disk {
    path: PathBuf,
    witness: Option<Witness>,
    progress: Mutex<Progress>,
}

/// The part of the store that changes with each transaction.
#[derive(Debug)]
struct Progress {
    database: Database,
    size: Size,
    wal: Option<Wal>,
    /// Counts the transactions in `wal`, too.
    meta: Meta,
}

impl Disk {
    /// Opens the database in the work directory, and verifies every page of it. Creates the
    /// directory and the database if they do not exist.
    ///
    /// The database is opened in a separate thread, because redb panics on some kinds of damage. A
    /// panic of this thread is reported as damage. [`report_panic`] recognizes the thread by its
    /// name.
    pub fn open(workdir: &Path) -> Result<Self, DiskError> {
        let path = workdir.join(FILE);
        let opened = thread::scope(|scope| {
            let name = format!("{OPENING}{}", path.display());
            let thread =
                thread::Builder::new().name(name).spawn_scoped(scope, || Self::open_here(workdir));
            thread.map(thread::ScopedJoinHandle::join)
        });
        match opened {
            Ok(Ok(result)) => result,
            Ok(Err(_)) => Err(corrupt(&path, PANICKED)),
            Err(error) => Err(io_error(workdir, &error)),
        }
    }

    fn open_here(workdir: &Path) -> Result<Self, DiskError> {
        fs::create_dir_all(workdir).map_err(|error| io_error(workdir, &error))?;
        let path = workdir.join(FILE);
        let io_error = |error| io_error(&path, &error);
        let (witness, mut witnessed) = Witness::open(workdir).map_err(io_error)?;
        if !path.try_exists().map_err(io_error)? {
            Self::make(workdir, &path)?;
            // The file that counts transactions may still have the count of a deleted database. Set
            // the count to 0 durably before the new database gets its final name. Otherwise the new
            // database would seem to lack transactions.
            witness.record(0).and_then(|()| witness.sync()).map_err(io_error)?;
            witnessed = None;
            fs::rename(workdir.join(UNFINISHED), &path)
                .and_then(|()| sync(workdir))
                .map_err(io_error)?;
        }
        let database = Database::builder()
            .set_cache_size(CACHE_BYTES)
            .create(&path)
            .map_err(|error| open_error(&path, error))?;
        let mut options = File::options();
        let wal = options.read(true).write(true).create(true).open(workdir.join(WAL_FILE));
        let wal =
            FileBackend::new(wal.map_err(io_error)?).map_err(|error| open_error(&path, error))?;
        sync(workdir).map_err(io_error)?;
        let disk = Self::recover(database, Some(Box::new(wal)), &path, witnessed)?;
        // The log may grow only now, after the database has the format that allows it.
        disk.progress().wal.iter_mut().try_for_each(Wal::grow).map_err(io_error)?;
        witness.record(disk.progress().meta.commits).map_err(io_error)?;
        Ok(Self { witness: Some(witness), ..disk })
    }

    /// Creates an empty database under a temporary name. If a crash or a full disk interrupts this,
    /// the next start deletes the unfinished database, and never mistakes it for a complete one.
    fn make(workdir: &Path, path: &Path) -> Result<(), DiskError> {
        let unfinished = workdir.join(UNFINISHED);
        match fs::remove_file(&unfinished) {
            Err(error) if error.kind() != ErrorKind::NotFound => {
                return Err(io_error(path, &error));
            }
            _ => {}
        }
        let database = Database::create(&unfinished).map_err(|error| open_error(path, error))?;
        drop(Self::recover(database, None, path, None)?);
        sync(&unfinished).map_err(|error| io_error(path, &error))
    }

    /// Opens or creates a store on a storage backend other than a file. The store has no
    /// write-ahead log. Error messages show `name` as the store's path.
    pub fn on(storage: impl StorageBackend, name: &Path) -> Result<Self, DiskError> {
        Self::recover(database_on(storage, name)?, None, name, None)
    }

    /// Like [`Self::on`], with a small write-ahead log.
    pub fn with_wal_on<S: StorageBackend>(
        storage: S,
        wal: S,
        name: &Path,
    ) -> Result<Self, DiskError> {
        Self::recover(database_on(storage, name)?, Some(Box::new(wal)), name, None)
    }

    /// Verifies the database, and moves the transactions of the write-ahead log into it.
    ///
    /// Fails if the store has lost a transaction, which the node may already have acknowledged. The
    /// database and the log do not report such a loss: they treat a transaction with a bad checksum
    /// as interrupted by a crash, and drop it. So this function compares the number of stored
    /// transactions with `witnessed`, a count that is kept in a separate file.
    fn recover(
        mut database: Database,
        wal: Option<Box<dyn StorageBackend>>,
        path: &Path,
        witnessed: Option<u64>,
    ) -> Result<Self, DiskError> {
        verify(&mut database, path)?;
        let stored = tables::meta(&database).map_err(|error| redb_error(path, error))?;
        let format = if wal.is_some() { FORMAT } else { FORMAT_WITHOUT_WAL };
        if stored.format > format {
            return Err(DiskError::Format { path: path.to_owned(), found: stored.format });
        }
        let opened = wal.map(|file| {
            if stored.format <= FORMAT_WITHOUT_WAL {
                Wal::create(&*file)?;
            }
            Wal::open(file, stored.checkpoints)
        });
        let (wal, logged) = opened.transpose().map_err(|error| io_error(path, &error))?.unzip();
        let commits = stored.commits + logged.unwrap_or(0);
        if let Some(witnessed) = witnessed.filter(|witnessed| commits < *witnessed) {
            return Err(corrupt(
                path,
                &format!(
                    "it contains only {commits} of the {witnessed} transactions that were made durable"
                ),
            ));
        }
        let meta = Meta { format, commits, ..stored };
        let mut progress = Progress { database, size: Size::default(), wal, meta };
        progress.checkpoint(&[]).map_err(|error| redb_error(path, error))?;
        Ok(Self { path: path.to_owned(), witness: None, progress: Mutex::new(progress) })
    }

    /// Reads all rows of all tables.
    pub fn load(&self) -> Result<Image, DiskError> {
        let mut progress = self.progress();
        if progress.wal.as_ref().is_some_and(|wal| !wal.is_empty()) {
            progress.checkpoint(&[]).map_err(|error| self.error(error))?;
        }
        let image = tables::load(&progress.database).map_err(|error| self.error(error))?;
        let bytes = image.iter().map(|(_, key, value)| (key.len() + value.len()) as u64);
        progress.size = Size::of(bytes.sum());
        drop(progress);
        Ok(image)
    }

    /// Makes a transaction and all earlier ones durable. If [`Persist::is_deferred`] is set, the
    /// guarantee is weaker: the transaction survives a crash of the process, but may be lost in a
    /// power failure.
    pub fn commit(&self, persist: &Persist) -> Result<(), DiskError> {
        self.try_commit(&mut self.progress(), persist).map_err(|error| self.error(error))
    }

    /// Does work that would otherwise delay a later transaction or waste space: moves the write-ahead
    /// log into the database, and compacts the database. Changes no row. Meant for an idle node.
    pub fn tidy(&self) -> Result<(), DiskError> {
        self.progress().tidy().map_err(|error| self.error(error))
    }

    fn try_commit(&self, progress: &mut Progress, persist: &Persist) -> Result<(), redb::Error> {
        progress.meta.commits += 1;
        if let Some(wal) = &mut progress.wal
            && wal.append(&persist.writes)?
        {
            if persist.is_deferred {
                return Ok(());
            }
            wal.sync()?;
        } else {
            progress.checkpoint(&persist.writes)?;
        }
        Ok(self.witness.iter().try_for_each(|witness| witness.record(progress.meta.commits))?)
    }

    fn progress(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn error(&self, error: redb::Error) -> DiskError {
        redb_error(&self.path, error)
    }
}

impl Progress {
    /// Durably writes the transactions of the write-ahead log and then `writes` to the database.
    fn checkpoint(&mut self, writes: &[Write]) -> Result<(), redb::Error> {
        let mut changes = self.wal.as_ref().map_or(Ok(vec![]), Wal::changes)?;
        changes.extend(writes.iter().map(Change::from));
        self.meta.checkpoints += 1;
        self.size.add(tables::write(&self.database, &changes, self.meta)?);
        if let Some(wal) = &mut self.wal {
            wal.restart(self.meta.checkpoints);
        }
        Ok(())
    }

    fn tidy(&mut self) -> Result<(), redb::Error> {
        if self.wal.as_ref().is_some_and(Wal::is_worth_a_checkpoint) {
            self.checkpoint(&[])?;
        }
        if self.size.take_compaction() {
            let start = Instant::now();
            self.database.compact()?;
            tracing::info!(target: "storage", took = ?start.elapsed(), "compacted the database");
        }
        Ok(())
    }
}

fn verify(database: &mut Database, path: &Path) -> Result<(), DiskError> {
    match database.check_integrity() {
        Ok(true) => Ok(()),
        Ok(false) => Err(corrupt(path, "a checksum is wrong")),
        Err(DatabaseError::Storage(StorageError::Corrupted(cause))) => Err(corrupt(path, &cause)),
        Err(error) => Err(open_error(path, error)),
    }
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

/// Makes the contents of a file, or the entries of a directory, durable.
fn sync(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}

fn database_on(storage: impl StorageBackend, name: &Path) -> Result<Database, DiskError> {
    Database::builder().create_with_backend(storage).map_err(|error| open_error(name, error))
}

fn redb_error(path: &Path, error: redb::Error) -> DiskError {
    match error {
        redb::Error::Corrupted(cause) => corrupt(path, &cause),
        redb::Error::Io(error) => io_error(path, &error),
        other => corrupt(path, &other.to_string()),
    }
}

fn open_error(path: &Path, error: DatabaseError) -> DiskError {
    match error {
        DatabaseError::DatabaseAlreadyOpen => DiskError::Locked { path: path.to_owned() },
        DatabaseError::Storage(StorageError::Io(error)) if !is_damage(&error) => {
            io_error(path, &error)
        }
        other => corrupt(path, &other.to_string()),
    }
}

/// Whether this I/O error means that the database is damaged. redb uses I/O errors not only for
/// failures of the disk, but also for a file that is truncated or is not a database.
fn is_damage(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::InvalidData | ErrorKind::UnexpectedEof)
}

fn io_error(path: &Path, error: &io::Error) -> DiskError {
    match error.kind() {
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => {
            DiskError::Full { path: path.to_owned() }
        }
        ErrorKind::WouldBlock => DiskError::Locked { path: path.to_owned() },
        _ if is_damage(error) => corrupt(path, &error.to_string()),
        _ => DiskError::Io { path: path.to_owned(), cause: error.to_string() },
    }
}

fn corrupt(path: &Path, cause: &str) -> DiskError {
    DiskError::Corrupt { path: path.to_owned(), cause: cause.to_owned() }
}
