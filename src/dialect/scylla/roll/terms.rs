//! The goal of a roll, its pace, and the consistency levels that it must keep.

use crate::{
    dialect::scylla::{
        cluster::{facts::Facts, jump::Target, release::Behavior, view::View},
        findings::finding::ExplainedFinding,
        gate::{Gate, answer::Consistency},
    },
    model::finding::Code,
};
use k8s_openapi::jiff::SignedDuration;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use uuid::Uuid;

/// The key of `scylla.yaml` that keeps the topology on gossip.
pub(crate) const GOSSIP_KEY: &str = "force_gossip_topology_changes";

/// The state in which a node must return.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Goal {
    Restart,
    WithoutForcedGossip,
    Release(Target),
}

impl Goal {
    /// Says how a node misses this goal, if its facts show that.
    pub fn miss(self, facts: &Facts) -> Option<String> {
        match self {
            Self::Restart => None,
            Self::WithoutForcedGossip => {
                (facts.forces_gossip && !facts.has(Behavior::StartConditions)).then(|| {
                    format!(
                        "it still has {GOSSIP_KEY}. Look for that among the server's \
                     arguments, and in tools that write scylla.yaml"
                    )
                })
            }
            Self::Release(target) => (!facts.version.parse().is_ok_and(|it| target.is(it)))
                .then(|| format!("it runs release {}, not {target}", facts.version)),
        }
    }

    /// Returns the hosts that are known to miss this goal.
    pub fn missed_by(self, view: &View<'_>) -> BTreeSet<Uuid> {
        view.facts().filter(|it| self.miss(it).is_some()).map(|it| it.host_id).collect()
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Terms {
    pub goal: Goal,
    pub levels: Vec<Consistency>,
    /// The keyspaces that may become unavailable.
    pub ignored: Vec<String>,
    /// The findings that the restarts are meant to cure.
    pub allowed: Vec<Code>,
    pub is_parallel: bool,
    /// Whether anything must be done to a node before its stop.
    pub prepares: bool,
    /// A node that is not back this long after the request has failed.
    pub patience: SignedDuration,
    /// A node is done when it has been back for this time.
    pub pause: SignedDuration,
}

impl Terms {
    pub fn new(goal: Goal) -> Self {
        Self {
            goal,
            levels: Consistency::USUAL.into(),
            ignored: Vec::new(),
            allowed: (goal == Goal::WithoutForcedGossip)
                .then_some(Code::GossipForced)
                .into_iter()
                .collect(),
            is_parallel: false,
            prepares: true,
            patience: SignedDuration::from_mins(30),
            pause: SignedDuration::ZERO,
        }
    }

    pub fn gate<'a>(&'a self, view: &'a View<'a>, findings: &'a [ExplainedFinding]) -> Gate<'a> {
        Gate {
            view,
            findings,
            levels: &self.levels,
            ignored: &self.ignored,
            allowed: &self.allowed,
        }
    }
}
