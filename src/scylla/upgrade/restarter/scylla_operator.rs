//! Paces scylla-operator, which replaces the pods itself. It goes on only while every
//! pod is Ready, and a pod with our readiness gate is Ready only once we have admitted it.

use super::{Restarter, pods};
use crate::{
    observation::NodeName,
    scylla::{
        input::{Draft, PlanInput},
        instance::Instance,
        observation::answers,
        release::Release,
        upgrade::{
            checks::{progress, readiness},
            context::{ActiveRoll, Context, approval::Subject},
            reason::{PendingReason, Reason, pod::SetupReason, wait::Wait},
            roll::options::RollOptions,
        },
    },
    stored::{
        journal::{Action, Job, MaintenanceTask, TurnStage},
        request::Target,
    },
};

pub(super) struct ReadinessGate;

impl Restarter for ReadinessGate {
    /// scylla-operator chooses the order.
    fn arrange(&self, _: ActiveRoll<'_>, _: &mut RollOptions) {}

    /// Its roll has begun before we see it.
    fn foresee(&self, _: ActiveRoll<'_>) -> Result<(), Wait> {
        Ok(())
    }

    /// Admits a pod that has passed its bake time.
    fn next(&self, active: ActiveRoll<'_>) -> Result<Action, Wait> {
        let ActiveRoll { context, roll, .. } = active;
        let mut admissions: Vec<_> = roll
            .in_stage(TurnStage::Done)
            .filter_map(|turn| admission(context.input, context.node(turn.host)?))
            .collect();

        // Only the last closed gate holds the next stop back.
        if let [_, .., last] = &admissions[..] {
            return Ok(last.clone());
        }
        if roll.has(TurnStage::Restarting) || roll.has(TurnStage::Failed) {
            return Err(progress::wait(active));
        }
        let Some(action) = admissions.pop() else {
            return Err(Wait::on(PendingReason::ScyllaOperator));
        };

        let waiting = roll.hosts_in(TurnStage::Waiting);
        let last = if waiting.len() == 1 { pods::approve_last(context, &waiting) } else { Ok(()) };
        if let Err(mut wait) = last.and_then(|()| context.approve(Subject::Restart)) {
            wait.reasons.splice(0..0, held_back(context, &action).map(Reason::from));
            return Err(wait);
        }

        Ok(action)
    }
}

/// Finds a missing pod that cannot return before this admission.
fn held_back(context: Context<'_>, admission: &Action) -> Option<SetupReason> {
    let held = admission.pod()?;
    let is_kept_out = |name: &NodeName| {
        context.input.pod(name).is_none() && readiness::holds_back(context, held, name)
    };

    let missing = context.all_nodes().into_iter().find(is_kept_out)?;
    Some(SetupReason::HeldBack { held: held.clone(), missing })
}

/// Returns the action that opens the gate of this pod, if it is closed.
fn admission(input: &PlanInput<'_>, node: &NodeName) -> Option<Action> {
    if input.inventory.instance(node)?.is_admitted != Some(false) {
        return None;
    }

    let task = MaintenanceTask::Admit { uid: input.pod(node)?.uid.clone() };
    Some(Action::Maintain { node: node.clone(), task })
}

/// Returns the release of a pod. Its node's word beats the tag of its image.
pub(crate) fn release(input: &PlanInput<'_>, pod: &NodeName) -> Option<Target> {
    let tag = input.inventory.instance(pod)?.image.target();

    match answers::running_release(input, pod) {
        Some(running) if !tag.is_some_and(|tag| tag.is(running)) => Some(running.into()),
        _ => tag,
    }
}

/// Admits a pod that brings no newer release, whatever the plan waits for. A join or a recovery may
/// need it Ready.
pub(crate) fn admit(input: &PlanInput<'_>, plan: &mut Draft) {
    let instances = || input.inventory.instances();
    if !plan.actions.is_empty()
        || instances().all(|(_, instance)| instance.is_admitted != Some(false))
    {
        return;
    }

    let release = |pod: &NodeName| release(input, pod).map(Target::release);
    let mut releases: Vec<_> = instances().filter_map(|(pod, _)| release(pod)).collect();

    // A missing pod may be the last one with the former release.
    if releases.len() < input.inventory.size()
        && plan.state.rollout.is_some()
        && let Some(Job { former_release: Some(former), .. }) = &plan.state.run.job
    {
        releases.extend(former.parse::<Release>());
    }
    let oldest = releases.into_iter().min();

    // Before its node answers, a pod is not Ready anyway. But a recovery needs it to be, and no
    // answer may come if no node at all can be read.
    let awaits_answers =
        input.inventory.answers().next().is_some() && input.state.active_recovery().is_none();
    let is_unheard = |pod: &NodeName| {
        awaits_answers
            && answers::of_present_pod(input, pod).is_none()
            && !input.inventory.refuses(pod)
    };

    let is_held = |pod: &NodeName, instance: &Instance| {
        input.enabled_rollout().is_some()
            && instance.is_managed
            && (release(pod) > oldest || is_unheard(pod))
    };
    let mut free = instances().filter(|(pod, instance)| !is_held(pod, instance));
    plan.actions.extend(free.find_map(|(name, _)| admission(input, name)));
}
