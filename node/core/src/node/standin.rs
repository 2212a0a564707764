//! Lets the node stand in for ScyllaDB, so that tools can be tested without ScyllaDB. If
//! `scylla_release` is configured, the node reports that ScyllaDB release. On request, it also
//! imitates the upgrade in which ScyllaDB moves its topology to Raft.
//!
//! As in ScyllaDB, a recovery makes the node report again that the topology has not moved. The
//! reason is that the move is recorded as a row in the history of group 0, which a recovery
//! deletes.

use super::{Node, tables::Named};
use crate::{io::AdminReply, upgrade::UpgradeState, value::Value};

/// The description of the row that records the move.
const MOVED: &str = "topology upgrade";
/// ScyllaDB enables this feature before its topology can move.
const FEATURE: &str = "SUPPORTS_CONSISTENT_TOPOLOGY_CHANGES";

impl Node {
    /// The ScyllaDB release for which this node stands in, if any.
    pub(super) fn scylla_release(&self) -> Option<&str> {
        self.settings
            .config
            .get("scylla_release")
            .map(String::as_str)
            .filter(|release| !release.is_empty())
    }

    /// Whether the topology is on Raft. `None` if this node does not stand in for ScyllaDB.
    pub(super) fn topology_has_moved(&self) -> Option<bool> {
        self.scylla_release()?;
        Some(self.history.unpack().any(|row| row.description == MOVED))
    }

    /// Starts to move the topology to Raft, and answers at once, as ScyllaDB does. If the topology
    /// has already moved, nothing changes.
    pub(super) fn upgrade_topology(&mut self) -> AdminReply {
        let down: Vec<_> = self
            .cluster
            .peers
            .rows()
            .values()
            .filter(|peer| !self.cluster.is_up(peer.host))
            .collect();
        let down: Vec<_> = down.into_iter().map(|peer| peer.address.ip().to_string()).collect();
        match self.topology_has_moved() {
            None => AdminReply::Refused(
                "this node has no topology to upgrade to Raft: it imitates ScyllaDB only if \
                 scylla_release is set"
                    .into(),
            ),
            Some(true) => AdminReply::Done,
            Some(false) if self.upgrade_state() != UpgradeState::PostRaft => AdminReply::Refused(
                "Upgrade to schema-on-raft didn't complete yet. Refusing to continue.".into(),
            ),
            Some(false) if !down.is_empty() => AdminReply::Refused(format!(
                "Nodes {{{}}} are seen as down. All nodes must be alive in order to start the \
                 upgrade. Refusing to continue.",
                down.join(", ")
            )),
            Some(false) => {
                self.propose_history_row(MOVED);
                AdminReply::Done
            }
        }
    }

    /// The additional keys of `system.scylla_local`.
    pub(super) fn scylla_markers(&self) -> impl Iterator<Item = (&'static str, &'static str)> {
        let has_moved = self.topology_has_moved() == Some(true);
        has_moved.then_some(("auth_version", "2")).into_iter()
    }

    /// Returns the cluster features to show in `system.scylla_local`. Normally, these are just the
    /// enabled features. A node that imitates ScyllaDB adds one more after the upgrade: the feature
    /// that ScyllaDB needs to move its topology to Raft.
    pub(super) fn scylla_features(&self, enabled: &str) -> String {
        let is_ready =
            self.scylla_release().is_some() && self.upgrade_state() == UpgradeState::PostRaft;
        let added = if is_ready { FEATURE } else { "" };
        [enabled, added].into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(",")
    }

    /// The rows of `system.topology`: one for each member. Before the topology has moved to Raft,
    /// the table is empty.
    pub(super) fn topology_rows(&self) -> Vec<Named> {
        if self.topology_has_moved() != Some(true) {
            return Vec::new();
        }
        let peers = self.cluster.peers.rows().values().map(|peer| peer.host);
        let row = |host: crate::ids::HostId| {
            Named::from([
                ("key", Value::text("topology")),
                ("host_id", Value::Uuid(host.0)),
                ("node_state", Value::text("normal")),
                ("upgrade_state", Value::text("done")),
            ])
        };
        peers.chain([self.host]).map(row).collect()
    }

    /// The rows of `system.cluster_status`: every member as this node sees it.
    pub(super) fn cluster_status_rows(&self) -> Vec<Named> {
        let me = self.cluster.gossip.me();
        let peers = self
            .cluster
            .peers
            .rows()
            .values()
            .map(|row| self.cluster.endpoints().get(&row.host).unwrap_or(row));
        let row = |endpoint: &crate::gossip::Endpoint| {
            Named::from([
                ("peer", Value::Inet(endpoint.address.ip())),
                ("dc", Value::text(&endpoint.data_center)),
                ("host_id", Value::Uuid(endpoint.host.0)),
                ("status", Value::text(endpoint.status.to_string())),
                ("tokens", Value::Int(i32::try_from(endpoint.tokens.len()).unwrap_or(i32::MAX))),
                (
                    "up",
                    Value::Boolean(endpoint.host == self.host || self.cluster.is_up(endpoint.host)),
                ),
            ])
        };
        peers.chain([me]).map(row).collect()
    }
}
