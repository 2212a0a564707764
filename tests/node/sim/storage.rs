//! Simulates the storage on which the redb database runs. After a power failure, all synced data is
//! still there. Of the data that was written but not synced, some sectors are there and others are
//! not.

use group0_testkit::dice::Dice;
use redb::{BackendError, StorageBackend};
use std::{
    io::{Error, ErrorKind},
    sync::{Arc, Mutex, PoisonError},
};

type Result<T> = std::result::Result<T, BackendError>;

/// The number of bytes that a disk writes completely or not at all.
const SECTOR: usize = 512;

/// The storage. All clones use the same one.
#[derive(Clone, Debug, Default)]
pub struct SimulatedStorage(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    /// The content as the process sees it.
    seen: Vec<u8>,
    /// The content at the last sync.
    synced: Vec<u8>,
    since: Vec<Change>,
    /// The number of further syncs after which everything fails, if it will.
    syncs_left: Option<u64>,
    dead: bool,
}

#[derive(Clone, Debug)]
enum Change {
    Length(usize),
    Bytes(usize, Vec<u8>),
}

impl SimulatedStorage {
    /// Makes everything fail from this sync on.
    pub fn die_at_sync(&self, number: u64) {
        self.state(|state| state.syncs_left = Some(number));
    }

    /// Makes everything fail from now on.
    pub fn die(&self) {
        self.state(|state| state.dead = true);
    }

    /// Makes the storage available again after a crash. After a crash of the process alone, all
    /// written data is still there. After a power failure, each sector that was not synced has
    /// either its old or its new content.
    pub fn revive(&self, dice: &mut Dice) {
        let lost_power = dice.coin();
        self.state(|state| {
            let since = std::mem::take(&mut state.since);
            for change in since {
                match change {
                    Change::Length(length) if !lost_power || dice.coin() => {
                        state.synced.resize(length, 0);
                    }
                    Change::Length(_) => {}
                    Change::Bytes(offset, bytes) => {
                        write_some(&mut state.synced, offset, &bytes, |_| {
                            !lost_power || dice.coin()
                        });
                    }
                }
            }
            state.seen = state.synced.clone();
            (state.dead, state.syncs_left) = (false, None);
        });
    }

    fn state<T>(&self, use_it: impl FnOnce(&mut State) -> T) -> T {
        use_it(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }

    fn alive<T>(&self, use_it: impl FnOnce(&mut State) -> T) -> Result<T> {
        self.state(|state| {
            if state.dead {
                Err(Error::other("the process is gone").into())
            } else {
                Ok(use_it(state))
            }
        })
    }
}

/// Writes the sectors that `is_written` selects. Extends the file if necessary.
fn write_some(
    file: &mut Vec<u8>,
    offset: usize,
    bytes: &[u8],
    mut is_written: impl FnMut(usize) -> bool,
) {
    let mut at = 0;
    while at < bytes.len() {
        let end = bytes.len().min(at + SECTOR - (offset + at) % SECTOR);
        if is_written(offset + at) {
            file.resize(file.len().max(offset + end), 0);
            file[offset + at..offset + end].copy_from_slice(&bytes[at..end]);
        }
        at = end;
    }
}

fn place(offset: u64) -> usize {
    usize::try_from(offset).unwrap_or(usize::MAX)
}

impl StorageBackend for SimulatedStorage {
    fn len(&self) -> Result<u64> {
        self.alive(|state| state.seen.len() as u64)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<()> {
        let offset = place(offset);
        self.alive(|state| {
            let found = state.seen.get(offset..offset + out.len());
            found
                .map(|found| out.copy_from_slice(found))
                .ok_or_else(|| Error::from(ErrorKind::UnexpectedEof).into())
        })?
    }

    fn set_len(&self, length: u64) -> Result<()> {
        self.alive(|state| {
            state.seen.resize(place(length), 0);
            state.since.push(Change::Length(place(length)));
        })
    }

    fn sync_data(&self) -> Result<()> {
        self.alive(|state| {
            if state.syncs_left == Some(0) {
                state.dead = true;
                return Err(Error::other("the process is gone").into());
            }
            state.syncs_left = state.syncs_left.map(|left| left - 1);
            for change in std::mem::take(&mut state.since) {
                match change {
                    Change::Length(length) => state.synced.resize(length, 0),
                    Change::Bytes(offset, bytes) => {
                        write_some(&mut state.synced, offset, &bytes, |_| true);
                    }
                }
            }
            Ok(())
        })?
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<()> {
        let offset = place(offset);
        self.alive(|state| {
            write_some(&mut state.seen, offset, data, |_| true);
            state.since.push(Change::Bytes(offset, data.to_vec()));
        })
    }
}
