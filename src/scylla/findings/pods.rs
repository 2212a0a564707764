//! Findings about the configuration with which pods would start, and about their Kubernetes nodes.

use super::{
    Cluster,
    finding::{Finding, Fix, Grade},
};
use crate::{
    plan::finding::Code,
    scylla::{
        cluster::{
            downgrade::Downgrade, layout_reasons, members::Member, replication::USUAL_COPIES,
            way::is_left_to_person,
        },
        facts::{
            gossip_key::{GossipKey, disables_raft},
            pod::{NextFile, PodFacts},
        },
    },
    stored::request::Target,
    text::{counted, listed},
};
use std::collections::{BTreeMap, BTreeSet};

/// The part that all findings about a `scylla.yaml` share.
struct BadFile<'a> {
    file: &'a NextFile,
    pods: Vec<String>,
    /// Whether the pods would not start.
    is_fatal: bool,
}

impl BadFile<'_> {
    fn finding(self, code: Code, defect: &str, correction: &str) -> Finding {
        let effect = if self.is_fatal {
            "These pods would not start again"
        } else {
            "A restart would bring it back"
        };
        let source = match &self.file.writer {
            Some(writer) => format!("in the source of {writer}"),
            None => "there, and in any source from which it is applied".into(),
        };

        let message = format!("scylla.yaml in {} {defect}. {effect}.", self.file.place);
        Finding::of_nodes(code, self.pods, message)
            .remedy(format!("{correction} {source}. A pod that runs needs no restart."))
            .graded(Grade::certain_if(self.is_fatal))
    }
}

impl<'a> Cluster<'a> {
    pub(super) fn of_pods(&self) -> Vec<Finding> {
        let mut findings = Vec::new();

        for (file, pods) in self.pods_by(|pod| pod.file.as_ref()) {
            findings.extend(self.bad_file(file, pods));
        }
        for (kubernetes_node, pods) in self.pods_by(|pod| pod.machine.as_ref()) {
            findings.extend(self.shared_kubernetes_node(kubernetes_node, &pods));
        }
        findings.extend(self.bad_images());
        findings.extend(self.neglected_pods());
        findings.extend(self.recovery_obstacles());

        findings
    }

