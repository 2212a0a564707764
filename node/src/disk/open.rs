//! Opens a store: reads and checks its files, and only then prepares them for this start.
//!
//! A crash may follow any write. First the database takes the transactions of the log and a new
//! stamp, in the phase [`Phase::Opening`]. Then the other files get that stamp. Then the database
//! enters [`Phase::Running`]. The same steps create a store, and migrate one of a former format.

use super::{
    Disk, DiskError, FILE, File, Progress,
    check::{self, Fault, Found},
    checkpoint::{Checkpoint, Checkpointer},
    error::{corrupt, io_error, open_error, redb_error},
    folder::Folder,
    former,
    held::Held,
    tables::{self, FORMAT, FORMAT_WITHOUT_WAL, Meta, Phase},
    wal::{self, Logged, Records, Wal},
    witness::{self, Count, Witness},
};
use redb::Database;
use std::{io, path::Path, sync::Mutex};

/// The name of a new database until it is complete.
const UNFINISHED: &str = "group0.redb.new";
/// The maximum size of redb's page cache in bytes. It holds the pages that one checkpoint changes.
/// The node needs no more, because it reads the whole file only once.
const CACHE_BYTES: usize = 3 * wal::SEGMENT_BYTES;
/// The size of a segment of the log on other backends than files, in bytes.
const SMALL_SEGMENT_BYTES: usize = 64 << 10;
/// A log or a count that is larger than this is some other file, and is not read.
const FILE_BYTES_MAX: u64 = 16 << 20;

/// Opens or creates the store in a folder. `workdir` is its path in error messages.
pub fn folder(
    folder: &dyn Folder,
    workdir: &Path,
    segment_bytes: usize,
) -> Result<Disk, DiskError> {
    let path = workdir.join(FILE);
    let failed = |error| io_error(&path, &error);
    let open = |name| folder.open(name).map_err(|error| io_error(&workdir.join(name), &error));
    let (count_file, log_file, file) = (open(witness::FILE)?, open(wal::FILE)?, open(FILE)?);
    let count = read(count_file.as_ref(), |it| Count::read(it).or_else(|| former::count(it)));
    let count = count.map_err(|error| io_error(&workdir.join(witness::FILE), &error))?;
    let log = |meta: &Meta| {
        read_log(log_file.as_ref(), meta).map_err(|it| io_error(&workdir.join(wal::FILE), &it))
    };
    let file = if let Some(file) = file {
        file
    } else {
        check::new(&log(&Meta::default())?, &count).map_err(|it| refusal(&path, it))?;
        create(folder, &path)?
    };
    let verified = Verified::of(file, &path, FORMAT)?;
    if verified.meta.format == 0 {
        return Err(corrupt(&path, "it is empty, or no database of a node"));
    }
    let log = log(&verified.meta)?;
    check::store(&verified.meta, &log, Some(&count)).map_err(|fault| refusal(&path, fault))?;

    let mut progress = verified.absorb(log, true).map_err(|error| redb_error(&path, error))?;
    let file = |file: Option<File>, name| file.map_or_else(|| folder.create(name), Ok);
    let Meta { stamp, commits, .. } = progress.meta;
    let log_file = file(log_file, wal::FILE).map_err(failed)?;
    progress.wal = Some(Wal::start(log_file, stamp, segment_bytes, commits).map_err(failed)?);
    let count = Count { stamp, commits, checkpointed: commits };
    let witness = file(count_file, witness::FILE).and_then(|file| Witness::start(file, count));
    progress.witness = Some(witness.map_err(failed)?);
    folder.sync().map_err(failed)?;
    running(progress, &path)
}

/// Opens or creates a store without a count, and without a thread.
pub fn backends(file: File, log_file: Option<File>, name: &Path) -> Result<Disk, DiskError> {
    let format = if log_file.is_some() { FORMAT } else { FORMAT_WITHOUT_WAL };
    let verified = Verified::of(file, name, format)?;
    let log = read_log(log_file.as_ref(), &verified.meta).map_err(|it| io_error(name, &it))?;
    if log_file.is_some() {
        check::store(&verified.meta, &log, None).map_err(|fault| refusal(name, fault))?;
    }
    let mut progress = verified.absorb(log, false).map_err(|error| redb_error(name, error))?;
    let Meta { stamp, commits, .. } = progress.meta;
    let wal = log_file.map(|file| Wal::start(file, stamp, SMALL_SEGMENT_BYTES, commits));
    progress.wal = wal.transpose().map_err(|error| io_error(name, &error))?;
    running(progress, name)
}

