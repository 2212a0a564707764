//! Tests the history against a plain list of rows, and its limits.

use super::*;
use crate::{group0::PreviousState, ids::HostId, schema::Rows};
use proptest::prelude::*;
use std::collections::BTreeMap;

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
    history.append(&mut Persist::default(), row(full().end() + 1));
    assert_eq!(history.rows().count(), ROWS_MAX);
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
    assert!(!history.reaches_back_to(state(1)) && history.reaches_back_to(state(full().end() + 1)));
}

/// The table of the history in a store.
#[derive(Default)]
struct Store(BTreeMap<Vec<u8>, Vec<u8>>);

impl Store {
    /// The rows as formats 1 and 2 store them, numbered from `first`.
    fn without_blocks(first: u64, rows: &[HistoryRow]) -> Self {
        let values = rows.iter().map(|row| postcard::to_vec(row).unwrap());
        Self((first..).map(|number| number.to_be_bytes().to_vec()).zip(values).collect())
    }

    fn change(&mut self, change: impl FnOnce(&mut Persist)) {
        let mut persist = Persist::default();
        change(&mut persist);
        for write in persist.writes {
            match write {
                Write::Put(_, key, value) => drop(self.0.insert(key, value)),
                Write::Delete(_, key) => assert!(self.0.remove(&key).is_some()),
                Write::DeleteRange(_, from, to) => {
                    self.0.extract_if(from..to, |_, _| true).for_each(drop);
                }
            }
        }
    }

    fn load(&self) -> History {
        History::load(self.0.iter().map(|(key, value)| (&key[..], &value[..]))).unwrap()
    }

    fn bytes(&self) -> usize {
        self.0.iter().map(|(key, value)| key.len() + value.len()).sum()
    }
}

/// A row whose id is unique if `number` is.
fn described(micros: i64, number: u64) -> HistoryRow {
    let description =
        format!("CQL DDL statement: \"CREATE TABLE ks.t{number} (k int PRIMARY KEY, v text)\"");
    HistoryRow { state: TimeUuid::new(Micros(micros), number), description }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(40))]

    /// Each burst follows a pause of up to eight days. The ids within a burst are out of order.
    #[test]
    fn blocks_and_restarts_change_nothing_about_a_list_of_rows(
        stored in 0..600_u64,
        bursts in prop::collection::vec((0..KEPT_MICROS / 7 * 8, 1..400_u64, 0..3), 1..8),
        most in 0..700_usize,
    ) {
        let mut list: Vec<_> = (0..stored).map(|number| described(9, number)).collect();
        let mut store = Store::without_blocks(77, &list);
        let (mut history, mut now, mut numbers) = (store.load(), 9, stored..);
        for (pause, count, then) in bursts {
            now += pause;
            for number in numbers.by_ref().take(usize::try_from(count).unwrap()) {
                let row = described(now + (number * 7 % 5).cast_signed(), number);
                let expired = list.iter().take_while(|it| it.state.micros() < oldest_kept(row.state));
                list.drain(..expired.count());
                list.push(row.clone());
                store.change(|persist| history.append(persist, row));
            }
            match then {
                0 => history = store.load(),
                1 => store.change(|persist| history.restore(persist, list.clone())),
                _ => {}
            }
            prop_assert_eq!(&history.unpack().collect::<Vec<_>>(), &list);
            prop_assert!(store.load().rows().eq(&list));
            prop_assert_eq!(history.last(), list.last().map(|row| row.state));
            for row in list.iter().step_by(37) {
                prop_assert!(history.contains(row.state));
                let proposed = Mark::of(row.state).state_at(Micros(1));
                prop_assert_eq!(history.outcome_of(proposed), Some(row.state));
            }
            let mut sorted = list.clone();
            sorted.sort_by_key(|row| Reverse(row.state));
            let (before, after) = sorted.split_at(sorted.len() / 3);
            let page = history.page(before.last().map(|row| row.state), most);
            prop_assert!(page.iter().eq(after.iter().take(most)));
        }
    }
}

#[test]
fn a_full_history_takes_less_than_30_bytes_a_row_and_survives_a_restart() {
    let (mut store, mut history) = (Store::default(), History::default());
    for number in 0..ROWS_MAX as u64 + 1_000 {
        store.change(|persist| history.append(persist, described(number.cast_signed(), number)));
    }
    assert!(store.bytes() < 30 * ROWS_MAX, "{} bytes", store.bytes());
    assert_eq!(history.unpack().next(), Some(described(1_000, 1_000)));
    assert!(store.load().unpack().eq(history.unpack()));
}

#[test]
fn a_clone_of_a_migrated_history_copies_no_row() {
    let rows: Vec<_> = (0..5_000).map(|number| described(9, number)).collect();
    let history = Store::without_blocks(0, &rows).load();
    let clone = history.clone();
    assert!(clone.rows().eq(&rows));
    assert!(history.rows().zip(clone.rows()).all(|(ours, theirs)| std::ptr::eq(ours, theirs)));
}
