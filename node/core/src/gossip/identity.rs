//! The identity of a member in the failure detector.

use crate::ids::{Generation, HostId};
use serde::{Deserialize, Serialize};
use std::net::SocketAddr;

/// The identity of a host's process in failure detection. It changes when the process restarts, and
/// when a live host learns that others have declared it down. The library `foca` keys its member
/// list by the host id, so a host has a single entry even if its IP address changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Identity {
    /// The host.
    pub host: HostId,
    /// The generation of the host's process. It is persisted, and grows with each start.
    pub generation: Generation,
    /// How often this process was wrongly declared down. Kept apart from `generation`,
    /// which a restart raises.
    pub renewals: u32,
    /// The address of the host's process.
    pub address: SocketAddr,
}

impl Identity {
    /// Returns an identity that counts as newer than every other identity of the host. Once this
    /// identity is declared down, no later report can mark the host as alive.
    pub const fn tombstone(host: HostId, address: SocketAddr) -> Self {
        Self { host, generation: Generation(u64::MAX), renewals: u32::MAX, address }
    }
}

impl foca::Identity for Identity {
    type Addr = HostId;

    /// `foca` must not renew an identity itself: [`super::detector::Detector`] does, at a limited
    /// rate.
    fn renew(&self) -> Option<Self> {
        None
    }

    fn addr(&self) -> HostId {
        self.host
    }

    fn win_addr_conflict(&self, other: &Self) -> bool {
        (self.generation, self.renewals, self.address)
            > (other.generation, other.renewals, other.address)
    }
}
