//! Findings about nodes that are away, or do not serve in full.

use super::{
    Cluster, about, each, each_with_signs,
    finding::{ExplainedFinding, Fix, Grade, Remedy},
    if_named, named,
};
use crate::{
    plan::finding::Code,
    scylla::{
        cluster::{
            liveness::Liveness,
            members::{Member, RESTART_MAX, START_MAX, State},
        },
        facts::{answer::ReadFailure, cluster::Probe, disks::Disk, node::Migration, states::Mode},
    },
    text::{counted, listed},
};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// The ways in which a member is dead. Each has its own advice.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Absence {
    Off,
    /// It is off, and has not announced its stop.
    Failed,
    /// It is off, and has missed deletions whose tombstones may be gone.
    Outdated,
    Starts,
    Crashed,
    /// Its pod has a claim that is newer than its last sign of life.
    Emptied,
    WithoutPod,
    Drains,
    /// A start could run it between two packages, or bring a lost host back.
    Held,
    /// Its process runs, so `systemctl start` would do nothing.
    Withdrawn,
    Maintenance,
    Replaced,
    Excluded,
    /// It is in the topology, but not in the group 0 of a recovery.
    LeftBehind,
}

impl Cluster<'_> {
    pub(super) fn of_nodes(&self) -> impl Iterator<Item = ExplainedFinding> {
        let restarting = format!(
            "The node stops or starts, which is normal. It counts as down if it has not started \
             {0} min after its stop, or if its start takes {1} min, or {0} after a crash.",
            RESTART_MAX.as_mins(),
            START_MAX.as_mins()
        );
        let joining = "The node joins the cluster, which is normal. Do not stop it before it \
                       serves clients: it would have to begin again with an empty disk.";
        let findings = [
            if_named(named(
                Code::NodeJoining,
                self.unlisted_changes(),
                "The host joins or leaves the cluster. Wait for that.",
            )),
            self.closed(),
            self.full(),
            self.frozen(),
            self.unreachable(),
            self.unknown(),
            self.unseen(),
            about(&self.in_state(State::Restarting), Code::NodeRestarting, &restarting),
            self.failed_joins(),
            about(&self.living_joiners(), Code::NodeJoining, joining),
            about(
                &self.in_state(State::Leaving),
                Code::NodeLeaving,
                "The node leaves the cluster. Wait until it has left.",
            ),
        ];
        self.absent().chain(findings.into_iter().flatten())
    }

    /// Describes how this program and the other nodes see a member that does not answer.
    fn absence(&self, member: &Member) -> Vec<String> {
        let (cluster_facts, host) = (self.cluster_facts, member.host_id);
        let mut signs: Vec<_> = member.failure.iter().map(ToString::to_string).collect();
        if member.is_name_guessed {
            signs.push("its name is a guess: no other node lacks a host id".into());
        }
        signs.extend(cluster_facts.crash(&member.node).cloned());
        if let Some(Probe::Runs { mode, .. }) = cluster_facts.probes.get(&member.node) {
            signs.push(format!("its process is in the mode {mode}"));
        }
        signs.push(match (member.unseen_by.len(), cluster_facts.pulses.get(&host)) {
            (0, Some(pulse)) if !pulse.is_alive => "its heartbeats have stopped".into(),
            (0, _) if member.liveness == Liveness::Alive => "the other nodes see it up".into(),
            (0, _) => "no node says whether it sees it up".into(),
            (count, _) if member.liveness == Liveness::Alive => {
                format!("some nodes see it up, and {count} down")
            }
            (count, _) => format!("seen down by {}", counted(count, "node")),
        });
        let stopped = cluster_facts.vitals.values().filter_map(|it| it.stopped.get(&host)).min();
        signs.extend(stopped.map(|at| format!("it was stopped {} ago", self.ago(*at))));
        signs.extend(
            member
                .heard
                .filter(|_| stopped.is_none())
                .map(|at| format!("last heard {} ago", self.ago(at))),
        );
        signs
    }

    /// Returns the findings about members that are down or excluded, one for each kind of advice.
    fn absent(&self) -> impl Iterator<Item = ExplainedFinding> {
        let mut kinds = BTreeMap::<_, Vec<_>>::new();
        for member in &self.members {
            let is_replaced =
                self.cluster_facts.activity.iter().any(|it| it.replaced.contains(&member.host_id));
            let is_young = matches!(self.cluster_facts.probes.get(&member.node), Some(Probe::Runs { since: Some(at), .. }) if self.age(*at) < RESTART_MAX);
            let kind = match (member.state, member.mode) {
                // These have findings of their own.
                (State::Down, _)
                    if matches!(member.failure, Some(ReadFailure::OtherHost { .. }))
                        || self.is_removed(member.host_id) =>
                {
                    continue;
                }
                (State::Down | State::Excluded, _) if is_replaced => Absence::Replaced,
                (State::Excluded, _) if self.reference.excluded.contains(&member.host_id) => {
                    Absence::Excluded
                }
                (State::Excluded, _) => Absence::LeftBehind,
                (State::Down, Some(Mode::Maintenance)) => Absence::Maintenance,
                (State::Down, _) if !self.emptied_pods(&[member]).is_empty() => Absence::Emptied,
                (State::Down, _) if self.cluster_facts.is_held(member.host_id) => Absence::Held,
                (State::Down, _) if self.cluster_facts.crash(&member.node).is_some() => {
                    Absence::Crashed
                }
                (State::Down, None) if self.lacks_pod(member) => Absence::WithoutPod,
                (State::Down, None) if !self.purged_tables(member).is_empty() => Absence::Outdated,
                (State::Down, None) if self.has_failed(member) => Absence::Failed,
                (State::Down, None) => Absence::Off,
                (State::Down, Some(Mode::Draining)) => Absence::Drains,
                (State::Down, Some(Mode::Starting)) => Absence::Starts,
                (State::Down, Some(Mode::Normal)) if is_young => Absence::Starts,
                (State::Down, Some(_)) => Absence::Withdrawn,
                _ => continue,
            };
            kinds.entry(kind).or_default().push(member);
        }
        kinds.into_iter().filter_map(|(kind, members)| self.of_absence(kind, &members))
    }

    fn emptied_pods(&self, members: &[&Member]) -> Vec<&String> {
        let pods =
            members.iter().flat_map(|it| self.cluster_facts.emptied_pods(&it.node, it.heard));
        Vec::from_iter(pods.collect::<BTreeSet<_>>())
    }

    /// Whether its peers have lost it without a word. A pod has its own signs of a crash.
    fn has_failed(&self, member: &Member) -> bool {
        let mut all = self.cluster_facts.vitals.values();
        member.heard.is_some()
            && self.cluster_facts.pods.is_empty()
            && all.all(|vitals| !vitals.stopped.contains_key(&member.host_id))
    }

    /// Whether each pod runs another member.
    fn lacks_pod(&self, member: &Member) -> bool {
        let pods = &self.cluster_facts.pods;
        let is_taken = |pod: &String| self.members.iter().any(|other| other.node == *pod);

        !pods.is_empty() && !pods.contains_key(&member.node) && pods.keys().all(is_taken)
    }

    fn of_absence(&self, kind: Absence, members: &[&Member]) -> Option<ExplainedFinding> {
        let effect = if self.reference.is_group0_node() {
            ""
        } else {
            " Until it is back, no node can join or leave, and no tablet can migrate."
        };
        let doubt = if !self.reference.is_group0_node()
            && members.iter().any(|member| self.is_stop_forgotten(member))
        {
            " All its peers have restarted since, so find out when it has stopped. After the hint \
             window it needs a repair, and after gc_grace_seconds a start can bring deleted rows back."
        } else {
            ""
        };
        let down = |message: &str, remedy: &str, operation| {
            let finding = about(members, Code::NodeDown, &format!("{message}{effect}"))?;
            Some(
                finding
                    .shown_by(each_with_signs(members, |it| self.absence(it)))
                    .remedy(format!("{remedy}{doubt}"))
                    .on_each(&operation),
            )
        };
        let excluded =
            |message, remedy: &str| Some(about(members, Code::Excluded, message)?.remedy(remedy));
        // While a run replaces or removes the lost hosts, no node shows the recovery any more.
        let is_given_up = matches!(kind, Absence::Excluded | Absence::LeftBehind);
        let is_recovering = (is_given_up && self.has_open_recovery()) || self.is_recovering();
        let if_lost = self.if_lost(members, is_recovering);
        match kind {
            Absence::Off | Absence::Failed if is_recovering => down(
                "The node is down.",
                &format!("Start it if it is a survivor. If it was declared lost, {if_lost}"),
                Remedy::Log,
            ),
            Absence::Off => down(
                "The node is down.",
                &format!("Start it. If it is permanently lost, {if_lost}"),
                Remedy::Start,
            ),
            Absence::Failed => down(
                "The node is down.",
                &format!(
                    "It has announced no stop, so read its log, which also shows a failed start. Then \
                     start it. If it is permanently lost, {if_lost}"
                ),
                Remedy::Log,
            )
            .map(|it| it.on_each(&Remedy::Start)),
            Absence::Outdated => down("The node is down.", "", Remedy::Log),
            Absence::Crashed => down(
                "The node's server has crashed, although its container runs.",
                &format!("Read its log. If it is permanently lost, {if_lost}"),
                Remedy::Log,
            ),
            Absence::Emptied => down(
                &format!(
                    "The node is down, and {} has got a new PVC since it last ran.",
                    listed(&self.emptied_pods(members))
                ),
                &format!(
                    "If its former volume is retained, give it back to the pod. If its data is \
                     lost, {if_lost}"
                ),
                Remedy::Log,
            ),
            Absence::WithoutPod => down(
                "The node is down, and has no pod here.",
                &format!(
                    "If you have lowered replicas, raise it again, and decommission the node \
                     first. If it runs elsewhere, start it. If it is permanently lost, {if_lost}"
                ),
                Remedy::Log,
            ),
            Absence::Starts => down(
                "The node is down, although its process is starting.",
                "If you have just started it, wait. Otherwise its start hangs or crashes: read \
                 its log, and check whether its disk is full.",
                Remedy::Log,
            ),
            Absence::Held => down(
                "The node is down, and belongs to an unfinished run.",
                "Leave it to that run, or to its rollback.",
                Remedy::Log,
            ),
            Absence::Drains => down(
                "The node is down, and is still draining.",
                "Wait: a large node drains for 20 minutes. Its log shows the progress.",
                Remedy::Log,
            ),
            Absence::Withdrawn => down(
                "The node is down, although its process runs: it was drained, or has cut itself \
                 off.",
                "Look for a disk error in its log, and restart it.",
                Remedy::Log,
            )
            .map(|it| it.on_each(&Remedy::Restart).fixed_by(Fix::Interrupt)),
            Absence::Maintenance => down(
                "The node runs in maintenance mode, so it serves neither clients nor its peers.",
                "Let the work on it end. Then take maintenance_mode out of its scylla.yaml and its \
                 arguments, and restart it. Its data is intact, so do not declare it lost.",
                Remedy::Log,
            ),
            Absence::Replaced => {
                excluded("A new node is replacing this member.", "Keep it off, and wait.")
            }
            Absence::Excluded => excluded(
                "The member is excluded, and can never start again. Its replicas are missing.",
                &format!("It is permanently lost, so {if_lost}"),
            ),
            Absence::LeftBehind => excluded(
                "The member does not answer, and group 0 was recovered without it.",
                &format!(
                    "If it is a survivor, see `group0-operator recovery-plan`. If it was declared \
                     lost, {if_lost}"
                ),
            ),
        }
    }

    pub(super) fn is_recovering(&self) -> bool {
        self.facts().any(|it| it.schema == Migration::Recovery || it.recovery_leader.is_some())
    }

    /// Says what to do if these members are permanently lost.
    pub(super) fn if_lost(&self, members: &[&Member], is_recovering: bool) -> String {
        if is_recovering {
            return "keep it off, and continue the recovery.".into();
        }
        if self.is_quorum_lost() {
            return "see QuorumLost: without a majority, no other node can take its place.".into();
        }
        if self.is_moving() {
            return "only a recovery ends the move to Raft: see `group0-operator recover`.".into();
        }

        let replacement = if self.reference.is_group0_node() {
            "replace it, or ask `group0-operator ok-to-remove HOST`"
        } else if self.cluster_facts.pods.is_empty() {
            "let `group0-operator recover --lost HOST` replace or remove it"
        } else {
            let name = |member: &&Member| {
                let has_pod = self.cluster_facts.pods.contains_key(&member.node);
                if has_pod { member.certain_name() } else { member.host_id.to_string() }
            };
            let names: Vec<_> = members.iter().map(name).collect();
            &format!("let `kubectl group0 recover --lost {}` replace or remove it", names.join(","))
        };

        let mut advice = format!("{replacement}. After either it can never return.");
        if members.iter().any(|member| self.is_arbiter(member.host_id)) {
            advice += " The replacement of an arbiter needs join_ring: false.";
        }
        advice
    }

    fn closed(&self) -> Option<ExplainedFinding> {
        let message =
            "The node works for the other nodes, but serves no clients: CQL is switched off.";
        let finding = about(&self.in_state(State::Closed), Code::CqlClosed, message)?;
        Some(
            finding
                .remedy("Switch CQL on, unless somebody wants it off.")
                .on_each(&Remedy::Nodetool("enablebinary")),
        )
    }

    fn full(&self) -> Option<ExplainedFinding> {
        let full = self.those(|it| it.failure.is_none() && it.disk.is_some_and(Disk::is_full));
        let message =
            "The disk has reached critical_disk_utilization_level, so the node refuses writes.";
        let remedy =
            "Delete snapshots that you do not need, enlarge the disk, or add a node to its rack.";
        Some(
            about(&full, Code::DiskFull, message)?
                .remedy(remedy)
                .on_each(&Remedy::Nodetool("listsnapshots")),
        )
    }

    fn frozen(&self) -> Option<ExplainedFinding> {
        let frozen = self.in_state(State::Frozen);
        let message = "The node accepts connections, but answers nobody. Its process is stopped, \
                       or its disk or its memory holds it up.";
        let remedy = "End that cause, or kill and start the node. It then replays its commit log.";
        let finding = about(&frozen, Code::NodeFrozen, message)?;
        let finding = finding.shown_by(each_with_signs(&frozen, |it| self.absence(it)));
        if frozen.iter().any(|it| self.cluster_facts.is_held(it.host_id)) {
            return Some(finding.remedy(
                "It belongs to an unfinished run. Leave it to that run, or to its rollback.",
            ));
        }
        Some(finding.remedy(remedy).on_each(&Remedy::Kill).fixed_by(Fix::Interrupt))
    }

    fn unreachable(&self) -> Option<ExplainedFinding> {
        // A node that refuses the login has a finding of its own.
        let unread = self.those(|it| {
            it.state == State::Unreadable && matches!(it.failure, Some(ReadFailure::Other(_)))
        });
        let message = "The node seems to live, but cannot be read from here.";
        let remedy = "If it has just died, the others notice within half a minute. Otherwise open \
                      its CQL port, add --ssh, or give an address at which it answers.";
        let finding = about(&unread, Code::NoAnswer, message)?;
        let finding =
            finding.shown_by(each_with_signs(&unread, |it| self.absence(it))).remedy(remedy);
        Some(finding.graded(Grade::Doubt))
    }

    fn unknown(&self) -> Option<ExplainedFinding> {
        let unknown = self.in_state(State::Unknown);
        let message =
            "The node cannot be reached from here. It may be down, or work behind a firewall.";
        let remedy =
            "Add --ssh, or run `nodetool status` on a node. Stop and replace nothing before that.";
        let finding = about(&unknown, Code::NoAnswer, message)?;
        let finding =
            finding.shown_by(each_with_signs(&unknown, |it| self.absence(it))).remedy(remedy);
        Some(finding.graded(Grade::Doubt))
    }

    /// Returns a finding about nodes that answer, but that other nodes see down in both samples.
    fn unseen(&self) -> Option<ExplainedFinding> {
        let cluster_facts = self.cluster_facts;
        let is_settled = |host: &Uuid| {
            let started = cluster_facts.vitals.get(host).and_then(|it| it.started);
            cluster_facts.earlier.contains_key(host)
                && started.is_none_or(|at| self.age(at) >= RESTART_MAX)
        };
        let blind = |member: &Member| -> Vec<String> {
            let was_blind = |by: &&Uuid| {
                let down = cluster_facts.earlier.get(*by).and_then(|it| it.down.as_ref());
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
            each(&unseen, |it| format!("seen down in both samples by {}", listed(&blind(it))));
        let finding = about(&unseen, Code::NotSeenUp, message)?.shown_by(evidence);
        Some(finding.remedy(
            "Check the network between these nodes, their clocks, and `nodetool statusgossip`.",
        ))
    }
}

#[cfg(test)]
mod tests {
    use crate::{
        plan::finding::Code,
        scylla::{
            facts::{answer::Node, cluster::ClusterFacts, pod::PodFacts},
            findings::{STUCK_AFTER, finding::ExplainedFinding},
            health::assess,
        },
    };

    /// Returns a cluster whose living nodes run in pods, beside the silent pod `db-9` without a known host.
    fn in_pods() -> ClusterFacts {
        let text = include_str!("../../../examples/dead-node.json");
        let file: serde_json::Value = serde_json::from_str(text).unwrap();
        let mut cluster_facts: ClusterFacts =
            serde_json::from_value(file["clusters"][0]["survey"].clone()).unwrap();

        for (number, node) in cluster_facts.nodes.iter_mut().enumerate() {
            node.name = format!("db-{number}");
            if node.answer.is_err() {
                *node = Node { name: "db-9".into(), host_id: None, ..node.clone() };
            }
            cluster_facts.pods.insert(node.name.clone(), PodFacts::default());
        }
        cluster_facts
    }

    fn node_down(cluster_facts: &ClusterFacts) -> ExplainedFinding {
        let mut findings = assess(cluster_facts, None, STUCK_AFTER).findings.into_iter();
        findings.find(|finding| finding.code == Code::NodeDown).unwrap()
    }

    #[test]
    fn a_guessed_pod_reaches_no_command() {
        let finding = node_down(&in_pods());
        let host = finding.hosts[0].to_string();

        assert_eq!(finding.nodes, ["db-9"]);
        assert!(finding.remedy.contains(&format!("--lost {host}`")), "{}", finding.remedy);
        assert!(!finding.operations.is_empty());
        assert!(finding.operations.iter().all(|(node, _)| *node == host));
    }

    #[test]
    fn a_dead_member_gets_no_pod_in_which_a_living_one_may_run() {
        let mut cluster_facts = in_pods();
        cluster_facts.pods.remove("db-1");
        cluster_facts.nodes[1].name = "10.0.0.2".into();

        assert_eq!(node_down(&cluster_facts).nodes, ["10.0.0.3"]);
    }
}
