//! Tests the store on files in memory. [`memory`] records each call, so that [`power_loss`] can cut
//! the power at each sync. [`files`] mixes, removes and damages files.

mod files;
mod memory;
mod power_loss;

use super::{Disk, DiskError, open};
use flate2::read::GzDecoder;
use group0_core::store::{Image, Persist, Table, Write};
use memory::{Files, Memory};
use std::{fs, io::Read as _, path::Path};

/// Small, so that a few transactions fill it.
const SEGMENT_BYTES: usize = 8 << 10;

fn open(folder: &Memory) -> Result<Disk, DiskError> {
    open::folder(folder, Path::new("workdir"), SEGMENT_BYTES)
}

fn load(files: &Files) -> Result<Image, DiskError> {
    open(&Memory::with(files))?.load()
}

fn put(key: u8, bytes: usize) -> Persist {
    let writes = vec![Write::Put(Table::Schema, vec![key], vec![key; bytes])];
    Persist { writes, ..Persist::default() }
}

/// The files of a node of a former format. It was killed after it had created six tables.
fn recorded(format: u8) -> Files {
    let path = format!("{}/tests/stores/format-{format}.tar.gz", env!("CARGO_MANIFEST_DIR"));
    let mut archive = tar::Archive::new(GzDecoder::new(fs::File::open(path).unwrap()));
    let files = archive.entries().unwrap().map(|entry| {
        let (mut entry, mut bytes) = (entry.unwrap(), Vec::new());
        entry.read_to_end(&mut bytes).unwrap();
        (entry.path().unwrap().display().to_string(), bytes)
    });
    files.collect()
}
