//! The table `system.group0_history`. It lists the applied commands of group 0 in the order of the
//! log. Each command is identified by its state id, the id of the schema state that it created.
//!
//! The last state id belongs to the most recently applied command. It need not be the largest id: a
//! command that only merges schema rows always takes effect, even after a command with a larger id.
//!
//! Each row has a number, which counts from the first row that the node has stored. The store has
//! three kinds of entries. Numbers are 8 bytes, big-endian:
//!
//! | key | value |
//! |---|---|
//! | the number of a row | the [`HistoryRow`] |
//! | the number of a row, and a zero byte | the [`Block`] that begins with this row |
//! | empty | the number of the oldest row, if the rows of the first block before it are removed |

mod block;

use super::{Command, HistoryRow, Mark};
use crate::{
    ids::{Micros, TimeUuid},
    store::{Persist, Table, Write},
};
use block::Block;
use std::{cmp::Reverse, collections::VecDeque, sync::Arc};

/// The maximum age of a history row in microseconds, relative to the timestamp of the row being
/// appended. Each append removes the rows at the start of the history that exceed this age.
const KEPT_MICROS: i64 = 7 * 24 * 3600 * 1_000_000;

/// The maximum number of rows in the history. If a new row exceeds the limit, the oldest row is
/// removed.
const ROWS_MAX: usize = 100_000;

/// The maximum size of a row in bytes, without compression. A row consists of an id and a
/// description. The description contains up to 1 KiB of the statement's text.
const ROW_BYTES_MAX: usize = 1_100;

/// The maximum size of the history in a snapshot, in bytes.
pub const BYTES_MAX: usize = ROWS_MAX * ROW_BYTES_MAX;

/// The history. Each read takes a clone, so clones share the rows.
#[derive(Clone, Debug, Default)]
pub struct History {
    /// The older rows.
    blocks: Arc<VecDeque<Arc<Block>>>,
    /// The number of removed rows at the beginning of the first block.
    skipped: usize,
    /// The rows after the blocks. After a migration from an older format, these are all rows.
    latest: imbl::Vector<Arc<HistoryRow>>,
    /// The number of the oldest row.
    first: u64,
    len: usize,
    /// The largest state id.
    newest: Option<TimeUuid>,
    /// The highest state id whose row may have been dropped to stay within [`ROWS_MAX`]. Up to this
    /// id, a missing row does not prove that the command had no effect. The field is set:
    /// - when this process drops rows;
    /// - when it installs a snapshot with so many rows that the sender may have dropped some.
    ///
    /// The field need not survive a restart: a process looks up only commands that it created.
    dropped: Option<TimeUuid>,
}

