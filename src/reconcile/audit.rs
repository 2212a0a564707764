//! Checks each plan before the operator carries it out. The operator does not carry out a plan that
//! breaks a rule of this audit, or of its database's.
//!
//! An audit reads the observation, the journal and the actions. It does not rely on the planner's
//! conclusions, so it can also detect mistakes in them.

use super::database::Database;
use crate::{
    crd::{Dialect, Group0UpgradeSpec, Recovery},
    observation::{NodeFacts, Observation, Part},
    plan::{Plan, effects},
    stored::journal::{Action, Journal},
};
use k8s_openapi::jiff::Timestamp;

/// Returns the violations of the plan. The plan may be carried out only if there are none. Each
/// violation is a phrase that names a forbidden action, such as "to restart two nodes at once". The
/// phrase becomes a part of the message of the reason `AuditFailed`.
pub fn audit(
    spec: &Group0UpgradeSpec,
    observed: &impl Database,
    before: &Journal,
    plan: &Plan,
    now: Timestamp,
) -> Vec<String> {
    let pods = observed.observation();
    let answers = pods.nodes.values().map(|view| &view.node);

    let rules = [
        no_action_while_paused(spec, plan),
        completion_was_observed(has_all_pods(pods) && have_completed(answers), before, plan),
        recorded_facts_stay(is_owned(pods), before, plan),
        effects::unlisted(&spec.recovery, before, &plan.journal, &plan.actions),
    ];
    rules.into_iter().flatten().chain(observed.audit(spec, before, plan, now)).collect()
}

/// Returns the violations of the same rules by a plan for servers, which have no spec and no owner.
pub(crate) fn of_servers<'a, N: NodeFacts>(
    answers: impl Iterator<Item = &'a Part<N>>,
    recovery: &Recovery,
    before: &Journal,
    plan: &Plan,
) -> Vec<String> {
    let rules = [
        completion_was_observed(have_completed(answers), before, plan),
        recorded_facts_stay(true, before, plan),
        effects::unlisted(recovery, before, &plan.journal, &plan.actions),
    ];
    rules.into_iter().flatten().collect()
}

fn no_action_while_paused(spec: &Group0UpgradeSpec, plan: &Plan) -> Option<String> {
    let recovers = |action: &Action| match action {
        Action::RecoverDatabase { .. } | Action::Own { .. } => true,
        Action::Maintain { task, .. } => {
            plan.journal.active_recovery_state().is_some_and(|recovery| recovery.owns(task))
        }
        _ => false,
    };
    let only_recovers = spec.cluster_ref.dialect == Dialect::ScyllaDb
        && spec.recovery.present_powers(&plan.journal).acts_in_dry_run
        && plan.actions.iter().all(recovers);

    let is_stopped = spec.paused || (spec.dry_run && !only_recovers);
    (is_stopped && !plan.actions.is_empty())
        .then(|| "to act although spec.paused or spec.dryRun is set".into())
}

fn completion_was_observed(is_seen: bool, before: &Journal, plan: &Plan) -> Option<String> {
    let completes = plan.journal.completed_at.is_some() && before.completed_at.is_none();
    (completes && !is_seen).then(|| {
        "to report the upgrade as complete although not every node is known to have completed it"
            .into()
    })
}

fn have_completed<'a, N: NodeFacts>(answers: impl Iterator<Item = &'a Part<N>>) -> bool {
    let mut answers = answers.peekable();
    answers.peek().is_some()
        && answers.all(|answer| answer.known().is_some_and(N::has_moved_what_it_can))
}

/// Whether each pod that the StatefulSets should have is observed.
fn has_all_pods<N>(observed: &Observation<N>) -> bool {
    let sets: Option<Vec<_>> = observed.sets.iter().map(Part::known).collect();
    let Some(sets) = sets.filter(|sets| !sets.is_empty()) else { return false };

    let replicas: u32 = sets.iter().map(|set| set.replicas).sum();
    usize::try_from(replicas).is_ok_and(|replicas| replicas <= observed.nodes.len())
}

/// Whether no other `Group0Upgrade` owns one of the StatefulSets.
fn is_owned<N>(observed: &Observation<N>) -> bool {
    let mut owners = observed.sets.iter().filter_map(|set| set.known()?.owner.as_ref());
    owners.all(|owner| owner.uid == observed.object.uid || !owner.exists)
}

/// Returns a violation if the plan does either of these:
///
/// - It deletes or changes the recorded point of no return, run id, run start time or epoch.
/// - It changes a pod template, or restarts or replaces a node, in a cluster that is not ours.
fn recorded_facts_stay(is_ours: bool, before: &Journal, plan: &Plan) -> Option<String> {
    let after = &plan.journal;
    let are_kept =
        before.point_of_no_return_at.is_none_or(|at| after.point_of_no_return_at == Some(at))
            && before.started_at == after.started_at
            && before.run_id == after.run_id
            && before.epoch == after.epoch;
    let may_act = is_ours || !plan.actions.iter().any(Action::is_harmful_when_late);

    (!(are_kept && may_act)).then(|| {
        "to change what status has recorded about this run, or to act while another \
         Group0Upgrade owns a StatefulSet"
            .into()
    })
}
