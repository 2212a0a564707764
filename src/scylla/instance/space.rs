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
