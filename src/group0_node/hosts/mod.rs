//! Computes which hosts are members, and which of them are permanently lost. Each reconcile does so
//! once, after it has updated the journal. The audits compute such facts on their own, to catch
//! mistakes in this module.

mod liveness;

pub(crate) use liveness::{DeadHost, Liveness};

use crate::observation::HostId;
use k8s_openapi::jiff::Timestamp;
use std::collections::BTreeSet;

/// The facts about the hosts of the cluster.
pub(crate) struct Cluster {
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
}

impl Cluster {
    /// Computes all facts.
    pub fn new(liveness: &Liveness<'_>) -> Self {
        Self {
            removed: liveness.removed.clone(),
            members: liveness.members(),
            dead: liveness.dead(),
            orphaned_learners: liveness.orphaned_learners(),
            missing: liveness.missing(),
            unproven: liveness.unproven(),
            displaced: liveness.displaced(),
            next_loss_at: liveness.next_loss_at(),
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
}

/// The names of lost hosts, sorted, for messages.
pub(crate) fn names<'a>(lost: impl Iterator<Item = &'a DeadHost>) -> Vec<String> {
    let mut names: Vec<_> = lost.map(|dead| dead.name.clone()).collect();
    names.sort();
    names
}
