//! Tests that a store with a missing, foreign, older or damaged file is refused by the name of that
//! file, and that nothing is written.

use super::{Files, Memory, load, open, put, recorded};
use crate::disk::{DiskError, FILE, WAL_FILE, witness};
use group0_core::{
    schema::{Schema, SchemaTable},
    store::Table,
};

const NAMES: [&str; 3] = [FILE, WAL_FILE, witness::FILE];

/// The files after one more start with these transactions.
fn after_start(files: &Files, keys: std::ops::Range<u8>, is_clean: bool) -> Files {
    let folder = Memory::with(files);
    let disk = open(&folder).unwrap();
    keys.for_each(|key| disk.commit(&put(key, 100)).unwrap());
    if is_clean {
        disk.close().unwrap();
    } else {
        drop(disk);
    }
    folder.files()
}

fn with(files: &Files, name: &str, bytes: Option<&Vec<u8>>) -> Files {
    let mut files = files.clone();
    files.remove(name);
    files.extend(bytes.map(|bytes| (name.to_owned(), bytes.clone())));
    files
}

#[track_caller]
fn refused(files: &Files, name: &str, why: &str) {
    let folder = Memory::with(files);
    let error = open(&folder).map(drop).expect_err(why);
    let (DiskError::Mismatch { path, .. } | DiskError::Corrupt { path, .. }) = &error else {
        panic!("{error}")
    };
    assert!(path.ends_with(name) && error.to_string().contains(why), "{name} {why}: {error}");
    assert_eq!(folder.calls(), 0, "{name} {why}: something was written");
}

#[test]
fn each_file_may_be_missing_foreign_older_or_from_another_copy() {
    for is_clean in [false, true] {
        let older = after_start(&Files::new(), 0..3, is_clean);
        let (own, copy) =
            (after_start(&older, 3..6, is_clean), after_start(&older, 3..6, is_clean));
        let foreign = after_start(&after_start(&Files::new(), 0..3, is_clean), 3..6, is_clean);
        for name in NAMES {
            refused(&with(&own, name, None), name, "is missing");
            refused(&with(&own, name, Some(&vec![])), name, "empty");
            refused(&with(&own, name, Some(&vec![7; 5_000])), name, "is corrupt");
            refused(&with(&own, name, foreign.get(name)), name, "belongs to another node");
            refused(&with(&own, name, copy.get(name)), name, "from another copy");
            refused(&with(&own, name, older.get(name)), name, "is older");
            for former in (1..=3).map(recorded).filter(|files| files.contains_key(name)) {
                refused(&with(&own, name, former.get(name)), name, "is older");
            }
        }
        assert_eq!(load(&own).unwrap().len(), 6);
    }
}

#[test]
fn a_file_that_was_copied_earlier_in_the_same_start_is_older() {
    let folder = Memory::default();
    let disk = open(&folder).unwrap();
    disk.commit(&put(0, 100)).unwrap();
    let earlier = folder.files();
    (1..40).for_each(|key| disk.commit(&put(key, 1_000)).unwrap());
    drop(disk);
    for name in NAMES {
        refused(&with(&folder.files(), name, earlier.get(name)), name, "older");
    }
}

#[test]
fn the_database_alone_is_complete_only_after_a_clean_stop() {
    let alone = |files: Files| Files::from([(FILE.into(), files[FILE].clone())]);
    assert_eq!(load(&alone(after_start(&Files::new(), 0..3, true))).unwrap().len(), 3);
    refused(&alone(after_start(&Files::new(), 0..3, false)), WAL_FILE, "is missing");
}

#[test]
fn a_flipped_bit_in_the_log_or_the_count_is_refused() {
    let files = after_start(&Files::new(), 1..3, false);
    for name in [WAL_FILE, witness::FILE] {
        for (place, _) in files[name].iter().enumerate().filter(|(_, byte)| **byte != 0).step_by(3)
        {
            let mut damaged = files[name].clone();
            damaged[place] ^= 1;
            refused(&with(&files, name, Some(&damaged)), name, "is corrupt");
        }
    }
}

#[test]
fn later_records_reveal_damage_although_a_power_failure_has_lost_the_count() {
    let folder = Memory::default();
    let disk = open(&folder).unwrap();
    (1..4).for_each(|key| disk.commit(&put(key, 100)).unwrap());
    let mut files = folder.after_power_loss(folder.calls(), || false);
    let log = files.get_mut(WAL_FILE).unwrap();
    let second = log.windows(100).position(|bytes| bytes == [2; 100]).unwrap();
    log[second] ^= 1;
    refused(&files, WAL_FILE, "only 1 of the 2 transactions");
}

#[test]
fn a_store_of_a_former_format_opens_whole() {
    for files in (1..=3).map(recorded) {
        for files in [after_start(&files, 0..0, false), files] {
            let image = load(&files).unwrap();
            let rows = image.iter().filter(|(table, ..)| *table == Table::Schema);
            let schema = Schema::load(rows.map(|(_, key, value)| (&**key, &**value))).unwrap();
            assert_eq!(schema.names(SchemaTable::Tables, "app").len(), 6);
        }
    }
}

#[test]
fn a_store_of_a_former_format_needs_its_files_too() {
    for files in [recorded(2), recorded(3)] {
        for name in NAMES {
            refused(&with(&files, name, None), name, "is missing");
        }
        refused(&with(&files, witness::FILE, Some(&vec![1; 16])), witness::FILE, "is corrupt");
        refused(&with(&files, FILE, recorded(1).get(FILE)), FILE, "is older");
        let mut log = files[WAL_FILE].clone();
        log[20] ^= 1;
        refused(&with(&files, WAL_FILE, Some(&log)), WAL_FILE, "is corrupt");
    }
}

#[test]
fn the_files_of_an_interrupted_first_start_are_in_nobodys_way() {
    let unfinished = [("group0.redb.new".into(), vec![1; 4_096]), (witness::FILE.into(), vec![])];
    let files = after_start(&unfinished.into(), 0..1, false);
    assert_eq!((files.len(), load(&files).unwrap().len()), (3, 1));
}
