//! Counts the voters of group 0 that answer, and finds the hosts that were removed from it.

use super::{
    input::PlanInput,
    node::{Observation, ObservedNode},
};
use crate::{
    observation::{HostId, UpgradeState},
    plan::quorum::Quorum,
};
use std::collections::BTreeSet;

/// The voters of one group, and how many of them answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Voters {
    /// The largest set of voters that any node reports. A node that lags behind reports a smaller
    /// set.
    pub hosts: BTreeSet<HostId>,
    /// Voters that answer.
    pub answering: usize,
    /// The number of voters that answer and have completed the upgrade.
    pub finals: usize,
}

impl Voters {
    /// The quorum as these nodes report it; `None` if none of them has a group.
    pub fn among<'a>(nodes: impl Iterator<Item = &'a ObservedNode>) -> Option<Self> {
        let nodes: Vec<_> = nodes.collect();
        let voters = nodes
            .iter()
            .filter_map(|node| node.group.as_ref())
            .map(|group| &group.voters)
            .max_by_key(|it| it.len())?;
        let answering = || nodes.iter().filter(|node| voters.contains(&node.host));
        Some(Self {
            hosts: voters.clone(),
            answering: answering().count(),
            finals: answering().filter(|node| node.state == Ok(UpgradeState::PostRaft)).count(),
        })
    }

    /// Whether this number of voters is a majority.
    pub fn is_majority(&self, count: usize) -> bool {
        Quorum { up: count, voters: self.hosts.len() }.is_majority()
    }

    /// Whether a majority of the voters answers and has completed the upgrade, so that the group
    /// commits changes.
    pub fn is_working(&self) -> bool {
        self.is_majority(self.finals)
    }
}

impl PlanInput<'_> {
    /// The voters of group 0; `None` if no member that answers has a group.
    pub(super) fn quorum(&self) -> Option<Voters> {
        Voters::among(self.members().map(|(_, node)| node))
    }

    /// Whether group 0 works, which means that a majority of its voters answer and have completed
    /// the upgrade. Such a group can commit log entries even if all its other members are down.
    pub(super) fn has_working_group(&self) -> bool {
        self.quorum().is_some_and(|voters| voters.is_working())
    }
}

/// Returns the hosts that are permanently removed, according to the nodes. A node's report is
/// ignored if that node was itself removed by a later recovery. Each recovery increases the group's
/// `incarnation`, so the node with the higher `incarnation` has the newer information.
pub(super) fn removed(observed: &Observation) -> BTreeSet<HostId> {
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