/// A database whose checksums are right. Nothing was written to its file.
struct Verified {
    database: Database,
    file: Held,
    meta: Meta,
    /// The format to write.
    format: u64,
}

impl Verified {
    fn of(file: File, path: &Path, format: u64) -> Result<Self, DiskError> {
        let file = Held::new(file);
        let opened =
            Database::builder().set_cache_size(CACHE_BYTES).create_with_backend(file.clone());
        let mut database = opened.map_err(|error| open_error(path, error))?;
        if !database.check_integrity().map_err(|error| open_error(path, error))? {
            return Err(corrupt(path, "a checksum is wrong"));
        }
        let meta = tables::meta(&database).map_err(|error| redb_error(path, error))?;
        if meta.format > format {
            return Err(DiskError::Format { path: path.to_owned(), found: meta.format });
        }
        Ok(Self { database, file, meta, format })
    }

    /// Moves the transactions of the log into the database, and gives it the next stamp.
    fn absorb(self, log: Found<Logged>, has_thread: bool) -> Result<Progress, redb::Error> {
        let Self { database, file, meta, format } = self;
        let (records, count) = match log {
            Found::Intact(log) if log.stamp == meta.stamp => (log.records, log.count),
            _ => (Records::default(), 0),
        };
        let (commits, stamp) = (meta.commits + count, meta.stamp.next());
        let meta = Meta { format, commits, stamp, phase: Phase::Opening, ..Meta::default() };
        file.release()?;
        let mut checkpointer = Checkpointer::new(database, has_thread);
        checkpointer.write(&Checkpoint { records, meta, witness: None }, &[])?;
        Ok(Progress { checkpointer, wal: None, witness: None, meta, has_failed: false })
    }
}

fn running(mut progress: Progress, path: &Path) -> Result<Disk, DiskError> {
    progress.meta.phase = Phase::Running;
    progress.checkpoint_now(&[]).map_err(|error| redb_error(path, error))?;
    Ok(Disk { path: path.to_owned(), progress: Mutex::new(progress), _lock: None })
}

/// Creates an empty database. It gets its name only when it is complete, so a crash or a full disk
/// leaves nothing that the next start could mistake for a store.
fn create(folder: &dyn Folder, path: &Path) -> Result<File, DiskError> {
    let failed = |error| io_error(path, &error);
    let file = folder.create(UNFINISHED).map_err(failed)?;
    let created = Verified::of(file.clone(), path, FORMAT)?.absorb(Found::Missing, false);
    drop(created.map_err(|error| redb_error(path, error))?);
    file.sync_data().map_err(|error| failed(error.into()))?;
    folder.rename(UNFINISHED, FILE).and_then(|()| folder.sync()).map_err(failed)?;
    Ok(file)
}

fn read_log(file: Option<&File>, meta: &Meta) -> io::Result<Found<Logged>> {
    read(file, |bytes| Logged::read(bytes, meta.commits).or_else(|| former::log(bytes, meta)))
}

fn read<T>(file: Option<&File>, parse: impl FnOnce(&[u8]) -> Option<T>) -> io::Result<Found<T>> {
    let Some(file) = file else { return Ok(Found::Missing) };
    let mut bytes = match file.len()? {
        0 => return Ok(Found::Missing),
        length @ ..=FILE_BYTES_MAX => vec![0; usize::try_from(length).unwrap_or_default()],
        _ => return Ok(Found::Damaged),
    };
    file.read(0, &mut bytes)?;
    Ok(parse(&bytes).map_or(Found::Damaged, Found::Intact))
}

/// `database` is the path of the database.
fn refusal(database: &Path, fault: Fault) -> DiskError {
    let path =
        |name| if name == FILE { database.to_owned() } else { database.with_file_name(name) };
    match fault {
        Fault::Mismatch(name, cause) => DiskError::Mismatch { path: path(name), cause },
        Fault::Corrupt(name, cause) => DiskError::Corrupt { path: path(name), cause },
    }
}
