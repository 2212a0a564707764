//! Records since when each host has shown no sign of life, and the evidence that it is lost.

use super::Nodes;
use crate::{
    observation::{HostId, KubernetesNode, NodeFacts, NodeName, Part, Pod},
    plan::timing::signed,
    stored::journal::{Journal, Loss, LossEvidence, UnresponsiveHost},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, BTreeSet};

/// `displaced` has the hosts under whose name another one has begun to answer since the last
/// reconcile.
pub(super) fn record(
    nodes: &Nodes<'_, impl NodeFacts>,
    displaced: &BTreeMap<HostId, &NodeName>,
    journal: &mut Journal,
) {
    let now = nodes.now;
    let mut unresponsive = std::mem::take(&mut journal.unresponsive);

    for host in nodes.known_hosts(journal).into_iter().chain(displaced.keys().copied()) {
        let pod = displaced.get(&host).copied().or_else(|| journal.pod_of(host)).cloned();
        let record = unresponsive.entry(host).or_default();
        record.pod = pod.or(record.pod.take());
    }

    let excluded = journal.active_recovery().map(|recovery| &recovery.plan.excluded);
    unresponsive.retain(|host, record| {
        let is_excluded = excluded.is_some_and(|excluded| excluded.contains(host));
        !nodes.removed.contains(host) || is_excluded || still_holds_its_pod(journal, *host, record)
    });

    let last_signs = nodes.last_signs_of_life();
    for (host, record) in &mut unresponsive {
        let last_sign = last_signs.get(host).copied();
        let since = record.since.unwrap_or(now).min(now).max(last_sign.unwrap_or(Timestamp::MIN));
        record.since = (last_sign != Some(now)).then_some(since);
        record.approval.take_if(|_| record.since.is_none() && !nodes.removed.contains(host));
        record_evidence(nodes, journal, *host, record);
    }

    unresponsive.retain(|host, record| {
        record.since.is_some()
            || record.evidence.is_some()
            || journal.has_lost_its_pod(*host, record)
    });
    journal.unresponsive = unresponsive;
}

/// Whether the host's loss is proven or its replacement approved, and no other host has answered in its pod since.
pub(crate) fn still_holds_its_pod(
    journal: &Journal,
    host: HostId,
    record: &UnresponsiveHost,
) -> bool {
    let is_approved = record.approval.as_ref().is_some_and(|approval| approval.replaces);

    (record.evidence.is_some() || is_approved)
        && record.pod.as_ref().is_some_and(|pod| journal.node(pod).host == Some(host))
}

/// Updates the evidence that a host is lost. The evidence names the pod that showed the loss. If
/// that pod has been deleted in the meantime, the evidence stays valid. If that pod still exists
/// and no longer shows the loss, the evidence is dropped.
fn record_evidence<N>(
    nodes: &Nodes<'_, N>,
    journal: &Journal,
    host: HostId,
    record: &mut UnresponsiveHost,
) {
    let now = nodes.now;
    let pod = record.pod.as_ref().and_then(|name| nodes.pods.get(name));

    // A deleted Kubernetes node can register again.
    let is_orphaned = nodes.orphaned.contains(&host);
    if !is_orphaned && !nodes.removed.contains(&host) {
        record.evidence.take_if(|evidence| evidence.loss == Loss::NodeDeleted);
    }

    // The StatefulSet makes a new PVC or a new pod at once, so no pod shows these losses.
    let is_wiped = nodes.wiped.contains(&host);
    if (is_wiped || is_orphaned) && record.since.is_some() {
        let loss = if is_wiped { Loss::Volume } else { Loss::NodeDeleted };
        let pod_uid = pod.map_or_else(String::new, |pod| pod.uid.clone());
        record.evidence.get_or_insert(LossEvidence { loss, pod_uid, at: now });
        return;
    }

    let Some(pod) = pod else { return };
    let loss = loss_of(journal, host, record.pod.as_ref(), pod);
    let is_same_pod = record.evidence.as_ref().is_none_or(|evidence| evidence.pod_uid == pod.uid);
    record.evidence = match (loss, record.evidence.take()) {
        (Some(loss), Some(evidence)) if evidence.loss == loss => Some(evidence),
        (Some(loss), _) => Some(LossEvidence { loss, pod_uid: pod.uid.clone(), at: now }),
        (None, evidence) => evidence.filter(|_| !is_same_pod),
    };
}

