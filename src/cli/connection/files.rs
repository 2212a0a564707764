//! Reads the small files that the options of a command name.

use crate::error::Error;
use group0_api::file;
use group0_types::text::decode;
use std::path::Path;

pub(in crate::cli) fn unreadable(path: &Path, why: &str) -> Error {
    Error::mistake(format!("{}: {why}", path.display()))
}

pub(super) fn read(path: &Path) -> Result<Vec<u8>, Error> {
    file::read(path, file::SETTINGS_MAX)
        .map_err(|error| unreadable(path, &format!("cannot be read: {error}")))
}

/// Reads a text file, with every kind of line end as a line feed.
pub(in crate::cli) fn read_text(path: &Path) -> Result<String, Error> {
    let (text, _) = decode(&read(path)?).map_err(|why| unreadable(path, why))?;
    Ok(text.replace("\r\n", "\n").replace('\r', "\n"))
}
