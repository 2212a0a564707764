//! Tests the store: committed data is present after reopening, and damage is reported.

use group0_core::store::{Persist, Table, Write};
use group0_node::disk::{Disk, DiskError, FILE};
use redb::{BackendError, StorageBackend, backends::InMemoryBackend};
use std::{
    fs,
    path::Path,
    sync::{Arc, Mutex},
};

fn put(table: Table, key: &[u8], value: &[u8]) -> Write {
    Write::Put(table, key.to_vec(), value.to_vec())
}

fn commit(disk: &Disk, writes: Vec<Write>) {
    disk.commit(&Persist { writes, ..Persist::default() }).expect("a healthy disk");
}

fn filled(workdir: &Path) {
    let disk = Disk::open(workdir).expect("a new database");
    for number in 0..200_u8 {
        commit(
            &disk,
            vec![
                put(Table::RaftLog, &[1, number], &[number; 300]),
                put(Table::Local, b"last", &[number]),
            ],
        );
    }
    // Moves the transactions from the write-ahead log into the database.
    disk.load().expect("a healthy disk");
}

#[test]
fn what_was_committed_is_loaded_again() {
    let workdir = tempfile::tempdir().expect("a directory");
    let disk = Disk::open(&workdir.path().join("new")).expect("a new database");
    assert!(disk.load().expect("empty").is_empty());
    commit(&disk, (0..5).map(|key| put(Table::RaftLog, &[key], &[key])).collect());
    commit(
        &disk,
        vec![
            Write::DeleteRange(Table::RaftLog, vec![1], vec![4]),
            Write::DeleteRange(Table::RaftLog, vec![4], vec![0]),
            Write::Delete(Table::RaftLog, vec![9]),
            put(Table::Local, b"key", b"old"),
            put(Table::Local, b"key", b"new"),
        ],
    );
    drop(disk);
    let again = Disk::open(&workdir.path().join("new")).expect("the same database");
    let expected = vec![
        (Table::Local, b"key".to_vec(), b"new".to_vec()),
        (Table::RaftLog, vec![0], vec![0]),
        (Table::RaftLog, vec![4], vec![4]),
    ];
    assert_eq!(again.load().expect("loads"), expected);
}

/// A file in memory that records all calls.
#[derive(Debug, Default)]
struct Recording {
    memory: InMemoryBackend,
    calls: Arc<Mutex<Vec<Call>>>,
}

#[derive(Debug)]
enum Call {
    SetLen,
    Write,
    Sync,
}

/// The calls since the last time.
fn take(calls: &Mutex<Vec<Call>>) -> Vec<Call> {
    std::mem::take(&mut *calls.lock().expect("no panic"))
}

impl Recording {
    fn record(&self, call: Call) {
        self.calls.lock().expect("no panic").push(call);
    }
}

impl StorageBackend for Recording {
    fn len(&self) -> Result<u64, BackendError> {
        self.memory.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        self.memory.read(offset, out)
    }

    fn set_len(&self, length: u64) -> Result<(), BackendError> {
        self.record(Call::SetLen);
        self.memory.set_len(length)
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        self.record(Call::Sync);
        Ok(())
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        self.record(Call::Write);
        self.memory.write(offset, data)
    }
}

#[test]
fn a_transaction_is_synced_before_it_counts_as_made() {
    let storage = Recording::default();
    let calls = Arc::clone(&storage.calls);
    let disk = Disk::on(storage, Path::new("memory")).expect("a new database");
    for number in 0..3 {
        take(&calls);
        commit(&disk, vec![put(Table::Local, b"last", &[number])]);
        let mut calls = take(&calls);
        calls.retain(|call| !matches!(call, Call::SetLen));
        assert!(matches!(calls[..], [.., Call::Write, Call::Sync]), "a write is not synced");
    }
}

#[test]
fn a_second_process_is_told_that_the_first_has_it() {
    let workdir = tempfile::tempdir().expect("a directory");
    let _first = Disk::open(workdir.path()).expect("a new database");
    let error = Disk::open(workdir.path()).expect_err("it is in use");
    assert!(matches!(error, DiskError::Locked { .. }), "{error}");
}

