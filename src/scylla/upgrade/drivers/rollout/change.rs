//! Brings one commit, or its revert, to the pods.

use super::{
    commit::Commit,
    drift::{Drift, ImageChange},
    outlook, reports, review, settings, strays,
};
use crate::{
    crd::Phase,
    plan::blocker::Blocker,
    scylla::{
        cluster::view::View,
        input::Draft,
        request::Request,
        supervisor::Supervisor,
        upgrade::{
            checks::{inspections::READ_AFTER, progress, readiness},
            context::Context,
            drivers::object,
            reason::{CheckReason, PendingReason, Reason, pod::CommitReason, wait::Wait},
            restarter::pods,
            steps::{snapshots::DeleteSnapshots, verify::Verify, views::AwaitViews},
            wording::status,
        },
    },
    stored::{
        journal::{Action, Ended, Job, RolloutHistory, Turn, TurnStage, Work},
        request::{Goal, Origin},
    },
};
use k8s_openapi::jiff::SignedDuration;

/// One commit reaches the API server in several writes. No pod stops before they had this time.
const SYNC_TAKES: SignedDuration = SignedDuration::from_secs(5);

pub(crate) fn decide(
    context: Context<'_>,
    view: &View<'_>,
    drift: &Drift,
    history: &mut RolloutHistory,
) -> Result<Draft, Wait> {
    let job = context.run.job.as_ref().ok_or_else(Wait::default)?;

    let is_recent = context
        .run
        .started_at
        .is_some_and(|at| context.now().duration_since(at).abs() < SYNC_TAKES);
    if is_recent && job.undoes.is_none() {
        return Err(Wait::on(PendingReason::RestOfCommit));
    }
    if let Some(fault) = review::fault(context, view, drift, history) {
        return Err(Wait::refused(fault));
    }
    settings::review(context, view, drift, history)?;

    // Each move is a run of its own, with its own approval.
    let request = Request {
        target: job.target(),
        postpones_move: true,
        undoes: job.undoes.and(Some(Origin::Roll)),
        allowed: context.input.request.client_needs.allowed(),
        ..context.request.clone()
    };
    let supervisor = Supervisor::of_commit(context.input.inventory);
    let context = Context { request: &request, supervisor, approval: &Commit, ..context };

    let (mut run, returning) = progress::update(context);
    run.migration.owes_views |= context.install_moves_views();
    let context = Context { run: &run, returning: &returning, ..context };

    if let Some(job) = &run.job
        && run.turns().any(|turn| turn.stage == TurnStage::Done)
    {
        // A baseline that is counted late may still lead to a test.
        history.unwatched =
            status::unwatched(context, job).filter(|_| !is_awaiting_test(context, job));
    }

    let compared = history.compared.clone();
    let unread = settings::compare(context, view, drift, history);
    let has_compared = history.compared != compared;

    let mut plan = match before_move(context, drift) {
        Some(wait) => object::wait(context, Phase::Rolling, wait),
        None => next(context, job.goal, drift, history),
    };

    // Each reconcile reads the files that the steps ask for, so only these pods need a reading.
    if has_compared || !unread.is_empty() {
        plan.reconcile_at = plan.reconcile_at.min(context.now() + READ_AFTER);
    }
    plan.report.needs.machines = unread;
    Ok(plan)
}

fn is_awaiting_test(context: Context<'_>, job: &Job) -> bool {
    let has_open_turn = context.run.turns().any(|turn| turn.stage != TurnStage::Done);
    has_open_turn
        && job.canary.accepted.unjudged.is_empty()
        && status::without_clients(context).is_none()
}

/// Keeps the next pod from stopping once a changed one has shown that the change ends gossip. After
/// the bake time of that pod, the next reconcile begins a move.
fn before_move(context: Context<'_>, drift: &Drift) -> Option<Wait> {
    let is_baking = |turn: &Turn| matches!(turn.stage, TurnStage::Restarting | TurnStage::Failed);
    if drift.is_managed
        || !reports::ends_gossip(context, drift)
        || context.run.turns().any(is_baking)
    {
        return None;
    }

    // A move brings no image, and fixes no failed pod.
    if drift.image != ImageChange::Same || context.run.turns().any(|turn| turn.is_suspect) {
        return Some(Wait::refused(CommitReason::EndsGossip(context.gossip_key())));
    }

    Some(Wait::default().lasting(SignedDuration::ZERO))
}

