//! Findings about the configuration with which pods would start, and about their Kubernetes nodes.

use super::{
    Cluster, about,
    finding::{ExplainedFinding, Fix, Grade},
};
use crate::{
    plan::finding::Code,
    scylla::{
        cluster::{
            downgrade::Downgrade, impediments, members::Member, shortfall::USUAL_COPIES,
            way::is_left_to_person,
        },
        facts::{
            gossip_key::{GossipKey, disables_raft},
            pod::{NextFile, PodFacts},
        },
        release::{Release, version_upgrade::Target},
    },
    text::{counted, listed},
};
use std::collections::{BTreeMap, BTreeSet};

impl Cluster<'_> {
    pub(super) fn of_pods(&self) -> Vec<ExplainedFinding> {
        let (mut files, mut machines) =
            (BTreeMap::<_, Vec<_>>::new(), BTreeMap::<_, Vec<_>>::new());
        for (name, pod) in &self.cluster_facts.pods {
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
            .chain(self.neglected_pods())
            .chain(self.recovery_obstacles())
            .collect()
    }

    /// Once the majority is lost, the refusals of `recover` have the commands in their safe order.
    fn recovery_obstacles(&self) -> Vec<ExplainedFinding> {
        if self.reference.is_group0_node()
            || self.cluster_facts.pods.len() < 2
            || self.is_quorum_lost()
        {
            return Vec::new();
        }

        let needs_leader = impediments::needs_leader(self.facts());
        let mut findings = Vec::from_iter(self.seeds_and_order());
        for impediment in impediments::of(&self.cluster_facts.pods, needs_leader).into_keys() {
            let finding = ExplainedFinding::new(Code::RecoveryObstacle, impediment.cause());
            findings.push(finding.remedy(impediment.remedy()));
        }

        if needs_leader && self.facts().any(is_left_to_person) {
            let message = "On this patch level, ScyllaDB's recovery has known defects. It is carried \
                           out only with a newer release.";
            let finding = ExplainedFinding::new(Code::RecoveryObstacle, message);
            findings.push(finding.remedy("Upgrade to 2026.1 while the cluster is healthy."));
        }

        findings.extend(self.unknown_seed());
        findings
    }

    /// No recovery is refused for it, so it is a note.
    fn unknown_seed(&self) -> Option<ExplainedFinding> {
        let layouts = self.cluster_facts.pods.values().filter_map(|pod| pod.layout.as_ref());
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
                self.cluster_facts.pods.iter().filter(|it| holds(it.1)).map(|it| it.0).collect();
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
                      scylladb/layouts` has the steps.";
        (!faults.is_empty())
            .then(|| ExplainedFinding::new(Code::RecoveryObstacle, faults.join(" ")).remedy(remedy))
    }

    fn neglected_pods(&self) -> Vec<ExplainedFinding> {
        let mut by_cause = BTreeMap::<_, Vec<_>>::new();
        for (name, pod) in &self.cluster_facts.pods {
            if let (Some(why), Some(layout)) = (&pod.neglect, &pod.layout) {
                by_cause.entry((&layout.set, why)).or_default().push(name.clone());
            }
        }

        let remedy = "Let a Group0Upgrade with spec.rollout finish the change. Or revert it, or go \
                      back to RollingUpdate: `group0-operator explain scylladb/leave` has the steps.";
        let finding = |((set, why), pods)| {
            let message = format!(
                "The pod is outdated, and gets its change unchecked whenever it is deleted. The \
                 StatefulSet {set} has OnDelete, and {why}."
            );
            ExplainedFinding::of_nodes(Code::OutdatedPod, pods, message).remedy(remedy)
        };
        by_cause.into_iter().map(finding).collect()
    }

    fn bad_images(&self) -> Vec<ExplainedFinding> {
        let mut by_fault = BTreeMap::<_, Vec<_>>::new();
        for (name, pod) in &self.cluster_facts.pods {
            if let Some(fault) = self.bad_release(pod) {
                by_fault.entry(fault).or_default().push(name.clone());
            }
        }

        let remedy = "Correct the image in the StatefulSet and its source. A pod that runs needs no restart.";
        let finding = |((why, may_allow), pods)| {
            let fix = if may_allow { Fix::Stop } else { Fix::Other };
            ExplainedFinding::of_nodes(Code::BadImage, pods, why).remedy(remedy).fixed_by(fix)
        };
        by_fault.into_iter().map(finding).collect()
    }

    /// Says why the next image of this pod is bad, and whether `--allow` passes that.
    fn bad_release(&self, pod: &PodFacts) -> Option<(String, bool)> {
        let next: Target = pod.next_release.as_ref()?.parse().ok()?;
        let oldest: Release = self.facts().filter_map(|it| it.version.parse().ok()).min()?;
        let image = format!("The pod template has an image of {next}");

        if let Some(downgrade) = Downgrade::of(next, oldest, pod.former_features, self.view) {
            let cause = downgrade.cause(next, oldest);
            return Some((format!("{image}, and {cause}."), downgrade.is_open_to_consent()));
        }

        let why = if let Some(obstacle) = next.obstacle(oldest).filter(|it| it.releases.is_some()) {
            obstacle.text
        } else if !next.starts_on_gossip() && self.reference.is_on_gossip() {
            "That release does not start while the topology is on gossip.".into()
        } else {
            return None;
        };
        Some((format!("{image}. {why}"), true))
    }

    fn bad_file(&self, file: &NextFile, mut pods: Vec<String>) -> Option<ExplainedFinding> {
        let key = GossipKey::of([self.reference]);
        let (has_key, correction) = match key {
            GossipKey::Schema => {
                (disables_raft(file.enables_raft, self.reference), "Set the key to true")
            }
            GossipKey::Topology => (file.forces_gossip, "Remove the key"),
        };
        let (mut grade, mut fix) = (Grade::Certain, Fix::Other);
        let (code, fault, remedy) = if file.is_missing {
            (Code::MissingFile, "is missing".into(), "Restore it")
        } else if let Some(line) = file.invalid_line {
            // The server's parser accepts more than ours, so the user may vouch for the file.
            fix = Fix::Stop;
            (Code::InvalidYaml, format!("is no valid YAML at line {line}"), "Correct it")
        } else if let Some(name) =
            file.cluster_name.as_ref().filter(|it| **it != self.reference.cluster)
        {
            // A script in the image may override the file.
            fix = Fix::Stop;
            (
                Code::OtherClusterName,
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
            (
                Code::GossipKeyInFile,
                format!("has {}, although the nodes run without that", key.setting()),
                correction,
            )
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
            ExplainedFinding::of_nodes(code, pods, message)
                .remedy(remedy)
                .graded(grade)
                .fixed_by(fix)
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