    /// Groups the names of the pods that have a key.
    fn pods_by<K: Ord>(&self, key: impl Fn(&'a PodFacts) -> Option<K>) -> BTreeMap<K, Vec<String>> {
        let mut groups = BTreeMap::<_, Vec<_>>::new();
        for (name, pod) in &self.view.cluster_facts.pods {
            if let Some(key) = key(pod) {
                groups.entry(key).or_default().push(name.clone());
            }
        }

        groups
    }

    fn bad_file(&self, file: &NextFile, pods: Vec<String>) -> Option<Finding> {
        let bad = BadFile { file, pods, is_fatal: true };
        if file.is_missing {
            return Some(bad.finding(Code::MissingFile, "is missing", "Restore it"));
        }

        // The server's parser accepts more than ours, so the user may vouch for the file.
        if let Some(line) = file.invalid_line {
            let defect = format!("is not valid YAML at line {line}");
            return Some(bad.finding(Code::InvalidYaml, &defect, "Correct it").fixed_by(Fix::Stop));
        }

        // A script in the image may override the file, so the user may vouch for this, too.
        let stored = &self.reference.cluster;
        if let Some(name) = &file.cluster_name
            && name != stored
        {
            let defect = format!("has the cluster_name {name}, and the nodes have stored {stored}");
            let finding = bad.finding(Code::OtherClusterName, &defect, "Correct it");
            return Some(finding.fixed_by(Fix::Stop));
        }

        self.gossip_key_in_file(bad)
    }

    fn gossip_key_in_file(&self, mut bad: BadFile<'_>) -> Option<Finding> {
        let key = GossipKey::of([self.reference]);
        let correction = match key {
            GossipKey::Schema if disables_raft(bad.file.enables_raft, self.reference) => {
                "Set the key to true"
            }
            GossipKey::Topology if bad.file.forces_gossip => "Remove the key",
            GossipKey::Schema | GossipKey::Topology => return None,
        };

        // While one node runs with the key, the cluster enables no feature that the key forbids.
        let without_key = self.nodes_where(|node| key.is_lifted(node));
        bad.is_fatal = !without_key.is_empty() && self.facts().all(|node| !key.holds(node));
        if !bad.is_fatal {
            bad.pods.retain(|pod| without_key.contains(pod));
        }

        let defect = format!("has {}, although the nodes run without that", key.setting());
        bad.finding(Code::GossipKeyInFile, &defect, correction).unless_empty()
    }

    fn shared_kubernetes_node(&self, name: &str, pods: &[String]) -> Option<Finding> {
        let mut members = Vec::new();
        for pod in pods {
            members.extend(self.those(|member| member.node == *pod && !member.state.is_dead()));
        }

        let voters = members.iter().filter(|member| member.voter).count();
        let survives = |member: &Member| members.iter().all(|lost| lost.host_id != member.host_id);
        let shares_rows =
            |one: &&Member| members.iter().any(|other| self.may_share_rows(one, other));
        let effect = if voters > 1 && !self.count(survives).is_majority() {
            "group 0 loses its majority"
        } else if members.iter().any(shares_rows) {
            "rows can lose several replicas at once"
        } else if voters > 1 {
            "group 0 loses several voters at once"
        } else {
            return None;
        };

        let message = format!(
            "The Kubernetes node {name} runs {}. If it fails, {effect}.",
            counted(members.len(), "member")
        );
        let remedy = "Give the pods an anti-affinity on kubernetes.io/hostname, and reschedule \
                      them one at a time. For a pod with a local volume, replace its node.";
        Some(Finding::of_members(Code::SharedMachine, &members, message)?.remedy(remedy))
    }

    fn may_share_rows(&self, one: &Member, other: &Member) -> bool {
        if one.host_id == other.host_id
            || one.data_center != other.data_center
            || self.reference.is_group0_node()
        {
            return false;
        }

        // With three racks or more, one rack has at most one of the usual three replicas.
        let neighbours = self.those(|member| member.data_center == one.data_center);
        let racks: BTreeSet<_> = neighbours.iter().map(|member| &member.rack).collect();
        one.rack != other.rack || racks.len() < USUAL_COPIES
    }

    fn bad_images(&self) -> Vec<Finding> {
        let remedy = "Correct the image in the StatefulSet and its source. A pod that runs needs \
                      no restart.";

        let mut findings = Vec::new();
        for ((message, may_allow), pods) in self.pods_by(|pod| self.bad_release(pod)) {
            let finding = Finding::of_nodes(Code::BadImage, pods, message).remedy(remedy);
            findings.push(finding.fixed_by(if may_allow { Fix::Stop } else { Fix::Other }));
        }
        findings
    }

    /// Says why the next image of this pod is bad, and whether `--allow` passes that.
    fn bad_release(&self, pod: &PodFacts) -> Option<(String, bool)> {
        let next: Target = pod.next_release.as_ref()?.parse().ok()?;
        let oldest = self.oldest_release()?;
        let image = format!("The pod template has an image of {next}");

        if let Some(downgrade) = Downgrade::of(next, oldest, pod.former_features, self.view) {
            let cause = downgrade.cause(next, oldest);
            return Some((format!("{image}, and {cause}."), downgrade.is_open_to_consent()));
        }

        let cause = match next.missing_path(oldest) {
            Some(missing_path) if missing_path.releases.is_some() => missing_path.text,
            _ if !next.starts_on_gossip() && self.reference.is_on_gossip() => {
                "That release does not start while the topology is on gossip.".into()
            }
            _ => return None,
        };
        Some((format!("{image}. {cause}"), true))
    }

    fn neglected_pods(&self) -> Vec<Finding> {
        let by_cause = self.pods_by(|pod| Some((&pod.layout.as_ref()?.set, pod.neglect.as_ref()?)));
        let remedy = "Let a Group0Upgrade with spec.rollout finish the change. Or revert it, or go \
                      back to RollingUpdate: `group0-operator explain operator/uninstall` has the steps.";

        let mut findings = Vec::new();
        for ((set, cause), pods) in by_cause {
            let message = format!(
                "The pod is outdated, and gets its change unchecked whenever it is deleted. The \
                 StatefulSet {set} has OnDelete, and {cause}."
            );
            findings.push(Finding::of_nodes(Code::OutdatedPod, pods, message).remedy(remedy));
        }
        findings
    }

    /// Once the majority is lost, the refusals of `recover` have the commands in their safe order.
    fn recovery_obstacles(&self) -> Vec<Finding> {
        let pods = &self.cluster_facts.pods;
        if self.reference.is_group0_node() || pods.len() < 2 || self.is_quorum_lost() {
            return Vec::new();
        }

        let needs_leader = layout_reasons::needs_leader(self.facts());
        let mut findings = Vec::from_iter(self.seeds_and_order());
        for reason in layout_reasons::of(pods, needs_leader).into_keys() {
            let finding = Finding::new(Code::RecoveryObstacle, reason.cause());
            findings.push(finding.remedy(reason.remedy()));
        }

        if needs_leader && self.facts().any(is_left_to_person) {
            let message = "On this patch release, ScyllaDB's recovery has known defects. It is \
                           carried out only with a newer release.";
            let finding = Finding::new(Code::RecoveryObstacle, message);
            findings.push(finding.remedy("Upgrade to 2026.1 while the cluster is healthy."));
        }

        findings.extend(self.unknown_seed());
        findings
    }

    /// Whether these refuse a recovery depends on which pods are lost.
    fn seeds_and_order(&self) -> Option<Finding> {
        let pods_where = |holds: fn(&PodFacts) -> bool| -> Vec<&String> {
            let pods = self.cluster_facts.pods.iter();
            pods.filter(|(_, pod)| holds(pod)).map(|(name, _)| name).collect()
        };
        let mut sentences = Vec::new();

        let seeds = pods_where(|pod| pod.is_own_seed);
        if !seeds.is_empty() {
            sentences.push(format!(
                "The seeds name {}: after the loss of its volume, a seed bootstraps an empty \
                 cluster.",
                listed(&seeds)
            ));
        }

        let ordered = pods_where(|pod| pod.is_ordered);
        if !ordered.is_empty() {
            sentences.push(format!(
                "With OrderedReady, Kubernetes does not recreate {} while an earlier pod is lost, \
                 so a recovery could not restart the survivors.",
                listed(&ordered)
            ));
        }
        if sentences.is_empty() {
            return None;
        }

        let remedy = "Change the StatefulSet while the cluster works: `group0-operator explain \
                      scylladb/layouts` has the steps.";
        Some(Finding::new(Code::RecoveryObstacle, sentences.join(" ")).remedy(remedy))
    }

    /// No recovery is refused for it, so it is a note.
    fn unknown_seed(&self) -> Option<Finding> {
        let layouts = self.cluster_facts.pods.values().filter_map(|pod| pod.layout.as_ref());
        let reason = layouts
            .filter(|layout| layout.next.is_ok())
            .find_map(|layout| layout.seed.as_ref().err())?;

        let message = format!("It is unknown whether a pod is its own seed: {reason}.");
        let remedy = "Check that yourself: after the loss of its volume, such a pod bootstraps an \
                      empty cluster.";
        Some(Finding::new(Code::RecoveryObstacle, message).remedy(remedy).graded(Grade::Early))
    }
}
