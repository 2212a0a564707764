//! The use of a pod's data volume, as read before the snapshot of a new release. Sizes are in bytes.

use std::collections::BTreeMap;

/// The figures from which the room for a snapshot follows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Space {
    /// The size of the data, without snapshots.
    pub data: u64,
    /// The size of the commit log.
    pub commit_log: u64,
    /// The space that only each snapshot takes, by its name.
    pub snapshots: BTreeMap<String, u64>,
    /// The free space, if `system.load_per_node` shows it.
    pub free: Option<u64>,
    /// The capacity of each PVC of the pod, by its name.
    pub capacities: BTreeMap<String, u64>,
}

impl Space {
    /// Returns the free space of the data volume, which is this `pvc`. Without the server's own figure, it is the
    /// capacity of the PVC less the files that the server knows.
    pub fn free_bytes(&self, pvc: Option<&str>) -> Option<u64> {
        self.free.or_else(|| {
            let sizes = self.snapshots.values().copied().chain([self.data, self.commit_log]);
            Some(self.capacities.get(pvc?)?.saturating_sub(sizes.fold(0, u64::saturating_add)))
        })
    }
}

/// How long a snapshot stays. It takes no space at first, but keeps each file that compaction replaces.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SnapshotLife {
    /// It is deleted within hours, at the end of a copy, a recovery or the upgrade to a patch release.
    Short,
    /// It can stay for weeks, in which compaction writes all data anew.
    Long,
}

impl SnapshotLife {
    /// Returns the free bytes that a node needs for a snapshot of so much data. The quarter for a short life
    /// is a margin, and no guarantee: a major compaction replaces all files at once.
    pub const fn needed_space(self, data: u64) -> u64 {
        match self {
            Self::Short => data / 4,
            Self::Long => data,
        }
    }
}
