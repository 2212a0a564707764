//! The state that a host publishes about itself to all other hosts.

use crate::ids::{Generation, GroupId, HostId, Incarnation};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeSet, fmt, net::SocketAddr};
use uuid::Uuid;

/// The facts that a host publishes about itself. Only the host itself changes its endpoint, and all
/// other hosts pass it on. If two copies of an endpoint differ, the copy with the higher generation
/// wins. If the generations are equal, the copy with the higher `version` wins.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Endpoint {
    /// The host that publishes this endpoint.
    pub host: HostId,
    /// The generation of the host's process.
    pub generation: Generation,
    /// Grows with each change within a generation.
    pub version: u64,
    /// The status of the host in the ring.
    pub status: RingStatus,
    /// The address at which peers reach the host.
    pub address: SocketAddr,
    /// The address at which CQL clients reach the host.
    pub rpc_address: SocketAddr,
    /// `data_center`
    pub data_center: String,
    /// `rack`
    pub rack: String,
    /// The release of the host's program.
    pub release: String,
    /// The tokens of the host, in ascending order.
    pub tokens: BTreeSet<i64>,
    /// The cluster features that the host advertises.
    pub features: BTreeSet<String>,
    /// The schema version of the host.
    pub schema_version: Uuid,
    /// The group that the host takes part in. Absent until the applied configuration contains it.
    pub group: Option<GroupId>,
    /// The number of the group in which the host is or was. The number grows with each recovery.
    pub incarnation: Incarnation,
    /// Whether the host has completed the upgrade (its state is `use_post_raft_procedures`).
    pub is_final: bool,
}

/// The status of a host in the ring.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum RingStatus {
    /// Not in the ring, and without join approval.
    Waiting,
    /// Approved to join, and a known member of the cluster.
    Joining,
    /// In the ring.
    Normal,
    /// Leaving the ring.
    Leaving,
    /// Permanently out of the ring.
    Left,
    /// In the ring, but its process has ended in an orderly way.
    Shutdown,
}

impl RingStatus {
    /// Whether the host counts as a member of the cluster.
    pub const fn is_member(self) -> bool {
        matches!(self, Self::Joining | Self::Normal | Self::Leaving | Self::Shutdown)
    }

    /// Returns the status that a host reports when its process ends, given its current status. A
    /// host in the ring reports `Shutdown`. A host outside the ring keeps its status, because
    /// `Shutdown` would mean that the host is in the ring.
    pub const fn at_shutdown(self) -> Self {
        match self {
            Self::Waiting | Self::Joining | Self::Left => self,
            Self::Normal | Self::Leaving | Self::Shutdown => Self::Shutdown,
        }
    }
}

impl fmt::Display for RingStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Waiting => "WAITING",
            Self::Joining => "JOINING",
            Self::Normal => "NORMAL",
            Self::Leaving => "LEAVING",
            Self::Left => "LEFT",
            Self::Shutdown => "SHUTDOWN",
        })
    }
}
