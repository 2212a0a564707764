//! The safety snapshots of a recovery, and the rows that need them.

use super::RecoveryState;
use crate::stored::journal::{Mark, snapshot_name};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// Together about 200 kB, of the 1,500 that an object may have.
const MARKS_MAX: usize = 2_500;

/// Returns the tag of the snapshots before the recovery of this group. A server knows it with the
/// prefix `group0-`.
pub(crate) fn snapshot_tag(former_group: Uuid) -> String {
    format!("before-recovery-{:08x}", former_group.as_fields().0)
}

/// The same before the replacement of these hosts. Their group stays, so its id would name the
/// snapshot of an earlier replacement.
pub(crate) fn minority_tag(lost: impl Iterator<Item = Uuid>) -> String {
    let start = lost.fold(0, |all, host| all ^ host.as_u128());
    let [first, second, third, fourth] = [0, 32, 64, 96].map(|bits| (start >> bits) & 0xFFFF_FFFF);

    format!("before-replacement-{:08x}", first ^ second ^ third ^ fourth)
}

/// Returns the name that the snapshot of a table gets once it is loaded.
pub(crate) fn loaded_name(snapshot: &str) -> String {
    format!("{snapshot}-loaded")
}

/// The tables that get rows back from one snapshot.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct SnapshotLoad {
    /// The tag in the marks of these tables.
    pub tag: String,
    /// The name by which a server knows the snapshot.
    pub snapshot: String,
    pub tables: Vec<String>,
    /// The survivors that have taken the snapshot.
    pub nodes: Vec<String>,
    pub is_done: bool,
}

impl RecoveryState {
    /// The replacement of a minority keeps its tag when a further host is lost.
    pub fn snapshot_tag(&self) -> String {
        if !self.keeps_group() {
            return snapshot_tag(self.group.0);
        }

        let taken = self.snapshots().into_keys().next();
        taken.unwrap_or_else(|| minority_tag(self.lost.iter().map(|host| host.0)))
    }

    /// Returns the nodes that have each snapshot, by its tag. The loss of a new group 0 adds a tag.
    pub fn snapshots(&self) -> BTreeMap<String, Vec<&str>> {
        let of_former_release = self.new_release.map(|target| format!("before-{target}"));
        let mut nodes = BTreeMap::<_, Vec<_>>::new();

        for mark in &self.marks {
            if let Mark::Snapshot { tag, node } = mark
                && let Some(tag) = tag.as_ref().or(of_former_release.as_ref())
            {
                nodes.entry(tag.clone()).or_default().push(node.as_str());
            }
        }

        nodes
    }

    pub fn has_snapshot(&self, node: &str) -> bool {
        let tags = [Some(self.snapshot_tag()), None];
        tags.into_iter().any(|tag| self.has(&Mark::Snapshot { tag, node: node.into() }))
    }

    /// Records that the survivors lose rows of this table, which they had at their snapshot.
    pub fn note_dropped(&mut self, table: String) {
        let tag = self.snapshot_tag();
        let mark = Mark::Dropped { tag: tag.clone(), table };
        if self.has(&mark) {
            return;
        }

        if self.marks.len() < MARKS_MAX {
            self.marks.remove(&Mark::Loaded { tag });
            self.note(mark);
        } else {
            self.note_gap("Further tables have lost rows that a survivor had. Compare all tables.");
        }
    }

    fn truncated_tables(&self) -> impl Iterator<Item = &str> {
        self.marks().filter_map(|mark| {
            if let Mark::Truncated { table } = mark { Some(&**table) } else { None }
        })
    }

    /// Returns the load of each snapshot that has rows which ScyllaDB has dropped.
    pub fn loads(&self) -> Vec<SnapshotLoad> {
        let snapshots = self.snapshots();
        let fates = self.led.iter().flat_map(|led| led.fates.values());
        let lost_nodes: BTreeSet<_> = fates.map(|fate| fate.node.as_str()).collect();
        let mut loads = Vec::new();

        for (tag, tables) in self.dropped_tables() {
            // A former release has given its snapshots another tag.
            let taken = snapshots.get_key_value(tag).or(snapshots.first_key_value());
            let nodes = taken.into_iter().flat_map(|(_, nodes)| nodes);

            loads.push(SnapshotLoad {
                tag: tag.into(),
                snapshot: snapshot_name(taken.map_or(tag, |(taken, _)| taken)),
                tables: tables.into_iter().map(Into::into).collect(),
                nodes: nodes
                    .filter(|node| !lost_nodes.contains(*node))
                    .map(|node| (*node).into())
                    .collect(),
                is_done: self.has(&Mark::Loaded { tag: tag.into() }),
            });
        }

        loads
    }

    pub fn load_of(&self, tag: &str) -> Option<SnapshotLoad> {
        self.loads().into_iter().find(|load| load.tag == tag)
    }

    pub(super) fn unloaded_tables(&self) -> Vec<String> {
        self.loads().into_iter().filter(|load| !load.is_done).flat_map(|load| load.tables).collect()
    }

    /// Returns the tables that have lost a last surviving replica, by the tag of their snapshot.
    fn dropped_tables(&self) -> BTreeMap<&str, Vec<&str>> {
        let truncated: BTreeSet<_> = self.truncated_tables().collect();
        let mut tables = BTreeMap::<_, Vec<_>>::new();

        for mark in &self.marks {
            if let Mark::Dropped { tag, table } = mark
                && !truncated.contains(table.as_str())
            {
                tables.entry(tag.as_str()).or_default().push(table.as_str());
            }
        }

        tables
    }
}
