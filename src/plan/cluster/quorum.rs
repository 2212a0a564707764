//! Counts how many voters of group 0 answer. The planner and the status use this module to decide
//! whether those voters form a majority. The audit, which double-checks each plan, counts the
//! voters independently. For ScyllaDB clusters, [`crate::readiness`] and [`crate::quorum_loss`] do
//! the counting instead.

use crate::observe::{HostId, ObservedNode, UpgradeState};
use std::collections::BTreeSet;

/// The voters of one group, and how many of them answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Quorum {
    /// The largest set of voters that any node reports. A node that lags behind reports a smaller
    /// set.
    pub voters: BTreeSet<HostId>,
    /// Voters that answer.
    pub answering: usize,
    /// The number of voters that answer and have completed the upgrade.
    pub finals: usize,
}

impl Quorum {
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
            voters: voters.clone(),
            answering: answering().count(),
            finals: answering().filter(|node| node.state == Ok(UpgradeState::PostRaft)).count(),
        })
    }

    /// Whether this number of voters is a majority.
    pub fn is_majority(&self, count: usize) -> bool {
        count * 2 > self.voters.len()
    }

    /// Whether a majority of the voters answers and has completed the upgrade, so that the group
    /// commits changes.
    pub fn is_working(&self) -> bool {
        self.is_majority(self.finals)
    }
}
