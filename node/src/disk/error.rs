//! The errors of the store.

use super::tables::FORMAT;
use redb::{DatabaseError, StorageError};
use std::{
    io::{self, ErrorKind},
    path::{Path, PathBuf},
};

const REMEDY: &str = "If the file that belongs there still exists, put it back. Otherwise keep the \
                      files for inspection, and replace this node by a new one with an empty work \
                      directory";

/// Why the store cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum DiskError {
    /// The contents do not agree with their checksums, or lack durable transactions.
    #[error("the file {path} is corrupt ({cause}). {REMEDY}")]
    Corrupt {
        /// The file.
        path: PathBuf,
        /// The damage that was found.
        cause: String,
    },
    /// A file of the store is missing, or does not belong to the other two.
    #[error("the file {path} {cause}. Nothing was changed. {REMEDY}")]
    Mismatch {
        /// The file.
        path: PathBuf,
        /// Its fault, as the rest of a sentence.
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

pub fn redb_error(path: &Path, error: redb::Error) -> DiskError {
    match error {
        redb::Error::Corrupted(cause) => corrupt(path, &cause),
        redb::Error::Io(error) => io_error(path, &error),
        other => corrupt(path, &other.to_string()),
    }
}

pub fn open_error(path: &Path, error: DatabaseError) -> DiskError {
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

pub fn io_error(path: &Path, error: &io::Error) -> DiskError {
    match error.kind() {
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => {
            DiskError::Full { path: path.to_owned() }
        }
        ErrorKind::WouldBlock => DiskError::Locked { path: path.to_owned() },
        _ if is_damage(error) => corrupt(path, &error.to_string()),
        _ => DiskError::Io { path: path.to_owned(), cause: error.to_string() },
    }
}

pub fn corrupt(path: &Path, cause: &str) -> DiskError {
    DiskError::Corrupt { path: path.to_owned(), cause: cause.to_owned() }
}
