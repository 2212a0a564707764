//! Measures the machine itself. No replicated change can be faster than one round trip between two
//! servers plus one write to disk.

use crate::{Why, bare, etcd::VALUE_BYTES, load::percentile, report};
use std::{
    fs::OpenOptions,
    io::{self, Read as _, Write as _},
    path::{Path, PathBuf},
    thread,
    time::{Duration, Instant},
};
use tokio::task::spawn_blocking;

/// The number of round trips, and of writes.
const SAMPLES: usize = 200;

/// Measures a round trip and a write of as many bytes as a change has.
pub async fn measure(folder: &Path) -> Result<(), Why> {
    report::title("the machine")?;
    let trips = spawn_blocking(round_trips).await.map_err(|error| error.to_string())?;
    let trips = trips.map_err(|error| format!("loopback: {error}"))?;
    let what = format!("TCP round trip of {VALUE_BYTES} bytes on loopback, p50");
    report::time(&what, percentile(&trips, 50), None)?;
    let writes = writes(folder).await?;
    let what = format!("fdatasync of an append of {VALUE_BYTES} bytes, p50");
    report::time(&what, percentile(&writes, 50), None)?;
    let replicated = percentile(&bare::writes(folder).await?, 50);
    report::time("bare replication to three files, p50", replicated, None)
}

/// Returns the durations of appends to a file in this folder. Each is complete when the data is on
/// disk.
pub async fn writes(folder: &Path) -> Result<Vec<Duration>, Why> {
    let path = folder.join("append");
    let writes = spawn_blocking(move || appends(&path)).await.map_err(|error| error.to_string())?;
    writes.map_err(|error| format!("{}: {error}", folder.display()))
}

fn appends(path: &PathBuf) -> io::Result<Vec<Duration>> {
    let mut file = OpenOptions::new().create(true).append(true).open(path)?;
    let write = |_| {
        let start = Instant::now();
        file.write_all(&[0; VALUE_BYTES])?;
        file.sync_data()?;
        Ok(start.elapsed())
    };
    (0..SAMPLES).map(write).collect()
}

/// Two threads, one on each end of a connection.
fn round_trips() -> io::Result<Vec<Duration>> {
    let (mut near, mut far) = bare::connection()?;
    thread::spawn(move || {
        let mut bytes = [0; VALUE_BYTES];
        while far.read_exact(&mut bytes).and_then(|()| far.write_all(&bytes)).is_ok() {}
    });
    let mut bytes = [0; VALUE_BYTES];
    let trip = |_| {
        let start = Instant::now();
        near.write_all(&bytes)?;
        near.read_exact(&mut bytes)?;
        Ok(start.elapsed())
    };
    (0..SAMPLES).map(trip).collect()
}
