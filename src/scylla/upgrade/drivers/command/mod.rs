//! Runs the steps for `roll` and `upgrade`. It first ends what is under way, then names the
//! [`obstacles`], and asks the person before any step that the approved plan lacks.

mod approved_plan;
mod news;
mod obstacles;
mod question;
mod rollback;
mod sequence;
mod stops;

use crate::{
    crd::Phase,
    plan::details::Notice,
    scylla::{
        cluster::view::View,
        input::{Draft, PlanInput},
        request::Request,
        upgrade::{
            checks::{inspections, progress},
            context::Context,
            reason::{command::CommandReason, wait::Wait},
            steps::{auth::RepairAuth, list::Steps, step::Decision, topology::Rest},
            wording::terminal,
        },
    },
};
pub(super) use approved_plan::ApprovedPlan;
use k8s_openapi::jiff::SignedDuration;

pub(crate) fn request(input: &PlanInput<'_>, options: &Request) -> Request {
    let mut request = options.clone().with_urgency();

    // Saved facts have no clients to count.
    if !input.inventory.inspects_on_demand() {
        request.bake_time = SignedDuration::ZERO;
    }

    request
}

/// The result of a command's decision, if nothing holds it up.
enum Choice {
    /// The first open step acts, or waits.
    Step(Decision),
    /// The command asks the person, or ends.
    Notice(Notice),
}

pub(crate) fn decide(context: Context<'_>) -> Draft {
    let mut run = context.run.clone();
    if let Some(job) = &mut run.job {
        rollback::spare_later_edits(context, job);
    }

    let (run, returning) = progress::update(Context { run: &run, ..context });
    let context = Context { run: &run, returning: &returning, ..context };

    let mut plan = match choose(context) {
        Ok(Choice::Step(decision)) => worded(context, decision),
        Err(wait) => worded(context, Decision::waiting(&run, Phase::Preflight, wait)),
        Ok(Choice::Notice(notice)) => {
            let wait = Wait::default().lasting(SignedDuration::ZERO);
            let mut plan = worded(context, Decision::waiting(&run, Phase::Preflight, wait));
            plan.report.terminal.notice = Some(notice);
            plan
        }
    };
    plan.report.terminal.news = news::of_move(context);

    plan
}

fn worded(context: Context<'_>, mut decision: Decision) -> Draft {
    let mut guidance = None;
    match &mut decision.next {
        Ok(action) => guidance = news::of_action(Context { run: &decision.run, ..context }, action),
        Err(wait) if wait.has_obstacle() => {
            wait.reasons.extend(obstacles::down_nodes(context, wait));
            wait.reasons.extend(obstacles::after_loss(context));
        }
        Err(_) => {}
    }

    let waits = !context.request.patience(context.run.is_open).is_zero();
    let mut plan = decision.into_plan(context.input, |wait| terminal::word(wait, waits));
    if let Some((notice, needs)) = guidance {
        plan.report.terminal.notice = notice;
        plan.report.needs = needs;
    }

    plan
}

fn choose(context: Context<'_>) -> Result<Choice, Wait> {
    obstacles::of_last_task(context)?;
    let view = context.view.ok_or_else(|| obstacles::no_answer(context))?;

    // The person has approved this repair in an earlier run.
    if let Some(repair) = RepairAuth::owed(context) {
        if !context.request.is_upgrade {
            return Err(Wait::refused(CommandReason::OwedRepair));
        }
        if !context.request.is_dry_run {
            return Ok(Choice::Step(Decision::of(context, &repair)));
        }
    }

    if let Some(halt) = stops::finish(context, view)? {
        return Ok(Choice::Notice(halt));
    }

    let steps = sequence::of(context, view);
    let notice = before_step(context, view, &steps)
        .map_err(|wait| obstacles::with_later(context, view, &steps, wait))?;
    if let Some(notice) = notice {
        return Ok(Choice::Notice(notice));
    }

    let Some(step) = steps.first() else {
        // The last message names the pins and the patch levels of the machines.
        if context.run.approved_plan.is_none() {
            inspections::require(context, context.all_nodes())?;
        }
        return Ok(Choice::Notice(news::complete(context, view)));
    };

    let mut decision = Decision::of(context, step);
    let migration = &mut decision.run.migration;
    migration.owes_views |= context.install_moves_views();
    if !steps.has(Rest::NAME) && !context.has_metadata_on_gossip() {
        migration.moving_at = None;
    }

    Ok(Choice::Step(decision))
}

/// Returns the end or the question that comes before the next step.
fn before_step(
    context: Context<'_>,
    view: &View<'_>,
    steps: &Steps<'_>,
) -> Result<Option<Notice>, Wait> {
    if let Some(notice) = stops::out_of_time(context, steps) {
        return Ok(Some(notice));
    }

    if context.request.is_upgrade {
        if let Some(notice) = obstacles::check(context, view, steps)? {
            return Ok(Some(notice));
        }
    } else if context.is_rollback() {
        rollback::check(context, view)?;
    }

    question::ask(context, view, steps)
}
