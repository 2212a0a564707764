//! Reads the data that a recovery must not lose. For each survivor, this data consists of its
//! schema rows and of the committed log entries that it has not applied yet. The data is read from
//! the survivors' disks, so it does not matter which nodes are running.

use group0_core::{
    group0::{Command, History, HistoryRow},
    ids::GroupId,
    raft::{Entry, EntryKind, Stored},
    schema::{Cells, RowKey, Rows, Schema},
    store::{Image, Persist, Table},
};
use std::collections::BTreeSet;

/// The name of an event that the simulator counts. The event means that a survivor has a committed
/// entry in its log, but only lost hosts knew that the entry is committed.
pub const COMMIT_KNOWN_TO_LOST: &str =
    "a survivor has an entry that only lost nodes knew to be committed";

/// The data on one disk.
pub struct DiskData {
    schema: Schema,
    history: History,
    groups: Vec<(GroupId, Stored)>,
}

/// The data that no recovery may lose, because at each loss so far some survivor had it.
#[derive(Default)]
pub struct SurvivorData {
    rows: Option<Rows>,
    /// Whether the lost hosts had committed data that no survivor had.
    pub commits_were_lost: bool,
}

impl DiskData {
    /// Reads the data from the content of a disk.
    pub fn read(image: &Image) -> Result<Self, String> {
        let of = |wanted: Table| {
            let rows = image.iter().filter(move |(table, ..)| *table == wanted);
            rows.map(|(_, key, value)| (key.as_slice(), value.as_slice()))
        };
        let ids: BTreeSet<[u8; 16]> =
            of(Table::RaftState).filter_map(|(key, _)| key.first_chunk::<16>()).copied().collect();
        let mut groups = Vec::new();
        for id in ids {
            let id = GroupId(uuid::Uuid::from_bytes(id));
            groups.extend(
                Stored::load(id, image)
                    .map_err(|error| error.to_string())?
                    .map(|stored| (id, stored)),
            );
        }
        Ok(Self {
            schema: Schema::load(of(Table::Schema)).map_err(|error| error.to_string())?,
            history: History::load(of(Table::History))
                .ok_or("a row of the history cannot be read")?,
            groups,
        })
    }

    /// Whether this disk shows that the entry is committed in this group.
    fn shows_committed(&self, group: GroupId, entry: &Entry) -> bool {
        let mut groups = self
            .groups
            .iter()
            .filter(|(id, stored)| *id == group && entry.index <= stored.hard.commit);
        groups.any(|(_, stored)| {
            stored
                .entries
                .iter()
                .any(|other| (other.index, other.term) == (entry.index, entry.term))
        })
    }

    /// Returns the schema rows on this disk, together with the changes in its logs that the node
    /// has not applied yet. In each log, stops at the first entry for which `counts` returns false.
    fn rows(&self, counts: impl Fn(GroupId, &Entry) -> bool) -> Rows {
        let (mut schema, mut history) = (self.schema.clone(), self.history.clone());
        for (group, stored) in &self.groups {
            let entries = stored.entries.iter().filter(|entry| entry.index > stored.applied);
            let entries = entries
                .take_while(|entry| counts(*group, entry))
                .filter(|entry| entry.kind == EntryKind::Normal);
            for command in entries.filter_map(|entry| Command::read(&entry.data)) {
                if history.admits(&command) {
                    let _ = schema.merge(&command.rows);
                    let row = HistoryRow { state: command.state, description: command.description };
                    history.append(&mut Persist::default(), row);
                }
            }
        }
        schema.rows().clone()
    }

    /// The term and the index of the last entry in the log of each group.
    fn ends(&self) -> Vec<(GroupId, u64, u64)> {
        let end = |stored: &Stored| {
            let last = stored.entries.last().map(|entry| (entry.term, entry.index));
            last.unwrap_or((stored.snapshot.term, stored.snapshot.index))
        };
        let ends = self.groups.iter().map(|(id, stored)| (*id, end(stored)));
        ends.map(|(id, (term, index))| (id, term, index)).collect()
    }
}

/// Whether two of these disks have logs of the same group that end at different positions.
pub fn log_ends_differ(survivors: &[DiskData]) -> bool {
    let ends: BTreeSet<_> = survivors.iter().flat_map(DiskData::ends).collect();
    let groups: BTreeSet<_> = ends.iter().map(|(group, ..)| group).collect();
    ends.len() > groups.len()
}

fn merged(parts: impl Iterator<Item = Rows>) -> Rows {
    let mut all = Schema::default();
    parts.for_each(|rows| drop(all.merge(&rows)));
    all.rows().clone()
}

/// The rows without the cells and deletions that `others` has.
fn without(rows: &Rows, others: &Rows) -> Rows {
    let own = |key: &RowKey, column: &str| {
        others.cells.get(key).is_none_or(|others| others.get(column).is_none())
    };
    let cells = rows.cells.iter().map(|(key, cells)| {
        let cells = cells.iter().filter(|(column, _)| own(key, column)).collect::<Cells>();
        (key.clone(), cells)
    });
    let deletions = rows.deletions.iter().filter(|(key, _)| !others.deletions.contains_key(*key));
    Rows {
        cells: cells.filter(|(_, cells)| !cells.is_empty()).collect(),
        deletions: deletions.map(|(key, at)| (key.clone(), *at)).collect(),
    }
}

impl SurvivorData {
    /// Records a loss of nodes, and computes which data the survivors must keep. `lost` and
    /// `survivors` are the disks of the two sets of nodes. Returns whether a survivor has a
    /// committed log entry that only lost hosts knew to be committed.
    pub fn lose(&mut self, lost: &[DiskData], survivors: &[DiskData]) -> bool {
        let is_known =
            |group, entry: &Entry| survivors.iter().any(|disk| disk.shows_committed(group, entry));
        let is_committed = |group, entry: &Entry| {
            is_known(group, entry) || lost.iter().any(|disk| disk.shows_committed(group, entry))
        };
        let committed = |disk: &DiskData| disk.rows(is_committed);
        let everything = merged(survivors.iter().map(|disk| disk.rows(|_, _| true)));
        let former = self.rows.take().unwrap_or_default();
        let still = without(&former, &former.rows_missing_from(&everything));
        let rows = merged(survivors.iter().map(committed).chain([still]));
        let before = merged(lost.iter().map(committed).chain([former]));
        self.commits_were_lost |= !before.rows_missing_from(&rows).is_empty();
        self.rows = Some(rows);
        survivors
            .iter()
            .any(|disk| !committed(disk).rows_missing_from(&disk.rows(is_known)).is_empty())
    }

    /// The part of the kept data that is missing in `rows`. `None` if no node was ever lost.
    ///
    /// Nodes purge old deletions. So deletions are missing only if something deleted is back.
    pub fn missing_in(&self, rows: &Rows) -> Option<Rows> {
        let mut missing = self.rows.as_ref()?.rows_missing_from(rows);

        let deletions = Rows { deletions: missing.deletions.clone(), ..Rows::default() };
        if merged([rows.clone(), deletions].into_iter()).cells == rows.cells {
            missing.deletions.clear();
        }
        Some(missing)
    }
}
