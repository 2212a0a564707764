//! The observed state of a ScyllaDB node: its own facts, and the heartbeats that it receives.

use super::facts::{
    answer::Api,
    cluster::Samples,
    details::Details,
    heartbeats::HeartbeatPair,
    node::{Facts, Migration},
    rehearsal::Rehearsal,
};
use crate::observation::{self, HostId, NodeFacts};
use std::time::Duration;

/// The observation of a ScyllaDB cluster.
pub type Observation = observation::Observation<ScyllaNode>;
/// One of its members.
pub type NodeView = observation::NodeView<ScyllaNode>;

/// The answer of a ScyllaDB node.
#[derive(Clone, Debug, PartialEq)]
pub struct ScyllaNode {
    /// The number of this answer. It grows with every change except that of the heartbeats.
    pub sequence: u64,
    /// The rows of its tables.
    pub facts: Facts,
    /// Its REST API.
    pub api: Api,
    /// The heartbeats that the node has received, at two moments. `None` until enough time has
    /// passed between both. In a large cluster, only a few nodes report them, and only when they are needed.
    pub heartbeats: Option<HeartbeatPair>,
    /// Descriptions of the repairs that run, and of the hosts that join, leave or move.
    pub under_way: Vec<String>,
    /// The last rehearsal of a recovery. `None` until there was one.
    pub rehearsal: Option<Rehearsal>,
    /// More facts, which only a recovery needs. `None` while nothing suggests a recovery.
    pub details: Option<Details>,
    /// The facts from which its health is judged.
    pub samples: Samples,
}

impl ScyllaNode {
    /// Whether the node has started, and is neither joining nor leaving.
    pub(super) fn is_normal(&self) -> bool {
        self.api.mode.as_deref() == Some("NORMAL")
    }

    /// Returns the generation of its process, which grows with each start.
    pub(super) fn generation(&self) -> Option<u64> {
        let heard = self.heartbeats.as_ref().and_then(|it| it.after.get(&self.host()));
        heard
            .map(|it| it.generation)
            .or_else(|| self.samples.vitals.as_ref()?.started?.as_second().try_into().ok())
    }
}

impl NodeFacts for ScyllaNode {
    fn host(&self) -> HostId {
        HostId(self.facts.host_id)
    }

    fn sequence(&self) -> u64 {
        self.sequence
    }

    fn has_joined(&self) -> bool {
        self.is_normal()
    }

    fn has_moved(&self) -> bool {
        self.facts.topology == Migration::Raft && self.facts.group.is_some()
    }

    fn has_moved_what_it_can(&self) -> bool {
        self.has_moved() || (self.facts.is_raft_optional() && self.facts.schema == Migration::Raft)
    }

    fn peers(&self) -> impl Iterator<Item = (HostId, bool)> {
        let members = self.facts.members.iter().filter_map(|it| Some((HostId(it.host_id?), it.up)));
        members.filter(|(host, _)| *host != self.host())
    }

    fn voters(&self) -> impl Iterator<Item = HostId> {
        self.facts.voters.iter().copied().map(HostId)
    }

    fn learners(&self) -> impl Iterator<Item = HostId> {
        self.facts.non_voters.iter().copied().map(HostId)
    }

    fn heard(&self) -> impl Iterator<Item = (HostId, Duration)> {
        std::iter::empty()
    }
}
