//! The input of the planner, and the draft of its result.

use super::{inventory::Inventory, node::ScyllaNode, request::PlanRequest, state::State};
use crate::{
    crd::{Phase, RollSpec, RolloutSpec},
    observation::{NodeName, Part, Pod, Set},
    plan::{RECONCILE_EVERY, Report, blocker::Blocker, racks::Racks, writers},
    stored::journal::Action,
};
use k8s_openapi::jiff::Timestamp;

/// Everything that a decision may depend on.
#[derive(Clone, Copy)]
pub(crate) struct PlanInput<'a> {
    pub request: &'a PlanRequest,
    pub inventory: &'a Inventory<'a>,
    pub state: &'a State,
    pub now: Timestamp,
}

/// A plan whose state is not stored yet.
#[must_use]
pub(crate) struct Draft {
    pub actions: Vec<Action>,
    pub state: State,
    pub report: Report,
    /// When to reconcile again, unless something changes earlier.
    pub reconcile_at: Timestamp,
    /// Whether this run is over and another one is requested.
    pub new_run: bool,
}

impl<'a> PlanInput<'a> {
    /// Returns the same input with what this reconcile has decided so far.
    pub const fn with<'b>(&'b self, state: &'b State) -> PlanInput<'b> {
        PlanInput { state, ..*self }
    }

    /// Returns a draft without actions that waits for these blockers.
    pub fn wait(&self, phase: Phase, blockers: Vec<Blocker>) -> Draft {
        Draft {
            actions: Vec::new(),
            state: self.state.clone(),
            report: Report::new(phase, blockers),
            reconcile_at: self.now + RECONCILE_EVERY,
            new_run: false,
        }
    }

    /// Returns the last answer of this node, however old.
    pub fn node(&self, name: &NodeName) -> Option<&'a ScyllaNode> {
        self.inventory.node(name)
    }

    /// Returns an observed value, unless it is too old.
    pub fn fresh<'b, T>(&self, part: &'b Part<T>) -> Result<&'b T, String> {
        part.fresh(self.request.answer_max)
    }

    /// Returns the answer of this node, unless it is too old.
    pub fn fresh_node(&self, name: &NodeName) -> Option<&'a ScyllaNode> {
        self.fresh(self.inventory.answer(name)?).ok()
    }

    /// Returns the nodes whose answer is recent.
    pub fn answering(self) -> impl DoubleEndedIterator<Item = (&'a NodeName, &'a ScyllaNode)> {
        let nodes = self.inventory.nodes();
        nodes.filter_map(move |(name, answer)| Some((name, self.fresh(answer).ok()?)))
    }

    /// Returns the pod as it was observed, however long ago.
    pub fn pod(&self, name: &NodeName) -> Option<&'a Pod> {
        self.inventory.pod(name)
    }

    /// Returns `None` on servers.
    pub fn racks(&self) -> Option<Racks<'a>> {
        let PlanRequest { stateful_sets, answer_max, .. } = self.request;
        let observed = &self.inventory.pods()?.observed;
        Some(Racks::new(stateful_sets, observed, &self.state.known.set_versions, *answer_max))
    }

    /// Returns the StatefulSet of this pod, if its present version can be read.
    pub fn set_of(&self, pod: &NodeName) -> Option<&'a Set> {
        self.racks()?.get(pod.rack).ok()
    }

    /// Returns the StatefulSets that were observed, however long ago.
    pub fn known_sets(&self) -> impl Iterator<Item = &'a Set> + use<'a> {
        self.racks().into_iter().flat_map(Racks::known)
    }

    /// Returns the settings of rollouts, if the operator performs them now.
    pub fn enabled_rollout(&self) -> Option<&'a RolloutSpec> {
        let restarts = &self.request.restarts;
        restarts.rolls_out(self.state.known.rollout_default).then_some(&restarts.rollout)
    }

    /// Whether it performs them, or will once Kubernetes leaves the restarts to it.
    pub fn wants_rollouts(&self) -> bool {
        self.request.restarts.wants_rollouts(self.state.known.rollout_default)
    }

    /// Returns the settings of the restarts for the upgrade to Raft, if the operator may perform them.
    pub fn enabled_roll(&self) -> Option<&'a RollSpec> {
        self.request.restarts.roll(self.state.known.rollout_default)
    }

    /// Returns the reason for a change that is no longer repeated.
    pub fn reverted(&self, action: Action) -> Blocker {
        let Some(pods) = self.inventory.pods() else {
            let fix = "Make the change in the source of that writer, such as Git or Puppet, or \
                       suspend the writer and make it by hand";
            return Blocker::ChangeReverted { action, fix: fix.into() };
        };

        let file = action.pod().and_then(|pod| self.inventory.inspection(pod)?.file());
        let config_map = file.and_then(|file| file.shared.as_ref());
        writers::reverted(action, config_map, &pods.observed.object.namespace)
    }
}