#[test]
fn damage_is_noticed_or_harmless_and_never_a_panic() {
    let workdir = tempfile::tempdir().expect("a directory");
    filled(workdir.path());
    let path = workdir.path().join(FILE);
    let read = |name| (name, fs::read(workdir.path().join(name)).expect("a file of the store"));
    let ((_, whole), others) = (read(FILE), ["group0.wal", "group0.commits"].map(read));
    let image = Disk::open(workdir.path()).and_then(|disk| disk.load()).expect("undamaged");
    let mut noticed = 0;
    for place in (0..whole.len()).step_by(whole.len() / 60) {
        let mut damaged = whole.clone();
        damaged[place] ^= 0xff;
        fs::write(&path, &damaged).expect("written");
        for (name, bytes) in &others {
            fs::write(workdir.path().join(name), bytes).expect("written");
        }
        match Disk::open(workdir.path()).and_then(|disk| disk.load()) {
            Ok(loaded) => assert!(loaded == image, "byte {place}: damage was not noticed"),
            Err(error) => {
                assert!(
                    matches!(error, DiskError::Corrupt { .. } | DiskError::Format { .. }),
                    "byte {place}: {error}"
                );
                noticed += 1;
            }
        }
    }
    assert!(noticed > 0);
}

#[test]
fn a_truncated_or_foreign_file_is_corrupt() {
    let workdir = tempfile::tempdir().expect("a directory");
    filled(workdir.path());
    let path = workdir.path().join(FILE);
    let whole = fs::read(&path).expect("the database");
    for length in [1, 9, 64, 4096, whole.len() / 2] {
        fs::write(&path, &whole[..length]).expect("written");
        let error =
            Disk::open(workdir.path()).and_then(|disk| disk.load()).expect_err("it is cut short");
        assert!(matches!(error, DiskError::Corrupt { .. }), "{length} bytes: {error}");
        assert!(error.to_string().contains("replace this node"), "{error}");
    }
    fs::write(&path, "not a database, but a text that is longer than a header of one".repeat(100))
        .expect("written");
    let error = Disk::open(workdir.path()).expect_err("it is a text");
    assert!(matches!(error, DiskError::Corrupt { .. }), "{error}");
}

#[test]
fn a_deferred_transaction_is_synced_by_the_next_other_one() {
    let wal = Recording::default();
    let calls = Arc::clone(&wal.calls);
    let disk = Disk::with_wal_on(Recording::default(), wal, Path::new("memory")).expect("a store");
    take(&calls);
    let writes = vec![put(Table::Schema, b"key", b"value")];
    disk.commit(&Persist { writes, is_deferred: true, ..Persist::default() }).expect("written");
    assert!(matches!(take(&calls)[..], [Call::Write]), "one write that is not synced");
    commit(&disk, vec![]);
    assert!(matches!(take(&calls).last(), Some(Call::Sync)));
}

#[test]
fn transactions_of_any_size_survive_checkpoints_and_restarts() {
    let workdir = tempfile::tempdir().expect("a directory");
    let mut expected = Vec::new();
    for size in [200_000, 0, (4 << 20) - 44, 1, 4_400_000, 200_000, 0] {
        let disk = Disk::open(workdir.path()).expect("it opens");
        assert!(disk.load().expect("it loads") == expected, "before size {size}");
        expected.clear();
        for (number, table) in (0..).zip(Table::ALL) {
            commit(&disk, vec![put(table, b"key", b"replaced")]);
            commit(&disk, vec![put(table, b"key", &vec![number; size])]);
            expected.push((table, b"key".to_vec(), vec![number; size]));
        }
    }
}

#[test]
fn an_idle_store_shrinks_after_most_rows_are_deleted() {
    let workdir = tempfile::tempdir().expect("a directory");
    let size = || fs::metadata(workdir.path().join(FILE)).expect("the database").len();
    let disk = Disk::open(workdir.path()).expect("a new database");
    let row = |table, number: u32| (table, number.to_be_bytes().to_vec(), vec![7; 1_000]);
    let put = |(table, key, value)| Write::Put(table, key, value);
    // The rows that stay are written in between, so their pages are all over the file.
    for round in 0..10 {
        let deleted =
            (round * 1_200..(round + 1) * 1_200).map(|number| row(Table::RaftLog, number));
        commit(
            &disk,
            deleted.chain([row(Table::ALL[round as usize % 5], round)]).map(put).collect(),
        );
    }
    let mut expected = disk.load().expect("it loads");
    expected.retain(|(table, ..)| *table != Table::RaftLog);
    let before = size();
    let deleted = |number: u32| Write::Delete(Table::RaftLog, number.to_be_bytes().to_vec());
    commit(&disk, (0..12_000).map(deleted).collect());
    disk.tidy().expect("a healthy disk");
    assert!(size() < before / 20, "{before} bytes before, {} after", size());
    drop(disk);
    let loaded = Disk::open(workdir.path()).and_then(|disk| disk.load()).expect("it opens");
    assert!(loaded == expected, "the store has other rows");
}
