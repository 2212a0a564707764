//! The facts that a node of every database reports.

use group0_types::HostId;
use k8s_openapi::jiff::SignedDuration;
use std::time::Duration;

/// The answer of a node, as far as the rules for all databases need it.
pub trait NodeFacts: Clone + Send + Sync + 'static {
    /// Its host id.
    fn host(&self) -> HostId;
    /// The number of this answer. It grows with every change, for as long as the host is the same.
    fn sequence(&self) -> u64;
    /// Whether it is a full member of its cluster.
    fn has_joined(&self) -> bool;
    /// Whether it has completed its move to Raft, and is in a group 0.
    fn has_moved(&self) -> bool;
    /// Whether it has moved all that its release can move.
    fn has_moved_what_it_can(&self) -> bool {
        self.has_moved()
    }
    /// The other members, each with whether this node sees it up.
    fn peers(&self) -> impl Iterator<Item = (HostId, bool)>;
    /// The voters of its group 0.
    fn voters(&self) -> impl Iterator<Item = HostId>;
    /// The members of its group 0 without a vote.
    fn learners(&self) -> impl Iterator<Item = HostId>;
    /// The hosts from which it has received anything, each with the time since then.
    fn heard(&self) -> impl Iterator<Item = (HostId, Duration)>;
    /// How far its clock is ahead of the operator's. Zero if the node does not report its time.
    fn clock_offset(&self) -> SignedDuration {
        SignedDuration::ZERO
    }
}
