//! Withdraws a recovery plan before its point of no return. Each node lifts its fence, which means
//! that it no longer ignores the excluded hosts. Each node also deletes its stored `recovery`
//! state. Nodes in recovery mode are then restarted to leave that mode. Every node stays in its
//! existing group 0.

use super::context::{Missing, StepContext};
use crate::{
    crd::{Phase, RecoveryMode},
    group0_node::{health::Member, input::PlanInput, intents},
    observation::{HostId, NodeName, PlanState, StoredPlan},
    plan::{Plan, timing::signed},
    stored::journal::{Action, Intent, Recovery, RecoveryStep, Step},
};
use k8s_openapi::jiff::Timestamp;

/// The maximum number of characters of the reason for a withdrawal. The CRD allows more.
const MAX_WHY_CHARS: usize = 400;

/// Returns what is left to undo if the recovery plan has to be withdrawn.
pub(super) fn next(context: &mut StepContext<'_>) -> Option<Missing> {
    context.recovery.withdrawn = Some(cause(context)?);
    let missing = missing(context);
    if missing.is_none() {
        context.recovery.ended_at = Some(context.input.now);
    }
    Some(missing.unwrap_or(Missing::Blockers(Vec::new())))
}

/// Returns the reason if the recovery plan has to be withdrawn and can still be withdrawn.
pub(super) fn cause(context: &StepContext<'_>) -> Option<String> {
    let recovery = &context.recovery;
    let may_be = recovery.may_be_withdrawn() && recovery.ended_at.is_none();
    recovery.withdrawn.clone().or_else(|| reason(context)).filter(|_| may_be)
}

/// Returns the reason if this recovery plan must be withdrawn. The possible reasons are:
///
/// - A person has disabled recoveries.
/// - An excluded host is alive.
/// - Group 0 works without a recovery.
/// - A survivor stays unreachable.
fn reason(context: &StepContext<'_>) -> Option<String> {
    let (input, recovery) = (context.input, &context.recovery);
    if input.spec.recovery.mode == RecoveryMode::Disabled {
        return Some("spec.recovery.mode is Disabled".into());
    }
    if let Some(alive) = alive(input, recovery) {
        return Some(format!(
            "{} (host {alive}), which the plan would remove, has shown a sign of life",
            recovery.name_of(alive)
        ));
    }
    if input.has_working_group() {
        return Some(
            "a majority of the voters of group 0 answer and have completed the upgrade, so no \
             recovery is needed"
                .into(),
        );
    }
    unreachable(context)
}

/// Returns an excluded host that has shown a sign of life after the recovery plan was made. Ignores
/// hosts that were already permanently removed.
pub(super) fn alive(input: &PlanInput<'_>, recovery: &Recovery) -> Option<HostId> {
    let is_alive = |host: &&HostId| {
        input.journal.unresponsive_since(**host).is_none_or(|since| since > recovery.frozen_at)
    };
    recovery.plan.excluded.difference(&input.cluster.removed).find(is_alive).copied()
}

/// Returns a reason to withdraw the plan if a survivor is still unreachable after
/// `deadlines.noProgress` and therefore cannot store the plan. Applies only until the first node
/// enables its fence, that is, begins to ignore the excluded hosts.
fn unreachable(context: &StepContext<'_>) -> Option<String> {
    let no_progress = signed(context.input.spec.deadlines.no_progress.into());
    let is_late = context.input.now.duration_since(context.recovery.step_since) >= no_progress;
    let is_enabled = context
        .members()
        .any(|member| context.state(member).is_some_and(|state| state >= PlanState::Fenced));
    let why = context
        .absent
        .first()
        .filter(|_| context.recovery.step == Step::Fence && is_late && !is_enabled)?;
    let text =
        format!("not every survivor has stored the plan within spec.deadlines.noProgress: {why}");
    Some(text.chars().take(MAX_WHY_CHARS).collect())
}

fn missing(context: &mut StepContext<'_>) -> Option<Missing> {
    let stored = context.without(|member| {
        !matches!(context.state(member), Some(PlanState::Prepared | PlanState::Fenced))
    });
    let lift = context.request_step(&stored, RecoveryStep::LiftFence);
    if !lift.is_empty() {
        return Some(Missing::Actions(lift));
    }
    let inside = context.without(|member| {
        !StepContext::next_start_ends_recovery(member) || context.state(member).is_none()
    });
    let Recovery { step, step_since, .. } = context.recovery;
    if step == Step::Withdraw && has_waited_long_enough(context.input, step_since) {
        context.absent.clear();
    }
    context.restart_one(inside)
}

