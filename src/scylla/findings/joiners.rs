//! Findings about hosts that run, but are not in the topology on Raft. One that has joined through
//! gossip was left out by the move. Any other is about to join, or has failed to.

use super::{
    Cluster, evidence,
    finding::{Finding, Grade, NodeTask},
};
use crate::{
    plan::finding::Code,
    scylla::facts::{
        cluster::Barrier,
        node::{Member, Migration},
        states::Standing,
    },
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// Every new node gossips before it asks to join. It does so within this time after its start.
const ASKS_TO_JOIN_WITHIN: SignedDuration = SignedDuration::from_secs(15);

const SHOW_GOSSIP: NodeTask = NodeTask::Rest("GET", "/failure_detector/endpoints/");

fn addresses(hosts: &BTreeMap<Uuid, &Member>) -> Vec<String> {
    hosts.values().map(|entry| entry.peer.to_string()).collect()
}

impl Cluster<'_> {
    /// Returns the hosts that gossip has, and the topology on Raft has not.
    fn outsiders(&self) -> BTreeMap<Uuid, &Member> {
        let known: BTreeSet<_> =
            self.facts().flat_map(|node| node.in_topology.iter().chain(&node.removed)).collect();

        // Until all nodes have moved, members are missing from the topology, too.
        let mut entries = Vec::new();
        if !known.is_empty() && self.facts().all(|node| node.topology == Migration::Raft) {
            entries.extend(self.listed.values().copied());
        }
        entries.extend(self.facts().flat_map(|node| &node.joiners));

        // The last entry of a host wins, so it is up if any node sees it up.
        entries.sort_by_key(|entry| entry.up);
        let mut outsiders: BTreeMap<_, _> =
            entries.into_iter().filter_map(|entry| Some((entry.host_id?, entry))).collect();
        outsiders.retain(|host, _| !known.contains(host));
        outsiders
    }

    fn has_joined(&self, entry: &Member) -> bool {
        (entry.up && entry.standing() == Standing::Normal)
            || self.facts().any(|node| Some(node.host_id) == entry.host_id)
    }

    pub(super) fn left_out(&self) -> Option<Finding> {
        let message = "The node is missing from system.topology: the topology was upgraded to Raft \
                       without it. Do not restart the node, because it would not start again. Copy \
                       its data to a safe place, and then ask ScyllaDB's support.";
        let mut finding = Finding::new(Code::LeftOutOfTopology, message);

        for (host, entry) in self.outsiders() {
            if self.has_joined(entry) {
                let name = self.nodes_where(|node| node.host_id == host).pop();
                finding.hosts.push(host);
                finding.nodes.push(name.unwrap_or_else(|| entry.peer.to_string()));
            }
        }

        finding.unless_empty()
    }

    pub(super) fn failed_joins(&self) -> Option<Finding> {
        let failed = self.failed_joiners();
        let message = "The new node has failed during its join. Other operations wait until \
                       ScyllaDB has rolled that back.";
        let finding = Finding::of_members(Code::JoinFailed, &failed, message)?;

        let evidence = evidence::of_each(&failed, |joiner| self.join_failure(joiner));
        let remedy = "Read its log, and remove the cause. The next attempt needs an empty disk. If \
                      `recover` has begun this one, run the same command again.";
        Some(finding.shown_by(evidence).remedy(remedy))
    }

    pub(super) fn would_be_joiners(&self) -> Option<Finding> {
        let joiners = self.outsiders().into_iter().filter(|(_, entry)| !self.has_joined(entry));
        let (up, down): (BTreeMap<_, _>, BTreeMap<_, _>) = joiners.partition(|(_, entry)| entry.up);

        // The nil id stands for a host that only shows in a failure of `system.cluster_status`.
        let unnamed = self.now.joiners.iter().filter(|host| host.is_nil());
        let hosts: Vec<_> = up.keys().chain(unnamed).copied().collect();
        if hosts.is_empty() {
            let message =
                "The host has gossiped with the cluster, has not joined it, and is down now.";
            let finding = Finding::of_nodes(Code::WouldBeJoiner, addresses(&down), message);
            return finding.graded(Grade::Past).unless_empty();
        }

        let is_overdue = hosts.iter().any(|host| self.is_join_overdue(*host));
        let mut finding = if is_overdue {
            let message = "A host gossips with the cluster, but does not join it. Meanwhile \
                           system.cluster_status fails on every node, and reading it ends a node \
                           that has abort_on_internal_error.";
            Finding::of_nodes(Code::WouldBeJoiner, addresses(&up), message)
                .shown_by("gossip has it in both samples, the topology not")
                .remedy("Stop that host, and read its log. It has no data yet.")
                .on_each(&NodeTask::Stop)
        } else {
            let message =
                "A host gossips with the cluster before it joins, as every new node does.";
            Finding::of_nodes(Code::WouldBeJoiner, addresses(&up), message)
                .remedy("If it stays, stop it: it cannot join while group 0 has no majority.")
                .graded(Grade::Early)
        };

        finding.hosts = up.into_keys().collect();
        if finding.hosts.is_empty() {
            finding.evidence =
                "system.cluster_status fails; only the REST API names the host".into();
            finding.operations.push((self.name(self.reference.host_id), SHOW_GOSSIP));
        }
        Some(finding)
    }

    fn is_join_overdue(&self, host: Uuid) -> bool {
        let is_in_both_samples = self.before.is_some_and(|before| before.joiners.contains(&host));
        let started = self.cluster_facts.pulses.get(&host).and_then(|pulse| pulse.started);
        let had_time = started.is_none_or(|at| self.age(at) >= ASKS_TO_JOIN_WITHIN);

        is_in_both_samples && (had_time || self.has_read_barrier(&Barrier::NoQuorum))
    }
}
