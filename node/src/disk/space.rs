//! Finds out whether a disk that was full has space again.

use std::{
    fs::{self, File},
    io::{self, Write as _},
    path::Path,
    time::Duration,
};

/// How often a node whose disk is full looks for free space.
const EVERY: Duration = Duration::from_secs(5);

/// The free space that a node needs to start again, in bytes. It first moves its write-ahead log
/// into the database, which can grow by twice the size of that log.
const NEEDED: usize = 4 * super::wal::SEGMENT_BYTES;

/// The file with which the space is tried.
const PROBE: &str = "group0.space";

/// Waits until the file system of the work directory has space for a node to start.
pub async fn await_space(workdir: &Path) {
    loop {
        tokio::time::sleep(EVERY).await;
        let workdir = workdir.to_owned();
        let probed = tokio::task::spawn_blocking(move || probe(&workdir)).await;
        if matches!(probed, Ok(Ok(()))) {
            return;
        }
    }
}

/// Tests for free space by writing and removing a file. Asking the file system is not enough: it
/// may report free space that this node cannot use, for example because of a quota.
fn probe(workdir: &Path) -> io::Result<()> {
    let path = workdir.join(PROBE);
    let written = File::create(&path).and_then(|mut file| {
        file.write_all(&vec![1; NEEDED])?;
        file.sync_all()
    });
    fs::remove_file(&path)?;
    written
}
