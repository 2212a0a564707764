//! The state of the node that the procedure depends on.

use super::UpgradeState;
use crate::{ids::HostId, raft::Configuration};
use std::collections::BTreeSet;

/// The state of the node at the time of an event. All lists are read again for each event.
#[derive(Clone, Copy, Debug)]
pub struct View<'a> {
    /// This host.
    pub me: HostId,
    /// The persisted upgrade state.
    pub upgrade_state: UpgradeState,
    /// The host ids in `system.peers`, which define the cluster for the procedure. Excludes this
    /// host.
    pub peers: &'a BTreeSet<HostId>,
    /// The hosts that gossip knows as normal, leaving or joining. Excludes this host.
    pub gossip_members: &'a BTreeSet<HostId>,
    /// The applied configuration of group 0.
    pub configuration: Option<&'a Configuration>,
}

impl View<'_> {
    /// The members of the applied configuration, without this host.
    pub fn others(&self) -> BTreeSet<HostId> {
        let mut members = self.configuration.map_or_default(Configuration::members);
        members.remove(&self.me);
        members
    }

    /// Whether `host` is still joining the cluster for the first time: it is in the Raft group, but
    /// has no vote and is not in the ring yet. Such a host joins through a member that has
    /// completed the upgrade.
    pub fn is_joining(&self, host: HostId) -> bool {
        let is_learner =
            self.configuration.is_some_and(|configuration| configuration.learners.contains(&host));
        is_learner && !self.peers.contains(&host) && !self.gossip_members.contains(&host)
    }

    /// Hosts that gossip knows and `system.peers` lacks.
    pub fn unlisted_hosts(&self) -> BTreeSet<HostId> {
        self.gossip_members.difference(self.peers).copied().collect()
    }

    /// Peers that are not in the applied configuration.
    pub fn peers_outside_group0(&self) -> BTreeSet<HostId> {
        self.peers.difference(&self.others()).copied().collect()
    }

    /// Whether the applied configuration is joint.
    pub fn is_joint(&self) -> bool {
        self.configuration.is_some_and(Configuration::is_joint)
    }
}
