//! The input of a planner.

use super::{Plan, RECONCILE_EVERY, Report, blocker::Blocker, hosts::Cluster, timing::fresh};
use crate::{
    crd::{Group0UpgradeSpec, Phase},
    observation::{Observation, Part, Pod, PodName, Set},
    stored::journal::Journal,
};
use k8s_openapi::jiff::Timestamp;

/// Everything that a decision may depend on.
pub struct PlanInput<'a, N> {
    pub(crate) spec: &'a Group0UpgradeSpec,
    pub(crate) observed: &'a Observation<N>,
    pub(crate) journal: &'a Journal,
    pub(crate) now: Timestamp,
    /// Facts that are computed from the other fields, once.
    pub(crate) cluster: &'a Cluster,
}

impl<'a, N> PlanInput<'a, N> {
    /// The same input with another journal: what this reconcile has decided so far.
    pub(crate) fn with<'b>(&'b self, journal: &'b Journal) -> PlanInput<'b, N> {
        PlanInput { journal, ..*self }
    }

    /// A plan without actions that waits for these blockers.
    pub(crate) fn wait(&self, phase: Phase, blockers: Vec<Blocker>) -> Plan {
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
    pub(crate) fn pod(&self, name: &PodName) -> Option<&'a Pod> {
        self.observed.nodes.get(name).and_then(|view| view.pod.known())
    }

    /// The last status of the node, however old.
    pub(crate) fn node(&self, name: &PodName) -> Option<&'a N> {
        self.observed.nodes.get(name).and_then(|view| view.node.known())
    }

    /// The StatefulSet with this name, however long ago it was observed.
    pub(crate) fn set(&self, name: &str) -> Option<&'a Set> {
        self.observed.sets.iter().filter_map(Part::known).find(|set| set.name == name)
    }

    /// Returns the StatefulSet of this rack.
    pub(crate) fn set_of(&self, rack: usize) -> Result<&Set, Blocker> {
        let name = self.spec.cluster_ref.stateful_sets.get(rack).cloned().unwrap_or_default();
        let unknown = |why: String| Blocker::SetUnknown { set: name.clone(), why };
        let part =
            self.observed.sets.get(rack).ok_or_else(|| unknown("it was not observed".into()))?;
        let set = self.fresh(part).map_err(unknown)?;
        if self.journal.sets.get(&set.name).is_some_and(|newest| set.version < *newest) {
            return Err(unknown(
                "the cached copy is outdated: the operator has already seen a newer version".into(),
            ));
        }
        Ok(set)
    }

    /// Returns a blocker if all StatefulSets are readable and scaled to zero.
    pub(crate) fn scaled_to_zero(&self) -> Option<Blocker> {
        let racks = 0..self.spec.cluster_ref.stateful_sets.len();
        (self.observed.nodes.is_empty() && racks.into_iter().all(|rack| self.set_of(rack).is_ok()))
            .then_some(Blocker::NoPods)
    }

    /// See [`fresh`].
    pub(crate) fn fresh<'b, T>(&self, part: &'b Part<T>) -> Result<&'b T, String> {
        fresh(self.spec, part)
    }

    /// Returns a blocker if another `Group0Upgrade` owns this StatefulSet.
    pub(crate) fn taken_by(&self, set: &Set) -> Option<Blocker> {
        let other = set
            .owner
            .as_ref()
            .filter(|owner| owner.exists && owner.uid != self.observed.object.uid)?;
        Some(Blocker::ClusterTaken { set: set.name.clone(), by: other.uid.clone() })
    }

    /// The hashes of all racks' templates, without the operator's variables; `?` where one cannot
    /// be read.
    pub(crate) fn template_hash(&self) -> String {
        let hash = |part: &Part<Set>| {
            part.known().map_or_else(|| "?".to_owned(), |set| set.template_hash.clone())
        };
        self.observed.sets.iter().map(hash).collect::<Vec<_>>().join(" ")
    }
}

impl<N> PlanInput<'_, N> {
    /// Returns the plan without its actions and without its changes to the journal. Only one change
    /// is kept: the journal still records a failed health check. `why` becomes the first blocker.
    pub(crate) fn suspend(&self, mut plan: Plan, why: Option<Blocker>) -> Plan {
        plan.actions.clear();
        let held = self.journal.gate_held_since.filter(|_| plan.journal.gate_held_since.is_some());
        plan.journal = Journal { gate_held_since: held, ..self.journal.clone() };
        plan.report.blockers.splice(0..0, why);
        plan.report.needs.traffic = None;
        plan.new_run = false;
        plan
    }
}
