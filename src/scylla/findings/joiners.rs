//! Findings about hosts that run, but are not in the topology on Raft. One that has joined through
//! gossip was left out by the move. Any other is about to join. Also the finding about a join that has failed.

use super::{
    Cluster, about, each,
    finding::{ExplainedFinding, Grade, Remedy},
    if_named, named,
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

impl Cluster<'_> {
    fn outsiders(&self) -> BTreeMap<Uuid, &Member> {
        let mut known = BTreeSet::<&Uuid>::new();
        known.extend(self.facts().flat_map(|it| it.in_topology.iter().chain(&it.removed)));
        let is_whole = self.facts().all(|it| it.topology == Migration::Raft) && !known.is_empty();
        let listed = self.listed.values().copied().filter(|_| is_whole);
        let mut all: Vec<_> = listed.chain(self.facts().flat_map(|it| &it.joiners)).collect();
        all.sort_by_key(|it| it.up);
        all.into_iter()
            .filter_map(|it| Some((it.host_id.filter(|host| !known.contains(host))?, it)))
            .collect()
    }

    pub(super) fn left_out(&self) -> Option<ExplainedFinding> {
        let message = "The node is missing from system.topology: the topology moved to Raft \
                       without it. Do not restart the node, because it would not start again. \
                       Copy its data to a safe place, and then ask ScyllaDB's support.";
        let mut finding = ExplainedFinding::new(Code::LeftOutOfTopology, message);
        for (host, member) in self.outsiders().into_iter().filter(|(_, it)| self.has_joined(it)) {
            let own = self.names(|it| it.host_id == host).pop();
            finding.hosts.push(host);
            finding.nodes.push(own.unwrap_or_else(|| member.peer.to_string()));
        }
        if_named(finding)
    }

    pub(super) fn failed_joins(&self) -> Option<ExplainedFinding> {
        let failed = self.failed_joiners();
        let message = "The new node has failed during its join. Other operations wait until \
                       ScyllaDB has rolled that back.";
        let remedy = "Read its log, and remove the cause. The next attempt needs an empty disk. If \
                      `recover` has begun this one, run the same command again.";

        let finding = about(&failed, Code::JoinFailed, message)?.remedy(remedy);
        Some(finding.shown_by(each(&failed, |joiner| self.join_failure(joiner))))
    }

    fn has_joined(&self, host: &Member) -> bool {
        (host.up && host.standing() == Standing::Normal)
            || self.facts().any(|it| Some(it.host_id) == host.host_id)
    }

    pub(super) fn would_be_joiners(&self) -> Option<ExplainedFinding> {
        let cluster_facts = self.cluster_facts;
        let outsiders = self.outsiders().into_iter().filter(|(_, it)| !self.has_joined(it));
        let (up, down): (Vec<_>, Vec<_>) = outsiders.partition(|(_, it)| it.up);
        let unnamed = self.now.joiners.iter().copied().filter(Uuid::is_nil);
        let hosts: Vec<_> = up.iter().map(|(host, _)| *host).chain(unnamed).collect();
        let addresses =
            |all: &[(Uuid, &Member)]| all.iter().map(|(_, it)| it.peer.to_string()).collect();
        if hosts.is_empty() {
            let message =
                "The host has gossiped with the cluster, has not joined it, and is down now.";
            return if_named(
                named(Code::WouldBeJoiner, addresses(&down), message).graded(Grade::Past),
            );
        }
        let lacks_quorum =
            cluster_facts.vitals.values().any(|it| it.barrier.known() == Some(&Barrier::NoQuorum));
        let is_overdue = hosts.iter().any(|host| {
            let started = cluster_facts.pulses.get(host).and_then(|pulse| pulse.started);
            self.before.is_some_and(|before| before.joiners.contains(host))
                && (lacks_quorum || started.is_none_or(|at| self.age(at) >= ASKS_TO_JOIN_WITHIN))
        });
        let (message, remedy) = if is_overdue {
            let message = "A host gossips with the cluster, but does not join it. Meanwhile \
                           system.cluster_status fails on every node, and reading it ends a node \
                           that has abort_on_internal_error.";
            (message, "Stop that host, and read its log. It has no data yet.")
        } else {
            (
                "A host gossips with the cluster before it joins, as every new node does.",
                "If it stays, stop it: it cannot join while group 0 has no majority.",
            )
        };
        let mut finding = named(Code::WouldBeJoiner, addresses(&up), message)
            .remedy(remedy)
            .graded(Grade::certain_if(is_overdue));
        finding.hosts = up.iter().map(|(host, _)| *host).collect();
        Some(if up.is_empty() {
            let ask = Remedy::Rest("GET", "/failure_detector/endpoints/");
            finding.operations.push((self.name(self.reference.host_id), ask));
            finding.shown_by("system.cluster_status fails; only the REST API names the host")
        } else if is_overdue {
            finding
                .shown_by("gossip has it in both samples, the topology not")
                .on_each(&Remedy::Stop)
        } else {
            finding
        })
    }
}
