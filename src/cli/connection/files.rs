//! Reads the small files that the options of a command name.

use crate::error::Error;
use group0_types::text::decode;
use std::{fs::File, io::Read as _, path::Path};

/// The most bytes of a file with certificates, a key, a password or settings.
const FILE_BYTES_MAX: u64 = 4 << 20;

pub(in crate::cli) fn unreadable(path: &Path, why: &str) -> Error {
    Error::mistake(format!("{}: {why}", path.display()))
}

pub(super) fn read(path: &Path) -> Result<Vec<u8>, Error> {
    let mut bytes = Vec::new();
    let read = File::open(path).and_then(|it| it.take(FILE_BYTES_MAX).read_to_end(&mut bytes));
    match read {
        Ok(count) if (count as u64) < FILE_BYTES_MAX => Ok(bytes),
        Ok(_) => Err(unreadable(path, "is too large for such a file; check the path")),
        Err(error) => Err(unreadable(path, &format!("cannot be read: {error}"))),
    }
}

/// Reads a text file, with every kind of line end as a line feed.
pub(in crate::cli) fn read_text(path: &Path) -> Result<String, Error> {
    let (text, _) = decode(&read(path)?).map_err(|why| unreadable(path, why))?;
    Ok(text.replace("\r\n", "\n").replace('\r', "\n"))
}
