//! Records in the journal what each reconcile has observed, for both databases:
//!
//! - which host runs on which server, or in which pod
//! - the newest observed version of each pod, StatefulSet and answer
//! - which hosts are [`unresponsive`], and which [`declarations`] of a loss still hold

mod declarations;
pub(crate) mod unresponsive;

use super::writers;
use crate::{
    crd::Recovery,
    observation::{HostId, NodeFacts, NodeName, Observation, Part, Pod},
    stored::journal::Journal,
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, BTreeSet};

/// The nodes of a cluster at one moment.
pub(crate) struct Nodes<'a, N> {
    pub answers: BTreeMap<&'a NodeName, &'a Part<N>>,
    /// The pods that can be read. Servers have none.
    pub pods: BTreeMap<&'a NodeName, &'a Pod>,
    /// The permanently removed hosts.
    pub removed: BTreeSet<HostId>,
    /// The hosts whose volume was deleted together with its data.
    pub wiped: BTreeSet<HostId>,
    /// The hosts whose local volume went with its Kubernetes node.
    pub orphaned: BTreeSet<HostId>,
    /// An older answer counts as none.
    pub answer_max: SignedDuration,
    pub now: Timestamp,
}

impl<'a, N: NodeFacts> Nodes<'a, N> {
    pub fn new(
        answers: impl Iterator<Item = (&'a NodeName, &'a Part<N>)>,
        answer_max: SignedDuration,
        now: Timestamp,
    ) -> Self {
        Self {
            answers: answers.collect(),
            pods: BTreeMap::new(),
            removed: BTreeSet::new(),
            wiped: BTreeSet::new(),
            orphaned: BTreeSet::new(),
            answer_max,
            now,
        }
    }

    pub fn in_pods(
        observed: &'a Observation<N>,
        answer_max: SignedDuration,
        now: Timestamp,
    ) -> Self {
        let answers = observed.nodes.iter().map(|(name, view)| (name, &view.node));
        let pods = observed.nodes.iter().filter_map(|(name, view)| Some((name, view.pod.known()?)));
        let mut nodes = Self { pods: pods.collect(), ..Self::new(answers, answer_max, now) };

        if let Some(places) = &observed.environment.places {
            nodes.wiped.clone_from(&places.wiped);
            nodes.orphaned.clone_from(&places.orphaned);
        }
        nodes
    }

    /// Records the nodes and the unresponsive hosts.
    pub fn record(&self, journal: &mut Journal) {
        journal.begin_timers_by(self.now);
        journal.nodes.retain(|name, _| self.answers.contains_key(name));

        let mut displaced = BTreeMap::new();
        for (name, answer) in &self.answers {
            if let Some(former) = self.record_node(name, answer.known(), journal) {
                displaced.insert(former, *name);
            }
        }

        unresponsive::record(self, &displaced, journal);
    }

    /// Records the same, and all that only a `Group0Upgrade` has.
    pub fn record_with_object(
        &self,
        observed: &Observation<N>,
        spec: &Recovery,
        journal: &mut Journal,
    ) {
        self.record(journal);

        for set in observed.sets.iter().filter_map(Part::known) {
            let newest = journal.sets.entry(set.name.clone()).or_default();
            *newest = set.version.max(*newest);
        }

        writers::note_reaction(observed, journal);
        declarations::record(self, spec, journal);
    }

    /// Returns the former host, if another one answers under this name now.
    fn record_node(
        &self,
        name: &NodeName,
        answer: Option<&N>,
        journal: &mut Journal,
    ) -> Option<HostId> {
        let node = journal.nodes.entry(name.clone()).or_default();
        let pod = self.pods.get(name);
        if let Some(pod) = pod {
            node.pod_version = node.pod_version.max(pod.version);
        }

        let answer = answer?;
        if let Some(pod) = pod {
            node.host_pod = Some(pod.uid.clone());
        }

        // Another host numbers its answers anew.
        let former = node.host.replace(answer.host()).filter(|former| *former != answer.host());
        if former.is_some() {
            node.sequence = 0;
        }
        node.sequence = node.sequence.max(answer.sequence());

        former
    }
}
