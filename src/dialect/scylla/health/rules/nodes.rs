//! Findings about nodes that are away, and about hosts that want to join.

use super::{Cluster, about, each};
use crate::{
    dialect::scylla::{
        health::{
            finding::{ExplainedFinding, Remedy},
            members::{Member, RESTART_MAX, State},
            survey::{Barrier, Probe},
        },
        readiness::{liveness::Liveness, verdict::ReadFailure},
    },
    model::{
        finding::{
            Code,
            Severity::{Note, Problem, Risk},
        },
        text::{counted, listed},
    },
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeSet;
use uuid::Uuid;

/// Every new node gossips before it asks to join. It does so within this time after its start.
const ASKS_TO_JOIN_WITHIN: SignedDuration = SignedDuration::from_secs(15);

impl Cluster<'_> {
    pub(super) fn of_nodes(&self) -> impl Iterator<Item = ExplainedFinding> {
        let restarting = format!(
            "The node stops or starts, which is normal. It counts as down if it has not started \
             {} min after its stop.",
            RESTART_MAX.as_mins()
        );
        let joining = "The node joins the cluster, which is normal. Do not stop it before it serves \
                       clients: it would have to begin again with an empty disk.";
        let findings = [
            self.down(),
            self.excluded(),
            self.frozen(),
            self.unreachable(),
            self.unknown(),
            self.unseen(),
            self.would_be_joiners(),
            about(&self.in_state(State::Restarting), Code::NodeRestarting, Note, &restarting),
            about(&self.in_state(State::Joining), Code::NodeJoining, Note, joining),
        ];
        findings.into_iter().flatten()
    }

    /// Describes how this program and the other nodes see a member that does not answer.
    fn absence(&self, member: &Member) -> String {
        let (survey, host) = (self.survey, member.host_id);
        let mut signs: Vec<_> = member.failure.iter().map(ToString::to_string).collect();
        if let Some(Probe::Runs { mode, .. }) = survey.probes.get(&member.node) {
            signs.push(format!("its process is in the mode {mode}"));
        }
        signs.push(match (member.unseen_by.len(), survey.pulses.get(&host)) {
            (0, Some(pulse)) if !pulse.is_alive => "its heartbeats have stopped".into(),
            (0, _) if member.liveness == Liveness::Alive => "the other nodes see it up".into(),
            (0, _) => "no node says whether it sees it up".into(),
            (count, _) if member.liveness == Liveness::Alive => {
                format!("some nodes see it up, and {count} down")
            }
            (count, _) => format!("it is down for {}", counted(count, "node")),
        });
        let stopped = survey.vitals.values().filter_map(|it| it.stopped.get(&host)).min();
        signs.extend(stopped.map(|at| format!("it was stopped {} ago", self.ago(*at))));
        signs.join("; ")
    }

    fn down(&self) -> Option<ExplainedFinding> {
        // A node of another cluster at its address has a finding of its own.
        let down = self.those(|it| {
            it.state == State::Down && !matches!(it.failure, Some(ReadFailure::OtherHost { .. }))
        });
        let message = if self.reference.is_group0_node() {
            "The node is down."
        } else {
            "The node is down. Until it is back, no node can join or leave, and no tablet can move."
        };
        let remedy = "Start it. If it cannot start again, replace it, or ask `group0-operator \
                      ok-to-remove HOST`. After either it can never return.";
        let finding = about(&down, Code::NodeDown, Problem, message)?;
        let finding = finding.shown_by(each(&down, |it| self.absence(it)));
        Some(finding.remedy(remedy).on_each(&Remedy::Start))
    }

    fn excluded(&self) -> Option<ExplainedFinding> {
        let message = "The member is permanently down: it was excluded, or group 0 was recovered \
                       without it. Its replicas are missing, and no new node can join.";
        let remedy = "Keep it off. Replace it, or ask `group0-operator ok-to-remove HOST`.";
        Some(
            about(&self.in_state(State::Excluded), Code::Excluded, Problem, message)?
                .remedy(remedy),
        )
    }

    fn frozen(&self) -> Option<ExplainedFinding> {
        let frozen = self.in_state(State::Frozen);
        let message = "The node accepts connections, but answers nobody. Its process is stopped, or \
                       its disk or its memory holds it up.";
        let remedy = "End that cause, or kill and start the node. It then replays its commit log.";
        let finding = about(&frozen, Code::NodeFrozen, Problem, message)?;
        let finding = finding.shown_by(each(&frozen, |it| self.absence(it)));
        Some(finding.remedy(remedy).on_each(&Remedy::Kill))
    }

    fn unreachable(&self) -> Option<ExplainedFinding> {
        // A node that refuses the login has a finding of its own.
        let unread = self.those(|it| {
            it.state == State::Unreadable && matches!(it.failure, Some(ReadFailure::Other(_)))
        });
        let message = "The node seems to live, but cannot be read from here.";
        let remedy = "If it has just died, the others notice within half a minute. Otherwise open \
                      its CQL port, add --ssh, or give an address at which it answers.";
        let finding = about(&unread, Code::NoAnswer, Risk, message)?;
        let finding = finding.shown_by(each(&unread, |it| self.absence(it))).remedy(remedy);
        Some(ExplainedFinding { is_doubt: true, ..finding })
    }

    fn unknown(&self) -> Option<ExplainedFinding> {
        let unknown = self.in_state(State::Unknown);
        let message =
            "The node cannot be reached from here. It may be down, or work behind a firewall.";
        let remedy =
            "Add --ssh, or run `nodetool status` on a node. Stop and replace nothing before that.";
        let finding = about(&unknown, Code::NoAnswer, Risk, message)?;
        let finding = finding.shown_by(each(&unknown, |it| self.absence(it))).remedy(remedy);
        Some(ExplainedFinding { is_doubt: true, ..finding })
    }

    /// Returns a finding about nodes that answer, but that other nodes see down in both samples.
    fn unseen(&self) -> Option<ExplainedFinding> {
        let survey = self.survey;
        let is_settled = |host: &Uuid| {
            let started = survey.vitals.get(host).and_then(|it| it.started);
            survey.earlier.contains_key(host)
                && started.is_none_or(|at| self.age(at) >= RESTART_MAX)
        };
        let blind = |member: &Member| -> Vec<String> {
            let was_blind = |by: &&Uuid| {
                let down = survey.earlier.get(*by).and_then(|it| it.down.as_ref());
                is_settled(by) && down.is_some_and(|down| down.contains(&member.host_id))
            };
            member.unseen_by.iter().filter(was_blind).map(|by| self.name(*by)).collect()
        };
        let mut unseen = self
            .those(|it| it.failure.is_none() && is_settled(&it.host_id) && !blind(it).is_empty());
        // A node that is cut off sees all others down, too. It is the one that most do not see.
        let most = unseen.iter().map(|it| it.unseen_by.len()).max()?;
        unseen.retain(|member| member.unseen_by.len() == most);
        let message = "The node answers here, but other nodes see it down.";
        let evidence =
            each(&unseen, |it| format!("down in both samples for {}", listed(&blind(it))));
        let finding = about(&unseen, Code::NotSeenUp, Problem, message)?.shown_by(evidence);
        Some(finding.remedy("Check the network between these nodes, and their clocks."))
    }

    fn would_be_joiners(&self) -> Option<ExplainedFinding> {
        let survey = self.survey;
        let lacks_quorum = survey.vitals.values().any(|it| it.barrier == Some(Barrier::NoQuorum));
        let is_overdue = |host: &Uuid| {
            let started = survey.pulses.get(host).and_then(|pulse| pulse.started);
            self.before.is_some_and(|before| before.joiners.contains(host))
                && (lacks_quorum || started.is_none_or(|at| self.age(at) >= ASKS_TO_JOIN_WITHIN))
        };
        let is_member = |host: &Uuid| self.members.iter().any(|member| member.host_id == *host);
        let hosts: BTreeSet<_> = self.now.joiners.iter().filter(|it| !is_member(it)).collect();
        let mut finding = if hosts.iter().any(|host| is_overdue(host)) {
            let message = "A host gossips with the cluster, but does not join it. Meanwhile \
                           system.cluster_status fails on every node, and reading it ends a node \
                           that has abort_on_internal_error.";
            let remedy = "Stop that host, and read its log. It has no data yet.";
            ExplainedFinding::new(Code::WouldBeJoiner, Problem, message).remedy(remedy)
        } else {
            let message = "A new host is about to join the cluster, which is normal.";
            hosts.first().map(|_| ExplainedFinding::new(Code::WouldBeJoiner, Note, message))?
        };
        let known = || survey.nodes.iter().flat_map(|node| &node.answer).flat_map(|it| &it.joiners);
        for host in hosts.into_iter().filter(|host| !host.is_nil()) {
            let address =
                known().find(|it| it.host_id == Some(*host)).map(|it| it.peer.to_string());
            finding.hosts.push(*host);
            finding.nodes.push(address.unwrap_or_else(|| host.to_string()));
        }
        Some(if finding.hosts.is_empty() {
            let ask = Remedy::Rest("GET", "/failure_detector/endpoints/");
            finding.operations.push((self.name(self.reference.host_id), ask));
            finding.shown_by("system.cluster_status fails; only the REST API names the host")
        } else if finding.severity == Problem {
            finding
                .shown_by("gossip has it in both samples, the topology not")
                .on_each(&Remedy::Stop)
        } else {
            finding
        })
    }
}
