//! Reads files up to a limit, so that a wrong path cannot exhaust the memory.

use std::{
    fs::File,
    io::{self, Read},
    path::Path,
};

/// The limit in bytes for settings, certificates, keys and passwords.
pub const SETTINGS_MAX: u64 = 4 << 20;

/// Fails with [`io::ErrorKind::FileTooLarge`] if the file has more than `max` bytes.
pub fn read(path: &Path, max: u64) -> io::Result<Vec<u8>> {
    let file = File::open(path)?;
    // A pipe or a device states no size, so the reading has the limit, too.
    if file.metadata()?.len() > max {
        return Err(too_large(max));
    }
    read_all(file, max)
}

/// The same as [`read`], for any source.
pub fn read_all(source: impl Read, max: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if source.take(max + 1).read_to_end(&mut bytes)? as u64 > max {
        return Err(too_large(max));
    }
    Ok(bytes)
}

/// The error for more than `max` bytes.
pub fn too_large(max: u64) -> io::Error {
    let limit = match max {
        ..1024 => format!("{max} bytes"),
        1024..0x10_0000 => format!("{} KiB", max >> 10),
        _ => format!("{} MiB", max >> 20),
    };
    io::Error::new(
        io::ErrorKind::FileTooLarge,
        format!("it has more than {limit}, which is the limit"),
    )
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;

    #[test]
    fn an_endless_file_is_refused_and_one_at_the_limit_is_read() {
        let refusal = read(Path::new("/dev/zero"), SETTINGS_MAX).unwrap_err();
        assert_eq!(refusal.to_string(), "it has more than 4 MiB, which is the limit");
        assert_eq!(read_all(&b"four"[..], 4).unwrap(), b"four");
        assert!(read_all(&b"four"[..], 3).is_err());
    }
}
