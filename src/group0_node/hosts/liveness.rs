//! Decides which hosts are permanently lost. Such a host does not answer, no peer sees it up, and
//! one of these holds:
//!
//! - A person has declared it lost.
//! - That has lasted for `recovery.deadAfter`, and Kubernetes objects prove the loss.
//! - That has lasted as long, and it is a learner that vanished while joining, which has no data.

use crate::{
    crd::Group0UpgradeSpec,
    group0_node::{Observation, ObservedNode},
    observation::{HostId, KubernetesNode, NodeFacts as _, NodeName, NodeView},
    plan::{
        record::unresponsive::{learners, reported},
        timing::{answer_max, signed},
    },
    stored::journal::{Journal, UnresponsiveHost},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::BTreeSet;

/// The input of all rules about liveness.
pub(crate) struct Liveness<'a> {
    pub spec: &'a Group0UpgradeSpec,
    pub observed: &'a Observation,
    pub journal: &'a Journal,
    pub now: Timestamp,
    /// The permanently removed hosts.
    pub removed: &'a BTreeSet<HostId>,
}

impl<'a> Liveness<'a> {
    /// Every node that was observed and was not removed, however long ago it answered.
    fn nodes(&self) -> impl Iterator<Item = &'a ObservedNode> {
        let removed = self.removed;
        self.observed.answers().filter(move |node| !removed.contains(&node.host()))
    }

    fn answers(&self, view: &NodeView<ObservedNode>) -> bool {
        view.node.fresh(answer_max(self.spec)).is_ok()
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
        if self.observed.nodes.values().any(|view| !self.answers(view)) {
            return BTreeSet::new();
        }
        let is_missing = |host: &HostId| {
            self.journal.unresponsive_since(*host).is_some() && !self.removed.contains(host)
        };
        reported(self.nodes()).chain(learners(self.nodes())).filter(is_missing).collect()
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
        let records = self.journal.unresponsive.iter();
        let due = records.filter_map(|(host, record)| self.proven_at(*host, record));
        due.filter(|at| *at > self.now).min()
    }

    fn proven_at(&self, host: HostId, record: &UnresponsiveHost) -> Option<Timestamp> {
        if self.is_orphan(host, record) {
            return record.since?.checked_add(self.dead_after()).ok();
        }
        record.proven_at(self.dead_after())
    }

    /// Whether the host is an orphaned learner: a member of group 0 that has no vote, is in no
    /// node's ring and has no pod. Its removal loses no data. So it counts as lost without further
    /// proof once it has been unresponsive for `recovery.deadAfter`.
    fn is_orphan(&self, host: HostId, record: &UnresponsiveHost) -> bool {
        let is_learner = learners(self.nodes()).any(|it| it == host)
            && !reported(self.nodes()).any(|it| it == host);
        is_learner && !self.removed.contains(&host) && self.has_no_pod(host, record)
    }

    fn judge(&self, host: HostId, record: &UnresponsiveHost) -> Option<DeadHost> {
        let unresponsive_since = record.since?;
        let proven_at = self.proven_at(host, record).filter(|at| *at <= self.now);
        let since = match (proven_at, &record.evidence) {
            (Some(at), Some(evidence)) => at.max(evidence.at),
            (Some(at), None) => at,
            (None, _) if self.is_declared(host) => unresponsive_since,
            (None, _) => return None,
        };

        let name = match &record.pod {
            Some(pod) if self.journal.has_lost_its_pod(host, record) => {
                format!("the former {pod} (host {host})")
            }
            Some(pod) => pod.name.clone(),
            None => host.to_string(),
        };
        Some(DeadHost {
            host,
            pod: record.pod.clone(),
            name,
            since,
            is_proven: proven_at.is_some(),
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
                self.answers(view) || belongs_to_another()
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
        if let Some(proven_at) = record.proven_at(self.dead_after()) {
            return format!(
                "it has been unresponsive for only {} s, and spec.recovery.deadAfter requires {} s \
                 more; wait for that time, start this host again, or declare it lost with \
                 `kubectl group0 recover`",
                self.now.duration_since(since).as_secs(),
                proven_at.duration_since(self.now).as_secs()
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
    pub pod: Option<NodeName>,
    /// The name for messages: its pod, or its host id if it has no pod.
    pub name: String,
    /// Since when it counts as lost.
    pub since: Timestamp,
    /// `true` if Kubernetes proves the loss, or if the host is an orphaned learner, which has no
    /// data. `false` if the loss was only declared by a person.
    pub is_proven: bool,
}
