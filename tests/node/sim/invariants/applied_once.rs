//! Checks that every node applies each command of group 0 only once, and that all nodes apply the
//! commands in the same order. The command history of a slower node must therefore be a prefix of
//! the history of a faster node.

use super::{Invariant, Turn, Verdict};
use crate::events::Events;
use group0_core::{
    ids::{GroupId, HostId},
    store::{Table, Write},
};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub struct AppliedOnce {
    /// The history of each group. If lost hosts return, the former group may continue beside the
    /// new one.
    histories: BTreeMap<Option<GroupId>, History>,
    lengths: BTreeMap<HostId, usize>,
}

/// The rows of a history, in their order and as a set.
#[derive(Default)]
struct History {
    rows: Vec<Vec<u8>>,
    known: BTreeSet<Vec<u8>>,
}

/// The description of the rows that an early finish adds to the history.
pub const MISSING_ROWS: &str = "schema rows that were missing from group 0";

impl AppliedOnce {
    fn append(
        &mut self,
        group: Option<GroupId>,
        host: HostId,
        at: usize,
        row: &[u8],
        events: &mut Events,
    ) -> Verdict {
        let length = self.lengths.entry(host).or_default();
        if at != *length {
            return Err(format!("its history has {length} rows, and row {at} follows"));
        }
        *length += 1;
        let history = self.histories.entry(group).or_default();
        match history.rows.get(at) {
            Some(known) if known == row => Ok(()),
            Some(_) => Err(format!("row {at} of its history is not that of another node")),
            None if history.known.insert(row.to_vec()) => {
                let was_missing = String::from_utf8_lossy(row).contains(MISSING_ROWS);
                events.count(if was_missing {
                    "rows missing from group 0 merged"
                } else {
                    "schema change through group 0"
                });
                history.rows.push(row.to_vec());
                Ok(())
            }
            None => Err(format!("row {at} of its history was applied before")),
        }
    }
}

impl Invariant for AppliedOnce {
    fn name(&self) -> &'static str {
        "applied once, in one order"
    }

    fn on_turn(&mut self, turn: &Turn, events: &mut Events) -> Verdict {
        let group = turn.group.as_ref().map(|group| group.id);
        for write in &turn.persist.writes {
            match write {
                // Each row is first stored by itself. Other keys belong to blocks of such rows.
                Write::Put(Table::History, key, row) => {
                    let Ok(key) = key.as_slice().try_into() else { continue };
                    let at = usize::try_from(u64::from_be_bytes(key)).unwrap_or(usize::MAX);
                    self.append(group, turn.host, at, row, events)?;
                }
                Write::DeleteRange(Table::History, from, _) if from.is_empty() => {
                    self.lengths.insert(turn.host, 0);
                }
                _ => {}
            }
        }
        Ok(())
    }
}
