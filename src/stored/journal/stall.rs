//! The kinds of stalls, by the names that status, metrics and the manual use.

use crate::text::runbook::{Deployment, Runbook};
use serde::{Deserialize, Serialize};
use std::fmt;

macro_rules! stall_classes {
    ($($(#[doc = $doc:literal])+ $name:ident,)+) => {
        /// Why an upgrade makes no progress. The manual explains each class.
        #[derive(Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum StallClass { $($(#[doc = $doc])+ $name,)+ }

        impl StallClass {
            /// Every class.
            pub const ALL: &[Self] = &[$(Self::$name),+];

            const fn name(self) -> &'static str {
                match self { $(Self::$name => stringify!($name),)+ }
            }
        }
    };
}

stall_classes! {
    /// A node reports a state that this release does not know.
    UnknownNodeState,
    /// The pod has the Raft flag, but its node runs without it.
    WrongConfig,
    /// A majority of the group's voters is permanently lost.
    QuorumLost,
    /// A node that the upgrade needs is permanently lost.
    NodeLost,
    /// A minority of the voters is permanently lost after the upgrade. Group 0 still has a
    /// majority, so it needs no recovery. The lost nodes only have to be replaced.
    MinorityLost,
    /// A node is down, unreachable or not ready, and nothing proves that it is lost.
    NodeDownRestartable,
    /// Two nodes answer the operator, and one of them does not see the other up or receives nothing
    /// from it.
    Partitioned,
    /// One node is in recovery mode while the others have completed the upgrade.
    StrayRecovery,
    /// The upgrade procedure of a node fails again and again.
    UpgradeFiberFailed,
    /// A majority of the voters answers the operator, and no read barrier passes.
    NoLeader,
    /// Schema changes are refused, all nodes answer, and their schemas stay different.
    SchemaDisagreement,
    /// A node is stuck in the first step of the upgrade, because another host does not answer or is
    /// not a member of the ring.
    StepRefused,
    /// A ScyllaDB node does not answer, or refuses the operator.
    NodeUnreachable,
    /// Something keeps the topology of a ScyllaDB cluster from beginning its move to Raft.
    MoveBlocked,
    /// The move of a ScyllaDB cluster's topology has begun, and does not end.
    MoveStuck,
    /// The topology of a ScyllaDB cluster is on Raft, but the cluster has a finding.
    ClusterUnhealthy,
    /// The recovery of a ScyllaDB cluster is refused, or does not continue.
    RecoveryStuck,
    /// None of the causes above was found.
    Unclassified,
}

impl StallClass {
    /// The class with this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|class| class.to_string() == name)
    }

    /// Returns the page of the manual about a class that only ScyllaDB clusters have.
    pub const fn scylla_page(self) -> Option<&'static str> {
        match (self, Runbook::of(self.name())) {
            // Both dialects can lose their quorum.
            (Self::QuorumLost, _) | (_, None) => None,
            (_, Some(runbook)) => Some(runbook.page(Deployment::Pods)),
        }
    }

    /// Whether nodes are permanently lost.
    pub fn is_loss(self) -> bool {
        matches!(self, Self::NodeLost | Self::QuorumLost | Self::MinorityLost)
    }
}

impl fmt::Display for StallClass {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}
