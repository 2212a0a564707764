//! Measures for how long the log of group 0 has not moved on one node.

use crate::scylla::facts::cluster::Vitals;
use k8s_openapi::jiff::Timestamp;
use std::time::{Duration, Instant};
use uuid::Uuid;

/// A log is at rest after this time without a change. A node stores its commit index before it
/// applies the entries.
const AT_REST_AFTER: Duration = Duration::from_secs(10);

/// How far one process has come in the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Position {
    /// The start of the process. A new one applies the stored entries anew.
    pub started: Option<Timestamp>,
    pub commit_index: Option<i64>,
    pub history: Option<Uuid>,
}

/// A position, and since when a node has shown it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Stillness {
    position: Position,
    since: Instant,
}

impl Stillness {
    /// `now` must be after the answers.
    pub(super) const fn of(vitals: &Vitals, now: Instant) -> Self {
        let Vitals { started, commit_index, history, .. } = *vitals;
        Self { position: Position { started, commit_index, history }, since: now }
    }

    pub(super) fn after(before: Option<Self>, position: Position, now: Instant) -> Self {
        before.filter(|before| before.position == position).unwrap_or(Self { position, since: now })
    }

    /// Whether a new connection would show a restart of the node.
    pub(super) const fn knows_process(&self) -> bool {
        self.position.started.is_some()
    }

    pub(super) fn is_at_rest(&self, now: Instant) -> bool {
        now.saturating_duration_since(self.since) >= AT_REST_AFTER
    }
}

#[test]
fn the_rest_counts_from_the_first_sample_of_the_same_process_and_position() {
    let began = Instant::now();
    let vitals = Vitals {
        started: Some(Timestamp::UNIX_EPOCH),
        commit_index: Some(7),
        history: Some(Uuid::nil()),
        ..Vitals::default()
    };
    let first = Stillness::of(&vitals, began);
    let is_at_rest = |position, waited| {
        Stillness::after(Some(first), position, began + waited).is_at_rest(began + waited)
    };

    let same = first.position;
    assert!(is_at_rest(same, AT_REST_AFTER));
    assert!(!is_at_rest(same, AT_REST_AFTER / 2));
    for other in [
        Position { started: Some(Timestamp::MAX), ..same },
        Position { commit_index: Some(8), ..same },
        Position { history: Some(Uuid::max()), ..same },
    ] {
        assert!(!is_at_rest(other, AT_REST_AFTER), "{other:?}");
    }
}
