//! The table `system.group0_history`. It lists the applied commands of group 0 in the order of the
//! log. Each command is identified by its state id, the id of the schema state that it created.
//!
//! The last state id belongs to the most recently applied command. It need not be the largest id: a
//! command that only merges schema rows always takes effect, even after a command with a larger id.

use super::{Command, HistoryRow, Mark};
use crate::{
    ids::{Micros, TimeUuid},
    io::{Persist, Table, Write},
};
use std::collections::{BTreeMap, BTreeSet};

/// The maximum age of a history row in microseconds, relative to the timestamp of the row being
/// appended. Each append removes the rows at the start of the history that exceed this age.
const KEPT_MICROS: i64 = 7 * 24 * 3600 * 1_000_000;

/// The maximum number of rows in the history. If a new row exceeds the limit, the oldest row is
/// removed. A full history takes about 100 MiB in memory and in a snapshot, including the statement
/// text that each row stores.
const ROWS_MAX: usize = 100_000;

/// The maximum size of the history in a snapshot, in bytes. Each row consists of an id and a
/// description. The description contains up to 1 KiB of the statement's text.
pub const BYTES_MAX: usize = ROWS_MAX * 1_100;

/// The history.
#[derive(Clone, Debug, Default)]
pub struct History {
    rows: BTreeMap<u64, HistoryRow>,
    states: BTreeSet<TimeUuid>,
    /// The highest state id whose row may have been dropped to stay within [`ROWS_MAX`]. Up to this
    /// id, a missing row does not prove that the command had no effect. The field is set:
    /// - when this process drops rows;
    /// - when it installs a snapshot with so many rows that the sender may have dropped some.
    ///
    /// The field need not survive a restart: a process looks up only commands that it created.
    dropped: Option<TimeUuid>,
}

impl History {
    /// Reads the stored rows. `None` if one is damaged.
    pub fn load<'a>(rows: impl Iterator<Item = (&'a [u8], &'a [u8])>) -> Option<Self> {
        let mut history = Self::default();
        for (key, value) in rows {
            let row: HistoryRow = postcard::from_bytes(value).ok()?;
            history.states.insert(row.state);
            history.rows.insert(u64::from_be_bytes(key.try_into().ok()?), row);
        }
        Some(history)
    }

    /// The last state id.
    pub fn last(&self) -> Option<TimeUuid> {
        self.rows.values().next_back().map(|row| row.state)
    }

    /// All rows, oldest first.
    pub fn rows(&self) -> impl DoubleEndedIterator<Item = &HistoryRow> {
        self.rows.values()
    }

    /// Whether that state was ever reached, as far back as the history goes.
    pub fn contains(&self, state: TimeUuid) -> bool {
        self.states.contains(&state)
    }

    /// Whether `version`, the schema version of another member, is a state id that this node has
    /// not reached yet. Returns `false` if `version` is a schema digest instead of a state id.
    pub fn is_ahead(&self, version: uuid::Uuid) -> bool {
        version.get_version_num() == 1
            && self.states.last().is_some_and(|it| TimeUuid(version) > *it)
    }

    /// Returns the state id with which a proposed command took effect, if it did. The id differs
    /// from the proposed id if the leader has rebased the command onto a newer schema.
    pub fn outcome_of(&self, proposed: TimeUuid) -> Option<TimeUuid> {
        let mut later = self.states.range(proposed..).copied();
        later.rfind(|state| Mark::of(*state) == Mark::of(proposed))
    }

    /// Whether the history goes back far enough to contain the given state id. If the history is
    /// too short, it is unknown whether the command with this id was applied. The answer is correct
    /// only for commands that this process created.
    pub fn reaches_back_to(&self, state: TimeUuid) -> bool {
        let is_in_time =
            self.states.last().is_none_or(|newest| state.micros() >= oldest_kept(*newest));
        is_in_time && self.dropped.is_none_or(|dropped| state > dropped)
    }

    /// Whether the command would take effect if it were applied now. The command must not have been
    /// applied before. It must also be based on the last state id in the history, unless it only
    /// merges schema rows.
    pub fn admits(&self, command: &Command) -> bool {
        command.applies_to(self.last()) && !self.contains(command.state)
    }

    /// Appends a row to the history. Removes expired rows, and then the oldest rows as needed to
    /// stay within [`ROWS_MAX`]. The result depends only on the rows, so the history is the same on
    /// every member.
    pub fn append(&mut self, persist: &mut Persist, row: HistoryRow) {
        let limit = oldest_kept(row.state);
        while self.rows.first_key_value().is_some_and(|(_, oldest)| oldest.state.micros() < limit) {
            self.drop_oldest(persist);
        }
        while self.rows.len() >= ROWS_MAX {
            self.dropped = self.dropped.max(self.drop_oldest(persist));
        }
        let key = self.rows.keys().next_back().map_or(0, |last| last + 1);
        let value = postcard::to_allocvec(&row).unwrap_or_default();
        persist.writes.push(Write::Put(Table::History, key.to_be_bytes().to_vec(), value));
        self.states.insert(row.state);
        self.rows.insert(key, row);
    }

    fn drop_oldest(&mut self, persist: &mut Persist) -> Option<TimeUuid> {
        let (key, HistoryRow { state, .. }) = self.rows.pop_first()?;
        self.states.remove(&state);
        persist.writes.push(Write::Delete(Table::History, key.to_be_bytes().to_vec()));
        Some(state)
    }

    /// Replaces the history with that of a snapshot.
    pub fn restore(&mut self, persist: &mut Persist, rows: Vec<HistoryRow>) {
        let (from, to) = (0_u64.to_be_bytes().to_vec(), u64::MAX.to_be_bytes().to_vec());
        persist.writes.push(Write::DeleteRange(Table::History, from, to));
        *self = Self { dropped: self.dropped, ..Self::default() };
        for row in rows {
            self.append(persist, row);
        }
        if self.rows.len() == ROWS_MAX {
            // The sender of the snapshot may have removed rows, and the snapshot does not say
            // which.
            self.dropped = self.dropped.max(self.states.last().copied());
        }
    }
}

