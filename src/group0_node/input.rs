//! The input of the planner.

use super::{
    hosts::Cluster,
    node::{Observation, ObservedNode},
};
use crate::{
    crd::{Group0UpgradeSpec, Phase},
    observation::{NodeName, Part, Pod, Set},
    plan::{Plan, RECONCILE_EVERY, Report, blocker::Blocker, racks::Racks, timing::answer_max},
    stored::journal::Journal,
};
use k8s_openapi::jiff::Timestamp;

/// Everything that a decision may depend on.
pub(super) struct PlanInput<'a> {
    pub spec: &'a Group0UpgradeSpec,
    pub observed: &'a Observation,
    pub journal: &'a Journal,
    pub now: Timestamp,
    /// Facts that are computed from the other fields, once.
    pub cluster: &'a Cluster,
}

impl<'a> PlanInput<'a> {
    /// The same input with another journal: what this reconcile has decided so far.
    pub fn with<'b>(&'b self, journal: &'b Journal) -> PlanInput<'b> {
        PlanInput { journal, ..*self }
    }

    /// A plan without actions that waits for these blockers.
    pub fn wait(&self, phase: Phase, blockers: Vec<Blocker>) -> Plan {
        Plan {
            actions: Vec::new(),
            journal: self.journal.clone(),
            report: Report::new(phase, blockers),
            reconcile_at: self.now + RECONCILE_EVERY,
            new_epoch: false,
            new_run: false,
        }
    }

    /// The pod as it was observed, however long ago.
    pub fn pod(&self, name: &NodeName) -> Option<&'a Pod> {
        self.observed.nodes.get(name)?.pod.known()
    }

    /// The last status of the node, however old.
    pub fn node(&self, name: &NodeName) -> Option<&'a ObservedNode> {
        self.observed.nodes.get(name)?.node.known()
    }

    pub fn racks(&self) -> Racks<'a> {
        let names = &self.spec.cluster_ref.stateful_sets;
        Racks::new(names, self.observed, &self.journal.sets, answer_max(self.spec))
    }

    /// Returns the StatefulSet of this rack.
    pub fn set_of(&self, rack: usize) -> Result<&'a Set, Blocker> {
        self.racks().get(rack)
    }

    /// Returns an observed value, unless it is too old.
    pub fn fresh<'b, T>(&self, part: &'b Part<T>) -> Result<&'b T, String> {
        part.fresh(answer_max(self.spec))
    }
}
