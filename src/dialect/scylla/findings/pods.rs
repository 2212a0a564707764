//! Findings about the configuration with which pods would start, and about their Kubernetes nodes.

use super::{
    Cluster, about,
    finding::{Cure, ExplainedFinding, Grade},
    named,
};
use crate::{
    dialect::scylla::cluster::{
        gossip_key::{GossipKey, disables_raft},
        impediments,
        jump::Target,
        members::Member,
        pod::{NextFile, PodFacts},
        release::Release,
        shortfall::USUAL_COPIES,
    },
    model::{
        finding::Code,
        text::{counted, listed},
    },
};
use std::collections::{BTreeMap, BTreeSet};

impl Cluster<'_> {
    pub(super) fn of_pods(&self) -> Vec<ExplainedFinding> {
        let (mut files, mut machines) =
            (BTreeMap::<_, Vec<_>>::new(), BTreeMap::<_, Vec<_>>::new());
        for (name, pod) in &self.survey.pods {
            if let Some(file) = &pod.file {
                files.entry(file).or_default().push(name.clone());
            }
            if let Some(machine) = &pod.machine {
                machines
                    .entry(machine)
                    .or_default()
                    .extend(self.those(|it| it.node == *name && !it.state.is_dead()));
            }
        }
        let bad = files.into_iter().filter_map(|(file, pods)| self.bad_file(file, pods));
        bad.chain(machines.iter().filter_map(|(name, members)| self.shared_machine(name, members)))
            .chain(self.bad_images())
            .chain(self.recovery_obstacles())
            .collect()
    }

    /// Once the majority is lost, the refusals of `recover` have the commands in their safe order.
    fn recovery_obstacles(&self) -> Vec<ExplainedFinding> {
        if self.reference.is_group0_node() || self.survey.pods.len() < 2 || self.is_quorum_lost() {
            return Vec::new();
        }

        let needs_leader = impediments::needs_leader(self.facts());
        let mut findings = Vec::from_iter(self.seeds_and_order());
        for impediment in impediments::of(&self.survey.pods, needs_leader).into_keys() {
            let finding = ExplainedFinding::new(Code::RecoveryObstacle, impediment.cause());
            findings.push(finding.remedy(impediment.remedy()));
        }

        if needs_leader && self.facts().any(impediments::is_left_to_person) {
            let message = "Before release 2026.1, a recovery with a leader is only printed, and a \
                           person must carry it out.";
            let finding = ExplainedFinding::new(Code::RecoveryObstacle, message);
            findings.push(finding.remedy("Upgrade to 2026.1 while the cluster is healthy."));
        }

        findings.extend(self.unknown_seed());
        findings
    }

    /// No recovery is refused for it, so it is a note.
    fn unknown_seed(&self) -> Option<ExplainedFinding> {
        let layouts = self.survey.pods.values().filter_map(|pod| pod.layout.as_ref());
        let reason = layouts
            .filter(|layout| layout.next.is_ok())
            .find_map(|layout| layout.seed.as_ref().err())?;

        let message = format!("It is unknown whether a pod is its own seed: {reason}.");
        let remedy = "Check that yourself: after the loss of its volume, such a pod founds an \
                      empty cluster.";
        Some(
            ExplainedFinding::new(Code::RecoveryObstacle, message)
                .remedy(remedy)
                .graded(Grade::Early),
        )
    }

    /// Whether these refuse a recovery depends on which pods are lost.
    fn seeds_and_order(&self) -> Option<ExplainedFinding> {
        let those = |holds: fn(&PodFacts) -> bool| {
            let pods: Vec<_> =
                self.survey.pods.iter().filter(|it| holds(it.1)).map(|it| it.0).collect();
            (!pods.is_empty()).then(|| listed(&pods))
        };
        let seeds = those(|it| it.is_own_seed).map(|pods| format!("The seeds name {pods}: after the loss of its volume, a seed founds an empty cluster."));
        let ordered = those(|it| it.is_ordered).map(|pods| {
            format!(
                "With OrderedReady, Kubernetes does not recreate {pods} while an earlier pod is \
                 lost, so a recovery could not restart the survivors."
            )
        });
        let faults: Vec<_> = seeds.into_iter().chain(ordered).collect();
        let remedy = "Change the StatefulSet while the cluster works: `group0-operator explain \
                      scylladb/statefulset` has the steps.";
        (!faults.is_empty())
            .then(|| ExplainedFinding::new(Code::RecoveryObstacle, faults.join(" ")).remedy(remedy))
    }

    fn bad_images(&self) -> Vec<ExplainedFinding> {
        let mut all = BTreeMap::<_, Vec<_>>::new();
        for (name, pod) in &self.survey.pods {
            if let Some(why) =
                pod.next_release.as_ref().and_then(|it| self.bad_release(it.parse().ok()?))
            {
                all.entry(why).or_default().push(name.clone());
            }
        }
        let remedy = "Correct the image in the StatefulSet and its source. A pod that runs needs no restart.";
        all.into_iter()
            .map(|(why, pods)| {
                named(Code::BadConfiguration, pods, why).remedy(remedy).cured_by(Cure::Stop)
            })
            .collect()
    }

    fn bad_release(&self, next: Target) -> Option<String> {
        let oldest: Release = self.facts().filter_map(|it| it.version.parse().ok()).min()?;
        let why = if next.series < oldest.series() {
            format!("It is too late for that: all nodes run {oldest} or later.")
        } else if let Some(it) = next.obstacle(oldest).filter(|it| it.releases.is_some()) {
            it.text
        } else if !next.starts_on_gossip() && self.reference.is_on_gossip() {
            "That release does not start while the topology is on gossip.".into()
        } else {
            return None;
        };
        Some(format!("The pod template has an image of {next}. {why}"))
    }

    fn bad_file(&self, file: &NextFile, mut pods: Vec<String>) -> Option<ExplainedFinding> {
        let key = GossipKey::of([self.reference]);
        let (has_key, correction) = match key {
            GossipKey::Schema => {
                (disables_raft(file.enables_raft, self.reference), "Set the key to true")
            }
            GossipKey::Topology => (file.forces_gossip, "Remove the key"),
        };
        let (mut grade, mut cure) = (Grade::Certain, Cure::Other);
        let (fault, remedy) = if file.is_missing {
            ("is missing".into(), "Restore it")
        } else if let Some(line) = file.invalid_line {
            // The server's parser accepts more than ours, so the user may vouch for the file.
            cure = Cure::Stop;
            (format!("is no valid YAML at line {line}"), "Correct it")
        } else if let Some(name) =
            file.cluster_name.as_ref().filter(|it| **it != self.reference.cluster)
        {
            // A script in the image may override the file.
            cure = Cure::Stop;
            (
                format!(
                    "has the cluster_name {name}, and the nodes have stored {}",
                    self.reference.cluster
                ),
                "Correct it",
            )
        } else if has_key {
            let without = self.names(|it| key.is_lifted(it));
            // While one node runs with the key, the cluster enables no feature that the key forbids.
            let is_fatal = !without.is_empty() && self.facts().all(|it| !key.holds(it));
            pods.retain(|it| is_fatal || without.contains(it));
            grade = Grade::certain_if(is_fatal);
            (format!("has {}, although the nodes run without that", key.setting()), correction)
        } else {
            return None;
        };
        let source = file.writer.as_ref().map_or_else(
            || "there, and in any source from which it is applied".into(),
            |it| format!("in the source of {it}"),
        );
        let effect = if grade == Grade::Certain {
            "These pods would not start again"
        } else {
            "A restart would bring it back"
        };
        let message = format!("scylla.yaml in {} {fault}. {effect}.", file.place);
        let remedy = format!("{remedy} {source}. A pod that runs needs no restart.");
        (!pods.is_empty()).then(|| {
            named(Code::BadConfiguration, pods, message).remedy(remedy).graded(grade).cured_by(cure)
        })
    }

    fn shared_machine(&self, name: &str, there: &[&Member]) -> Option<ExplainedFinding> {
        let voters = there.iter().filter(|it| it.voter).count();
        let stays = |member: &Member| there.iter().all(|it| it.host_id != member.host_id);
        let effect = if voters > 1 && !self.count(stays).is_majority() {
            "group 0 loses its majority"
        } else if there.iter().any(|one| there.iter().any(|other| self.may_share_rows(one, other)))
        {
            "rows can lose several replicas at once"
        } else if voters > 1 {
            "group 0 loses several voters at once"
        } else {
            return None;
        };
        let message = format!(
            "The Kubernetes node {name} runs {}. If it fails, {effect}.",
            counted(there.len(), "member")
        );
        let remedy = "Give the pods an anti-affinity on kubernetes.io/hostname, and move them one \
                      at a time. A pod with a local volume moves only by a replacement of its \
                      node.";
        Some(about(there, Code::SharedMachine, &message)?.remedy(remedy))
    }

    /// With three racks or more, one rack has at most one of the usual three replicas.
    fn may_share_rows(&self, one: &Member, other: &Member) -> bool {
        let racks = || {
            self.those(|it| it.data_center == one.data_center)
                .iter()
                .map(|it| &it.rack)
                .collect::<BTreeSet<_>>()
                .len()
        };
        one.host_id != other.host_id
            && one.data_center == other.data_center
            && !self.reference.is_group0_node()
            && (one.rack != other.rack || racks() < USUAL_COPIES)
    }
}
