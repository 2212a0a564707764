//! Keeps the journals and objects that this release stores in a story, for the tests of all later releases.

use flate2::{Compression, write::GzEncoder};
use serde::Serialize;
use serde_json::Value;
use std::{cell::RefCell, collections::BTreeSet, env, fs, path::Path};

thread_local! {
    /// `None` outside of a recording.
    static KEPT: RefCell<Option<Vec<Value>>> = const { RefCell::new(None) };
}

/// Adds a journal or an object to the recording, if there is one.
pub fn keep(stored: &impl Serialize) {
    KEPT.with_borrow_mut(|kept| {
        if let Some(kept) = kept {
            kept.push(serde_json::to_value(stored).unwrap());
        }
    });
}

/// Tells a story, and writes each of its steps into the folder of the release `GROUP0_RECORD`.
pub fn record(name: &str, story: impl FnOnce()) {
    KEPT.set(Some(Vec::new()));
    story();
    let (mut kept, mut steps) = (KEPT.take().unwrap(), BTreeSet::new());
    // A step differs from the others in more than times and counts.
    kept.retain(|stored| {
        let journal = stored.pointer("/status/journal").unwrap_or(stored);
        steps.insert(journal.to_string().replace(|it: char| it.is_ascii_digit() || it == '.', ""))
    });
    let commit = env::var("GROUP0_RECORD").expect("GROUP0_RECORD names the commit");
    let folder = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("tests/project/released")
        .join(commit)
        .join("simulated");
    fs::create_dir_all(&folder).unwrap();
    let file = fs::File::create(folder.join(format!("{name}.json.gz"))).unwrap();
    let mut packed = GzEncoder::new(file, Compression::best());
    serde_json::to_writer(&mut packed, &kept).unwrap();
    packed.finish().unwrap();
}
