//! Findings about nodes that do not serve in full, but are not [`down`](super::down).

use super::{
    Cluster, evidence,
    finding::{Finding, Fix, Grade, NodeTask},
};
use crate::{
    observation::Diagnostics,
    plan::finding::Code,
    scylla::{
        cluster::members::{Member, RESTART_MAX, START_MAX, State},
        facts::answer::ReadFailure,
    },
    text::listed,
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeSet;
use uuid::Uuid;

/// A node that serves clients is seen up within this time after it began to gossip.
const MEETS_PEERS_WITHIN: SignedDuration = SignedDuration::from_secs(30);

impl Cluster<'_> {
    pub(super) fn of_nodes(&self) -> impl Iterator<Item = Finding> {
        let findings = [
            self.unlisted(),
            self.closed().or_else(|| self.closed_to_other_machines()),
            self.full(),
            self.frozen(),
            self.unreachable(),
            self.unknown(),
            self.unseen().or_else(|| self.not_yet_seen()),
            self.restarting(),
            self.failed_joins(),
            self.joining(),
            self.leaving(),
        ];
        findings.into_iter().flatten()
    }

    fn unlisted(&self) -> Option<Finding> {
        let message = "The host is joining or leaving the cluster. Wait for that.";
        Finding::of_nodes(Code::NodeJoining, self.unlisted_changes(), message).unless_empty()
    }

    fn closed(&self) -> Option<Finding> {
        let message =
            "The node works for the other nodes, but serves no clients: CQL is switched off.";
        let finding = Finding::of_members(Code::CqlClosed, &self.in_state(State::Closed), message)?;

        let remedy = "Switch CQL on, unless somebody wants it off.";
        Some(finding.remedy(remedy).on_each(&NodeTask::Nodetool("enablebinary")))
    }

    /// This program also reaches such a node, through ssh or a port-forward. If no node has another
    /// address, clients have their own way to them.
    fn closed_to_other_machines(&self) -> Option<Finding> {
        let mut hosts = BTreeSet::new();
        let mut has_open_node = false;
        for peer in self.facts().flat_map(|facts| &facts.peers) {
            match peer.rpc_address {
                Some(address) if address.is_loopback() && !peer.peer.is_loopback() => {
                    hosts.extend(peer.host_id);
                }
                Some(address) => has_open_node |= !address.is_loopback(),
                None => {}
            }
        }

        let closed = self
            .those(|member| has_open_node && member.answers() && hosts.contains(&member.host_id));
        let message = "The node works for the other nodes, but announces a loopback address for \
                       CQL, so clients on other hosts cannot reach it.";
        let remedy =
            "Correct rpc_address and broadcast_rpc_address in its scylla.yaml, and restart it.";
        Some(Finding::of_members(Code::CqlClosed, &closed, message)?.remedy(remedy))
    }

    fn full(&self) -> Option<Finding> {
        let full = self.those(|member| member.answers() && member.has_full_disk());
        let message =
            "The disk has reached critical_disk_utilization_level, so the node refuses writes.";
        let finding = Finding::of_members(Code::DiskFull, &full, message)?;

        let remedy =
            "Delete snapshots that you do not need, enlarge the disk, or add a node to its rack.";
        Some(finding.remedy(remedy).on_each(&NodeTask::Nodetool("listsnapshots")))
    }

    fn frozen(&self) -> Option<Finding> {
        let frozen = self.in_state(State::Frozen);
        let message = "The node accepts connections, but answers no request.";
        let finding = Finding::of_members(Code::NodeFrozen, &frozen, message)?
            .shown_by(self.silence_of(&frozen));

        if frozen.iter().any(|member| self.cluster_facts.is_held(member.host_id)) {
            return Some(finding.wait(
                "It belongs to an unfinished run. Leave it to that run, or to its rollback.",
            ));
        }

        let remedy = "Check whether its process is paused, and its disk and its memory. Or kill \
                      and start the node, which then replays its commit log.";
        Some(finding.remedy(remedy).on_each(&NodeTask::Kill).fixed_by(Fix::Interrupt))
    }

    fn unreachable(&self) -> Option<Finding> {
        // A node that refuses the credentials has a finding of its own.
        let mut unread = self.in_state(State::Unreadable);
        unread.retain(|member| matches!(member.failure, Some(ReadFailure::Other(_))));

        let message = "The node seems to be up, but cannot be read from here.";
        let remedy = "If it has just died, the others notice within half a minute. Otherwise open \
                      its CQL port, add --ssh, or give an address at which it answers.";
        let finding = Finding::of_members(Code::NoAnswer, &unread, message)?;
        Some(finding.shown_by(self.silence_of(&unread)).look(remedy).graded(Grade::Doubt))
    }

    fn unknown(&self) -> Option<Finding> {
        let unknown = self.in_state(State::Unknown);
        let message =
            "The node cannot be reached from here. It may be down, or work behind a firewall.";
        let finding = Finding::of_members(Code::NoAnswer, &unknown, message)?;

        let remedy =
            "Add --ssh, or run `nodetool status` on a node. Stop and replace nothing before that.";
        Some(finding.shown_by(self.silence_of(&unknown)).look(remedy).graded(Grade::Doubt))
    }

    /// Returns a finding about nodes that answer, but that other nodes see down in both samples.
    fn unseen(&self) -> Option<Finding> {
        let mut unseen = self.those(|member| {
            member.answers()
                && self.has_run_for(member.host_id, MEETS_PEERS_WITHIN)
                && !self.seen_down_twice_by(member).is_empty()
        });

        // A node that is cut off sees all others down, too. It is the one that most do not see.
        let most = unseen.iter().map(|member| member.unseen_by.len()).max()?;
        unseen.retain(|member| member.unseen_by.len() == most);

        let message = "The node answers here, but other nodes see it down.";
        let evidence = evidence::of_each(&unseen, |member| {
            format!("seen down in both samples by {}", listed(&self.seen_down_twice_by(member)))
        });
        let remedy = "The cause is unknown, unless its log shows one. Check the network between these \
             nodes, their certificates, their clocks, and `nodetool statusgossip`.";
        let finding = Finding::of_members(Code::NotSeenUp, &unseen, message)?;
        Some(finding.shown_by(evidence).look(remedy))
    }

    /// Returns a note about nodes that have just started, and that most others still see down.
    fn not_yet_seen(&self) -> Option<Finding> {
        let unseen = self.those(|member| {
            let started = self.vitals(member).and_then(|vitals| vitals.started);
            member.state == State::Up
                && self.is_cut_off(member)
                && started.is_some_and(|at| self.age(at) < RESTART_MAX)
        });

        let message = format!(
            "The node has just started, and most other nodes still see it down. That is a problem \
             if it lasts until {} s after its start, and {} min after theirs.",
            MEETS_PEERS_WITHIN.as_secs(),
            RESTART_MAX.as_mins()
        );
        Finding::of_members(Code::NodeRestarting, &unseen, message)
    }

    /// Whether this host has answered in both samples, and has gossiped for this time.
    fn has_run_for(&self, host: Uuid, time: SignedDuration) -> bool {
        let started = self.cluster_facts.vitals.get(&host).and_then(|vitals| vitals.started);

        self.cluster_facts.earlier.contains_key(&host)
            && started.is_none_or(|at| self.age(at) >= time)
    }

    fn seen_down_twice_by(&self, member: &Member) -> Vec<String> {
        let mut witnesses = Vec::new();

        for witness in &member.unseen_by {
            let before = self.cluster_facts.earlier.get(witness);
            let saw_down = before.and_then(|vitals| vitals.sees_down(member.host_id));
            if saw_down == Some(true) && self.has_run_for(*witness, RESTART_MAX) {
                witnesses.push(self.name(*witness));
            }
        }

        witnesses
    }

    fn restarting(&self) -> Option<Finding> {
        let restarting = self.in_state(State::Restarting);
        let has_error = |member: &&Member| {
            self.cluster_facts.diagnostics.get(&member.node).and_then(Diagnostics::worst).is_some()
        };
        let verdict = if restarting.iter().any(has_error) {
            "and its diagnostics have errors"
        } else {
            "which is normal"
        };

        let message = format!(
            "The node is stopping or starting, {verdict}. It counts as down if it has not started \
             {0} min after its stop, or if its start takes {1} min, or {0} after a crash.",
            RESTART_MAX.as_mins(),
            START_MAX.as_mins()
        );
        let finding = Finding::of_members(Code::NodeRestarting, &restarting, message)?;
        Some(finding.shown_by(self.silence_of(&restarting)))
    }

    fn joining(&self) -> Option<Finding> {
        let message = "The node is joining the cluster, which is normal. Do not stop it before it \
                       serves clients: it would have to begin again with an empty disk.";
        Finding::of_members(Code::NodeJoining, &self.living_joiners(), message)
    }

    fn leaving(&self) -> Option<Finding> {
        let message = "The node is leaving the cluster. Wait until it has left.";
        Finding::of_members(Code::NodeLeaving, &self.in_state(State::Leaving), message)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scylla::{facts::cluster::ClusterFacts, findings::STUCK_AFTER, health::assess};

    #[test]
    fn a_loopback_address_for_clients_is_a_problem_unless_every_node_has_one() {
        let closed_nodes = |addresses: &[&str]| {
            let file: serde_json::Value =
                serde_json::from_str(include_str!("../../../examples/dead-node.json")).unwrap();
            let mut cluster_facts: ClusterFacts =
                serde_json::from_value(file["clusters"][0]["survey"].clone()).unwrap();

            let answers = cluster_facts.nodes.iter_mut().flat_map(|node| &mut node.answer);
            for peer in answers.flat_map(|facts| &mut facts.peers) {
                if addresses.contains(&peer.peer.to_string().as_str()) {
                    peer.rpc_address = Some([127, 0, 0, 1].into());
                }
            }

            let findings = assess(&cluster_facts, None, STUCK_AFTER).findings.into_iter();
            findings
                .filter(|finding| finding.code == Code::CqlClosed)
                .flat_map(|finding| finding.nodes)
                .collect::<Vec<_>>()
        };

        assert_eq!(closed_nodes(&["10.0.0.2"]), ["10.0.0.2"]);
        assert!(closed_nodes(&["10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.4"]).is_empty());
    }
}
