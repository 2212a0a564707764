//! Keeps the writes of redb in memory until the store has passed its checks. redb writes to each
//! database that it opens, and a refused one must stay as it was.

use super::{File, lock};
use redb::{BackendError, StorageBackend};
use std::{
    io::{self, ErrorKind},
    sync::{Arc, Mutex},
};

/// A file whose changes wait. Clones share them.
#[derive(Clone, Debug)]
pub struct Held {
    file: File,
    /// `None` after the release.
    waiting: Arc<Mutex<Option<Vec<Call>>>>,
}

#[derive(Debug)]
enum Call {
    SetLen(u64),
    Write(u64, Vec<u8>),
    Sync,
}

impl Held {
    pub fn new(file: File) -> Self {
        Self { file, waiting: Arc::new(Mutex::new(Some(Vec::new()))) }
    }

    /// Makes the waiting calls in their order. Later calls go to the file at once. After a failure,
    /// they never do.
    pub fn release(&self) -> io::Result<()> {
        let mut waiting = lock(&self.waiting);
        for call in waiting.iter().flatten() {
            match call {
                Call::SetLen(length) => self.file.set_len(*length)?,
                Call::Write(offset, bytes) => self.file.write(*offset, bytes)?,
                Call::Sync => self.file.sync_data()?,
            }
        }
        *waiting = None;
        Ok(())
    }

    /// Keeps the call for later, and returns whether it did.
    fn holds(&self, call: impl FnOnce() -> Call) -> bool {
        lock(&self.waiting).as_mut().map(|waiting| waiting.push(call())).is_some()
    }
}

fn length_after(length: u64, call: &Call) -> u64 {
    match call {
        Call::SetLen(length) => *length,
        Call::Write(offset, bytes) => length.max(offset + bytes.len() as u64),
        Call::Sync => length,
    }
}

/// How far `position` is after `start`, at most `most`.
fn distance(start: u64, position: u64, most: usize) -> usize {
    usize::try_from(position.saturating_sub(start)).map_or(most, |distance| distance.min(most))
}

impl StorageBackend for Held {
    fn len(&self) -> Result<u64, BackendError> {
        Ok(lock(&self.waiting).iter().flatten().fold(self.file.len()?, length_after))
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        let waiting = lock(&self.waiting);
        let Some(calls) = waiting.as_ref() else { return self.file.read(offset, out) };
        let (stored, size) = (self.file.len()?, out.len());
        if offset.saturating_add(size as u64) > calls.iter().fold(stored, length_after) {
            return Err(io::Error::from(ErrorKind::UnexpectedEof).into());
        }
        let (old, new) = out.split_at_mut(distance(offset, stored, size));
        self.file.read(offset.min(stored), old)?;
        new.fill(0);
        for call in calls {
            match call {
                Call::SetLen(length) => out[distance(offset, *length, size)..].fill(0),
                Call::Write(start, bytes) => {
                    let source = &bytes[distance(*start, offset, bytes.len())..];
                    let target = &mut out[distance(offset, *start, size)..];
                    let common = source.len().min(target.len());
                    target[..common].copy_from_slice(&source[..common]);
                }
                Call::Sync => {}
            }
        }
        Ok(())
    }

    fn set_len(&self, length: u64) -> Result<(), BackendError> {
        if self.holds(|| Call::SetLen(length)) { Ok(()) } else { self.file.set_len(length) }
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        if self.holds(|| Call::Sync) { Ok(()) } else { self.file.sync_data() }
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        let is_held = self.holds(|| Call::Write(offset, data.to_vec()));
        if is_held { Ok(()) } else { self.file.write(offset, data) }
    }

    fn close(&self) -> Result<(), BackendError> {
        self.file.close()
    }
}
