//! The two keys of `scylla.yaml` that keep metadata on gossip. A release obeys at most one of them. Once every
//! node has run without its effect, no node starts with it again.

use super::node::Facts;
use crate::{
    observation::NodeName,
    scylla::{
        instance::Configuration,
        release::{Behavior, Release},
    },
    stored::{
        journal::Action,
        request::{Goal, Settings},
    },
};

/// The key of `scylla.yaml` that keeps the topology on gossip.
pub(crate) const GOSSIP_KEY: &str = GossipKey::Topology.name();

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum GossipKey {
    Schema,
    Topology,
}

impl GossipKey {
    pub const ALL: [Self; 2] = [Self::Schema, Self::Topology];

    /// Returns the key that the oldest of these nodes obeys.
    pub fn of<'a>(nodes: impl IntoIterator<Item = &'a Facts>) -> Self {
        if nodes.into_iter().any(Facts::is_raft_optional) { Self::Schema } else { Self::Topology }
    }

    pub fn of_goal(goal: Goal) -> Option<Self> {
        Self::ALL.into_iter().find(|key| key.goal() == goal)
    }

    pub const fn goal(self) -> Goal {
        match self {
            Self::Schema => Goal::WithRaftSchema,
            Self::Topology => Goal::WithoutForcedGossip,
        }
    }

    pub const fn name(self) -> &'static str {
        match self {
            Self::Schema => "consistent_cluster_management",
            Self::Topology => "force_gossip_topology_changes",
        }
    }

    /// The value that allows Raft. `None` removes the key.
    pub const fn value(self) -> Option<&'static str> {
        match self {
            Self::Schema => Some("true"),
            Self::Topology => None,
        }
    }

    pub fn settings(self) -> Settings {
        [(self.name().into(), self.value().map(Into::into))].into()
    }

    pub const fn action(self, node: NodeName) -> Action {
        match self {
            Self::Schema => Action::EnableRaftSchema { node },
            Self::Topology => Action::RemoveForcedGossip { node },
        }
    }

    /// Describes the setting that keeps gossip.
    pub const fn setting(self) -> &'static str {
        match self {
            Self::Schema => "consistent_cluster_management: false",
            Self::Topology => self.name(),
        }
    }

    /// Describes the change of this file that allows Raft.
    pub fn change(self, file: &str) -> String {
        match self {
            Self::Schema => format!("set {}: true in {file}", self.name()),
            Self::Topology => format!("remove {} from {file}", self.name()),
        }
    }

    /// Whether this node runs with the setting.
    pub fn holds(self, facts: &Facts) -> bool {
        match self {
            Self::Schema => facts.disables_raft,
            Self::Topology => facts.forces_gossip && !facts.has(Behavior::StartConditions),
        }
    }

    /// Whether this node obeys the key, and is known to run without the setting.
    pub fn is_lifted(self, facts: &Facts) -> bool {
        Self::of([facts]) == self
            && facts.unread.is_empty()
            && !self.holds(facts)
            && !facts.has(Behavior::StartConditions)
    }

    /// Whether a node of the same release as `facts` would get the setting from this file.
    pub fn is_in(self, file: &Configuration, facts: &Facts) -> bool {
        match self {
            Self::Schema => disables_raft(file.flag(self.name()), facts),
            Self::Topology => file.forces_gossip(),
        }
    }
}

/// `flag` is the value of `consistent_cluster_management` in a file.
pub(crate) fn disables_raft(flag: Option<bool>, facts: &Facts) -> bool {
    facts
        .version
        .parse()
        .ok()
        .and_then(Release::raft_by_default)
        .is_some_and(|usual| !flag.unwrap_or(usual))
}
