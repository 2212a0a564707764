//! Findings about the move of the topology to Raft: before it, while it runs, and after it.

use super::{Cluster, if_named, note, todo, unknown};
use crate::{
    dialect::scylla::readiness::{
        facts::{Facts, Migration, Table},
        release::Behavior,
    },
    model::finding::{Code, Finding},
};
use std::collections::{BTreeMap, BTreeSet};

impl Cluster<'_> {
    /// Checks the topology, and the parts that move with it. `views` says whether the next release
    /// also needs the state of view building and the schema version from group 0.
    pub(super) fn topology(&self, views: bool) -> Vec<Finding> {
        let is_behind =
            |node: &Facts| matches!(node.topology, Migration::NotYet | Migration::Absent);
        let is_moving = |node: &Facts| matches!(node.topology, Migration::Moving(_));
        let has_begun =
            self.facts().any(|node| is_moving(node) || node.topology == Migration::Raft);
        let not_yet = self.those(is_behind);
        if !has_begun && !not_yet.is_empty() {
            // The parts that move with the topology are no findings of their own yet: ScyllaDB
            // moves them only after the request.
            let mut findings = self.before_the_move();
            let message = "The topology is not on Raft yet. You must request the move, after you \
                           have resolved all other findings.";
            findings.push(todo(Code::TopologyNotOnRaft, not_yet, message));
            return findings;
        }
        let moving = self.if_any(
            Code::TopologyMoving,
            |node| has_begun && (is_moving(node) || is_behind(node)),
            "The topology is moving to Raft. The move takes seconds, unless another finding holds \
             it up, and needs every node. Do not remove any node. Check again in a minute.",
        );
        let auth = "The topology is on Raft, but roles and permissions are not yet. Check again \
                    in a minute.";
        let has_moved = |node: &Facts| node.topology == Migration::Raft;
        let auth = self.if_any(
            Code::AuthNotOnRaft,
            |it| has_moved(it) && it.auth == Migration::NotYet,
            auth,
        );
        let views_message = "The build status of materialized views is not on Raft yet. It moves \
                             automatically after the topology, when all nodes are up and run the \
                             same ScyllaDB release. Check again in a minute.";
        let lacks_views =
            |node: &Facts| matches!(node.views, Migration::NotYet | Migration::Absent);
        let late_views = self.if_any(
            Code::ViewsNotOnRaft,
            |node| views && has_moved(node) && lacks_views(node),
            views_message,
        );
        let hangs = if moving.is_some() || late_views.is_some() { self.replicas() } else { vec![] };
        let version = self.schema_version().filter(|_| views);
        let later = [moving, self.gossip_forced(), auth, late_views, version];
        hangs.into_iter().chain(later.into_iter().flatten()).chain(self.on_raft()).collect()
    }

    /// Returns the reasons why the topology must not be moved to Raft now. If the move is requested
    /// at the wrong moment, it can hang, crash a node, or leave a node out permanently.
    fn before_the_move(&self) -> Vec<Finding> {
        let starting = self.nodes.iter();
        let starting = starting.filter(|it| it.api.mode.as_ref().is_some_and(|it| it != "NORMAL"));
        let starting = starting.map(|node| node.name.clone()).collect();
        let not_normal = "The node is still starting. Check again in a minute.";
        let feature = "The cluster has not enabled the feature \
                       SUPPORTS_CONSISTENT_TOPOLOGY_CHANGES. It enables the feature automatically \
                       when all nodes are up and run the same ScyllaDB release.";
        let lacks_feature = |node: &Facts| {
            !node.can_upgrade_topology && !node.unread.contains_key(&Table::ScyllaLocal)
        };
        let findings = [
            if_named(todo(Code::NotNormal, starting, not_normal)),
            self.unseen(),
            self.if_any(Code::MissingFeature, lacks_feature, feature),
        ];
        findings.into_iter().flatten().chain(self.replicas()).chain(self.gossip_forced()).collect()
    }

    /// Returns a finding about the members that at least one node does not see as `NORMAL` and up.
    fn unseen(&self) -> Option<Finding> {
        if !self.gossip.is_known() {
            let message = "No node says which members it sees up. Add --ssh, which reaches the REST \
                           API of each node, or correct --api-port.";
            return Some(unknown(Code::NoGossip, vec![], message));
        }
        let hosts: BTreeSet<_> = self.members.keys().flatten().chain(self.names.keys()).collect();
        let unseen = hosts.into_iter().filter(|host| !self.gossip.all_see(**host));
        let nameless = self.members.get(&None).map(|member| member.peer.to_string());
        let names = nameless.into_iter().chain(unseen.map(|host| self.name(*host))).collect();
        let message = "At least one node does not see this node up and NORMAL. Check again in a \
                       minute. If nothing has changed by then, start the nodes that are down, or \
                       repair the network between the nodes.";
        if_named(todo(Code::NotSeenUp, names, message))
    }

    /// Returns a finding about the setting that keeps nodes from starting once the topology is on
    /// Raft. Later releases ignore the setting.
    fn gossip_forced(&self) -> Option<Finding> {
        let message = "force_gossip_topology_changes is set. With this setting, a node refuses to \
                       start once the topology is on Raft. Remove the setting from scylla.yaml on \
                       every node, and restart the nodes one after the other.";
        let forces = |node: &Facts| node.forces_gossip && !node.has(Behavior::StartConditions);
        self.if_any(Code::GossipForced, forces, message)
    }

    /// Checks the members of a cluster in which every node has its topology on Raft.
    pub(super) fn on_raft(&self) -> Vec<Finding> {
        // While the topology is moving, the table is still being filled.
        let is_whole = |node: &Facts| {
            node.topology == Migration::Raft && !node.unread.contains_key(&Table::TopologyNodes)
        };
        if !self.facts().all(is_whole) {
            return Vec::new();
        }
        let alone = "No other node sees this node as up. Check again in a minute. If nothing has \
                     changed by then, check the network between the nodes. Also check whether this \
                     node was removed from the cluster.";
        let is_alone = |node: &Facts| {
            let is_settled = self.members.get(&Some(node.host_id)).is_none_or(|it| {
                crate::dialect::scylla::readiness::quorum::is_settled(&it.status)
                    || it.status == "shutdown"
            });
            is_settled && matches!(self.gossip.others(node.host_id), (0, 1..))
        };
        let alone = self.if_any(Code::NotSeenUp, is_alone, alone);
        alone.into_iter().chain(self.outside_topology()).collect()
    }

    /// Returns the findings about hosts that run, but are not in the topology. One that has joined
    /// through gossip was left out by the move. Any other is about to join.
    fn outside_topology(&self) -> Vec<Finding> {
        let known = self.facts().flat_map(|it| it.in_topology.iter().chain(&it.removed));
        let known: BTreeSet<_> = known.copied().collect();
        let joiners = self.facts().flat_map(|facts| &facts.joiners);
        let mut outside = BTreeMap::new();
        for member in self.members.values().copied().chain(joiners) {
            if let Some(host) = member.host_id.filter(|host| !known.contains(host)) {
                outside.entry(host).or_insert(member);
            }
        }
        let answering: BTreeSet<_> = self.facts().map(|facts| facts.host_id).collect();
        let left_out = "The node is missing from system.topology: the topology moved to Raft \
                        without it. Do not restart the node, because it would not start again. \
                        Copy its data to a safe place, and then ask ScyllaDB's support.";
        let is_left_out = |node: &Facts| !known.is_empty() && !known.contains(&node.host_id);
        let mut findings =
            Vec::from_iter(self.if_any(Code::LeftOutOfTopology, is_left_out, left_out));
        for (host, member) in outside.into_iter().filter(|(host, _)| !answering.contains(host)) {
            let name = vec![member.peer.to_string()];
            let joiner = format!("Host {host} gossips with the cluster, but has not joined it");
            findings.push(match (member.up, member.status.as_str()) {
                (true, "NORMAL") => todo(Code::LeftOutOfTopology, name, left_out),
                (true, _) => {
                    let remedy = ". Every new node does so for a moment. If it stays, stop that \
                                  node: it cannot join while group 0 has no majority.";
                    todo(Code::WouldBeJoiner, name, joiner + remedy)
                }
                (false, _) => note(Code::WouldBeJoiner, name, joiner + ", and is down now."),
            });
        }
        findings
    }
}