/// Whether `deadlines.noProgress` has passed since the given time. The operator then stops waiting
/// for unresponsive nodes and restarts the nodes that are in recovery mode. It cannot wait longer,
/// because group 0 may have no majority until those nodes have left recovery mode.
fn has_waited_long_enough(input: &PlanInput<'_>, since: Timestamp) -> bool {
    input.now.duration_since(since) >= signed(input.spec.deadlines.no_progress.into())
}

/// Cleans up nodes that were unreachable when a recovery plan was withdrawn. Lifts the fence, so
/// that such a node no longer ignores the excluded hosts. Also takes the node out of recovery mode
/// if the plan put it there. The fence of a completed plan is never lifted.
pub(super) fn leftovers(input: &PlanInput<'_>) -> Option<Plan> {
    let nodes =
        input.observed.nodes.iter().filter_map(|(name, view)| input.answering(name, view).ok());
    let stored: Vec<_> =
        nodes.filter_map(|member| Some((member, member.node.evidence.plan.as_ref()?))).collect();
    let last = input
        .journal
        .recovery
        .as_ref()
        .filter(|recovery| recovery.reset_at.is_some())
        .map(|recovery| recovery.plan.number);
    let has_reset = |number: u64| {
        let resets =
            |plan: &StoredPlan| matches!(plan.state, PlanState::Resetting | PlanState::Done);
        last == Some(number) || stored.iter().any(|(_, it)| it.plan.number == number && resets(it))
    };
    let is_left = |plan: &StoredPlan| {
        matches!(plan.state, PlanState::Prepared | PlanState::Fenced)
            && !has_reset(plan.plan.number)
    };
    let may_lift = |member: &Member<'_>| !member.node.evidence.forward_only;
    let lift = |node: &NodeName, plan| Action::Recover {
        node: node.clone(),
        plan,
        verb: RecoveryStep::LiftFence,
    };
    let left_behind = stored.iter().filter(|(member, plan)| is_left(plan) && may_lift(member));
    let actions: Vec<_> =
        left_behind.map(|(member, plan)| lift(member.name, plan.plan.number)).collect();
    let lifts = (!actions.is_empty())
        .then(|| Plan { actions, ..input.wait(Phase::Recovering, Vec::new()) });
    lifts.or_else(|| leave(input))
}

/// Restarts a node that is still in recovery mode because of a withdrawn plan. The restart ends
/// that mode. The operator first waits until all other nodes, except lost ones, serve clients. It
/// stops waiting for unresponsive nodes when there has been no progress for `deadlines.noProgress`.
fn leave(input: &PlanInput<'_>) -> Option<Plan> {
    let dead = &input.cluster.dead;
    let since = input.journal.progress.as_ref().map_or(input.now, |progress| progress.since);
    let is_awaited = |name: &NodeName| {
        !has_waited_long_enough(input, since)
            && !dead.iter().any(|dead| dead.pod.as_ref() == Some(name))
    };
    let expected = input
        .observed
        .nodes
        .iter()
        .filter(|(name, view)| input.answering(name, view).is_ok() || is_awaited(name));
    let members: Vec<_> =
        expected.map(|(name, view)| input.healthy(name, view)).collect::<Result<_, _>>().ok()?;
    let is_withdrawn = |plan: &StoredPlan| plan.state == PlanState::Withdrawn;
    let is_left = |member: &&Member<'_>| {
        StepContext::next_start_ends_recovery(member)
            && member.node.evidence.plan.as_ref().is_some_and(is_withdrawn)
    };
    let mut plan = input.wait(Phase::Recovering, Vec::new());
    let is_one_away = input
        .journal
        .last_restart
        .as_ref()
        .is_some_and(|restart| intents::matters(input, &plan, restart));
    let member = members.iter().find(is_left).filter(|_| !is_one_away)?;
    let action = Action::Restart { node: member.name.clone(), generation: member.node.generation };
    plan.journal.last_restart =
        Some(Intent { action: action.clone(), epoch: input.journal.epoch, at: input.now });
    plan.actions.push(action);
    Some(plan)
}
