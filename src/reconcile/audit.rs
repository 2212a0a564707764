//! Checks each plan before the operator carries it out. The operator does not carry out a plan that
//! breaks a rule of this audit, or of its dialect's.
//!
//! An audit reads the observation, the journal and the actions. It does not rely on the planner's
//! conclusions, so it can also detect mistakes in them.

use crate::{
    crd::{Dialect, Group0UpgradeSpec},
    observation::{NodeFacts, NodeView, Observation, Part},
    plan::{Plan, rules::Rules},
    stored::journal::{Action, Journal},
};
use k8s_openapi::jiff::Timestamp;

/// Returns the violations of the plan. The plan may be carried out only if there are none. Each
/// violation is a phrase that names a forbidden action, such as "to restart two nodes at once". The
/// phrase becomes a part of the message of the reason `AuditFailed`.
pub fn audit<N: Rules>(
    spec: &Group0UpgradeSpec,
    observed: &Observation<N>,
    before: &Journal,
    plan: &Plan,
    now: Timestamp,
) -> Vec<String> {
    let audit = Audit { spec, observed, before, plan };
    let rules = [
        audit.no_action_while_paused(),
        audit.completion_was_observed(),
        audit.recorded_facts_stay(),
    ];
    rules.into_iter().flatten().chain(N::audit(spec, observed, before, plan, now)).collect()
}

struct Audit<'a, N> {
    spec: &'a Group0UpgradeSpec,
    observed: &'a Observation<N>,
    before: &'a Journal,
    plan: &'a Plan,
}

impl<N: NodeFacts> Audit<'_, N> {
    fn no_action_while_paused(&self) -> Option<String> {
        let recovers = |action: &Action| match action {
            Action::RecoverDatabase { .. } | Action::Own { .. } => true,
            Action::Maintain { task, .. } => self
                .plan
                .journal
                .active_recovery_state()
                .is_some_and(|recovery| recovery.owns(task)),
            _ => false,
        };
        let only_recovers = self.spec.cluster_ref.dialect == Dialect::ScyllaDb
            && self.spec.recovery.present_powers(&self.plan.journal).acts_in_dry_run
            && self.plan.actions.iter().all(recovers);
        let is_stopped = self.spec.paused || (self.spec.dry_run && !only_recovers);
        (is_stopped && !self.plan.actions.is_empty())
            .then(|| "to act although spec.paused or spec.dryRun is set".into())
    }

    fn completion_was_observed(&self) -> Option<String> {
        let completes =
            self.plan.journal.completed_at.is_some() && self.before.completed_at.is_none();
        let sets: Option<Vec<_>> = self.observed.sets.iter().map(Part::known).collect();
        let replicas = sets
            .filter(|sets| !sets.is_empty())
            .map(|sets| sets.iter().map(|set| set.replicas).sum::<u32>());
        let are_all = replicas.is_some_and(|count| {
            usize::try_from(count).is_ok_and(|count| count <= self.observed.nodes.len())
        });
        let is_final = |view: &NodeView<N>| view.node.known().is_some_and(N::has_moved_what_it_can);
        let is_seen = are_all
            && !self.observed.nodes.is_empty()
            && self.observed.nodes.values().all(is_final);
        (completes && !is_seen).then(|| {
            "to report the upgrade as complete although not every node is known to have completed \
             it"
            .into()
        })
    }

    /// Returns a violation if the plan does either of these:
    ///
    /// - It deletes or changes the recorded point of no return, run id, run start time or epoch.
    /// - It changes a pod template, or restarts or replaces a node, while another `Group0Upgrade`
    ///   owns one of the StatefulSets.
    fn recorded_facts_stay(&self) -> Option<String> {
        let (before, after) = (self.before, &self.plan.journal);
        let kept =
            before.point_of_no_return_at.is_none_or(|at| after.point_of_no_return_at == Some(at))
                && before.started_at == after.started_at
                && before.run_id == after.run_id
                && before.epoch == after.epoch;
        let owned = self.observed.sets.iter().filter_map(Part::known).all(|set| {
            let is_ours = set
                .owner
                .as_ref()
                .is_none_or(|owner| owner.uid == self.observed.object.uid || !owner.exists);
            is_ours || !self.plan.actions.iter().any(Action::is_harmful_when_late)
        });
        (!(kept && owned)).then(|| {
            "to change what status has recorded about this run, or to act while another \
             Group0Upgrade owns a StatefulSet"
                .into()
        })
    }
}
