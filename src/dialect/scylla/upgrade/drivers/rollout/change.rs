//! Brings one commit, or its revert, to the pods.

use super::{commit::Commit, drift::Drift, outlook, review};
use crate::{
    dialect::scylla::{
        cluster::view::View,
        upgrade::{
            checks::progress,
            context::Context,
            drivers::object,
            policy::{pods, scylla_operator},
            reason::{Pending, wait::Wait},
            steps::{verify::Verify, views::AwaitViews},
        },
    },
    model::{
        crd::Phase,
        journal::{Action, Ended, Ledger, Work},
        plan::Plan,
        request::{Goal, Origin, Request},
    },
};
use k8s_openapi::jiff::SignedDuration;

/// One commit reaches the API server in several writes. No pod stops before they had this time.
const SYNC_TAKES: SignedDuration = SignedDuration::from_secs(5);

pub(crate) fn decide(
    context: Context<'_>,
    view: &View<'_>,
    drift: &Drift,
    ledger: &mut Ledger,
) -> Result<Plan, Wait> {
    let job = context.run.job.as_ref().ok_or_else(Wait::default)?;

    let is_recent = context
        .run
        .started_at
        .is_some_and(|at| context.now().duration_since(at).abs() < SYNC_TAKES);
    if is_recent && job.undoes.is_none() {
        return Err(Wait::on(Pending::RestOfCommit));
    }
    if let Some(fault) = review::fault(context, view, drift) {
        return Err(Wait::refused(fault));
    }
    review::settings(context, view, drift, ledger)?;

    // Each move is a run of its own, with its own approval.
    let request = Request {
        target: job.target(),
        postpones_move: true,
        undoes: job.undoes.and(Some(Origin::Roll)),
        allowed: Vec::new(),
        ..context.request.clone()
    };
    let policy = if drift.is_managed {
        scylla_operator::policy(&Commit)
    } else {
        pods::policy(context.input.spec, &Commit)
    };
    let context = Context { request: &request, policy, ..context };

    let (mut run, returning) = progress::update(context);
    run.migration.owes_views |= context.install_moves_views();

    Ok(next(Context { run: &run, returning: &returning, ..context }, job.goal, drift, ledger))
}

fn next(context: Context<'_>, goal: Goal, drift: &Drift, ledger: &mut Ledger) -> Plan {
    let mut steps = object::steps(context);
    steps.add_roll(goal);
    if context.request.target.is_some() {
        steps.add(AwaitViews { context });
    }
    steps.add(Verify::files(context));

    let mut lines = outlook::of_change(context, drift, ledger);
    if !drift.is_managed {
        lines.extend(steps.outlook());
    }

    let mut plan = match steps.first() {
        Some(step) => object::take(context, step),
        None if drift.outdated.is_empty() => finish(context, drift, ledger),
        None => object::wait(context, Phase::Rolling, Wait::default()),
    };
    plan.report.outlook = lines;
    if ends_rollback(context, drift, &plan) {
        plan.journal.point_of_no_return_at.get_or_insert(context.now());
    }

    plan
}

/// Whether this plan evicts the last pod of the former release, or no such pod is left.
fn ends_rollback(context: Context<'_>, drift: &Drift, plan: &Plan) -> bool {
    if let [eviction @ Action::Recreate { .. }] = &plan.actions[..]
        && let Some(roll) = &plan.journal.roll
        && pods::final_release(context, &context.hosts_of(roll, eviction)).is_some()
    {
        return true;
    }

    context.request.target.is_some() && drift.current.len() == context.hosting().homes.len()
}

fn finish(context: Context<'_>, drift: &Drift, ledger: &mut Ledger) -> Plan {
    ledger.work = Work::Nothing;
    ledger.ended = Some(Ended {
        run_id: context.input.journal.run_id.clone(),
        started_at: context.run.started_at.unwrap_or(context.now()),
        at: context.now(),
        is_rollback: context.is_rollback(),
    });
    drift.record_as_former(ledger);

    let mut run = context.run.clone();
    run.job = None;
    run.migration.owes_views = false;

    let plan = object::wait(Context { run: &run, ..context }, Phase::Rolling, Wait::default());
    Plan { new_run: true, ..plan }
}
