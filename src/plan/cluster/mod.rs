//! Computes facts about the cluster: which hosts are members, which of them vote, and which are
//! lost. Each reconcile computes these facts once, after it has updated the journal. The safety
//! checks, the diagnosis and the recovery only read them. The [`audit`](super::audit) module
//! computes such facts independently, to catch mistakes in this module.

mod liveness;
mod quorum;

pub(super) use liveness::{Liveness, still_holds_its_pod, update};
pub(crate) use quorum::Quorum;

use crate::{
    observe::{HostId, Observation, ObservedNode, PodName},
    plan::timing::fresh,
};
use k8s_openapi::jiff::Timestamp;
use std::collections::BTreeSet;

/// The facts about the hosts of the cluster.
pub(super) struct Cluster {
    /// Hosts that were permanently removed.
    pub removed: BTreeSet<HostId>,
    /// All hosts that are in the ring or are voters of group 0, according to the observed members.
    /// Empty if no member was observed.
    pub members: BTreeSet<HostId>,
    /// Members that are permanently lost.
    pub dead: Vec<DeadHost>,
    /// Learners that were lost while they joined. They have no data yet.
    pub orphaned_learners: Vec<DeadHost>,
    /// Members that have no pod. A member is listed if no pod answers with its host id and no peer
    /// sees it up. The set is empty unless all pods answer, because a member could be running in an
    /// unresponsive pod.
    pub missing: BTreeSet<HostId>,
    /// Members that have been unresponsive for `recovery.deadAfter`, and whose loss is neither
    /// proven nor declared by a person.
    pub unproven: BTreeSet<HostId>,
    /// The unproven hosts that have no pod any more, so that no restart can bring them back.
    pub displaced: BTreeSet<HostId>,
    /// When the next unresponsive host will count as lost.
    pub next_loss_at: Option<Timestamp>,
    /// The voters of group 0; `None` if no member that answers has a group.
    pub quorum: Option<Quorum>,
}

/// A host that counts as permanently lost.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct DeadHost {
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

impl Cluster {
    /// Computes all facts.
    pub fn new(liveness: &Liveness<'_>) -> Self {
        let answering = liveness
            .observed
            .nodes
            .values()
            .filter_map(|view| fresh(liveness.spec, &view.node).ok());
        Self {
            removed: liveness.removed.clone(),
            members: liveness.members(),
            dead: liveness.dead(),
            orphaned_learners: liveness.orphaned_learners(),
            missing: liveness.missing(),
            unproven: liveness.unproven(),
            displaced: liveness.displaced(),
            next_loss_at: liveness.next_loss_at(),
            quorum: Quorum::among(answering.filter(|node| !liveness.removed.contains(&node.host))),
        }
    }

    /// Whether this host is a member that counts as lost.
    pub fn is_dead(&self, host: HostId) -> bool {
        self.dead.iter().any(|dead| dead.host == host)
    }

    /// Returns all hosts that the other nodes can remove: lost members and orphaned learners.
    pub fn removable(&self) -> impl Iterator<Item = &DeadHost> {
        self.dead.iter().chain(&self.orphaned_learners)
    }

    /// Whether group 0 works, which means that a majority of its voters answer and have completed
    /// the upgrade. Such a group can commit log entries even if all its other members are down.
    pub fn has_working_group(&self) -> bool {
        self.quorum.as_ref().is_some_and(Quorum::is_working)
    }
}

/// The names of lost hosts, sorted, for messages.
pub(super) fn names<'a>(lost: impl Iterator<Item = &'a DeadHost>) -> Vec<String> {
    let mut names: Vec<_> = lost.map(|dead| dead.name.clone()).collect();
    names.sort();
    names
}

/// Returns the hosts that are permanently removed, according to the nodes. A node's report is
/// ignored if that node was itself removed by a later recovery. Each recovery increases the group's
/// `incarnation`, so the node with the higher `incarnation` has the newer information.
pub(crate) fn removed(observed: &Observation) -> BTreeSet<HostId> {
    let nodes = || observed.nodes.values().filter_map(|view| view.node.known());
    let is_later = |other: &ObservedNode, node: &ObservedNode| {
        other.evidence.incarnation > node.evidence.incarnation
    };
    let removes = |other: &ObservedNode, node: &ObservedNode| {
        is_later(other, node) && other.evidence.removed.contains(&node.host)
    };
    let is_outdated = |node: &&ObservedNode| nodes().any(|other| removes(other, node));
    nodes()
        .filter(|node| !is_outdated(node))
        .flat_map(|node| &node.evidence.removed)
        .copied()
        .collect()
}
