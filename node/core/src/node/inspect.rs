//! Lets simulators read internal state of the node, beyond what the node's status reports. These
//! functions are cheap enough to call after every step.

use super::Node;
use crate::{
    group0::History,
    ids::{GroupId, HostId, Incarnation},
    raft::RaftStatus,
    schema::Schema,
};
use std::collections::BTreeSet;

impl Node {
    /// The host id.
    pub const fn host(&self) -> HostId {
        self.host
    }

    /// Whether its first boot is completed.
    pub fn is_bootstrapped(&self) -> bool {
        self.boot.is_completed()
    }

    /// Whether the node has permanently left the cluster, as far as it knows.
    pub fn has_left(&self) -> bool {
        self.boot == super::boot::Boot::Left
    }

    /// The hosts in `system.peers`, and this node.
    pub fn ring(&self) -> BTreeSet<HostId> {
        self.cluster.hosts().iter().copied().chain([self.host]).collect()
    }

    /// The incarnation of the group that the node is or was in.
    pub fn incarnation(&self) -> Incarnation {
        self.local.incarnation()
    }

    /// The schema.
    pub const fn schema(&self) -> &Schema {
        &self.schema
    }

    /// The history of the applied commands.
    pub const fn history(&self) -> &History {
        &self.history
    }

    /// The Raft group of the node and its state, if it takes part in one.
    pub fn consensus(&self) -> Option<(GroupId, RaftStatus<'_>)> {
        self.group0.raft.as_ref().map(|(id, group)| (*id, group.status()))
    }
}
