//! The space on a node's disk, from `system.load_per_node`. Sizes are in bytes.

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Disk {
    /// The size of the node's tablets. ScyllaDB does not count other tables here.
    pub tablets: u64,
    /// The space until `critical_disk_utilization_level`, from which on the node refuses writes.
    pub room: u64,
}

impl Disk {
    /// The default of `critical_disk_utilization_level`.
    pub const CRITICAL: f64 = 0.98;

    /// `effective` is the size of the tablets together with the free space.
    #[expect(
        clippy::cast_precision_loss,
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "some bytes do not matter"
    )]
    pub fn new(capacity: u64, effective: u64, tablets: u64, critical: f64) -> Self {
        let reserve = (capacity as f64 * (1.0 - critical)) as u64;
        Self { tablets, room: effective.saturating_sub(tablets).saturating_sub(reserve) }
    }

    pub const fn is_full(self) -> bool {
        self.room == 0
    }
}

/// The data of a node and the free space beside it, as its machine reports them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Volume {
    pub data: u64,
    pub free: u64,
}
