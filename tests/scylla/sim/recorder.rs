//! Keeps the journals and objects that this release stores in a story, for the tests of all later releases.

use flate2::{Compression, write::GzEncoder};
use serde::Serialize;
use serde_json::Value;
use std::{cell::RefCell, collections::BTreeSet, env, fs, io::Write as _, path::Path};

pub const RELEASES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/project/released");

thread_local! {
    /// `None` outside of a recording.
    static KEPT: RefCell<Option<Vec<Value>>> = const { RefCell::new(None) };
}

/// Adds a journal or an object to the recording, if there is one.
pub fn keep(stored: &impl Serialize) {
    super::trace::line(|| format!("stored {}", serde_json::to_string(stored).unwrap()));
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
    kept.retain(|stored| {
        steps.insert(without_numbers(stored.pointer("/status/journal").unwrap_or(stored)))
    });
    write("simulated", name, &kept);
}

/// A step differs from the others in more than times and counts.
pub fn without_numbers(stored: &Value) -> String {
    stored.to_string().replace(|it: char| it.is_ascii_digit() || it == '.', "")
}

/// Writes the steps of a story into this folder of the release `GROUP0_RECORD`.
pub fn write(folder: &str, name: &str, steps: &[Value]) {
    let commit = env::var("GROUP0_RECORD").expect("GROUP0_RECORD names the commit");
    let folder = Path::new(RELEASES).join(commit).join(folder);
    fs::create_dir_all(&folder).unwrap();
    let file = fs::File::create(folder.join(format!("{name}.json.gz"))).unwrap();
    let mut packed = GzEncoder::new(file, Compression::best());
    packed.write_all(&serde_json::to_vec(steps).unwrap()).unwrap();
    packed.finish().unwrap();
}
