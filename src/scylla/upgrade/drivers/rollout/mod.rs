//! Lets one `Group0Upgrade` last: each change of the pods and each move to Raft gets a run of its
//! own.
//!
//! [`drift`] finds the outdated pods, [`stage`] says whether a run goes on, and [`runs`] begins the
//! next. [`review`] refuses a bad commit, and [`change`] brings a good one to the pods, in their
//! [`turns`]. The [`reports`] and the [`settings`] of the changed pods correct what the manifest has
//! claimed.

mod change;
mod commit;
pub(crate) mod control;
mod drift;
mod first_sight;
mod outlook;
pub(crate) mod owner;
mod reports;
mod review;
mod runs;
mod settings;
mod stage;
mod strays;
mod turns;

use super::{object, raft_move};
use crate::{
    crd::{Phase, RolloutSpec},
    plan::quorum::Quorum,
    scylla::{
        input::{Draft, PlanInput},
        request::Request,
        upgrade::{
            checks::readiness,
            context::Context,
            reason::{PendingReason, wait::Wait},
            steps::auth::RepairAuth,
        },
    },
    stored::{
        journal::{RolloutHistory, RunState, Work},
        request::Risk,
    },
};
use drift::Drift;
use k8s_openapi::jiff::SignedDuration;
use stage::{Stage, Transition};

/// The default of `watchSeconds`, as of `--watch`.
const WATCH_SECONDS: u32 = 15;

/// Forgets a rollout that is switched off. Its approval must not pass for that of a move.
pub(crate) fn switched_off(input: &PlanInput<'_>) -> Option<Draft> {
    let state = input.state;
    if state.rollout.is_none() || input.request.is_dry_run || state.run.auth.owes_repair {
        return None;
    }

    let mut plan = input.wait(Phase::Pending, Vec::new());
    plan.new_run = state.rolls_out();
    plan.state.rollout = None;
    Some(plan)
}

pub(crate) fn decide(context: Context<'_>, field: &RolloutSpec) -> Draft {
    if control::outdates_approval(context) {
        return object::next_run(context);
    }

    let mut state = context.input.state.clone();
    let mut history = state.rollout.get_or_insert_default().clone();
    // Only a reconcile that finds the same wait records it again.
    history.idle_since = None;
    let context = Context {
        input: &context.input.with(&state),
        request: &request(context, field),
        ..context
    };

    // A wait keeps what this reconcile has recorded so far.
    let mut run = context.run.clone();
    let mut plan = match next(context, &mut history, &mut run) {
        Ok(plan) => plan,
        Err(wait) => object::wait(Context { run: &run, ..context }, Phase::Preflight, wait),
    };

    plan.state.rollout = Some(history);
    plan
}

/// Adds the field and `spec.pacing` to the request of a move.
fn request(context: Context<'_>, field: &RolloutSpec) -> Request {
    let pacing = &context.input.request.pacing;
    let seconds = |count: u32| SignedDuration::from_secs(count.into());
    let mut request = context.request.clone();

    let run_id = &context.input.state.known.run_id;
    let is_accepted = |risk: &Risk| field.accept.contains(&format!("{}@{run_id}", risk.name()));
    request.accepted = Risk::ALL.into_iter().filter(is_accepted).collect();
    request.snapshots_only_system = field.snapshot_only_system;

    request.between_stops = seconds(pacing.min_seconds_between_nodes);
    if pacing.bake_seconds > 0 {
        request.pause = Some(seconds(pacing.bake_seconds));
    }

    // The clients of a member without a pod cannot be counted.
    if context.facts().all(|facts| context.node(facts.host_id).is_some()) {
        request.bake_time = seconds(field.watch_seconds.unwrap_or(WATCH_SECONDS));
    }

    // No run may wait for clients that it does not count, unless the user asks for that.
    let is_new_object = context.input.state.known.rollout_default.is_some();
    let by_default = is_new_object && !request.bake_time.is_zero();
    request.requires_clients = field.require_clients.unwrap_or(by_default);

    request.access.connection = context.input.request.connection;

    request.with_urgency()
}

fn next(
    context: Context<'_>,
    history: &mut RolloutHistory,
    run: &mut RunState,
) -> Result<Draft, Wait> {
    if let Some(repair) = RepairAuth::owed(context) {
        return Ok(object::take(context, &repair));
    }

    let Some(view) = context.view else {
        return Err(without_answer(context, history));
    };
    let mut drift = drift::read(context, history)?;
    runs::record_features(view, history);
    reports::add_release(context, &mut drift, history);
    runs::notice_spec(context, &drift, history, run);

    let stage = Stage::of(history.work, context.input.state);
    let due = runs::due(context, &drift, history);
    let transition = stage.transition(runs::is_new_commit(context, &drift, history, due), due);
    if transition == Transition::FinishMove {
        return Ok(continue_move(Context { run, ..context }));
    }

    review::require_revision(context)?;
    if !transition.leads_to_change() && drift.outdated.is_empty() {
        drift.record_as_former(history);
    }
    review::setup(context, &drift)?;

    match transition {
        Transition::Idle => {
            history.work = Work::Nothing;
            history.wanted.clone_from(&drift.wanted);
            history.forget_run();
            run.job = None;

            Ok(idle(Context { run, ..context }, &drift))
        }
        Transition::Begin(work) => {
            runs::begin(context, &drift, work, history, run)?;

            let context = Context { run, ..context };
            let mut plan = object::next_run(context);
            plan.report.outlook = outlook::of_change(context, &drift, history);
            Ok(plan)
        }
        Transition::ContinueMove | Transition::FinishMove => {
            settings::review(context, view, &drift, history)?;
            Ok(continue_move(Context { run, ..context }))
        }
        Transition::ContinueChange => {
            turns::update(context, view, &drift, history, run);
            change::decide(Context { run, ..context }, view, &drift, history)
        }
    }
}

/// Returns the findings, after the deletion that may bring the first node back.
fn without_answer(context: Context<'_>, history: &mut RolloutHistory) -> Wait {
    let mut wait = object::findings(context);

    if let Ok(drift) = drift::read(context, history)
        && let Err(stray) = strays::check(context, &drift)
    {
        wait.reasons.splice(0..0, stray.reasons);
    }

    wait
}

/// No run is due. The object is complete only while each pod is Ready, and has the last commit.
fn idle(context: Context<'_>, drift: &Drift) -> Draft {
    let mut wait = object::findings(context);
    let unready = readiness::unready(context);
    let is_complete = unready.is_empty() && drift.strays.is_empty();

    // The findings of a node whose server has failed only say that it does not answer.
    let (failed, others): (Vec<_>, Vec<_>) = unready.into_iter().partition(|pod| pod.has_failed);
    let has_majority = context.verdict.quorum.is_none_or(Quorum::is_majority);
    let position = if has_majority { 0 } else { wait.reasons.len() };
    let reason = |pod| PendingReason::Readiness(pod).into();
    wait.reasons.splice(position..position, failed.into_iter().map(reason));
    wait.reasons.extend(others.into_iter().map(reason));

    if let Err(stray) = strays::check(context, drift) {
        wait.reasons.splice(0..0, stray.reasons);
    }

    let phase = if is_complete { Phase::Complete } else { Phase::Pending };
    let mut plan = object::wait(context, phase, wait);
    plan.report.outlook.extend(outlook::clean_up(context.run));
    plan
}

fn continue_move(context: Context<'_>) -> Draft {
    let mut plan = raft_move::decide(context);

    // Each reconcile reads the files that the steps ask for.
    plan.report.needs.machines.clear();
    plan
}
