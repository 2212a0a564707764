//! Findings about the schema and group 0. These rules hold on every release.

use super::{
    Cluster,
    finding::{Finding, Fix, Grade, NodeTask},
};
use crate::{
    plan::finding::Code,
    scylla::{
        cluster::{
            interrupted_join::FINISH_JOIN,
            members::{State, names},
        },
        facts::{
            node::{Facts, Migration, Table},
            quorum::created,
        },
        release::Behavior,
    },
    text::listed,
};
use k8s_openapi::jiff::SignedDuration;
use uuid::Uuid;

/// The statement that takes the stored state `recovery` back.
pub(crate) const RESET_STATE: &str = "UPDATE system.scylla_local SET value = \
                                      'use_post_raft_procedures' WHERE key = \
                                      'group0_upgrade_state' IF value = 'recovery'";

/// Group 0 may list a host that has left for this time after the last change.
const LEAVES_GROUP_WITHIN: SignedDuration = SignedDuration::from_mins(1);

/// Other rules cover a release that needs Raft, and a node whose join was interrupted.
fn is_before_raft_schema(node: &Facts) -> bool {
    matches!(node.schema, Migration::NotYet | Migration::Moving(_))
        && !node.has(Behavior::StartConditions)
        && !node.has_interrupted_join()
}

