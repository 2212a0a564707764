//! Findings about the move of the topology to Raft: before it, while it runs, and after it.

use super::{
    Cluster,
    finding::{Finding, Fix, Grade},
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

const fn has_begun(part: &Migration) -> bool {
    matches!(part, Migration::Moving(_) | Migration::Raft)
}

const fn has_not_begun(part: &Migration) -> bool {
    matches!(part, Migration::NotYet | Migration::Absent)
}

impl Cluster<'_> {
    /// Checks the topology, and the parts that move with it. `needs_views` says whether the next
    /// release also needs the state of view building and the schema version from group 0.
    pub(super) fn of_topology(&self, needs_views: bool) -> Vec<Finding> {
        let on_gossip = self.nodes_where(|node| has_not_begun(&node.topology));
        let has_begun = self.facts().any(|node| has_begun(&node.topology));

        // The parts that move with the topology are no findings of their own yet: ScyllaDB moves
        // them only after the request.
        if !has_begun && !on_gossip.is_empty() {
            let message = "The topology is not on Raft yet. Upgrade it with `group0-operator \
                           upgrade` or a Group0Upgrade.";
            let mut findings = self.before_the_move();
            findings.push(Finding::of_nodes(Code::TopologyNotOnRaft, on_gossip, message));
            return findings;
        }

        let moving = self.topology_moving();
        let late_views = if needs_views { self.views_not_on_raft() } else { None };

        // The move reads the system keyspaces, so their replicas can explain why it hangs.
        let mut findings = Vec::new();
        if moving.is_some() || late_views.is_some() {
            findings.extend(self.of_system_keyspaces());
        }

        findings.extend(moving);
        findings.extend(self.gossip_forced());
        findings.extend(self.auth_not_on_raft());
        findings.extend(late_views);
        if needs_views {
            findings.extend(self.without_schema_version(false));
        }
        findings.extend(self.of_raft_topology());
        findings
    }

    fn topology_moving(&self) -> Option<Finding> {
        let is_unfinished = |node: &Facts| {
            has_not_begun(&node.topology) || matches!(node.topology, Migration::Moving(_))
        };
        let message = "The topology is being upgraded to Raft. That takes seconds, unless another \
                       finding holds it up, and needs every node. Do not remove any node. Check \
                       again in a minute.";
        let finding = self.if_any(Code::TopologyMoving, is_unfinished, message)?;

        let hangs = !self.ghosts().is_empty()
            || !self.of_system_keyspaces().is_empty()
            || self.has_dead_member()
            || (self.now.history.is_some() && self.is_unchanged_for(self.stuck_after));
        Some(finding.graded(Grade::certain_if(hangs)))
    }

    fn auth_not_on_raft(&self) -> Option<Finding> {
        let holds =
            |node: &Facts| node.topology == Migration::Raft && node.auth == Migration::NotYet;
        let message = "The topology is on Raft, but roles and permissions are not yet. Check again \
                       in a minute.";

        self.if_any(Code::AuthNotOnRaft, holds, message)
    }

    fn views_not_on_raft(&self) -> Option<Finding> {
        let holds = |node: &Facts| node.topology == Migration::Raft && has_not_begun(&node.views);
        let message = "The build status of materialized views is not on Raft yet. It is upgraded \
                       automatically after the topology, when all nodes are up and run the same \
                       ScyllaDB release. Check again in a minute.";

        self.if_any(Code::ViewsNotOnRaft, holds, message)
    }

    /// Returns the reasons why the topology must not be moved to Raft now. If the move is requested
    /// at the wrong moment, it can hang, crash a node, or leave a node out permanently.
    fn before_the_move(&self) -> Vec<Finding> {
        let mut findings = Vec::new();

        findings.extend(self.still_starting());
        findings.extend(self.not_seen_by_all());
        findings.extend(self.without_feature());
        findings.extend(self.of_system_keyspaces());
        findings.extend(self.gossip_forced());

        findings
    }

    fn still_starting(&self) -> Option<Finding> {
        let message = "The node is still starting. Check again in a minute.";
        let mut finding = Finding::new(Code::NotNormal, message);

        for node in &self.cluster_facts.nodes {
            if !matches!(node.api.mode(), None | Some(Mode::Normal | Mode::Leaving)) {
                finding.nodes.push(node.name.clone());
            }
        }

        finding.unless_empty()
    }

    /// Returns a finding about the members that at least one node does not see as `NORMAL` and up.
    fn not_seen_by_all(&self) -> Option<Finding> {
        if !self.gossip.is_known() {
            let message = "No node says which members it sees up. Add --ssh, which reaches the \
                           REST API of each node, or correct --api-port.";
            return Some(Finding::doubt(Code::NoGossip, message));
        }

        let mut hosts: BTreeSet<_> = self.listed.keys().flatten().copied().collect();
        hosts.extend(self.cluster_facts.nodes.iter().filter_map(|node| node.host_id));

        let mut unseen = Vec::new();
        if let Some(without_id) = self.listed.get(&None) {
            unseen.push(without_id.peer.to_string());
        }
        for host in hosts {
            if !self.gossip.all_see(host) {
                unseen.push(self.name(host));
            }
        }

        let message = "At least one node does not see this node up and NORMAL. Check again in a \
                       minute. If nothing has changed by then, start the nodes that are down, or \
                       repair the network between the nodes.";
        Finding::of_nodes(Code::NotSeenUp, unseen, message).graded(Grade::Once).unless_empty()
    }

    fn without_feature(&self) -> Option<Finding> {
        let holds = |node: &Facts| {
            !node.can_upgrade_topology && !node.unread.contains_key(&Table::ScyllaLocal)
        };
        let message = "The cluster has not enabled the feature \
                       SUPPORTS_CONSISTENT_TOPOLOGY_CHANGES. It enables the feature automatically \
                       when all nodes are up and run the same ScyllaDB release.";

        self.if_any(Code::MissingFeature, holds, message)
    }

    /// Returns a finding about the setting that keeps nodes from starting once the topology is on
    /// Raft. Later releases ignore the setting.
    pub(super) fn gossip_forced(&self) -> Option<Finding> {
        let holds = |node: &Facts| node.forces_gossip && !node.has(Behavior::StartConditions);
        let message = "force_gossip_topology_changes is set. With this setting, a node refuses to \
                       start once the topology is on Raft. Remove the setting from scylla.yaml on \
                       every node, and then restart each node once `group0-operator ok-to-stop \
                       NODE --allow GossipForced` says yes. `group0-operator upgrade` does both, \
                       and so does spec.rollout of a Group0Upgrade.";
        let finding = self.if_any(Code::GossipForced, holds, message)?;

        let is_fatal = self.facts().any(|node| has_begun(&node.stored_topology));
        Some(finding.graded(Grade::certain_if(is_fatal)).fixed_by(Fix::Stop))
    }

    /// Checks the members of a cluster in which every node has its topology on Raft.
    pub(super) fn of_raft_topology(&self) -> Vec<Finding> {
        // While the topology is moving, the table is still being filled.
        let has_whole_table = |node: &Facts| {
            node.topology == Migration::Raft && !node.unread.contains_key(&Table::TopologyNodes)
        };
        if !self.facts().all(has_whole_table) {
            return Vec::new();
        }

        [self.seen_by_none(), self.left_out()].into_iter().flatten().collect()
    }

    fn seen_by_none(&self) -> Option<Finding> {
        let is_alone = |node: &Facts| {
            let standing = self.listed.get(&Some(node.host_id)).map(|entry| entry.standing());
            let is_settled = matches!(standing, None | Some(Standing::Normal | Standing::Shutdown));
            let (seen_by, witnesses) = self.gossip.others(node.host_id);

            is_settled && seen_by == 0 && witnesses > 0
        };
        let message = "No other node sees this node as up. Check again in a minute. If nothing has \
                       changed by then, check the network between the nodes. Also check whether \
                       this node was removed from the cluster.";

        Some(self.if_any(Code::NotSeenUp, is_alone, message)?.graded(Grade::Once))
    }
}
