//! What must hold for any bytes from a server or a file. The targets in `tests/project/fuzz` call these functions.

use crate::{
    client::cql::Connection,
    scylla::{
        settings::{self, values},
        state::State,
    },
    servers::journal::{record::Recorded, recovery::RecoveryJournal, roll::RollJournal},
};
use std::{io::Cursor, time::Duration};
use tokio::{io, runtime};

/// The keys that are edited: one of the file, and one of a map in it.
const KEYS: [&str; 2] = ["k", "m.k"];

/// The answer `READY` to the first request of a connection.
const READY: [u8; 9] = [0x84, 0, 0, 1, 2, 0, 0, 0, 0];

/// Reads these bytes as the answers of a server to a `SELECT`. Returns the number of its rows.
pub fn answers(bytes: &[u8]) -> Option<usize> {
    let server = io::join(Cursor::new([&READY, bytes].concat()), io::sink());

    runtime::Builder::new_current_thread().enable_time().build().ok()?.block_on(async {
        let opened = Connection::open(Box::new(server), None, Duration::from_secs(1)).await;
        Some(opened.ok()?.select("SELECT").await.ok()?.len())
    })
}

/// Sets and removes keys of this `scylla.yaml`.
///
/// # Panics
///
/// If an edit is not idempotent, or a rollback of it leaves another value.
pub fn scylla_yaml(bytes: &[u8]) {
    drop(settings::edited_bytes(bytes, "k", Some("v")));
    let Ok(text) = str::from_utf8(bytes) else { return };

    drop(settings::with_seed(&settings::with_seed(text, Some([10, 0, 0, 1].into())), None));
    drop(settings::seeds::without_lost(text, &["127.0.0.1".into()], &["10.0.0.1".into()]));
    drop(settings::peer_ports(text));

    let value_of = |text: &str, key| values::get(&values::keys(text).ok()?, key).cloned();
    for key in KEYS {
        let former = settings::written(text, key);

        for value in [Some("v"), None] {
            let Ok(changed) = settings::edited(text, key, value) else { continue };
            if let Ok(again) = settings::edited(&changed, key, value) {
                assert_eq!(again, changed);
            }
            if let Ok(restored) = settings::edited(&changed, key, former.as_deref()) {
                assert_eq!(value_of(&restored, key), value_of(text, key), "{restored}");
            }
        }
    }
}

/// Opens these bytes as each kind of journal.
///
/// # Panics
///
/// If a journal that opens changes whenever it is stored.
pub fn journal(bytes: &[u8]) {
    drop(reopened::<RollJournal>(bytes));

    if let Some(RecoveryJournal { recovery, state: Some(mut state), .. }) = reopened(bytes) {
        State::load(&state, &recovery).store(&mut state);
        let once = state.clone();
        State::load(&state, &recovery).store(&mut state);
        assert_eq!(state, once);
    }
}

fn reopened<T: Recorded>(bytes: &[u8]) -> Option<T> {
    let journal: T = serde_json::from_slice(bytes).ok()?;
    drop(journal.open_runs());

    let stored = serde_json::to_value(&journal).ok()?;
    let again = T::deserialize(&stored).and_then(serde_json::to_value);
    assert_eq!(again.map_err(|error| error.to_string()), Ok(stored));
    Some(journal)
}

#[test]
fn the_fuzzed_client_reaches_the_rows() {
    let one_row = b"\0\0\0\x02\0\0\0\x01\0\0\0\x01\0\x01k\0\x01t\0\x01v\0\x0d\0\0\0\x01\0\0\0\x01x";
    let header = [0x84, 0, 0, 2, 8, 0, 0, 0, one_row.len().try_into().unwrap()];

    assert_eq!(answers(&[&header[..], one_row].concat()), Some(1));
}
