//! Findings about the schema and group 0. These rules hold on every release.

use super::{
    Cluster,
    finding::{ExplainedFinding, Fix, Grade, Remedy},
    named,
};
use crate::{
    plan::finding::Code,
    scylla::{
        cluster::{interrupted_join::FINISH_JOIN, members::State},
        facts::{
            node::{Facts, Migration, Table},
            quorum::created,
        },
        release::Behavior,
    },
    stored::open_run::RunCommand,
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

impl Cluster<'_> {
    /// Checks the schema and group 0.
    pub fn group0(&self) -> Vec<ExplainedFinding> {
        let moving = "The schema is not on Raft yet. It moves automatically when all nodes are up \
                      and run the same ScyllaDB release. Check again in a minute. It does not \
                      move while any node has consistent_cluster_management: false in scylla.yaml.";
        let is_held = self.facts().any(|it| it.disables_raft);
        let held = "The schema is on gossip, and the cluster has no group 0. Every node must \
                    restart with consistent_cluster_management: true. `group0-operator upgrade` \
                    does that, and so does spec.rollout of a Group0Upgrade.";
        let no_group = "The node says that its schema is on Raft, but it has no group 0 and will \
                        not get one by itself. Recover group 0 by ScyllaDB's manual procedure.";
        let unfinished = "The node's roles and permissions are on Raft, but its schema is not. \
                          This means that a manual recovery of group 0 was begun and not \
                          finished. Finish it: `group0-operator recovery-plan` shows the steps \
                          that are left.";
        let is_moving = |node: &Facts| {
            matches!(node.schema, Migration::NotYet | Migration::Moving(_))
                && !node.has(Behavior::StartConditions)
                && !node.has_interrupted_join()
        };
        let is_led = self.facts().any(|node| node.recovery_leader.is_some());
        let lacks_group = |node: &Facts| node.schema == Migration::Raft && node.group.is_none();
        let findings = [
            self.removed(),
            self.if_any(
                Code::InRecovery,
                |node| is_moving(node) && node.auth == Migration::Raft,
                self.unless_recovering(unfinished),
            ),
            self.if_any(
                Code::SchemaNotOnRaft,
                |node| is_moving(node) && node.auth != Migration::Raft && !node.is_schema_moving(),
                if is_held { held } else { moving },
            ),
            self.schema_moving(),
            self.if_any(
                Code::NoGroup0,
                |node| lacks_group(node) && !is_led,
                self.unless_recovering(no_group),
            ),
            self.other_group().filter(|_| !is_led),
        ];
        self.recovery().chain(findings.into_iter().flatten()).chain(self.ghosts()).collect()
    }

    pub(super) fn has_open_recovery(&self) -> bool {
        self.cluster_facts.runs.iter().any(|run| run.command == Some(RunCommand::Recover))
    }

    /// The message advises a recovery. While `recover` has an unfinished run, that would be a second one.
    fn unless_recovering(&self, message: &'static str) -> &'static str {
        if self.has_open_recovery() {
            return "The node is outside group 0 during the unfinished recovery. Leave it to that run.";
        }

        message
    }

    fn schema_moving(&self) -> Option<ExplainedFinding> {
        let dead: Vec<_> = self.those(|it| it.state.is_dead()).iter().map(|it| &it.node).collect();
        let remedy = if dead.is_empty() {
            "That takes seconds. If it lasts, look for raft_group0_upgrade in the logs, and check \
             the network. A restart begins it anew: `group0-operator roll NODE --allow \
             SchemaMoving`. If nodes have started with new addresses, each must restart once more \
             and keep its address: in a pod, restart only the container."
                .into()
        } else {
            format!(
                "It waits for {}. Start that node, and do not remove or replace it. If it is \
                 permanently lost, run `group0-operator recover`, or for pods `kubectl group0 \
                 recover`.",
                listed(&dead)
            )
        };
        let states: Vec<_> = self
            .facts()
            .filter_map(|it| Some(format!("{} on {}", it.upgrade_state()?, self.name(it.host_id))))
            .collect();
        // A node that starts begins the move anew.
        let newest = self.cluster_facts.vitals.values().filter_map(|it| it.started).max();
        let hangs = !dead.is_empty() || newest.is_some_and(|at| self.age(at) >= self.stuck_after);
        let finding = self.if_any(
            Code::SchemaMoving,
            Facts::is_schema_moving,
            "The schema is moving to Raft, which needs every node.",
        )?;
        Some(
            finding
                .shown_by(format!("group0_upgrade_state is {}", listed(&states)))
                .remedy(remedy)
                .graded(Grade::certain_if(hangs))
                .fixed_by(Fix::Stop),
        )
    }

    /// Returns the findings about nodes that take part in a recovery, or are prepared for one.
    fn recovery(&self) -> impl Iterator<Item = ExplainedFinding> {
        let in_mode = "The node is in recovery mode, for a manual recovery of group 0. Finish \
                       that recovery first: `group0-operator recovery-plan` shows the steps that \
                       are left.";
        let fatal = format!(
            "The node has the state `recovery` stored. With it, a node of this release never \
             starts again. Do not restart the node. Run on it in cqlsh, as a superuser: \
             {RESET_STATE};"
        );
        let led = "recovery_leader is set, so a recovery of group 0 is under way or was not \
                   cleaned up. Do not stop a survivor because it is still in the former group. \
                   `group0-operator recovery-plan` shows the steps that are left, and `recover` \
                   carries them out.";
        let leftover = "recovery_leader is still set, although all members are in the new group \
                        0. Remove it from scylla.yaml. Then restart the node, or its pod, once \
                        `group0-operator ok-to-stop NODE --allow InRecovery` says yes.";
        let is_over = self.members.iter().all(|it| it.state == State::Up);
        let (led, fix) = if is_over { (leftover, Fix::Stop) } else { (led, Fix::Other) };
        let is_stored = |node: &Facts, is_fatal| {
            node.schema == Migration::Recovery && node.has(Behavior::StartConditions) == is_fatal
        };
        let findings = [
            self.interrupted_join(),
            self.if_any(Code::InRecovery, |node| is_stored(node, true), &fatal),
            self.if_any(
                Code::InRecovery,
                |node| is_stored(node, false),
                self.unless_recovering(in_mode),
            ),
            self.if_any(Code::InRecovery, |node| node.recovery_leader.is_some(), led)
                .map(|it| it.fixed_by(fix)),
        ];
        findings.into_iter().flatten()
    }

    fn interrupted_join(&self) -> Option<ExplainedFinding> {
        let message = "The node was interrupted while it joined group 0, so it refuses changes of \
                       the schema and the topology.";
        let finding = self
            .if_any(Code::InRecovery, Facts::has_interrupted_join, message)?
            .shown_by("group0_upgrade_state is synchronize, and the topology is on Raft");

        let mut interrupted = self.facts().filter(|node| node.has_interrupted_join());
        if !interrupted.all(|node| node.has_caught_up(self.facts())) {
            let remedy = "It must first catch up with its group. Check again in a minute. If this \
                          lasts, read its log, and check its network.";
            return Some(finding.remedy(remedy).on_each(&Remedy::Log));
        }

        let remedy = "Store the final state as a superuser, and restart the node. Then continue \
                      the recovery, if one is under way.";
        let finding = finding.remedy(remedy).fixed_by(Fix::Stop);
        Some(finding.on_each(&Remedy::Cql(FINISH_JOIN)).on_each(&Remedy::Restart))
    }

    /// Returns a finding if the nodes are not all in the same group 0. The finding names the nodes
    /// outside the newest group.
    fn other_group(&self) -> Option<ExplainedFinding> {
        let newest = self.facts().filter_map(|it| it.group).max_by_key(|it| created(*it))?;
        let message = "The node belongs to an older group 0 than other nodes do. If somebody has \
                       recovered group 0 without this node, or has removed it, the node's data is \
                       outdated: stop the node, and its replicas are gone. Otherwise, do not stop \
                       any node, and ask ScyllaDB's support why there are two groups.";
        self.if_any(Code::OtherGroup0, |it| it.group.is_some_and(|id| id != newest), message)
            .map(|it| it.fixed_by(Fix::Stop))
    }

    /// Returns a finding about the nodes that run although other nodes have removed them.
    fn removed(&self) -> Option<ExplainedFinding> {
        let message =
            "The node was removed from the cluster, but it still runs, with old data. Stop it.";
        let finding = self
            .if_any(Code::Removed, |node| self.is_removed(node.host_id), message)?
            .fixed_by(Fix::Stop);
        // A node that is decommissioned serves clients for a moment after it has left.
        Some(if self.is_unchanged_for(LEAVES_GROUP_WITHIN) {
            finding.on_each(&Remedy::Stop)
        } else {
            finding.graded(Grade::Early)
        })
    }

    /// Returns a finding about each member of group 0 that is no member of the cluster. A failed
    /// join or removal leaves such a host behind.
    pub(super) fn ghosts(&self) -> Vec<ExplainedFinding> {
        let lists = [Table::Peers, Table::TopologyNodes, Table::ClusterStatus, Table::Gossip];
        let is_whole = |facts: &&Facts| lists.iter().all(|it| !facts.unread.contains_key(it));
        let Some(facts) = Some(self.reference).filter(is_whole) else { return Vec::new() };
        let is_ghost = |host: &&Uuid| {
            !self.listed.contains_key(&Some(**host))
                && self.cluster_facts.nodes.iter().all(|it| it.host_id != Some(**host))
                && !facts.joiners.iter().any(|it| it.host_id == Some(**host) && it.up)
        };
        let finding = |host: &Uuid| {
            let remedy = match facts.stored_topology {
                Migration::Moving(_) => format!(
                    "The move of the topology to Raft waits for it, and ScyllaDB refuses to \
                     remove it during the move. If the host is permanently gone, only a recovery \
                     helps: `group0-operator recovery-plan --lost {host}` prints it."
                ),
                Migration::Raft => "This is normal for a moment while a node leaves. If it stays, \
                                    ask ScyllaDB's support."
                    .into(),
                _ => format!(
                    "A move of the topology to Raft would wait for it and never end. Make sure \
                     that no node is joining, then run on a node: nodetool removenode {host}"
                ),
            };
            let message =
                "This host is a member of group 0, but no node of the cluster has its id.";
            let has_lasted = facts.stored_topology != Migration::Raft
                || (self.now.transition.is_none() && self.is_unchanged_for(LEAVES_GROUP_WITHIN));
            let mut finding = named(Code::GhostInGroup0, vec![host.to_string()], message)
                .remedy(remedy)
                .graded(Grade::certain_if(has_lasted));
            finding.hosts.push(*host);
            if facts.stored_topology == Migration::NotYet {
                let on = self.in_state(State::Up).first().map(|it| it.node.clone());
                finding.operations.extend(on.map(|on| (on, Remedy::Remove(*host))));
                finding.fix = Fix::Change;
            }
            finding
        };
        facts.in_group().filter(is_ghost).map(finding).collect()
    }
}
