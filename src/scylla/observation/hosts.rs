//! Keeps the journal's record of which host belongs to which pod, also for pods that have never answered.

use crate::{
    observation::HostId,
    scylla::{
        facts::{
            identity::{belongs, main_cluster, traced},
            node::Facts,
        },
        node::Observation,
    },
    stored::journal::{Journal, RecoveryState},
};
use std::collections::BTreeSet;
use uuid::Uuid;

pub(in crate::scylla) fn record(observed: &Observation, journal: &mut Journal) {
    let mut answers: Vec<_> = observed.all_answers().map(|it| &it.facts).collect();
    // Once other hosts have answered in all their pods, the cluster was created anew.
    let in_pods: BTreeSet<_> = journal.nodes.values().filter_map(|it| Some(it.host?.0)).collect();
    journal.own_hosts.retain(|host| in_pods.contains(host));
    let cluster = main_cluster(answers.iter().copied(), &journal.own_hosts);
    answers.retain(|it| belongs(it, &cluster));
    let members: BTreeSet<_> = answers.iter().flat_map(|it| it.member_ids()).map(HostId).collect();
    // A cluster with fewer members than pods may be the stranger, while ours is silent.
    let is_ours = !journal.own_hosts.is_empty() || members.len() >= observed.nodes.len();
    if is_ours {
        let answering = answers.iter().map(|it| it.host_id);
        journal.own_hosts.extend(answering.filter(|host| in_pods.contains(host)));
    }
    let open = observed.reach.hosting.homes.iter().filter(|(name, _)| {
        observed.nodes.get(name).is_some_and(|it| it.node.known().is_none())
            && journal.node(name).host.is_none_or(|host| !members.contains(&host))
    });
    let of_pods = observed.answers().map(|node| &node.facts);
    let of_pods: Vec<_> = of_pods.filter(|facts| belongs(facts, &cluster)).collect();
    for (name, host) in traced(&of_pods, open.map(|(name, home)| (name, &home.traces))) {
        if journal.pod_of(HostId(host)).is_none() {
            journal.nodes.entry(name.clone()).or_default().host = Some(HostId(host));
            journal.unresponsive.entry(HostId(host)).and_modify(|it| it.pod = Some(name.clone()));
        }
    }
    // A host that has left is not silent. Its pod has another one, which a person could take for it.
    let mut gone =
        journal.recovery_state().as_ref().map(RecoveryState::settled_hosts).unwrap_or_default();
    gone.extend(answers.iter().flat_map(|it| &it.removed).copied().map(HostId));
    // Release 0.2 took the nil id for a host.
    gone.insert(HostId(Uuid::nil()));
    // A stranger is gone once a member runs in its pod.
    let is_succeeded = |pod| journal.node(pod).host.is_some_and(|host| members.contains(&host));
    for (host, record) in &journal.unresponsive {
        if record.pod.as_ref().is_some_and(is_succeeded) {
            gone.insert(*host);
        }
    }
    if is_ours && answers.iter().any(|facts| facts.unread.is_empty()) {
        gone.extend(strangers(journal, &answers, &cluster));
    }
    journal.unresponsive.retain(|host, _| !gone.contains(host) || members.contains(host));
}

/// Returns the unresponsive hosts of which no node of the cluster knows, and that no recovery has lost.
fn strangers(journal: &Journal, answers: &[&Facts], cluster: &BTreeSet<Uuid>) -> Vec<HostId> {
    let joiners = answers.iter().flat_map(|facts| &facts.joiners);
    let mut known: BTreeSet<_> = joiners.filter_map(|joiner| joiner.host_id).map(HostId).collect();
    known.extend(cluster.iter().copied().map(HostId));
    known.extend(journal.active_recovery_state().into_iter().flat_map(|state| state.lost));

    journal.unresponsive.keys().copied().filter(|host| !known.contains(host)).collect()
}