/// Returns the loss that this pod proves for the host: the loss of its volume or of its Kubernetes
/// node. Returns `None` if the pod proves neither. Two cases limit what the pod can prove:
///
/// - If another host now runs in the pod, the pod proves nothing.
/// - If the pod was recreated after the host last answered, only the state of its volume counts.
///   The new pod may be on a Kubernetes node where the host never ran.
fn loss_of(journal: &Journal, host: HostId, name: Option<&NodeName>, pod: &Pod) -> Option<Loss> {
    let last = journal.node(name?);
    let is_its_pod = last.host_pod.as_ref() == Some(&pod.uid);
    match (last.host == Some(host), pod.kubernetes_node) {
        (true, KubernetesNode::OutOfService) if is_its_pod => Some(Loss::Machine),
        (true, KubernetesNode::VolumeOutOfService) => Some(Loss::Machine),
        (true, _) if pod.volume_gone => Some(Loss::Volume),
        _ => None,
    }
}

/// Returns all hosts that these nodes know, and the nodes' own hosts. Skips nodes that are joining.
pub(crate) fn reported<'a, N: NodeFacts>(
    nodes: impl Iterator<Item = &'a N>,
) -> impl Iterator<Item = HostId> {
    nodes.filter(|node| node.has_joined()).flat_map(|node| {
        node.peers().map(|(host, _)| host).chain(node.voters()).chain([node.host()])
    })
}

/// Returns the members of group 0 without a vote, by the nodes that have completed the upgrade.
pub(crate) fn learners<'a, N: NodeFacts>(
    nodes: impl Iterator<Item = &'a N>,
) -> impl Iterator<Item = HostId> {
    nodes.filter(|node| node.has_moved()).flat_map(N::learners)
}

impl<N: NodeFacts> Nodes<'_, N> {
    /// Returns the hosts that a member reports, those that last answered under the name of an
    /// unresponsive node, and those that the active recovery excludes.
    fn known_hosts(&self, journal: &Journal) -> BTreeSet<HostId> {
        let answers = self.answers.values().filter_map(|answer| answer.known());
        let members = answers.filter(|node| !self.removed.contains(&node.host()));
        let mut hosts: BTreeSet<_> = reported(members.clone()).chain(learners(members)).collect();

        for (name, answer) in &self.answers {
            if answer.known().is_none() {
                hosts.extend(journal.node(name).host);
            }
        }
        if let Some(recovery) = journal.active_recovery() {
            hosts.extend(&recovery.plan.excluded);
        }

        hosts
    }

    /// Returns when each host last showed a sign of life: `now` if it answers or a peer sees it up.
    pub(super) fn last_signs_of_life(&self) -> BTreeMap<HostId, Timestamp> {
        let now = self.now;
        let mut signs = BTreeMap::new();
        let mut sign = |host: HostId, ago: SignedDuration| {
            let at = now.saturating_sub(ago).unwrap_or(Timestamp::MIN).min(now);
            let last = signs.entry(host).or_insert(at);
            *last = at.max(*last);
        };
        for answer in self.answers.values() {
            let Part::Known { value: node, age } = answer else { continue };
            // An answer that is recent enough counts as a sign of life at `now`. An older answer
            // counts as a sign of life at the time of that answer.
            let ago = if *age <= self.answer_max { SignedDuration::ZERO } else { *age };
            sign(node.host(), ago);
            node.peers().filter(|(_, is_up)| *is_up).for_each(|(host, _)| sign(host, ago));
            node.heard().for_each(|(host, ago)| sign(host, signed(ago).saturating_add(*age)));
        }
        signs
    }
}
