//! Sees each stop of a command to its end: it waits for the node, or reports its failure.

use crate::{
    observation::NodeName,
    plan::details::{Needs, Notice},
    scylla::{
        cluster::view::View,
        upgrade::{
            checks::{
                bake_time, clients, crashes, effect,
                inspections::{self, INSPECT_EVERY},
                progress,
            },
            context::{ActiveRoll, Context},
            reason::{PendingReason, command::CommandReason, wait::Wait},
            roll::{self, options::RollOptions, summary},
            steps::{list::Steps, step::Consent},
        },
    },
    stored::{
        journal::{RunState, Turn, TurnStage},
        request::Scope,
    },
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeSet;

/// The bounds of the pause between two readings once a server answers. It delays each node, so it
/// is short at first.
const PAUSE_MIN: SignedDuration = SignedDuration::from_millis(200);
const PAUSE_MAX: SignedDuration = SignedDuration::from_secs(2);

/// Fails while a stopped node is not back, also one of an earlier run, and until a whole reading
/// has followed. Returns the halt if a node has failed.
pub(crate) fn finish(context: Context<'_>, view: &View<'_>) -> Result<Option<Notice>, Wait> {
    let is_brief = context.inventory().is_brief();

    // A rollback waits for no node of the roll that it undoes.
    if let RunState { job: Some(job), roll: Some(roll), .. } = context.run
        && (!context.is_rollback() || context.approval.continues(context, job))
    {
        let options = &RollOptions::of(context.request, job.goal);
        let active = ActiveRoll { context, view, job, roll, options };

        if let Some(halt) = halt(active)? {
            return Ok(Some(halt));
        }
        await_return(active)?;

        if is_brief && let Some(plan) = &context.run.approved_plan {
            return Err(Wait::inspecting(before_next_stop(active, plan)));
        }
    }

    if is_brief { Err(Wait::inspecting(context.all_nodes())) } else { Ok(None) }
}

/// Guesses the machines that the next stop needs, which saves a reading.
fn before_next_stop(active: ActiveRoll<'_>, plan: &Scope) -> BTreeSet<NodeName> {
    let mut options = active.options.clone();
    if let Some(order) = plan.orders.values().next() {
        options.order.clone_from(order);
    }

    let next = ActiveRoll { options: &options, ..active }.order().into_iter().take(1).collect();
    inspections::before_stop(active.context, active.job, active.roll, &next)
}

fn halt(active: ActiveRoll<'_>) -> Result<Option<Notice>, Wait> {
    let ActiveRoll { context, job, roll, .. } = active;
    if !progress::is_current(context, job) {
        return Ok(None);
    }

    let unexplained = roll.turns.iter().filter(|turn| is_unexplained(active, turn));
    inspections::require(context, context.nodes(unexplained.map(|turn| turn.host)))?;

    if !roll.has(TurnStage::Failed) || context.request.is_dry_run {
        return Ok(None);
    }

    let advice =
        roll.in_stage(TurnStage::Failed).flat_map(|turn| summary::failure(job, roll, turn));
    Ok(Some(Notice::Failed { summary: summary::states(roll), advice: advice.collect() }))
}

/// Only its machine knows why a finished node has gone, and whether a failed one still has the
/// change.
fn is_unexplained(active: ActiveRoll<'_>, turn: &Turn) -> bool {
    let inspection = active.context.inspection(turn.host);

    match turn.stage {
        TurnStage::Failed => inspection.is_none() && active.context.run.approved_plan.is_none(),
        TurnStage::Done => {
            let is_due = inspection.is_none_or(|inspection| inspection.age > INSPECT_EVERY);
            crashes::has_gone(active, turn) && (is_due || active.serves(turn.host))
        }
        TurnStage::Waiting | TurnStage::Prepared | TurnStage::Restarting => false,
    }
}

fn await_return(active: ActiveRoll<'_>) -> Result<(), Wait> {
    let ActiveRoll { context, view, job, roll, .. } = active;
    if !roll.has(TurnStage::Restarting) {
        return Ok(());
    }

    // Only the step of that very roll may repeat its request.
    if context.request.is_dry_run || !roll::unstopped(roll, view).is_empty() {
        if context.approval.continues(context, job) {
            return Ok(());
        }
        return Err(Wait::refused(CommandReason::PendingStop));
    }

    let needs = needs(active);
    let wait = match blind_spot(active, &needs) {
        Some(obstacle) => Wait::held(obstacle),
        None => {
            Wait::on(PendingReason::Return { nodes: context.returning.to_vec(), is_refused: false })
        }
    };

    let last_stop = roll.in_stage(TurnStage::Restarting).filter_map(|turn| turn.requested_at).max();
    let pause = last_stop.map_or(PAUSE_MIN, |at| (view.age(at) / 50).clamp(PAUSE_MIN, PAUSE_MAX));

    Err(Wait { needs: needs.into(), ..wait.lasting(pause) })
}

/// Returns the readings that show the return of the restarting nodes.
fn needs(active: ActiveRoll<'_>) -> Needs {
    let context = active.context;
    let is_current = progress::is_current(context, active.job);

    let mut needs = Needs::default();
    if is_current {
        clients::count_if_due(active, &mut needs);
    }

    for turn in active.roll.in_stage(TurnStage::Restarting) {
        let Some(node) = context.node(turn.host) else {
            continue;
        };

        needs.awaited.insert(node.clone());
        if !active.serves(turn.host)
            || crashes::has_gone(active, turn)
            || effect::of(active, turn).is_unread
            || context.inventory().is_outdated(node, INSPECT_EVERY * 2)
        {
            needs.machines.insert(node.clone());
        }
        if is_current && bake_time::is_check_due(active, turn) {
            needs.checks.insert(node.clone());
        }
    }

    needs
}

/// Finds a node without whose answer the wait could not end.
fn blind_spot(active: ActiveRoll<'_>, needs: &Needs) -> Option<CommandReason> {
    for turn in active.roll.in_stage(TurnStage::Restarting) {
        if turn.back_at.is_none()
            && let Some(error) = effect::hidden_by(active, turn.host).cloned()
        {
            return Some(CommandReason::HiddenReturn { node: turn.node.clone(), error });
        }
    }

    if needs.traffic.is_some()
        && let Some(turn) = active.roll.turns.iter().find(|turn| !active.serves(turn.host))
    {
        let advice = active.view.advice_for_silent(turn.host);
        return Some(CommandReason::UncountedClients { node: turn.node.clone(), advice });
    }

    None
}

/// Ends the run once its time is over. A node that is away is still brought back, and a move is
/// followed to its end.
pub(crate) fn out_of_time(context: Context<'_>, steps: &Steps<'_>) -> Option<Notice> {
    let until = context.request.until?;
    let step = steps.first()?;

    let begins_work = step.consent() == Consent::Named && !step.revives_node();
    let has_node_away = context.run.turns().any(|turn| turn.stage == TurnStage::Restarting);
    if context.now() < until || !begins_work || has_node_away {
        return None;
    }

    Some(Notice::Paused(format!(
        "The run ends as you have asked, because {until:.0} has passed. To continue, run this \
         command with a later --until. A prepared node has the new scylla.yaml for its next start."
    )))
}