impl History {
    /// Reads the stored entries, which must be sorted by key. `None` if one is damaged.
    pub fn load<'a>(entries: impl Iterator<Item = (&'a [u8], &'a [u8])>) -> Option<Self> {
        let (mut history, mut oldest) = (Self::default(), 0);
        for (key, value) in entries {
            if key.is_empty() {
                oldest = u64::from_be_bytes(value.try_into().ok()?);
                continue;
            }
            let (number, suffix) = key.split_first_chunk()?;
            if history.len == 0 {
                history.first = u64::from_be_bytes(*number);
            }
            match suffix {
                [] => history.push(postcard::from_bytes(value).ok()?),
                [0] => {
                    let block: Block = postcard::from_bytes(value).ok()?;
                    history.len += block.states.len();
                    history.newest = history.newest.max(block.newest);
                    Arc::make_mut(&mut history.blocks).push_back(Arc::new(block));
                }
                _ => return None,
            }
        }
        while history.first < oldest {
            history.drop_oldest(&mut Persist::default())?;
        }
        Some(history)
    }

    /// The last state id.
    pub fn last(&self) -> Option<TimeUuid> {
        self.latest.back().map(|row| row.state).or_else(|| self.states().next_back())
    }

    /// The state ids of all rows, oldest first.
    pub fn states(&self) -> impl DoubleEndedIterator<Item = TimeUuid> {
        let older = self.each_block().flat_map(|(block, skipped)| &block.states[skipped..]);
        older.copied().chain(self.latest.iter().map(|row| row.state))
    }

    /// Copies of all rows, oldest first.
    pub fn unpack(&self) -> impl Iterator<Item = HistoryRow> {
        self.unpack_blocks(|_| true)
    }

    /// All rows, oldest first. The decompressed rows stay in memory as long as the history, so a
    /// node uses [`Self::unpack`].
    pub fn rows(&self) -> impl DoubleEndedIterator<Item = &HistoryRow> {
        let older = self.each_block().flat_map(|(block, skipped)| &block.rows()[skipped..]);
        older.chain(self.latest.iter().map(Arc::as_ref))
    }

    /// Up to `most` rows with the largest state ids below `below`, in descending order.
    pub fn page(&self, below: Option<TimeUuid>, most: usize) -> Vec<HistoryRow> {
        let is_below = |state: &TimeUuid| below.is_none_or(|below| *state < below);
        let mut states: Vec<_> = self.states().filter(is_below).map(Reverse).collect();
        let excluded = (most < states.len()).then(|| states.select_nth_unstable(most).1.0);
        let is_in_page = |state: &TimeUuid| is_below(state) && Some(*state) > excluded;
        let rows = self.unpack_blocks(|block| block.states.iter().any(is_in_page));
        let mut rows: Vec<_> = rows.filter(|row| is_in_page(&row.state)).collect();
        rows.sort_by_key(|row| Reverse(row.state));
        rows
    }

    /// An upper bound for the size of `most` rows without compression, in bytes.
    pub fn page_bytes(&self, most: usize) -> usize {
        let texts = self.blocks.iter().map(|block| block.text_bytes());
        let texts = texts.chain(self.latest.iter().map(|row| row.description.len()));
        let all = texts.sum::<usize>() + self.len * size_of::<HistoryRow>();
        all.min(most.saturating_mul(ROW_BYTES_MAX))
    }

    /// Whether that state was ever reached, as far back as the history goes.
    pub fn contains(&self, state: TimeUuid) -> bool {
        Some(state) <= self.newest && self.states_near(state).any(|other| other == state)
    }

    /// Whether `version`, the schema version of another member, is a state id that this node has
    /// not reached yet. Returns `false` if `version` is a schema digest instead of a state id.
    pub fn is_ahead(&self, version: uuid::Uuid) -> bool {
        version.get_version_num() == 1 && self.newest.is_some_and(|it| TimeUuid(version) > it)
    }

    /// Returns the state id with which a proposed command took effect, if it did. The id differs
    /// from the proposed id if the leader has rebased the command onto a newer schema.
    pub fn outcome_of(&self, proposed: TimeUuid) -> Option<TimeUuid> {
        self.states_near(proposed)
            .find(|state| Mark::of(*state) == Mark::of(proposed) && *state >= proposed)
    }

    /// Whether the history goes back far enough to contain the given state id. If the history is
    /// too short, it is unknown whether the command with this id was applied. The answer is correct
    /// only for commands that this process created.
    pub fn reaches_back_to(&self, state: TimeUuid) -> bool {
        let is_in_time = self.newest.is_none_or(|newest| state.micros() >= oldest_kept(newest));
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
        let (limit, first) = (oldest_kept(row.state), self.first);
        while self.states().next().is_some_and(|oldest| oldest.micros() < limit) {
            self.drop_oldest(persist);
        }
        while self.len >= ROWS_MAX {
            self.dropped = self.dropped.max(self.drop_oldest(persist));
        }
        if self.skipped > 0 && self.first != first {
            persist.writes.push(Write::Put(Table::History, vec![], row_key(self.first)));
        }
        // One block at a time, so that a long history from an older format delays no change much.
        if self.latest.len() >= block::ROWS {
            self.pack(persist);
        }
        let value = postcard::to_vec(&row).unwrap_or_default();
        persist.writes.push(Write::Put(Table::History, row_key(self.end()), value));
        self.push(row);
    }

    /// Replaces the history with that of a snapshot.
    pub fn restore(&mut self, persist: &mut Persist, rows: Vec<HistoryRow>) {
        persist.writes.push(Write::DeleteRange(Table::History, vec![], row_key(u64::MAX)));
        *self = Self { dropped: self.dropped, ..Self::default() };
        for row in rows {
            self.append(persist, row);
        }
        if self.len == ROWS_MAX {
            // The sender of the snapshot may have removed rows, and the snapshot does not say
            // which.
            self.dropped = self.dropped.max(self.newest);
        }
    }

    /// The number of the next row.
    const fn end(&self) -> u64 {
        self.first + self.len as u64
    }

    /// Each block, with the number of its removed rows.
    fn each_block(&self) -> impl DoubleEndedIterator<Item = (&Block, usize)> {
        let blocks = self.blocks.iter().enumerate();
        blocks.map(|(index, block)| (&**block, if index == 0 { self.skipped } else { 0 }))
    }

    /// The rows of the chosen blocks, and then the latest rows.
    fn unpack_blocks(
        &self,
        is_chosen: impl Fn(&Block) -> bool,
    ) -> impl Iterator<Item = HistoryRow> {
        let blocks = self.each_block().filter(move |(block, _)| is_chosen(block));
        let older = blocks.flat_map(|(block, skipped)| block.unpack().skip(skipped));
        older.chain(self.latest.iter().map(|row| HistoryRow::clone(row)))
    }

    /// The state ids, last row first, without the blocks whose ids are all below `state`.
    fn states_near(&self, state: TimeUuid) -> impl Iterator<Item = TimeUuid> {
        let blocks = self.each_block().filter(move |(block, _)| block.newest >= Some(state));
        let older = blocks.flat_map(|(block, skipped)| &block.states[skipped..]).copied();
        older.chain(self.latest.iter().map(|row| row.state)).rev()
    }

    fn push(&mut self, row: HistoryRow) {
        self.len += 1;
        self.newest = self.newest.max(Some(row.state));
        self.latest.push_back(Arc::new(row));
    }

    /// Replaces the oldest rows that are in no block with a block.
    fn pack(&mut self, persist: &mut Persist) {
        let from = self.end() - self.latest.len() as u64;
        let block = Block::pack(self.latest.slice(..block::ROWS).iter().map(Arc::as_ref));
        let value = postcard::to_vec(&block).unwrap_or_default();
        persist.writes.extend([
            Write::DeleteRange(Table::History, row_key(from), row_key(from + block::ROWS as u64)),
            Write::Put(Table::History, block_key(from), value),
        ]);
        Arc::make_mut(&mut self.blocks).push_back(Arc::new(block));
    }

    fn drop_oldest(&mut self, persist: &mut Persist) -> Option<TimeUuid> {
        let state = self.states().next()?;
        match self.blocks.front() {
            Some(block) if self.skipped + 1 < block.states.len() => self.skipped += 1,
            Some(_) => {
                let key = block_key(self.first - self.skipped as u64);
                persist.writes.push(Write::Delete(Table::History, key));
                Arc::make_mut(&mut self.blocks).pop_front();
                self.skipped = 0;
            }
            None => {
                persist.writes.push(Write::Delete(Table::History, row_key(self.first)));
                self.latest.pop_front();
            }
        }
        (self.first, self.len) = (self.first + 1, self.len - 1);
        Some(state)
    }
}

fn row_key(number: u64) -> Vec<u8> {
    number.to_be_bytes().to_vec()
}

fn block_key(number: u64) -> Vec<u8> {
    [&number.to_be_bytes()[..], &[0]].concat()
}

fn oldest_kept(newest: TimeUuid) -> Micros {
    Micros(newest.micros().0 - KEPT_MICROS)
}

#[cfg(test)]
mod tests;
