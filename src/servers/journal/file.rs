//! Keeps the journal of a command in a file, so that its run continues after a kill.

use crate::error::Error;
use group0_api::file;
use group0_types::text::decode;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use std::{
    fmt::Display,
    fs::{self, File, TryLockError},
    io::{self, Write as _},
    os::unix::fs::OpenOptionsExt as _,
    path::{Path, PathBuf},
    thread::sleep,
    time::{Duration, Instant},
};

/// A child that a killed run was just starting holds the lock until it executes its program.
const RELEASED_WITHIN: Duration = Duration::from_secs(2);

/// The largest journal that is read, in bytes.
const JOURNAL_BYTES_MAX: u64 = 64 << 20;

/// The journal's file, which one process uses at a time.
pub(crate) struct JournalFile {
    pub(super) path: PathBuf,
    _lock: File,
    /// The content at the start, or null.
    pub content: serde_json::Value,
}

/// Places a journal in the history of its cluster. The file has it under `record`.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Mark {
    /// Stays the same while anybody continues, corrects or undoes the run.
    pub run: uuid::Uuid,
    /// The counter of the last record that had this journal, or 0.
    pub counter: u64,
}

impl Mark {
    pub fn of(journal: &serde_json::Value) -> Option<Self> {
        Self::deserialize(&journal["record"]).ok()
    }
}

impl JournalFile {
    /// Locks the file. Also returns its object, if it exists.
    pub fn open<T: DeserializeOwned>(path: &Path) -> Result<(Self, Option<T>), Error> {
        let wrong = |why: String| Error::mistake(format!("{}: {why}", path.display()));

        let lock = File::create(beside(path, "lock"))
            .map_err(|error| wrong(format!("cannot be written: {error}")))?;
        take(&lock).map_err(|error| match error {
            TryLockError::WouldBlock => {
                wrong("another process uses this journal; wait for it, or end it".into())
            }
            TryLockError::Error(error) => wrong(format!("cannot be locked: {error}")),
        })?;

        let mut file =
            Self { path: path.to_owned(), _lock: lock, content: serde_json::Value::Null };
        let bytes = match file::read(path, JOURNAL_BYTES_MAX) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok((file, None)),
            Err(error) => return Err(wrong(format!("cannot be read: {error}"))),
        };

        let no_journal = |why: &dyn Display| {
            wrong(format!("is not a journal ({why}); give another file with --journal"))
        };
        let (text, _) = decode(&bytes).map_err(|why| no_journal(&why))?;
        let object = serde_json::from_str(&text).map_err(|why| no_journal(&why))?;
        file.content = serde_json::from_str(&text).map_err(|why| no_journal(&why))?;

        Ok((file, Some(object)))
    }

    pub fn write(&self, object: &impl Serialize) -> Result<(), String> {
        let text = serde_json::to_vec_pretty(object).map_err(|error| error.to_string())?;
        replace(&self.path, &text)
    }
}

fn take(lock: &File) -> Result<(), TryLockError> {
    let began = Instant::now();
    loop {
        match lock.try_lock() {
            Err(TryLockError::WouldBlock) if began.elapsed() < RELEASED_WITHIN => {
                sleep(RELEASED_WITHIN / 100);
            }
            outcome => return outcome,
        }
    }
}

/// Replaces the content of a file, durably and all at once. Only its owner may read it: values and
/// commands can have passwords.
pub(crate) fn replace(path: &Path, text: &[u8]) -> Result<(), String> {
    let write = || {
        let new = beside(path, "new");

        // A file that a killed run has left would keep its mode.
        drop(fs::remove_file(&new));
        let mut file = File::options().write(true).create_new(true).mode(0o600).open(&new)?;
        file.write_all(text).and_then(|()| file.sync_all())?;

        fs::rename(&new, path)?;
        File::open(std::path::absolute(path)?.parent().unwrap_or(Path::new("/")))?.sync_all()
    };

    write().map_err(|error: io::Error| format!("{} cannot be written: {error}", path.display()))
}

/// Returns the path of a file that belongs to the journal.
pub(crate) fn beside(path: &Path, suffix: &str) -> PathBuf {
    path.with_added_extension(suffix)
}

#[test]
fn only_a_lock_that_lasts_refuses_a_run() {
    let folder = tempfile::tempdir().unwrap();
    let open = || JournalFile::open::<()>(&folder.path().join("journal"));
    let first = open().unwrap();
    assert!(open().is_err());
    std::thread::spawn(move || {
        sleep(Duration::from_millis(50));
        drop(first);
    });
    assert!(open().is_ok());
}
