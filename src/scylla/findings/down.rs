//! Findings about members that are down or excluded, each with the advice that fits its cause.

use super::{
    Cluster, evidence,
    finding::{Finding, Fix, NodeTask},
};
use crate::{
    crd::RemedyKind,
    observation::Diagnostics,
    plan::{finding::Code, remedy::Evidence},
    scylla::{
        cluster::{
            liveness::Liveness,
            members::{Member, RESTART_MAX, State},
        },
        facts::{answer::ReadFailure, cluster::Probe, node::Migration, states::Mode},
    },
    text::{counted, listed},
};
use std::collections::{BTreeMap, BTreeSet};

/// The ways in which a member is dead. The findings have this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Cause {
    /// Its platform reports a fault, with which it cannot run.
    Blocked,
    Off,
    /// It is off, and has not announced its stop.
    Failed,
    /// It is off, and has missed deletions whose tombstones may be gone.
    Outdated,
    Starting,
    Crashed,
    /// Its pod has a PVC that is newer than its last sign of life.
    NewPvc,
    /// Its server has started without its data.
    EmptyDisk,
    WithoutPod,
    Draining,
    /// A start could run it between two packages, or bring a lost host back.
    HeldByRun,
    /// Its process runs, so `systemctl start` would do nothing.
    Isolated,
    Maintenance,
    Replaced,
    Excluded,
    /// It is in the topology, but not in the group 0 of a recovery.
    LeftBehind,
}

impl Cause {
    /// Kubernetes starts a pod by itself, so there a person can only look for the cause.
    const fn remedy_kind(self, is_in_pods: bool) -> RemedyKind {
        match self {
            Self::Off | Self::Starting | Self::Blocked if is_in_pods => RemedyKind::Look,
            Self::Failed | Self::Crashed | Self::Isolated | Self::LeftBehind => RemedyKind::Look,
            Self::Starting | Self::Draining | Self::HeldByRun | Self::Replaced | Self::Outdated => {
                RemedyKind::Wait
            }
            Self::Off | Self::Blocked | Self::WithoutPod | Self::Maintenance => RemedyKind::Change,
            Self::NewPvc | Self::EmptyDisk | Self::Excluded => RemedyKind::Irreversible,
        }
    }

    const fn loss(self) -> Option<Evidence> {
        match self {
            Self::NewPvc => Some(Evidence::LostVolume),
            Self::EmptyDisk => Some(Evidence::EmptyDisk),
            Self::Excluded => Some(Evidence::Excluded),
            _ => None,
        }
    }
}

