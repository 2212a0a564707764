//! A folder in memory that records each call, and knows what a power failure may leave of it.

use crate::disk::{File, folder::Folder, lock};
use redb::{BackendError, StorageBackend};
use std::{
    collections::BTreeMap,
    io,
    sync::{Arc, Condvar, Mutex},
};

/// The number of bytes that a disk writes completely or not at all.
const SECTOR: usize = 512;

/// The content of each file, by name.
pub type Files = BTreeMap<String, Vec<u8>>;

/// Files are known by their number, because their names change.
#[derive(Clone, Debug)]
enum Call {
    Create(String, usize),
    Rename(String, String),
    SyncFolder,
    SetLen(usize, usize),
    Write(usize, usize, Vec<u8>),
    Sync(usize),
}

#[derive(Clone, Debug, Default)]
struct Content {
    names: BTreeMap<String, usize>,
    files: BTreeMap<usize, Vec<u8>>,
}

impl Content {
    /// `keeps` decides for each sector, size and name whether it changes.
    fn apply(&mut self, call: &Call, mut keeps: impl FnMut() -> bool) {
        match call {
            Call::Create(name, file) if keeps() => drop(self.names.insert(name.clone(), *file)),
            Call::Rename(from, to) if keeps() => {
                let file = self.names.remove(from);
                self.names.extend(file.map(|file| (to.clone(), file)));
            }
            Call::SetLen(file, length) if keeps() => {
                self.files.entry(*file).or_default().resize(*length, 0);
            }
            Call::Write(file, offset, bytes) => {
                let (file, mut at, mut rest) =
                    (self.files.entry(*file).or_default(), *offset, &**bytes);
                while !rest.is_empty() {
                    let (sector, after) = rest.split_at(rest.len().min(SECTOR - at % SECTOR));
                    if keeps() {
                        file.resize(file.len().max(at + sector.len()), 0);
                        file[at..at + sector.len()].copy_from_slice(sector);
                    }
                    (at, rest) = (at + sector.len(), after);
                }
            }
            _ => {}
        }
    }

    fn by_name(&self) -> Files {
        let bytes = |file| self.files.get(file).cloned().unwrap_or_default();
        self.names.iter().map(|(name, file)| (name.clone(), bytes(file))).collect()
    }
}

#[derive(Debug, Default)]
struct State {
    first: Content,
    now: Content,
    calls: Vec<Call>,
    /// The file whose syncs wait.
    stalled: Option<usize>,
    /// The file whose syncs fail.
    broken: Option<usize>,
}

/// Clones are the same folder.
#[derive(Clone, Debug, Default)]
pub struct Memory(Arc<(Mutex<State>, Condvar)>);

impl Memory {
    /// A folder in which these files are durable.
    pub fn with(files: &Files) -> Self {
        let names = files.keys().cloned().zip(0..).collect();
        let first = Content { names, files: (0..).zip(files.values().cloned()).collect() };
        let state = State { now: first.clone(), first, ..State::default() };
        Self(Arc::new((Mutex::new(state), Condvar::new())))
    }

    /// The files as a process sees them.
    pub fn files(&self) -> Files {
        lock(&self.0.0).now.by_name()
    }

    /// The number of calls that have changed or synced something.
    pub fn calls(&self) -> usize {
        lock(&self.0.0).calls.len()
    }

    /// The number of calls before each sync, and at the end.
    pub fn cuts(&self) -> Vec<usize> {
        let calls = &lock(&self.0.0).calls;
        let is_cut =
            |at: &usize| matches!(calls.get(*at), None | Some(Call::Sync(_) | Call::SyncFolder));
        (0..=calls.len()).filter(is_cut).collect()
    }

    /// The files after a power failure that follows the first `cut` calls. `keeps` decides about
    /// each sector, size and name that was not synced.
    pub fn after_power_loss(&self, cut: usize, mut keeps: impl FnMut() -> bool) -> Files {
        let state = lock(&self.0.0);
        let (mut content, calls) = (state.first.clone(), &state.calls[..cut]);
        let file_of = |call: &Call| match call {
            Call::SetLen(file, _) | Call::Write(file, ..) | Call::Sync(file) => Some(*file),
            Call::Create(..) | Call::Rename(..) | Call::SyncFolder => None,
        };
        let syncs =
            calls.iter().zip(0..).filter(|(it, _)| matches!(it, Call::Sync(_) | Call::SyncFolder));
        let last_sync: BTreeMap<_, usize> = syncs.map(|(call, at)| (file_of(call), at)).collect();
        for (at, call) in calls.iter().enumerate() {
            let is_synced = last_sync.get(&file_of(call)).is_some_and(|sync| at < *sync);
            content.apply(call, || is_synced || keeps());
        }
        content.by_name()
    }

    /// Makes the syncs of this file wait, until the next call of this function.
    pub fn stall(&self, name: Option<&str>) {
        let mut state = lock(&self.0.0);
        state.stalled = name.map(|name| state.now.names[name]);
        self.0.1.notify_all();
    }

    /// Makes the syncs of this file fail.
    pub fn break_file(&self, name: &str) {
        let mut state = lock(&self.0.0);
        state.broken = Some(state.now.names[name]);
    }

    fn call(&self, call: Call) {
        let mut state = lock(&self.0.0);
        state.now.apply(&call, || true);
        state.calls.push(call);
    }
}

impl Folder for Memory {
    fn open(&self, name: &str) -> io::Result<Option<File>> {
        let file = lock(&self.0.0).now.names.get(name).copied();
        Ok(file.map(|file| Arc::new(Open(self.clone(), file)) as File))
    }

    fn create(&self, name: &str) -> io::Result<File> {
        let file = 100 + self.calls();
        self.call(Call::Create(name.into(), file));
        self.call(Call::SetLen(file, 0));
        Ok(Arc::new(Open(self.clone(), file)))
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        self.call(Call::Rename(from.into(), to.into()));
        Ok(())
    }

    fn sync(&self) -> io::Result<()> {
        self.call(Call::SyncFolder);
        Ok(())
    }
}

#[derive(Debug)]
struct Open(Memory, usize);

impl StorageBackend for Open {
    fn len(&self) -> Result<u64, BackendError> {
        Ok(lock(&self.0.0.0).now.files[&self.1].len() as u64)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        let (state, offset) = (lock(&self.0.0.0), usize::try_from(offset).unwrap());
        let bytes = state.now.files[&self.1].get(offset..offset + out.len());
        out.copy_from_slice(bytes.ok_or(io::Error::from(io::ErrorKind::UnexpectedEof))?);
        Ok(())
    }

    fn set_len(&self, length: u64) -> Result<(), BackendError> {
        self.0.call(Call::SetLen(self.1, length.try_into().unwrap()));
        Ok(())
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        let (state, changed) = &*self.0.0;
        let state = changed.wait_while(lock(state), |state| state.stalled == Some(self.1)).unwrap();
        if state.broken == Some(self.1) {
            return Err(io::Error::other("the disk is broken").into());
        }
        drop(state);
        self.0.call(Call::Sync(self.1));
        Ok(())
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        self.0.call(Call::Write(self.1, offset.try_into().unwrap(), data.to_vec()));
        Ok(())
    }
}
