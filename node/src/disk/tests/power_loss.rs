//! Cuts the power before each sync of a store. Each sector, file size and file name that was not
//! synced is kept or lost. The store must then open, with every transaction that it had confirmed
//! and without half of any.

use super::{Disk, Files, Memory, SEGMENT_BYTES, load, open, put, recorded};
use crate::disk::FILE;
use group0_core::store::{Image, Persist, Table, Write};
use std::collections::BTreeMap;

/// The number of random outcomes of each power failure, besides "all kept" and "all lost".
const RANDOM_FATES: u64 = 3;

/// The use of a store, and the states that it may have after each call.
struct Run {
    folder: Memory,
    rows: BTreeMap<(Table, Vec<u8>), Vec<u8>>,
    /// The rows after each transaction, and the number of calls before it began.
    states: Vec<(Image, usize)>,
    /// From this number of calls on, the state with this index is durable.
    confirmed: Vec<(usize, usize)>,
}

impl Run {
    fn on(files: &Files) -> Self {
        let image = load(files).unwrap();
        let rows = image.iter().cloned().map(|(table, key, value)| ((table, key), value)).collect();
        Self {
            folder: Memory::with(files),
            rows,
            states: vec![(image, 0)],
            confirmed: vec![(0, 0)],
        }
    }

    fn open(&self) -> Disk {
        open(&self.folder).unwrap()
    }

    fn commit(&mut self, disk: &Disk, persist: &Persist) {
        for write in persist.writes.iter().cloned() {
            match write {
                Write::Put(table, key, value) => drop(self.rows.insert((table, key), value)),
                Write::Delete(table, key) => drop(self.rows.remove(&(table, key))),
                Write::DeleteRange(of, from, to) => {
                    self.rows.retain(|(table, key), _| *table != of || *key < from || *key >= to);
                }
            }
        }
        let image =
            self.rows.iter().map(|((table, key), value)| (*table, key.clone(), value.clone()));
        self.states.push((image.collect(), self.folder.calls()));
        disk.commit(persist).unwrap();
        if !persist.is_deferred {
            self.confirmed.push((self.folder.calls(), self.states.len() - 1));
        }
    }

    fn check(&self) {
        for cut in self.folder.cuts() {
            let (_, least) = self.confirmed.iter().rfind(|(calls, _)| *calls <= cut).unwrap();
            let allowed = || self.states[*least..].iter().take_while(|(_, began)| *began <= cut);
            for fate in 0..RANDOM_FATES + 2 {
                let mut random = ((cut as u64) << 8 | fate).wrapping_mul(0x9e37_79b9_7f4a_7c15);
                let files = self.folder.after_power_loss(cut, || {
                    random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
                    fate == 1 || (fate > 1 && random >> 63 == 1)
                });
                let image =
                    load(&files).unwrap_or_else(|it| panic!("call {cut}, fate {fate}: {it}"));
                assert!(allowed().any(|(state, _)| *state == image), "call {cut}, fate {fate}");
            }
        }
    }
}

#[test]
fn during_the_first_start_transactions_checkpoints_and_restarts() {
    let mut run = Run::on(&Files::new());
    for is_clean in [false, true, false] {
        let disk = run.open();
        for key in 0..24 {
            let bytes = [700, 0, 2_500, 30, 1_500, SEGMENT_BYTES][usize::from(key) % 11 % 6];
            let mut persist = Persist { is_deferred: key % 4 > 1, ..put(key % 7, bytes) };
            persist.writes.push(Write::Put(
                Table::Local,
                vec![],
                run.states.len().to_be_bytes().into(),
            ));
            persist.writes.push(Write::DeleteRange(
                Table::Schema,
                vec![key % 5],
                vec![key % 5 + 1],
            ));
            run.commit(&disk, &persist);
        }
        if is_clean {
            disk.close().unwrap();
            run.confirmed.push((run.folder.calls(), run.states.len() - 1));
        }
    }
    run.check();
}

#[test]
fn while_transactions_overtake_a_checkpoint() {
    let mut run = Run::on(&Files::new());
    let disk = run.open();
    run.folder.stall(Some(FILE));
    // These fill one segment and most of the other. None may wait for the database.
    for key in 0..14 {
        run.commit(&disk, &Persist { is_deferred: key % 3 > 0, ..put(key, SEGMENT_BYTES / 9) });
    }
    run.folder.stall(None);
    for key in 14..24 {
        run.commit(&disk, &put(key, SEGMENT_BYTES / 9));
    }
    drop(disk);
    run.check();
}

#[test]
fn during_a_compaction() {
    let folder = Memory::default();
    let disk = open(&folder).unwrap();
    for round in 0..10_u8 {
        let row = |table, key| Write::Put(table, vec![round, key], vec![key; 900]);
        let writes = (0..150).map(|key| row(Table::RaftLog, key)).chain([row(Table::Schema, 0)]);
        disk.commit(&Persist { writes: writes.collect(), ..Persist::default() }).unwrap();
    }
    drop(disk);
    let mut run = Run::on(&folder.files());
    let (disk, before) = (run.open(), run.folder.files()[FILE].len());
    disk.load().unwrap();
    let mut persist = put(1, SEGMENT_BYTES / 2);
    persist.writes.push(Write::DeleteRange(Table::RaftLog, vec![], vec![u8::MAX]));
    run.commit(&disk, &persist);
    disk.begin_tidying().unwrap();
    run.commit(&disk, &put(2, 10));
    drop(disk);
    assert!(run.folder.files()[FILE].len() < before / 4, "the database was compacted");
    run.check();
}

#[test]
fn during_the_migration_of_each_format_and_the_start_of_a_database_alone() {
    let closed = Memory::with(&recorded(3));
    open(&closed).unwrap().close().unwrap();
    let alone = Files::from([(FILE.into(), closed.files()[FILE].clone())]);
    for files in [recorded(1), recorded(2), recorded(3), alone] {
        let mut run = Run::on(&files);
        let disk = run.open();
        run.commit(&disk, &put(u8::MAX, 10));
        drop(disk);
        run.check();
    }
}

#[test]
fn a_failed_checkpoint_fails_the_store_and_loses_nothing() {
    let folder = Memory::default();
    let disk = open(&folder).unwrap();
    folder.break_file(FILE);
    let confirmed = (0..100).take_while(|key| disk.commit(&put(*key, 1_000)).is_ok()).count();
    assert!(confirmed < 20 && disk.commit(&put(0, 0)).is_err(), "{confirmed}");
    drop(disk);
    assert_eq!(load(&folder.after_power_loss(folder.calls(), || false)).unwrap().len(), confirmed);
}