impl Cluster<'_> {
    pub(super) fn of_group0(&self) -> Vec<Finding> {
        let mut findings = Vec::new();

        findings.extend(self.interrupted_join());
        findings.extend(self.fatal_recovery_state());
        findings.extend(self.recovery_mode());
        findings.extend(self.recovery_leader());
        findings.extend(self.removed());
        findings.extend(self.unfinished_recovery());

        findings.extend(self.schema_on_gossip());
        findings.extend(self.schema_moving());

        // During a recovery with a leader, the survivors change their group one after the other.
        if self.facts().all(|node| node.recovery_leader.is_none()) {
            findings.extend(self.without_group());
            findings.extend(self.other_group());
        }

        findings.extend(self.ghosts());
        findings
    }

    /// The message advises a recovery. While `recover` has an unfinished run, that would be a second
    /// one.
    fn unless_recovering(&self, message: &'static str) -> &'static str {
        if self.cluster_facts.has_open_recovery() {
            return "The node is outside group 0 during the unfinished recovery. Leave it to that run.";
        }

        message
    }

    fn interrupted_join(&self) -> Option<Finding> {
        let message = "The node was interrupted while it joined group 0, so it refuses changes of \
                       the schema and the topology.";
        let finding = self
            .if_any(Code::InRecovery, Facts::has_interrupted_join, message)?
            .shown_by("group0_upgrade_state is synchronize, and the topology is on Raft");

        let mut interrupted = self.facts().filter(|node| node.has_interrupted_join());
        if !interrupted.all(|node| node.has_caught_up(self.facts())) {
            let remedy = "It must first catch up with its group. Check again in a minute. If this \
                          lasts, read its log, and check its network.";
            return Some(finding.look(remedy).on_each(&NodeTask::Log));
        }

        let remedy = "Store the final state as a superuser, and restart the node. Then continue \
                      the recovery, if one is under way.";
        let finding = finding.remedy(remedy).fixed_by(Fix::Stop);
        Some(finding.on_each(&NodeTask::Cql(FINISH_JOIN)).on_each(&NodeTask::Restart))
    }

    fn fatal_recovery_state(&self) -> Option<Finding> {
        let holds = |node: &Facts| {
            node.schema == Migration::Recovery && node.has(Behavior::StartConditions)
        };
        let message = format!(
            "The node has the state `recovery` stored. With it, a node of this release never \
             starts again. Do not restart the node. Run on it in cqlsh, as a superuser: \
             {RESET_STATE};"
        );

        self.if_any(Code::InRecovery, holds, &message)
    }

    fn recovery_mode(&self) -> Option<Finding> {
        let holds = |node: &Facts| {
            node.schema == Migration::Recovery && !node.has(Behavior::StartConditions)
        };
        let message = "The node is in recovery mode, for a manual recovery of group 0. Finish \
                       that recovery first: `group0-operator recovery-plan` shows the steps that \
                       are left.";

        self.if_any(Code::InRecovery, holds, self.unless_recovering(message))
    }

    fn recovery_leader(&self) -> Option<Finding> {
        let holds = |node: &Facts| node.recovery_leader.is_some();

        if self.members.iter().all(|member| member.state == State::Up) {
            let message = "recovery_leader is still set, although all members are in the new group \
                           0. Remove it from scylla.yaml. Then restart the node, or its pod, once \
                           `group0-operator ok-to-stop NODE --allow InRecovery` says yes.";
            return Some(self.if_any(Code::InRecovery, holds, message)?.fixed_by(Fix::Stop));
        }

        let message = "recovery_leader is set, so a recovery of group 0 is under way or was not \
                       cleaned up. Do not stop a survivor because it is still in the former group. \
                       `group0-operator recovery-plan` shows the steps that are left, and `recover` \
                       carries them out.";
        self.if_any(Code::InRecovery, holds, message)
    }

    /// Returns a finding about the nodes that run although other nodes have removed them.
    fn removed(&self) -> Option<Finding> {
        let message =
            "The node was removed from the cluster, but it still runs, with old data. Stop it.";
        let finding = self
            .if_any(Code::Removed, |node| self.is_removed(node.host_id), message)?
            .fixed_by(Fix::Stop);

        // A node that is decommissioned serves clients for a moment after it has left.
        if !self.is_unchanged_for(LEAVES_GROUP_WITHIN) {
            return Some(finding.graded(Grade::Early));
        }

        Some(finding.on_each(&NodeTask::Stop))
    }

    fn unfinished_recovery(&self) -> Option<Finding> {
        let holds = |node: &Facts| is_before_raft_schema(node) && node.auth == Migration::Raft;
        let message = "The node's roles and permissions are on Raft, but its schema is not. This \
                       means that a manual recovery of group 0 was begun and not finished. Finish \
                       it: `group0-operator recovery-plan` shows the steps that are left.";

        self.if_any(Code::InRecovery, holds, self.unless_recovering(message))
    }

    fn schema_on_gossip(&self) -> Option<Finding> {
        let holds = |node: &Facts| {
            is_before_raft_schema(node) && node.auth != Migration::Raft && !node.is_schema_moving()
        };
        let message = if self.facts().any(|node| node.disables_raft) {
            "The schema is on gossip, and the cluster has no group 0. Every node must restart with \
             consistent_cluster_management: true. `group0-operator upgrade` does that, and so does \
             spec.rollout of a Group0Upgrade."
        } else {
            "The schema is not on Raft yet. It is upgraded automatically when all nodes are up and \
             run the same ScyllaDB release. Check again in a minute. It is not upgraded while any \
             node has consistent_cluster_management: false in scylla.yaml."
        };

        self.if_any(Code::SchemaNotOnRaft, holds, message)
    }

    fn schema_moving(&self) -> Option<Finding> {
        let message = "The schema is being upgraded to Raft, which needs every node.";
        let finding = self.if_any(Code::SchemaMoving, Facts::is_schema_moving, message)?;

        let mut states = Vec::new();
        for node in self.facts() {
            if let Some(state) = node.upgrade_state() {
                states.push(format!("{state} on {}", self.name(node.host_id)));
            }
        }
        let evidence = format!("group0_upgrade_state is {}", listed(&states));
        let finding = finding.shown_by(evidence).fixed_by(Fix::Stop);

        let dead = self.those(|member| member.state.is_dead());
        if !dead.is_empty() {
            return Some(finding.remedy(format!(
                "It waits for {}. Start that node, and do not remove or replace it. If it is \
                 permanently lost, run `group0-operator recover`, or for pods `kubectl group0 \
                 recover`.",
                names(&dead)
            )));
        }

        // A node that starts begins the move anew.
        let starts = self.cluster_facts.vitals.values().filter_map(|vitals| vitals.started);
        let hangs = starts.max().is_some_and(|at| self.age(at) >= self.stuck_after);
        let remedy = "That takes seconds. If it lasts, look for raft_group0_upgrade in the logs, \
                      and check the network. A restart begins it anew: `group0-operator roll NODE \
                      --allow SchemaMoving`. If nodes have started with new addresses, each must \
                      restart once more and keep its address: in a pod, restart only the container.";
        Some(finding.remedy(remedy).graded(Grade::certain_if(hangs)))
    }

    fn without_group(&self) -> Option<Finding> {
        let holds = |node: &Facts| node.schema == Migration::Raft && node.group.is_none();
        let message = "The node says that its schema is on Raft, but it has no group 0 and will \
                       not get one by itself. Recover group 0 by ScyllaDB's manual procedure.";

        self.if_any(Code::NoGroup0, holds, self.unless_recovering(message))
    }

    /// Returns a finding about the nodes outside the newest group 0.
    fn other_group(&self) -> Option<Finding> {
        let groups = self.facts().filter_map(|node| node.group);
        let newest = groups.max_by_key(|group| created(*group))?;

        let holds = |node: &Facts| node.group.is_some_and(|group| group != newest);
        let message = "The node belongs to an older group 0 than other nodes do. If somebody has \
                       recovered group 0 without this node, or has removed it, the node's data is \
                       outdated: stop the node, and its replicas are gone. Otherwise, do not stop \
                       any node, and ask ScyllaDB's support why there are two groups.";
        Some(self.if_any(Code::OtherGroup0, holds, message)?.fixed_by(Fix::Stop))
    }

    /// Returns a finding about each member of group 0 that is no member of the cluster. A failed
    /// join or removal leaves such a host behind.
    pub(super) fn ghosts(&self) -> Vec<Finding> {
        let facts = self.reference;
        let lists = [Table::Peers, Table::TopologyNodes, Table::ClusterStatus, Table::Gossip];
        if lists.iter().any(|table| facts.unread.contains_key(table)) {
            return Vec::new();
        }

        let has_node = |host: Uuid| {
            self.listed.contains_key(&Some(host))
                || self.cluster_facts.nodes.iter().any(|node| node.host_id == Some(host))
                || facts.joiners.iter().any(|joiner| joiner.host_id == Some(host) && joiner.up)
        };
        facts.in_group().filter(|host| !has_node(**host)).map(|host| self.ghost(*host)).collect()
    }

    fn ghost(&self, host: Uuid) -> Finding {
        let message = "This host is a member of group 0, but no node of the cluster has its id.";
        let mut finding = Finding::of_nodes(Code::GhostInGroup0, vec![host.to_string()], message);
        finding.hosts.push(host);

        let topology = &self.reference.stored_topology;
        if *topology == Migration::Raft {
            let has_lasted =
                self.now.transition.is_none() && self.is_unchanged_for(LEAVES_GROUP_WITHIN);
            let remedy = "This is normal for a moment while a node leaves. If it stays, ask \
                          ScyllaDB's support.";
            return finding.remedy(remedy).graded(Grade::certain_if(has_lasted));
        }
        if let Migration::Moving(_) = topology {
            return finding.irreversibly(format!(
                "The upgrade of the topology to Raft waits for it, and ScyllaDB refuses to remove \
                 it during the upgrade. If the host is permanently gone, only a recovery helps: \
                 `group0-operator recovery-plan --lost {host}` prints it."
            ));
        }

        if *topology == Migration::NotYet {
            finding = finding.on(self.first_up().as_slice(), &NodeTask::Remove(host));
            finding.fix = Fix::Change;
        }
        finding.irreversibly(format!(
            "An upgrade of the topology to Raft would wait for it and never end. Make sure that no \
             node is joining, then run on a node: nodetool removenode {host}"
        ))
    }
}