fn next(context: Context<'_>, goal: Goal, drift: &Drift, history: &mut RolloutHistory) -> Draft {
    let mut steps = object::steps(context);
    steps.add_roll(goal);
    if context.request.target.is_some() {
        steps.add(AwaitViews { context });
    }
    steps.add(Verify::files(context));

    let unready = readiness::unready(context);
    if drift.outdated.is_empty() && unready.is_empty() {
        steps.add(DeleteSnapshots { context });
    }

    let mut lines = outlook::of_change(context, drift, history);
    if !drift.is_managed {
        lines.extend(steps.outlook());
    }

    // A halt says more than a further pod that has failed.
    let is_halted = context.run.turns().any(|turn| turn.stage == TurnStage::Failed);
    let mut plan = match steps.first() {
        _ if !is_halted && let Err(wait) = strays::check(context, drift) => {
            object::wait(context, Phase::Rolling, wait)
        }
        Some(step) => {
            let stored = context.input.state.rollout.as_ref().and_then(|stored| stored.idle_since);
            history.idle_since = match step.next() {
                Err(wait) if is_idle(&wait) => stored.or(Some(context.now())),
                // A preparation for a drain, and the readings before it, do not end the wait.
                Ok(Action::Maintain { .. }) => stored,
                Err(wait) if wait.needs.space || !wait.needs.machines.is_empty() => stored,
                Ok(_) | Err(_) => None,
            };
            object::take(context, step)
        }
        None if drift.outdated.is_empty() && unready.is_empty() => finish(context, drift, history),
        None => {
            let wait = Wait::on_all(unready.into_iter().map(PendingReason::Readiness));
            object::wait(context, Phase::Rolling, wait)
        }
    };
    plan.report.outlook = lines;
    if ends_rollback(context, drift, &plan) {
        plan.state.run.point_of_no_return_at.get_or_insert(context.now());
    }

    plan
}

/// Whether nothing is wrong with the change, but the run may still wait for days.
fn is_idle(wait: &Wait) -> bool {
    matches!(
        wait.reasons[..],
        [Reason::Blocker(Blocker::OutsideWindow { .. }) | Reason::Held(CheckReason::Unwatched)]
    )
}

/// Whether this plan evicts the last pod of the former release, or no such pod is left.
fn ends_rollback(context: Context<'_>, drift: &Drift, plan: &Draft) -> bool {
    if let [eviction @ Action::Recreate { .. }] = &plan.actions[..]
        && let Some(roll) = &plan.state.run.roll
        && pods::final_release(context, &context.hosts_of(roll, eviction)).is_some()
    {
        return true;
    }

    context.request.target.is_some()
        && drift.current.len() == context.inventory().instances().count()
}

fn finish(context: Context<'_>, drift: &Drift, history: &mut RolloutHistory) -> Draft {
    history.work = Work::Nothing;
    history.ended = Some(Ended {
        run_id: context.input.state.known.run_id.clone(),
        started_at: context.run.started_at.unwrap_or(context.now()),
        at: context.now(),
        is_rollback: context.is_rollback(),
        unwatched: context.run.job.as_ref().and_then(|job| status::unwatched(context, job)),
    });
    drift.record_as_former(history);
    history.forget_run();

    let mut run = context.run.clone();
    if let Some(job) = run.job.take()
        && job.undoes.is_none()
        && context.facts().all(|facts| job.snapshots.contains(&facts.host_id))
    {
        run.snapshot_tags.retain(|tag| *tag >= job.tag());
    }
    run.expiring_snapshots.clear();
    run.migration.owes_views = false;

    let plan = object::wait(Context { run: &run, ..context }, Phase::Rolling, Wait::default());
    Draft { new_run: true, ..plan }
}
