//! Brings the state of a run up to date, and runs the checks after each restart.

use super::{bake_time, clients, crashes, effect, halts};
use crate::{
    plan::blocker::Blocker,
    scylla::upgrade::{
        context::{ActiveRoll, Context},
        reason::{
            NodeFailure, PendingReason, Reason,
            returning::{ReturnReason, Returning},
            wait::Wait,
        },
        roll::{self, Batch, Effect},
    },
    stored::{
        journal::{ClientPresence, FailedAction, Job, Roll, RunState, Turn, TurnStage},
        request::Goal,
    },
};

/// Returns the present state of the run, and what each restarting node still lacks.
pub(crate) fn update(context: Context<'_>) -> (RunState, Vec<Returning>) {
    let mut run = context.run.clone();
    let Some(view) = context.view else {
        return (run, Vec::new());
    };

    run.has_tried_check |=
        context.inventory().each_server().any(|server| server.check == Some(Ok(())));
    clients::record_probe(context, view, &mut run);

    let (Some(job), Some(before)) = (&mut run.job, &context.run.roll) else {
        return (run, Vec::new());
    };
    let Some(options) = &context.roll_options(job.goal) else {
        return (run, Vec::new());
    };
    job.canary = clients::counted_canary(ActiveRoll { context, view, job, roll: before, options });
    if job.canary.has_empty_baseline() {
        // The clients have left before they were counted.
        job.canary.bake_time = None;
        job.canary.is_late = false;
        run.clients = ClientPresence::Idle;
    }

    // A rollback takes the roll that it undoes as the last run has left it.
    if context.is_rollback() && !context.approval.continues(context, job) {
        return (run, Vec::new());
    }

    let (roll, returning) = follow(ActiveRoll { context, view, job, roll: before, options });
    run.roll = Some(roll);
    (run, returning)
}

fn follow(active: ActiveRoll<'_>) -> (Roll, Vec<Returning>) {
    let ActiveRoll { context, view, job, roll: before, options } = active;

    let mut roll = before.clone();
    for turn in &mut roll.turns {
        crashes::record_process(active, turn);
    }

    let evidence = if is_current(context, job) { after_restart } else { effect::of };
    let returning = roll::follow(&mut roll, view, options, |turn| evidence(active, turn));

    let were_away: Batch = before.hosts_in(TurnStage::Restarting);
    for turn in &mut roll.turns {
        if turn.stage == TurnStage::Failed {
            halts::retry(active, turn);
        } else if turn.stage == TurnStage::Done && were_away.contains(&turn.host) {
            let missed_writes = roll::missed_writes(view, turn);
            turn.remark = missed_writes.or(job.canary.figures(turn.host));
        }
    }

    (roll, returning)
}

/// Whether this run answers for the nodes of that roll. A move that has begun has its own checks.
pub(crate) fn is_current(context: Context<'_>, job: &Job) -> bool {
    let has_move_begun = match job.goal {
        Goal::WithoutForcedGossip => context.has_topology_move_begun(),
        Goal::WithRaftSchema => context.has_schema_move_begun(),
        Goal::Restart | Goal::Release(_) => false,
    };

    !has_move_begun && context.approval.continues(context, job)
}

/// Says whether a node has the change, and whether that works.
fn after_restart(active: ActiveRoll<'_>, turn: &Turn) -> Effect {
    let mut effect = effect::of(active, turn);

    effect.fault = crashes::fault(active, turn);
    if effect.fault.is_none() {
        effect.fault = halts::release_fault(active, turn);
    }
    if effect.fault.is_some() {
        return effect;
    }

    match bake_time::of(active, turn) {
        Err(fault) => effect.fault = Some(fault),
        Ok(None) if crashes::has_gone(active, turn) => {
            effect.bake_time = Some(ReturnReason::Inspection);
        }
        Ok(lack) => effect.bake_time = lack,
    }

    effect
}

/// Returns the reasons of a roll whose nodes restart, or have failed.
pub(crate) fn wait(active: ActiveRoll<'_>) -> Wait {
    let context = active.context;
    let mut wait = Wait::default();

    for turn in active.roll.in_stage(TurnStage::Failed) {
        wait.reasons.push(Reason::Halted(NodeFailure {
            node: turn.node.clone(),
            error: turn.error.clone(),
            log: context.inspection(turn.host).and_then(|inspection| inspection.last_error.clone()),
            remedy: halts::remedy(active, turn),
            alarm: turn.alarm,
        }));
    }

    if let Some(FailedAction { action, error, .. }) = context.failed_action().cloned() {
        wait.reasons.push(Blocker::NotDone { action, why: error }.into());
    }

    if !context.returning.is_empty() {
        let is_refused = context.failed_action().is_some();
        wait.reasons
            .push(PendingReason::Return { nodes: context.returning.to_vec(), is_refused }.into());
    }

    clients::count_if_due(active, &mut wait.needs);
    wait
}
