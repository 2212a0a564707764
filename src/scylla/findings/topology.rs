//! Findings about the move of the topology to Raft: before it, while it runs, and after it.

use super::{
    Cluster, doubt,
    finding::{ExplainedFinding, Fix, Grade},
    if_named, named,
};
use crate::{
    plan::finding::Code,
    scylla::{
        facts::{
            node::{Facts, Migration, Table},
            states::{Mode, Standing},
        },
        release::Behavior,
    },
};
use std::collections::BTreeSet;

impl Cluster<'_> {
    /// Checks the topology, and the parts that move with it. `views` says whether the next release
    /// also needs the state of view building and the schema version from group 0.
    pub(super) fn topology(&self, views: bool) -> Vec<ExplainedFinding> {
        let is_behind =
            |node: &Facts| matches!(node.topology, Migration::NotYet | Migration::Absent);
        let is_moving = |node: &Facts| matches!(node.topology, Migration::Moving(_));
        let has_begun =
            self.facts().any(|node| is_moving(node) || node.topology == Migration::Raft);
        let not_yet = self.names(is_behind);
        if !has_begun && !not_yet.is_empty() {
            // The parts that move with the topology are no findings of their own yet: ScyllaDB
            // moves them only after the request.
            let mut findings = self.before_the_move();
            let message = "The topology is not on Raft yet. `group0-operator upgrade` or a \
                           Group0Upgrade moves it.";
            findings.push(named(Code::TopologyNotOnRaft, not_yet, message));
            return findings;
        }
        let moving =
            self.moving(self.names(|node| has_begun && (is_moving(node) || is_behind(node))));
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
        let version = self.schema_version(false).filter(|_| views);
        let later = [moving, self.gossip_forced(), auth, late_views, version];
        hangs.into_iter().chain(later.into_iter().flatten()).chain(self.on_raft()).collect()
    }

    fn moving(&self, nodes: Vec<String>) -> Option<ExplainedFinding> {
        let message = "The topology is moving to Raft. The move takes seconds, unless another \
                       finding holds it up, and needs every node. Do not remove any node. Check \
                       again in a minute.";
        let finding = if_named(named(Code::TopologyMoving, nodes, message))?;
        let hangs = !self.ghosts().is_empty()
            || !self.replicas().is_empty()
            || self.members.iter().any(|member| member.state.is_dead())
            || (self.now.history.is_some() && self.is_unchanged_for(self.stuck_after));
        Some(finding.graded(Grade::certain_if(hangs)))
    }

    /// Returns the reasons why the topology must not be moved to Raft now. If the move is requested
    /// at the wrong moment, it can hang, crash a node, or leave a node out permanently.
    fn before_the_move(&self) -> Vec<ExplainedFinding> {
        let starting = self.cluster_facts.nodes.iter();
        let starting = starting
            .filter(|it| !matches!(it.api.mode(), None | Some(Mode::Normal | Mode::Leaving)));
        let starting = starting.map(|node| node.name.clone()).collect();
        let not_normal = "The node is still starting. Check again in a minute.";
        let feature = "The cluster has not enabled the feature \
                       SUPPORTS_CONSISTENT_TOPOLOGY_CHANGES. It enables the feature automatically \
                       when all nodes are up and run the same ScyllaDB release.";
        let lacks_feature = |node: &Facts| {
            !node.can_upgrade_topology && !node.unread.contains_key(&Table::ScyllaLocal)
        };
        let findings = [
            if_named(named(Code::NotNormal, starting, not_normal)),
            self.not_seen_by_all(),
            self.if_any(Code::MissingFeature, lacks_feature, feature),
        ];
        findings.into_iter().flatten().chain(self.replicas()).chain(self.gossip_forced()).collect()
    }

    /// Returns a finding about the members that at least one node does not see as `NORMAL` and up.
    fn not_seen_by_all(&self) -> Option<ExplainedFinding> {
        if !self.gossip.is_known() {
            let message = "No node says which members it sees up. Add --ssh, which reaches the \
                           REST API of each node, or correct --api-port.";
            return Some(doubt(Code::NoGossip, message));
        }
        let hosts: BTreeSet<_> = self
            .listed
            .keys()
            .flatten()
            .chain(self.cluster_facts.nodes.iter().flat_map(|it| &it.host_id))
            .collect();
        let unseen = hosts.into_iter().filter(|host| !self.gossip.all_see(**host));
        let nameless = self.listed.get(&None).map(|member| member.peer.to_string());
        let names = nameless.into_iter().chain(unseen.map(|host| self.name(*host))).collect();
        let message = "At least one node does not see this node up and NORMAL. Check again in a \
                       minute. If nothing has changed by then, start the nodes that are down, or \
                       repair the network between the nodes.";
        if_named(named(Code::NotSeenUp, names, message).graded(Grade::Once))
    }

    /// Returns a finding about the setting that keeps nodes from starting once the topology is on
    /// Raft. Later releases ignore the setting.
    pub(super) fn gossip_forced(&self) -> Option<ExplainedFinding> {
        let message = "force_gossip_topology_changes is set. With this setting, a node refuses to \
                       start once the topology is on Raft. Remove the setting from scylla.yaml on \
                       every node, and then restart each node once `group0-operator ok-to-stop \
                       NODE --allow GossipForced` says yes. `group0-operator upgrade` does both, \
                       and so does spec.rollout of a Group0Upgrade.";
        let forces = |node: &Facts| node.forces_gossip && !node.has(Behavior::StartConditions);
        let has_moved = self
            .facts()
            .any(|it| matches!(it.stored_topology, Migration::Raft | Migration::Moving(_)));
        Some(
            self.if_any(Code::GossipForced, forces, message)?
                .graded(Grade::certain_if(has_moved))
                .fixed_by(Fix::Stop),
        )
    }

    /// Checks the members of a cluster in which every node has its topology on Raft.
    pub(super) fn on_raft(&self) -> Vec<ExplainedFinding> {
        // While the topology is moving, the table is still being filled.
        let is_whole = |node: &Facts| {
            node.topology == Migration::Raft && !node.unread.contains_key(&Table::TopologyNodes)
        };
        if !self.facts().all(is_whole) {
            return Vec::new();
        }
        let alone = "No other node sees this node as up. Check again in a minute. If nothing has \
                     changed by then, check the network between the nodes. Also check whether \
                     this node was removed from the cluster.";
        let is_alone = |node: &Facts| {
            let is_settled = self
                .listed
                .get(&Some(node.host_id))
                .is_none_or(|it| matches!(it.standing(), Standing::Normal | Standing::Shutdown));
            is_settled && matches!(self.gossip.others(node.host_id), (0, 1..))
        };
        let alone = self.if_any(Code::NotSeenUp, is_alone, alone).map(|it| it.graded(Grade::Once));
        alone.into_iter().chain(self.left_out()).collect()
    }
}
