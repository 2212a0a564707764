//! The numbers by which `raft-rs` identifies hosts.

use crate::ids::HostId;
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};

/// The maximum number of hosts in the map of Raft ids: ten times the maximum number of members. The
/// map also holds non-members, so that this node can answer their messages. When the map exceeds
/// this limit, the non-members are dropped.
const MAX_NAMES: usize = 1_000;

/// The Raft id of a host: the first eight bytes of its digest. Never 0, which means "nobody" in
/// `raft-rs`.
pub fn raft_id(host: HostId) -> u64 {
    let digest = Sha256::digest(host.0.as_bytes());
    digest.iter().take(8).fold(0, |id, byte| (id << 8) | u64::from(*byte)).max(1)
}

/// Whether two of these hosts have the same Raft id.
pub fn collide(hosts: &BTreeSet<HostId>) -> bool {
    hosts.iter().copied().map(raft_id).collect::<BTreeSet<_>>().len() < hosts.len()
}

/// The Raft ids of hosts, in both directions.
#[derive(Debug, Default)]
pub struct Names {
    hosts: BTreeMap<u64, HostId>,
    ids: BTreeMap<HostId, u64>,
}

impl Names {
    /// Remembers the Raft id of a member, or of the local host. If a host that is not a member has
    /// the same Raft id, that host is forgotten.
    pub fn insert(&mut self, host: HostId) {
        let id = self.id(host);
        if let Some(replaced) = self.hosts.insert(id, host) {
            self.ids.remove(&replaced);
        }
        self.ids.insert(host, id);
    }

    /// Remembers the Raft id of the host that sent a message. Returns false if another host has the
    /// same Raft id. The sender then cannot take part in the group.
    pub fn learn(&mut self, host: HostId) -> bool {
        let id = self.id(host);
        let free = *self.hosts.entry(id).or_insert(host) == host;
        if free {
            self.ids.insert(host, id);
        }
        free
    }

    /// The Raft id of a host. For an unknown host, this computes a digest.
    pub fn id(&self, host: HostId) -> u64 {
        self.ids.get(&host).copied().unwrap_or_else(|| raft_id(host))
    }

    /// The host with that Raft id.
    pub fn host(&self, id: u64) -> Option<HostId> {
        self.hosts.get(&id).copied()
    }

    /// Whether hosts that are not members must be forgotten.
    pub fn is_full(&self) -> bool {
        self.hosts.len() > MAX_NAMES
    }

    /// Forgets the hosts for which `keep` is false.
    pub fn retain(&mut self, keep: impl Fn(HostId) -> bool) {
        self.hosts.retain(|_, host| keep(*host));
        self.ids.retain(|host, _| keep(*host));
    }
}
