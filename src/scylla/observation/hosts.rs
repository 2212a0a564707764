//! Keeps the journal's record of which host belongs to which node, also for pods that have never answered.

use crate::{
    observation::{HostId, NodeName},
    scylla::{
        facts::{
            identity::{belongs, main_cluster, traced},
            node::Facts,
        },
        inventory::Inventory,
    },
    stored::journal::Journal,
};
use std::collections::BTreeSet;
use uuid::Uuid;

/// The answers of the nodes that form the cluster.
struct Members<'a> {
    cluster: BTreeSet<Uuid>,
    answers: Vec<&'a Facts>,
    /// The hosts that these list.
    hosts: BTreeSet<HostId>,
    /// A cluster with fewer members than nodes may be another one, while ours is unresponsive.
    is_ours: bool,
}

pub(in crate::scylla) fn record(inventory: &Inventory<'_>, journal: &mut Journal) {
    // Once other hosts have answered under all their names, the cluster was created anew.
    let present: BTreeSet<_> =
        journal.nodes.values().filter_map(|node| Some(node.host?.0)).collect();
    journal.own_hosts.retain(|host| present.contains(host));

    let members = Members::of(inventory, &journal.own_hosts);
    if members.is_ours {
        let answering = members.answers.iter().map(|facts| facts.host_id);
        journal.own_hosts.extend(answering.filter(|host| present.contains(host)));
    }

    members.identify_unresponsive_pods(inventory, journal);

    // A host that has left is not unresponsive. Its pod has another one, which a person could take for it.
    let gone = members.gone(journal);
    journal.unresponsive.retain(|host, _| !gone.contains(host) || members.hosts.contains(host));
}

impl<'a> Members<'a> {
    fn of(inventory: &'a Inventory<'_>, own_hosts: &BTreeSet<Uuid>) -> Self {
        let mut answers: Vec<_> = inventory.all_answers().map(|node| &node.facts).collect();
        let cluster = main_cluster(answers.iter().copied(), own_hosts);
        answers.retain(|facts| belongs(facts, &cluster));

        let hosts: BTreeSet<_> =
            answers.iter().flat_map(|facts| facts.member_ids()).map(HostId).collect();
        let is_ours = !own_hosts.is_empty() || hosts.len() >= inventory.size();
        Self { cluster, answers, hosts, is_ours }
    }

    fn runs_member(&self, name: &NodeName, journal: &Journal) -> bool {
        journal.node(name).host.is_some_and(|host| self.hosts.contains(&host))
    }

    /// Finds the hosts of such pods by their traces in Kubernetes.
    fn identify_unresponsive_pods(&self, inventory: &Inventory<'_>, journal: &mut Journal) {
        let is_unidentified = |name: &NodeName| {
            inventory.answer(name).is_some_and(|answer| answer.known().is_none())
                && !self.runs_member(name, journal)
        };
        let pods = inventory.instances().filter(|(name, _)| is_unidentified(name));

        let witnesses = inventory.answers().map(|node| &node.facts);
        let witnesses: Vec<_> = witnesses.filter(|facts| belongs(facts, &self.cluster)).collect();

        for (name, host) in traced(&witnesses, pods.map(|(name, pod)| (name, &pod.traces))) {
            let host = HostId(host);
            if journal.pod_of(host).is_none() {
                journal.nodes.entry(name.clone()).or_default().host = Some(host);
                journal
                    .unresponsive
                    .entry(host)
                    .and_modify(|record| record.pod = Some(name.clone()));
            }
        }
    }

    fn gone(&self, journal: &Journal) -> BTreeSet<HostId> {
        // Release 0.2 took the nil id for a host.
        let mut gone = BTreeSet::from([HostId(Uuid::nil())]);

        gone.extend(self.answers.iter().flat_map(|facts| &facts.removed).copied().map(HostId));
        if let Some(recovery) = journal.recovery_state() {
            gone.extend(recovery.settled_hosts());
        }

        // The host of another cluster is gone once a member runs in its pod.
        for (host, record) in &journal.unresponsive {
            if record.pod.as_ref().is_some_and(|pod| self.runs_member(pod, journal)) {
                gone.insert(*host);
            }
        }
        if self.is_ours && self.answers.iter().any(|facts| facts.unread.is_empty()) {
            gone.extend(self.strangers(journal));
        }

        gone
    }

    /// Returns the unresponsive hosts of which no member knows, and that no recovery has lost.
    fn strangers(&self, journal: &Journal) -> Vec<HostId> {
        let joiners = self.answers.iter().flat_map(|facts| &facts.joiners);
        let mut known: BTreeSet<_> =
            joiners.filter_map(|joiner| joiner.host_id).map(HostId).collect();
        known.extend(self.cluster.iter().copied().map(HostId));
        known.extend(journal.active_recovery_state().into_iter().flat_map(|state| state.lost));

        journal.unresponsive.keys().copied().filter(|host| !known.contains(host)).collect()
    }
}
