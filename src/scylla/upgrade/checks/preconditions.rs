//! Says what keeps a move to Raft from beginning, or from ending. `group0-operator check` reports
//! the same findings.

use crate::{
    observation::{HostId, NodeFacts as _, Part},
    plan::{
        blocker::Blocker,
        finding::{Code, FindingSummary, Outcome},
        quorum::Quorum,
    },
    scylla::{
        facts::heartbeats::MIN_READING_DISTANCE,
        observation::answers::remote_answer,
        readiness::verdict::Verdict,
        upgrade::{context::Context, reason::wait::Wait},
    },
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeSet;

/// The maximum age of a heartbeat that counts as proof that a member is alive. The limit ensures
/// that the heartbeat is at most 10 s old when a node receives the request to move the topology:
///
/// - Up to 5 s (this limit) have passed when the operator observes the cluster.
/// - Up to 3 s more pass until the operator begins the action (`Action::begin_within`).
/// - Up to 2 s more pass during the action's final checks.
const PROOF_MAX: SignedDuration = SignedDuration::from_secs(5);

/// The number of nodes that must have received recent heartbeats from each member. In a cluster
/// with fewer nodes, all nodes must have received them.
const WITNESSES: usize = 2;

/// The time between two reconciles while the move waits for the nodes.
pub(crate) const POLL_EVERY: SignedDuration = SignedDuration::from_secs(1);

/// Returns the findings as blockers. A lost majority comes first, because it matters most.
pub(crate) fn blockers(mut findings: Vec<FindingSummary>) -> Vec<Blocker> {
    findings.sort_by_key(|finding| finding.code != Code::QuorumLost);
    findings.into_iter().map(|finding| Blocker::ClusterNotReady { finding }).collect()
}

/// Returns all findings of the verdict, except that the topology is not on Raft yet.
pub(crate) fn not_ready(verdict: &Verdict) -> Vec<Blocker> {
    let mut findings = verdict.findings.clone();
    findings.retain(|finding| finding.code != Code::TopologyNotOnRaft);
    blockers(findings)
}

/// Returns all that prevents the move.
pub(crate) fn unmet(context: Context<'_>) -> Vec<Blocker> {
    let mut blockers = not_ready(context.verdict);
    blockers.extend((context.supervisor.disruptions)(context.input));

    for (name, node) in context.answering() {
        for what in &node.under_way {
            blockers.push(Blocker::WorkUnderWay { node: name.clone(), what: what.clone() });
        }
    }

    // A remote member without an answer is a finding already.
    for (_, remote) in context.inventory().remote() {
        for what in remote_answer(remote).into_iter().flat_map(|node| &node.under_way) {
            let finding = FindingSummary {
                code: Code::NotNormal,
                outcome: Outcome::Todo,
                nodes: vec![remote.address.clone()],
                message: format!("The node reports that {what}. Wait until this is finished."),
            };
            blockers.push(Blocker::ClusterNotReady { finding });
        }
    }

    // On this release, the topology cannot move to Raft. The summary says what to do.
    if blockers.is_empty() && context.verdict.next.is_none() {
        let finding = FindingSummary {
            code: Code::UnknownRelease,
            outcome: Outcome::Ready,
            nodes: Vec::new(),
            message: context.verdict.summary.clone(),
        };
        blockers.push(Blocker::ClusterNotReady { finding });
    }

    blockers
}

pub(crate) fn unproven(hosts: Vec<HostId>) -> Wait {
    Wait::on(Blocker::NoProofOfLife { hosts }).lasting(POLL_EVERY)
}

/// Fails unless enough nodes have received a recent heartbeat from each member.
pub(crate) fn prove_life(context: Context<'_>) -> Result<(), Wait> {
    let mut witnesses = Vec::new();
    for (_, answer) in context.inventory().nodes() {
        if let Part::Known { value: node, age } = answer
            && *age <= PROOF_MAX
            && let Some(heartbeats) = &node.heartbeats
            && heartbeats.between >= MIN_READING_DISTANCE
        {
            witnesses.push(heartbeats);
        }
    }

    // The database names the members, because some may have no pod in this Kubernetes cluster.
    let members: BTreeSet<_> =
        context.answering().flat_map(|(_, node)| node.facts.member_ids()).map(HostId).collect();
    let needed = WITNESSES.min(context.cluster_size());
    let lacks_heartbeats = |host: &HostId| {
        witnesses.iter().filter(|heartbeats| heartbeats.is_alive(*host)).count() < needed
    };

    let hosts: Vec<_> = members.into_iter().filter(lacks_heartbeats).collect();
    if hosts.is_empty() { Ok(()) } else { Err(unproven(hosts)) }
}

/// Returns what keeps the topology from being on Raft on every node.
pub(crate) fn unfinished(context: Context<'_>) -> Wait {
    let verdict = context.verdict;
    let mut blockers = Vec::new();

    // Once the topology has moved, a dead node may be replaced, as its finding says.
    let has_moved = context.answering().next().is_some()
        && context.answering().all(|(_, node)| node.has_moved());
    if !has_moved {
        for finding in verdict.findings.iter().filter(|finding| finding.code == Code::NoAnswer) {
            blockers.extend(finding.nodes.iter().cloned().map(|name| Blocker::NodeNeeded { name }));
        }
    }

    // A lost majority matters more than the nodes that the move waits for.
    if verdict.quorum.is_none_or(Quorum::is_majority) {
        blockers.extend(not_ready(verdict));
    } else {
        blockers.splice(0..0, not_ready(verdict));
    }

    if blockers.is_empty()
        && let Some(until) = context.requested_until()
    {
        blockers.push(Blocker::TopologyRequested { until });
    }

    Wait::on_all(blockers).lasting(POLL_EVERY)
}
