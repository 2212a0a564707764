//! Keeps the `Group0Upgrade` of a cluster on machines in a file, so that a run continues after a kill.

use crate::model::{crd::Group0Upgrade, error::Error};
use group0_types::text::decode;
use std::{
    fs::{self, File, TryLockError},
    io::{self, Write as _},
    path::{Path, PathBuf},
};

/// The journal's file, which one process uses at a time.
pub(crate) struct JournalFile {
    path: PathBuf,
    _lock: File,
}

impl JournalFile {
    /// Locks the file. Also returns its object, if it exists.
    pub fn open(path: &Path) -> Result<(Self, Option<Group0Upgrade>), Error> {
        let wrong = |why: String| Error::mistake(format!("{}: {why}", path.display()));
        let lock = File::create(beside(path, "lock"))
            .map_err(|it| wrong(format!("cannot be written: {it}")))?;
        lock.try_lock().map_err(|error| match error {
            TryLockError::WouldBlock => {
                wrong("another process uses this journal; wait for it, or end it".into())
            }
            TryLockError::Error(error) => wrong(format!("cannot be locked: {error}")),
        })?;
        let object = match fs::read(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            Err(error) => return Err(wrong(format!("cannot be read: {error}"))),
            Ok(bytes) => {
                let text = decode(&bytes).map_err(String::from);
                let object = text
                    .and_then(|(text, _)| serde_json::from_str(&text).map_err(|it| it.to_string()));
                Some(object.map_err(|why| {
                    wrong(format!("is no journal ({why}); give another file with --journal"))
                })?)
            }
        };
        Ok((Self { path: path.to_owned(), _lock: lock }, object))
    }

    /// Replaces the content, durably and all at once.
    pub(super) fn write(&self, object: &Group0Upgrade) -> Result<(), String> {
        let write = || {
            let (new, text) = (beside(&self.path, "new"), serde_json::to_vec_pretty(object)?);
            let mut file = File::create(&new)?;
            file.write_all(&text).and_then(|()| file.sync_all())?;
            fs::rename(&new, &self.path)?;
            File::open(std::path::absolute(&self.path)?.parent().unwrap_or(Path::new("/")))?
                .sync_all()
        };
        write().map_err(|error: io::Error| {
            format!("{} cannot be written: {error}", self.path.display())
        })
    }
}

/// Returns the path of a file that belongs to the journal.
pub(crate) fn beside(path: &Path, suffix: &str) -> PathBuf {
    path.with_added_extension(suffix)
}
