//! Locks the folder of a local cluster, and names the files in it.
//!
//! The folder contains `lock`, `subnet`, `set.yaml`, `status.yaml` and `backup/`. Each node has a
//! folder `nodes/<i>/` with `node.yaml`, `data`, `log`, `pid`, `version` and `env`. A node's folder
//! also contains the file `kept` if the node was left running because of `--keep-running`. When
//! this program changes a file, it always replaces the whole file.

use crate::error::Error;
use rustix::fs::{FlockOperation, flock};
use std::{
    fs::{self, File, OpenOptions},
    io::{self, Write as _},
    path::{Path, PathBuf},
};

/// The folder, locked for as long as this lives.
#[derive(Debug)]
pub struct Folder {
    path: PathBuf,
    _lock: File,
}

impl Folder {
    /// Makes the folder if it is not there, and locks it.
    pub fn open(path: &Path) -> Result<Self, Error> {
        let unusable = |error: io::Error| {
            Error::mistake(format!("--dir {}: cannot be used: {error}", path.display()))
        };
        fs::create_dir_all(path).map_err(unusable)?;
        let path = path.canonicalize().map_err(unusable)?;
        let lock_path = path.join("lock");
        let lock =
            OpenOptions::new().create(true).append(true).open(&lock_path).map_err(unusable)?;
        match flock(&lock, FlockOperation::NonBlockingLockExclusive) {
            Ok(()) => Ok(Self { path, _lock: lock }),
            Err(rustix::io::Errno::WOULDBLOCK) => Err(Error::mistake(format!(
                "--dir {}: the folder is in use by another group0-operator local process; stop \
                 that process or name another folder",
                path.display()
            ))),
            Err(error) => {
                Err(Error::failure(format!("{}: cannot be locked: {error}", lock_path.display())))
            }
        }
    }

    /// The path without symbolic links.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The file with the status.
    pub fn status(&self) -> PathBuf {
        self.path.join("status.yaml")
    }

    /// The file that stands for the StatefulSet.
    pub fn set(&self) -> PathBuf {
        self.path.join("set.yaml")
    }

    /// The file that records the subnet.
    pub fn subnet(&self) -> PathBuf {
        self.path.join("subnet")
    }

    /// The folder of a node.
    pub fn node(&self, index: u32) -> PathBuf {
        self.path.join("nodes").join(index.to_string())
    }
}

/// The text of a file; `None` if there is no such file.
pub fn read(path: &Path) -> Result<Option<String>, Error> {
    match fs::read_to_string(path) {
        Ok(text) => Ok(Some(text)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(Error::failure(format!("{}: cannot be read: {error}", path.display()))),
    }
}

/// Removes a file, if it is there.
pub fn remove(path: &Path) -> Result<(), Error> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            Err(Error::failure(format!("{}: cannot be removed: {error}", path.display())))
        }
        _ => Ok(()),
    }
}

/// Replaces a file as a whole. The new content is durable when this returns.
pub fn replace(path: &Path, text: impl AsRef<[u8]>) -> Result<(), Error> {
    let mut replacement = Replacement::of(path);
    replacement.append(text.as_ref());
    replacement.finish()
}

/// Replaces a file as a whole, but does not wait until the new content is on disk. After a power
/// failure the file may have its old content. On some file systems it may be empty.
pub fn replace_without_waiting(path: &Path, text: &str) -> Result<(), Error> {
    let mut replacement = Replacement::of(path);
    replacement.append(text.as_bytes());
    replacement.rename(|_| Ok(()))
}

/// The new content of a file, written in parts. The file stays as it is until [`Self::finish`].
#[derive(Debug)]
pub(super) struct Replacement<'a> {
    path: &'a Path,
    /// If `path` is a symbolic link, it stays one: the file that it points to is replaced.
    target: PathBuf,
    new: PathBuf,
    /// The file at `new`, or the first error.
    file: io::Result<File>,
}

impl<'a> Replacement<'a> {
    pub(super) fn of(path: &'a Path) -> Self {
        let target = path.canonicalize().unwrap_or_else(|_| path.to_owned());
        let mut name = target.file_name().unwrap_or_default().to_owned();
        name.push(".new");
        let new = target.with_file_name(name);
        let file = File::create(&new);
        Self { path, target, new, file }
    }

    /// Appends to the new content. [`Self::finish`] reports a failure.
    pub(super) fn append(&mut self, bytes: &[u8]) {
        if let Ok(Err(error)) = self.file.as_mut().map(|file| file.write_all(bytes)) {
            self.file = Err(error);
        }
    }

    /// Replaces the file. The new content is durable when this returns.
    pub(super) fn finish(self) -> Result<(), Error> {
        let path = self.path;
        self.rename(File::sync_data)?;
        let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty());
        let synced = File::open(parent.unwrap_or(Path::new("."))).and_then(|it| it.sync_all());
        synced.map_err(|error| {
            Error::failure(format!(
                "{}: was written, but may be lost in a power failure: {error}",
                path.display()
            ))
        })
    }

    fn rename(self, sync: impl Fn(&File) -> io::Result<()>) -> Result<(), Error> {
        let synced = self.file.and_then(|file| sync(&file));
        synced.and_then(|()| fs::rename(&self.new, &self.target)).map_err(|error| {
            let path = self.path.display();
            Error::failure(format!("{path}: cannot be written: {error}; nothing was changed"))
        })
    }
}