fn oldest_kept(newest: TimeUuid) -> Micros {
    Micros(newest.micros().0 - KEPT_MICROS)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{group0::PreviousState, ids::HostId, schema::Rows};

    fn state(number: i64) -> TimeUuid {
        TimeUuid::new(Micros(number), 0)
    }

    fn command(previous: Option<PreviousState>, id: TimeUuid) -> Command {
        Command {
            rows: Rows::default(),
            previous,
            state: id,
            creator: HostId::of(1),
            description: String::new(),
        }
    }

    fn row(number: i64) -> HistoryRow {
        HistoryRow { state: state(number), description: String::new() }
    }

    #[test]
    fn a_command_based_on_an_outdated_state_is_skipped_but_a_merge_is_not() {
        let mut history = History::default();
        assert!(history.admits(&command(Some(PreviousState(None)), state(1))));
        history.append(&mut Persist::default(), row(1));
        assert!(!history.admits(&command(Some(PreviousState(None)), state(2))));
        assert!(history.admits(&command(Some(PreviousState(Some(state(1)))), state(2))));
        assert!(history.admits(&command(None, state(2))));
        assert!(!history.admits(&command(None, state(1))), "applied before");
    }

    #[test]
    fn the_last_state_is_the_last_applied_one_not_the_largest() {
        let mut history = History::default();
        history.append(&mut Persist::default(), row(5));
        history.append(&mut Persist::default(), row(3));
        assert_eq!(history.last(), Some(state(3)));
    }

    #[test]
    fn rows_older_than_a_week_are_dropped_by_the_next_append() {
        let mut history = History::default();
        history.append(&mut Persist::default(), row(1));
        assert!(history.reaches_back_to(state(1)));
        history.append(&mut Persist::default(), row(KEPT_MICROS + 2));
        assert_eq!(history.rows().count(), 1);
        assert!(
            history.reaches_back_to(state(2)) && !history.reaches_back_to(state(1)),
            "whether it was ever reached is unknown"
        );
    }
    /// A history with rows at these microseconds, all within one week.
    fn with(numbers: impl IntoIterator<Item = i64>) -> History {
        let mut history = History::default();
        numbers.into_iter().for_each(|number| history.append(&mut Persist::default(), row(number)));
        history
    }

    fn full() -> std::ops::RangeInclusive<i64> {
        1..=i64::try_from(ROWS_MAX).unwrap()
    }

    #[test]
    fn beyond_the_limit_the_oldest_rows_are_dropped_and_unknown() {
        let mut history = with(full());
        assert!(history.contains(state(1)) && history.reaches_back_to(state(1)));
        let mut persist = Persist::default();
        history.append(&mut persist, row(full().end() + 1));
        assert_eq!(history.rows().count(), ROWS_MAX);
        assert_eq!(persist.writes[0], Write::Delete(Table::History, 0_u64.to_be_bytes().to_vec()));
        assert!(!history.contains(state(1)) && !history.reaches_back_to(state(1)));
        assert!(history.contains(state(2)) && history.reaches_back_to(state(2)));
    }

    /// The log is not ordered by id, so a row in the history may have a smaller id than a removed
    /// row.
    #[test]
    fn a_dropped_state_is_unknown_although_an_older_one_is_kept() {
        let history = with([500, 3].into_iter().chain(1_000..999 + full().end()));
        assert!(!history.contains(state(500)) && history.contains(state(3)));
        assert!(!history.reaches_back_to(state(500)) && history.reaches_back_to(state(501)));
    }

    #[test]
    fn a_state_missing_from_a_full_snapshot_is_unknown() {
        let (rows, mut history) = (with(full()), with([]));
        history.restore(&mut Persist::default(), rows.rows().skip(1).cloned().collect());
        assert!(history.reaches_back_to(state(1)));
        history.restore(&mut Persist::default(), rows.rows().cloned().collect());
        assert!(
            !history.reaches_back_to(state(1)) && history.reaches_back_to(state(full().end() + 1))
        );
    }
}
