//! The directory that has the files of a store.

use super::{File, wal};
use redb::backends::FileBackend;
use rustix::fs::{Advice, fadvise};
use std::{
    fs::{self, TryLockError},
    io::{self, ErrorKind},
    path::{Path, PathBuf},
    sync::Arc,
};

/// A directory. A test of power failures has its own.
pub trait Folder {
    /// Opens a file without changing it. `None` if there is none.
    fn open(&self, name: &str) -> io::Result<Option<File>>;
    /// Creates an empty file, or empties an existing one.
    fn create(&self, name: &str) -> io::Result<File>;
    fn rename(&self, from: &str, to: &str) -> io::Result<()>;
    /// Makes the names of the files durable.
    fn sync(&self) -> io::Result<()>;
}

/// A directory of the file system. It is locked as long as this value exists.
#[derive(Debug)]
pub struct Directory {
    path: PathBuf,
    handle: fs::File,
}

impl Directory {
    /// Creates the directory durably if it is missing. Fails with [`ErrorKind::WouldBlock`] if
    /// another process has locked it.
    pub fn lock(path: &Path) -> io::Result<Self> {
        let path = std::path::absolute(path)?;
        let missing: Vec<_> = path.ancestors().take_while(|it| !it.exists()).collect();
        fs::create_dir_all(&path)?;
        for parent in missing.iter().filter_map(|created| created.parent()) {
            fs::File::open(parent)?.sync_all()?;
        }
        let handle = locked(fs::File::open(&path)?)?;
        Ok(Self { path, handle })
    }

    /// Locks each file, too: former releases lock only files, and NFS locks no directory.
    fn file(&self, name: &str, is_new: bool) -> io::Result<File> {
        let mut options = fs::File::options();
        options.read(true).write(true).create(is_new).truncate(is_new);
        let file = locked(options.open(self.path.join(name))?)?;
        if name == wal::FILE {
            // Reading ahead would cache it in large folios, which slow each sync down.
            let _ = fadvise(&file, 0, None, Advice::Random);
        }
        Ok(Arc::new(FileBackend::new(file)))
    }
}

/// Some file systems support no locks, so only a lock of another process is an error.
fn locked(file: fs::File) -> io::Result<fs::File> {
    match file.try_lock() {
        Err(TryLockError::WouldBlock) => Err(ErrorKind::WouldBlock.into()),
        Ok(()) | Err(TryLockError::Error(_)) => Ok(file),
    }
}

impl Folder for Directory {
    fn open(&self, name: &str) -> io::Result<Option<File>> {
        match self.file(name, false) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            opened => opened.map(Some),
        }
    }

    fn create(&self, name: &str) -> io::Result<File> {
        self.file(name, true)
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        fs::rename(self.path.join(from), self.path.join(to))
    }

    fn sync(&self) -> io::Result<()> {
        self.handle.sync_all()
    }
}