impl Cluster<'_> {
    /// Returns one finding for each cause.
    pub(super) fn of_down_members(&self) -> impl Iterator<Item = Finding> {
        let mut by_cause = BTreeMap::<_, Vec<_>>::new();
        for member in &self.members {
            if let Some(cause) = self.cause(member) {
                by_cause.entry(cause).or_default().push(member);
            }
        }

        by_cause.into_iter().filter_map(|(cause, members)| self.of_cause(cause, &members))
    }

    fn cause(&self, member: &Member) -> Option<Cause> {
        let host = member.host_id;
        let is_replaced =
            self.cluster_facts.activity.iter().any(|activity| activity.replaced.contains(&host));
        let has_other_finding = || {
            matches!(member.failure, Some(ReadFailure::OtherHost { .. })) || self.is_removed(host)
        };

        match member.state {
            State::Down if has_other_finding() => None,
            State::Down | State::Excluded if is_replaced => Some(Cause::Replaced),
            State::Down => Some(self.cause_of_down(member)),
            State::Excluded if self.reference.excluded.contains(&host) => Some(Cause::Excluded),
            State::Excluded => Some(Cause::LeftBehind),
            _ => None,
        }
    }

    fn cause_of_down(&self, member: &Member) -> Cause {
        let started = self.cluster_facts.probes.get(&member.node).and_then(Probe::since);
        let is_young = started.is_some_and(|at| self.age(at) < RESTART_MAX);

        match member.mode {
            Some(Mode::Maintenance) => Cause::Maintenance,
            _ if !self.pods_with_new_pvc(&[member]).is_empty() => Cause::NewPvc,
            _ if self.cluster_facts.has_empty_disk(&member.node) => Cause::EmptyDisk,
            _ if self.cluster_facts.is_held(member.host_id) => Cause::HeldByRun,
            _ if self.cluster_facts.crash(&member.node).is_some() => Cause::Crashed,

            None if self.lacks_pod(member) => Cause::WithoutPod,
            None if !self.purged_tables(member).is_empty() => Cause::Outdated,
            _ if self.cluster_facts.fault(&member.node).is_some() => Cause::Blocked,
            None if self.has_failed(member) => Cause::Failed,
            None => Cause::Off,

            Some(Mode::Draining) => Cause::Draining,
            Some(Mode::Starting) => Cause::Starting,
            Some(Mode::Normal) if is_young => Cause::Starting,
            Some(_) => Cause::Isolated,
        }
    }

    fn pods_with_new_pvc(&self, members: &[&Member]) -> Vec<&String> {
        let mut pods = BTreeSet::new();
        for member in members {
            pods.extend(self.cluster_facts.emptied_pods(&member.node, member.heard));
        }

        Vec::from_iter(pods)
    }

    /// Whether its peers have lost it without an announcement. A pod has its own signs of a crash.
    fn has_failed(&self, member: &Member) -> bool {
        member.heard.is_some()
            && self.cluster_facts.pods.is_empty()
            && self.cluster_facts.stopped_at(member.host_id).is_none()
    }

    /// Whether each pod runs another member.
    fn lacks_pod(&self, member: &Member) -> bool {
        let pods = &self.cluster_facts.pods;
        let is_taken = |pod: &String| self.member_named(pod).is_some();

        !pods.is_empty() && !pods.contains_key(&member.node) && pods.keys().all(is_taken)
    }

    /// While the server of a node answers, a restart is still open, and nothing hints at a loss.
    fn may_be_lost(&self, members: &[&Member]) -> bool {
        let diagnostics = |member: &&Member| self.cluster_facts.diagnostics.get(&member.node);
        members.iter().any(|member| diagnostics(member).is_none_or(Diagnostics::may_lack_server))
    }

    fn of_cause(&self, cause: Cause, members: &[&Member]) -> Option<Finding> {
        // While a run replaces or removes the lost hosts, no node shows the recovery any more.
        let is_given_up = matches!(cause, Cause::Excluded | Cause::LeftBehind);
        let is_recovering =
            (is_given_up && self.cluster_facts.has_open_recovery()) || self.is_recovering();
        let if_lost = self.if_lost(members, is_recovering);
        let is_in_pods = !self.cluster_facts.pods.is_empty();

        let otherwise = if self.may_be_lost(members) {
            format!(" If it is permanently lost, {if_lost}")
        } else {
            String::new()
        };

        let (message, remedy): (&str, &str) = match cause {
            Cause::Off | Cause::Failed if is_recovering => (
                "The node is down.",
                &format!("Start it if it is a survivor. If it was declared lost, {if_lost}"),
            ),
            Cause::Blocked => (
                "The node is down, and a fault keeps it from running.",
                &format!(
                    "Remove that fault{}.{otherwise}",
                    if is_in_pods { "" } else { ", and then start the node" }
                ),
            ),
            // Kubernetes starts a pod by itself, so a person cannot.
            Cause::Off if is_in_pods => (
                "The node is down.",
                &format!("The cause is unknown: read its log and its events.{otherwise}"),
            ),
            Cause::Off => ("The node is down.", &format!("Start it.{otherwise}")),
            Cause::Failed => (
                "The node is down.",
                &format!(
                    "It has announced no stop, so read its log, which also shows a failed start. \
                     Then start it.{otherwise}"
                ),
            ),
            // `TombstonesExpired` has the remedy.
            Cause::Outdated => ("The node is down.", ""),
            Cause::Starting if is_in_pods => (
                "The node is down, although its container has started lately.",
                "The cause is unknown: read its log and its events.",
            ),
            Cause::Starting => (
                "The node is down, although its process is starting.",
                "If you have just started it, wait. Otherwise the cause is unknown: read its log.",
            ),
            Cause::Crashed => (
                "The node's process has crashed.",
                &format!("The cause is unknown, unless its log shows one.{otherwise}"),
            ),
            Cause::NewPvc => (
                &format!(
                    "The node is down, and {} has got a new PVC since it last ran.",
                    listed(&self.pods_with_new_pvc(members))
                ),
                &format!(
                    "If its former volume is retained, give it back to the pod. If its data is \
                     lost, {if_lost}"
                ),
            ),
            Cause::EmptyDisk => (
                "The node is down, because it has started with an empty disk. A further start \
                 fails in the same way.",
                &format!(
                    "If the disk with its data is only not mounted, mount it. If that data is \
                     lost, {if_lost}"
                ),
            ),
            Cause::WithoutPod => (
                "The node is down, and has no pod here.",
                &format!(
                    "If you have lowered replicas, raise it again, and decommission the node \
                     first. If it runs elsewhere, start it. If it is permanently lost, {if_lost}"
                ),
            ),
            Cause::Draining => (
                "The node is down, and is still draining.",
                "Wait: a large node drains for 20 minutes. Its log shows the progress.",
            ),
            Cause::HeldByRun => (
                "The node is down, and belongs to an unfinished run.",
                "Leave it to that run, or to its rollback.",
            ),
            Cause::Isolated => (
                "The node is down, although its process runs.",
                "The cause is unknown. Look in its log for a drain or a disk error, and check the \
                 network to its peers. After a drain or a disk error, restart it.",
            ),
            Cause::Maintenance => (
                "The node runs in maintenance mode, so it serves neither clients nor its peers.",
                "Let the work on it end. Then take maintenance_mode out of its scylla.yaml and its \
                 arguments, and restart it. Its data is intact, so do not declare it lost.",
            ),
            Cause::Replaced => ("A new node is replacing this member.", "Keep it off, and wait."),
            Cause::Excluded => (
                "The member is excluded, and can never start again. Its replicas are missing.",
                &format!("It is permanently lost, so {if_lost}"),
            ),
            Cause::LeftBehind => (
                "The member does not answer, and group 0 was recovered without it.",
                &format!(
                    "If it is a survivor, see `group0-operator recovery-plan`. If it was declared \
                     lost, {if_lost}"
                ),
            ),
        };
        let (kind, loss) = (cause.remedy_kind(is_in_pods), cause.loss());

        if is_given_up || cause == Cause::Replaced {
            let finding = Finding::of_members(Code::Excluded, members, message)?;
            return Some(Finding { loss, ..finding.remedy_of(kind, remedy) });
        }

        let finding =
            Finding { loss, remedy_kind: kind, ..self.node_down(members, message, remedy)? };
        Some(match cause {
            Cause::Off | Cause::Blocked if is_in_pods && !is_recovering => {
                finding.on_each(&NodeTask::Start).on_each(&NodeTask::Log)
            }
            Cause::Off if !is_recovering => finding.on_each(&NodeTask::Start),
            Cause::Failed | Cause::Blocked if !is_recovering => {
                finding.on_each(&NodeTask::Log).on_each(&NodeTask::Start)
            }
            Cause::Isolated => {
                finding.on_each(&NodeTask::Log).on_each(&NodeTask::Restart).fixed_by(Fix::Interrupt)
            }
            _ => finding.on_each(&NodeTask::Log),
        })
    }

    fn node_down(&self, members: &[&Member], message: &str, remedy: &str) -> Option<Finding> {
        let mut finding = Finding::of_members(Code::NodeDown, members, message)?
            .shown_by(self.silence_of(members))
            .remedy(remedy);
        if self.reference.is_group0_node() {
            return Some(finding);
        }

        finding.message +=
            " Until it is back, no node can join or leave, and no tablet can migrate.";
        if members.iter().any(|member| self.is_stop_forgotten(member)) {
            finding.remedy += " Its peers have not heard from it since they started, so find out \
                               when it has stopped. After the hint window it needs a repair, and \
                               after gc_grace_seconds a start can bring deleted rows back.";
        }
        Some(finding)
    }

    /// Describes how this program and the other nodes see members that do not answer.
    pub(super) fn silence_of(&self, members: &[&Member]) -> String {
        evidence::with_symptoms(members, |member| self.symptoms(member))
    }

    fn symptoms(&self, member: &Member) -> Vec<String> {
        let cluster_facts = self.cluster_facts;

        let mut symptoms = match &member.failure {
            // The advice of this error is about our options, which work for the other nodes.
            Some(ReadFailure::Refused(_)) if member.state.is_dead() => {
                vec![
                    "something at its CQL port refuses the connection that the others accept"
                        .into(),
                ]
            }
            failure => failure.iter().map(ToString::to_string).collect(),
        };
        if member.is_name_guessed {
            symptoms.push("its name is a guess: no other node lacks a host id".into());
        }
        symptoms.extend(cluster_facts.crash(&member.node).cloned());
        match cluster_facts.probes.get(&member.node) {
            Some(Probe::Runs { mode, .. }) => {
                symptoms.push(format!("its process is in the mode {mode}"));
            }
            Some(Probe::Container { since }) => {
                symptoms.push(format!("its container started {} ago", self.ago(*since)));
            }
            Some(Probe::Silent) | None => {}
        }

        let is_seen_up = member.liveness == Liveness::Alive;
        symptoms.push(match member.unseen_by.len() {
            0 if cluster_facts.has_stopped_beating(member.host_id) => {
                "its heartbeats have stopped".into()
            }
            0 if is_seen_up => "the other nodes see it up".into(),
            0 => "no node says whether it sees it up".into(),
            count if is_seen_up => format!("some nodes see it up, and {count} down"),
            count => format!("seen down by {}", counted(count, "node")),
        });

        if let Some(at) = member.heard.filter(|_| self.is_stop_forgotten(member)) {
            symptoms.push(format!("it has been down for at least {}", self.ago(at)));
        } else if let Some(at) = cluster_facts.stopped_at(member.host_id) {
            symptoms.push(format!("it was stopped {} ago", self.ago(at)));
        } else if let Some(at) = member.heard {
            symptoms.push(format!("last heard {} ago", self.ago(at)));
        }

        symptoms
    }

    pub(super) fn is_recovering(&self) -> bool {
        self.facts()
            .any(|node| node.schema == Migration::Recovery || node.recovery_leader.is_some())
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
            return "only a recovery ends the upgrade to Raft: see `group0-operator recover`."
                .into();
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
}

#[cfg(test)]
mod tests {
    use crate::{
        plan::finding::Code,
        scylla::{
            facts::{answer::Node, cluster::ClusterFacts, pod::PodFacts},
            findings::{STUCK_AFTER, finding::Finding},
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

    fn node_down(cluster_facts: &ClusterFacts) -> Finding {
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
