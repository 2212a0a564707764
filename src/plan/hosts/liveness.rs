//! Decides which hosts are permanently lost. A host is lost if both of these conditions hold:
//!
//! 1. For `recovery.deadAfter`, the host has not answered and no peer has seen it up.
//! 2. Kubernetes objects prove the loss, or a person has declared the host lost.
//!
//! Exception: condition 1 is enough for a learner that vanished while joining, as it has no data.

use crate::{
    crd::{Dialect, Group0UpgradeSpec},
    observation::{HostId, KubernetesNode, NodeFacts, Observation, Part, Pod, PodName},
    plan::timing::{fresh, signed},
    stored::journal::{Journal, Loss, LossEvidence, UnresponsiveHost},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, BTreeSet};

/// The input of all rules about liveness.
pub(crate) struct Liveness<'a, N> {
    pub spec: &'a Group0UpgradeSpec,
    pub observed: &'a Observation<N>,
    pub journal: &'a Journal,
    pub now: Timestamp,
    /// The permanently removed hosts.
    pub removed: &'a BTreeSet<HostId>,
}

/// Updates the journal's records of unresponsive hosts. `moved` contains the hosts whose pods have
/// begun to answer with a different host id since the last reconcile. It maps each of these hosts
/// to its former pod.
pub(crate) fn update(
    liveness: &Liveness<'_, impl NodeFacts>,
    journal: &mut Journal,
    moved: &BTreeMap<HostId, PodName>,
) {
    let (now, removed) = (liveness.now, liveness.removed);
    let mut unresponsive = std::mem::take(&mut journal.unresponsive);
    let last_signs = liveness.last_signs_of_life();
    for host in liveness.known_hosts(journal).into_iter().chain(moved.keys().copied()) {
        let pod = moved.get(&host).or_else(|| journal.pod_of(host)).cloned();
        let record = unresponsive.entry(host).or_default();
        record.pod = pod.or(record.pod.take());
    }
    let excluded = journal.active_recovery().map(|recovery| &recovery.plan.excluded);
    unresponsive.retain(|host, record| {
        let is_excluded = excluded.is_some_and(|excluded| excluded.contains(host));
        !removed.contains(host) || is_excluded || still_holds_its_pod(journal, *host, record)
    });
    for (host, record) in &mut unresponsive {
        let last_sign = last_signs.get(host).copied();
        let since = record.since.unwrap_or(now).min(now).max(last_sign.unwrap_or(Timestamp::MIN));
        record.since = (last_sign != Some(now)).then_some(since);
        update_evidence(liveness.observed, journal, *host, record, now);
    }
    unresponsive.retain(|host, record| {
        record.since.is_some()
            || record.evidence.is_some()
            || journal.has_lost_its_pod(*host, record)
    });
    journal.unresponsive = unresponsive;
    super::declarations::update(
        liveness.spec,
        liveness.observed,
        removed,
        &last_signs,
        now,
        journal,
    );
}

/// Whether the host's loss is proven and no other host has answered in its pod since.
pub(crate) fn still_holds_its_pod(
    journal: &Journal,
    host: HostId,
    record: &UnresponsiveHost,
) -> bool {
    record.evidence.is_some()
        && record.pod.as_ref().is_some_and(|pod| journal.node(pod).host == Some(host))
}

