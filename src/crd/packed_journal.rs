//! Keeps the journal out of the way of people: the API server gets it as one value, which
//! `kubectl describe` prints in one line.
//!
//! Objects of releases up to 0.6, and the journals of commands, have the journal's fields themselves.

use crate::stored::journal::Journal;
use serde::{Deserialize as _, Deserializer, de::Error as _};
use serde_json::{Value, json};

const PACKED: &str = "packed";
/// An admission policy of the chart reads this field, so it also stays beside the packed value.
const ROLLOUT_DEFAULT: &str = "rolloutDefault";

/// Packs the journal of a `Group0Upgrade` that is about to be written.
pub(crate) fn pack(object: &mut Value) {
    let Some(journal) = object.pointer_mut("/status/journal") else { return };

    // An earlier release expects a number as the epoch. So it reports the object as unreadable, and
    // does not take the journal for an empty one.
    let mut packed = json!({PACKED: journal.to_string(), "epoch": "see packed"});
    if let Some(default) = journal.get(ROLLOUT_DEFAULT) {
        packed[ROLLOUT_DEFAULT] = default.clone();
    }
    *journal = packed;
}

pub(super) fn read<'de, D: Deserializer<'de>>(input: D) -> Result<Option<Box<Journal>>, D::Error> {
    let stored = Value::deserialize(input)?;

    let journal = match stored.get(PACKED).and_then(Value::as_str) {
        Some(text) => serde_json::from_str(text),
        None => serde_json::from_value(stored),
    };
    journal.map_err(D::Error::custom)
}

#[test]
fn a_journal_is_the_same_whether_it_is_packed_or_not() {
    let journal = Journal::begin("run".into(), k8s_openapi::jiff::Timestamp::UNIX_EPOCH);
    let mut object = json!({"status": {"journal": journal}});
    let unpacked = read(&object["status"]["journal"]).unwrap();

    pack(&mut object);
    assert!(object["status"]["journal"][PACKED].is_string());
    assert_eq!(read(&object["status"]["journal"]).unwrap(), unpacked);
    assert_eq!(unpacked.as_deref(), Some(&journal));
    assert!(Journal::deserialize(&object["status"]["journal"]).is_err());
}
