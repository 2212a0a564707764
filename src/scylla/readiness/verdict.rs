//! The verdict on the readiness of a cluster.

use crate::plan::{
    finding::{FindingSummary, Outcome},
    quorum::Quorum,
};

pub use crate::scylla::facts::answer::{Api, Node, ReadFailure};

/// The next command that the user should run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Next {
    /// The request to upgrade the topology, sent to any one node.
    UpgradeTopology,
}

/// The verdict on a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// Whether the cluster is ready.
    pub outcome: Outcome,
    /// The result as a sentence for people.
    pub summary: String,
    /// The reasons for the result, in the order in which the user should deal with them.
    pub findings: Vec<FindingSummary>,
    /// Remarks that do not change the result.
    pub notes: Vec<FindingSummary>,
    /// The next command, if nothing prevents it.
    pub next: Option<Next>,
    /// The voters of group 0. `None` if no node reports any, or if their majority is not known.
    pub quorum: Option<Quorum>,
}