/// Updates the evidence that a host is lost. The evidence names the pod that showed the loss. If
/// that pod has been deleted in the meantime, the evidence stays valid. If that pod still exists
/// and no longer shows the loss, the evidence is dropped.
fn update_evidence<N>(
    observed: &Observation<N>,
    journal: &Journal,
    host: HostId,
    record: &mut UnresponsiveHost,
    now: Timestamp,
) {
    let pod = record.pod.as_ref().and_then(|name| observed.nodes.get(name)?.pod.known());

    // The StatefulSet makes a new claim at once, so no pod shows the loss of the former volume.
    let places = observed.reach.hosting.places().filter(|places| places.dialect == Dialect::Group0);
    if places.is_some_and(|places| places.wiped.contains(&host)) && record.since.is_some() {
        let pod_uid = pod.map_or_else(String::new, |pod| pod.uid.clone());
        record.evidence.get_or_insert(LossEvidence { loss: Loss::Volume, pod_uid, at: now });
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
fn loss_of(journal: &Journal, host: HostId, name: Option<&PodName>, pod: &Pod) -> Option<Loss> {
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
fn reported<'a, N: NodeFacts>(nodes: impl Iterator<Item = &'a N>) -> impl Iterator<Item = HostId> {
    nodes.filter(|node| node.has_joined()).flat_map(|node| {
        node.peers().map(|(host, _)| host).chain(node.voters()).chain([node.host()])
    })
}

impl<'a, N: NodeFacts> Liveness<'a, N> {
    /// Every node that was observed and was not removed, however long ago it answered.
    fn nodes(&self) -> impl Iterator<Item = &'a N> {
        let removed = self.removed;
        self.observed.answers().filter(move |node| !removed.contains(&node.host()))
    }

    /// Returns these hosts:
    ///
    /// - every host reported by a member
    /// - the last known host of each pod that does not answer
    /// - the hosts excluded by the active recovery plan
    fn known_hosts(&self, journal: &Journal) -> BTreeSet<HostId> {
        let unresponsive_pods =
            self.observed.nodes.iter().filter(|(_, view)| view.node.known().is_none());
        let remembered = unresponsive_pods.filter_map(|(name, _)| journal.node(name).host);
        let excluded =
            journal.active_recovery().into_iter().flat_map(|recovery| &recovery.plan.excluded);
        reported(self.nodes())
            .chain(self.learners())
            .chain(remembered)
            .chain(excluded.copied())
            .collect()
    }

    /// The members of group 0 without a vote, as reported by the nodes that have completed the
    /// upgrade.
    fn learners(&self) -> impl Iterator<Item = HostId> {
        self.nodes().filter(|node| node.has_moved()).flat_map(N::learners)
    }

    /// Returns when each host last showed a sign of life: `now` if it answers or a peer sees it up.
    fn last_signs_of_life(&self) -> BTreeMap<HostId, Timestamp> {
        let now = self.now;
        let mut signs = BTreeMap::new();
        let mut sign = |host: HostId, ago: SignedDuration| {
            let at = now.saturating_sub(ago).unwrap_or(Timestamp::MIN).min(now);
            let last = signs.entry(host).or_insert(at);
            *last = at.max(*last);
        };
        for view in self.observed.nodes.values() {
            let Part::Known { value: node, age } = &view.node else { continue };
            // An answer that is recent enough counts as a sign of life at `now`. An older answer
            // counts as a sign of life at the time of that answer.
            let ago =
                if fresh(self.spec, &view.node).is_ok() { SignedDuration::ZERO } else { *age };
            sign(node.host(), ago);
            node.peers().filter(|(_, is_up)| *is_up).for_each(|(host, _)| sign(host, ago));
            node.heard().for_each(|(host, ago)| sign(host, signed(ago).saturating_add(*age)));
        }
        signs
    }

    pub(super) fn members(&self) -> BTreeSet<HostId> {
        reported(self.nodes()).filter(|host| !self.removed.contains(host)).collect()
    }

    pub(super) fn dead(&self) -> Vec<DeadHost> {
        let members = self.members();
        let records = self
            .journal
            .unresponsive
            .iter()
            .filter(|(host, _)| members.is_empty() || members.contains(host));
        records.filter_map(|(host, record)| self.judge(*host, record)).collect()
    }

    pub(super) fn orphaned_learners(&self) -> Vec<DeadHost> {
        let orphans = self
            .journal
            .unresponsive
            .iter()
            .filter(|(host, record)| self.is_orphan(**host, record));
        orphans.filter_map(|(host, record)| self.judge(*host, record)).collect()
    }

    pub(super) fn missing(&self) -> BTreeSet<HostId> {
        if self.observed.nodes.values().any(|view| fresh(self.spec, &view.node).is_err()) {
            return BTreeSet::new();
        }
        let is_missing = |host: &HostId| {
            self.journal.unresponsive_since(*host).is_some() && !self.removed.contains(host)
        };
        reported(self.nodes()).chain(self.learners()).filter(is_missing).collect()
    }

    pub(super) fn unproven(&self) -> BTreeSet<HostId> {
        let is_unproven = |(host, record): &(&HostId, &UnresponsiveHost)| {
            let is_late = record
                .since
                .is_some_and(|since| self.now.duration_since(since) >= self.dead_after());
            is_late && record.evidence.is_none() && !self.is_declared(**host)
        };
        let members = self.members();
        let unproven = self.journal.unresponsive.iter().filter(is_unproven).map(|(host, _)| *host);
        unproven.filter(|host| members.contains(host)).collect()
    }

    pub(super) fn displaced(&self) -> BTreeSet<HostId> {
        let has_no_pod = |host: &HostId| {
            self.journal.unresponsive.get(host).is_some_and(|record| self.has_no_pod(*host, record))
        };
        self.unproven().into_iter().filter(has_no_pod).collect()
    }

    pub(super) fn next_loss_at(&self) -> Option<Timestamp> {
        let will_count = |(host, record): &(&HostId, &UnresponsiveHost)| {
            record.evidence.is_some() || self.is_declared(**host) || self.is_orphan(**host, record)
        };
        let records = self.journal.unresponsive.iter().filter(will_count);
        let due =
            records.filter_map(|(_, record)| record.since?.checked_add(self.dead_after()).ok());
        due.filter(|at| *at > self.now).min()
    }

    /// Whether the host is an orphaned learner: a member of group 0 that has no vote, is in no
    /// node's ring and has no pod. Its removal loses no data. So it counts as lost without further
    /// proof once it has been unresponsive for `recovery.deadAfter`.
    fn is_orphan(&self, host: HostId, record: &UnresponsiveHost) -> bool {
        let is_learner =
            self.learners().any(|it| it == host) && !reported(self.nodes()).any(|it| it == host);
        is_learner && !self.removed.contains(&host) && self.has_no_pod(host, record)
    }

    fn judge(&self, host: HostId, record: &UnresponsiveHost) -> Option<DeadHost> {
        let late_at = record.since?.saturating_add(self.dead_after()).unwrap_or(Timestamp::MAX);
        let proven_at = record.evidence.as_ref().map(|evidence| evidence.at);
        let is_orphan = self.is_orphan(host, record);
        let declared_at = || (is_orphan || self.is_declared(host)).then_some(late_at);
        let since = proven_at.or_else(declared_at)?.max(late_at);
        let name = match &record.pod {
            Some(pod) if self.journal.has_lost_its_pod(host, record) => {
                format!("the former {pod} (host {host})")
            }
            Some(pod) => pod.name.clone(),
            None => host.to_string(),
        };
        let is_proven = is_orphan || proven_at.is_some();
        (self.now >= late_at).then(|| DeadHost {
            host,
            pod: record.pod.clone(),
            name,
            since,
            is_proven,
        })
    }

    /// Whether it is certain that this host has no pod. That is certain in two cases:
    ///
    /// - The host's last pod is recorded, and another host has since answered from that pod.
    /// - No pod is recorded for the host, and every pod is known to belong to another host. (A pod
    ///   that has never answered could still belong to this host.)
    fn has_no_pod(&self, host: HostId, record: &UnresponsiveHost) -> bool {
        match &record.pod {
            Some(pod) => self.journal.node(pod).host != Some(host),
            None => self.observed.nodes.iter().all(|(name, view)| {
                let belongs_to_another =
                    || self.journal.node(name).host.is_some_and(|known| known != host);
                fresh(self.spec, &view.node).is_ok() || belongs_to_another()
            }),
        }
    }

    fn dead_after(&self) -> SignedDuration {
        signed(self.spec.recovery.dead_after.into())
    }

    fn is_declared(&self, host: HostId) -> bool {
        self.journal.declared_lost(&self.spec.recovery).any(|lost| lost == host)
    }

    /// Explains why this host does not count as lost although it does not answer the operator. The
    /// text also says what a person can do.
    pub fn why_not_dead(&self, host: HostId) -> String {
        let record =
            self.journal.unresponsive.get(&host).and_then(|record| Some((record, record.since?)));
        let Some((record, since)) = record else { return "other nodes see it up".into() };
        if record.evidence.is_some() || self.is_declared(host) {
            return format!(
                "it has been unresponsive for only {} s, but spec.recovery.deadAfter requires {} \
                 s; wait for the remaining time, or start this host again",
                self.now.duration_since(since).as_secs(),
                self.dead_after().as_secs()
            );
        }
        if self.journal.has_returned(&self.spec.recovery, host) {
            return "it has answered since it was declared lost, which has ended that declaration; \
                    start this host again, or give it a new reason in spec.recovery.confirmDead if \
                    it can never come back"
                .into();
        }
        let pod = record.pod.as_ref().and_then(|name| self.observed.nodes.get(name)?.pod.known());
        match pod.map(|pod| pod.kubernetes_node) {
            _ if self.journal.has_lost_its_pod(host, record) => {
                "another host runs in its pod now, and nothing proves that the original host's \
                 volume or Kubernetes node was lost. If the original host can never come back, add \
                 it to spec.recovery.confirmDead"
                    .into()
            }
            Some(KubernetesNode::Deleted) => {
                "the Node object of its Kubernetes node was deleted, but its containers may still \
                 be running; start this host again, or add it to spec.recovery.confirmDead if it \
                 can never come back"
                    .into()
            }
            Some(_) => "nothing proves that its volume or its Kubernetes node is lost; start this \
                        host again, or add it to spec.recovery.confirmDead if it can never come \
                        back"
                .into(),
            None => "nothing is known about its pod; start this host again, or add it to \
                     spec.recovery.confirmDead if it can never come back"
                .into(),
        }
    }
}

/// A host that counts as permanently lost.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DeadHost {
    pub host: HostId,
    pub pod: Option<PodName>,
    /// The name for messages: its pod, or its host id if it has no pod.
    pub name: String,
    /// Since when it counts as lost.
    pub since: Timestamp,
    /// `true` if Kubernetes proves the loss, or if the host is an orphaned learner, which has no
    /// data. `false` if the loss was only declared by a person.
    pub is_proven: bool,
}
