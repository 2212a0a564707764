//! Sees each stop of a command to its end: it waits for the node, or reports its failure.

use super::obstacles::refused;
use crate::{
    dialect::scylla::{
        cluster::view::View,
        procedure::runner::Wait,
        roll,
        roll::ending,
        upgrade::{
            checks::{clients::Clients, crashes, effect, effect::INSPECT_EVERY, preflight, trial},
            step::{Consent, Context},
            steps::list::Steps,
        },
    },
    model::{
        guidance::{Needs, Notice},
        journal::{Job, Maintenance, Roll, TurnStage},
        outline::Entry,
    },
};
use k8s_openapi::jiff::SignedDuration;

const PENDING: &str = "Another roll is unfinished, and its last request to stop a node may still arrive. Finish it with --resume. Or make sure that no node restarts, and give it up with --abandon.";

/// The pause between two readings once a server answers. It delays each node, so it is short at first.
const RETURN_EVERY: SignedDuration = SignedDuration::from_millis(200);

/// Fails while a stopped node is not back, also one of an earlier run.
pub(super) fn finish(
    context: Context<'_>,
    view: &View<'_>,
    run: &Maintenance,
    job: &Job,
    record: &Roll,
) -> Result<(), Wait> {
    let is_current = effect::is_current(context, job);
    // Only its machine knows why a finished node has gone, and whether a failed one still has the change.
    let unexplained = record.turns.iter().filter(|it| {
        is_current
            && match (it.stage, context.inspection(it.host)) {
                (TurnStage::Failed, seen) => seen.is_none() && run.approved.is_none(),
                (TurnStage::Done, seen) => {
                    crashes::has_gone(view, it)
                        && seen.is_none_or(|seen| {
                            seen.age > INSPECT_EVERY || roll::process(view, it.host).is_some()
                        })
                }
                _ => false,
            }
    });
    preflight::inspected(context, context.nodes(unexplained.map(|it| it.host)))?;
    let advice: Vec<_> = record
        .in_stage(TurnStage::Failed)
        .filter(|_| is_current)
        .flat_map(|it| ending::failure(job, record, it))
        .collect();
    let away = || record.in_stage(TurnStage::Restarting);
    if !advice.is_empty() && !run.request.is_dry_run {
        return Err(Wait::telling(Notice::Failed { summary: ending::states(record), advice }));
    } else if away().next().is_none() {
        return Ok(());
    } else if run.request.is_dry_run || !roll::unstopped(record, view).is_empty() {
        return if effect::continues(context, job) { Ok(()) } else { Err(refused(PENDING)) };
    }
    let needs_inspection = away().filter(|it| {
        roll::process(view, it.host).is_none()
            || crashes::has_gone(view, it)
            || effect::of(context, view, job, it).is_unread
            || context
                .node(it.host)
                .is_some_and(|it| context.hosting().is_outdated(it, INSPECT_EVERY * 2))
    });
    let waited =
        away().filter_map(|it| it.requested_at).map(|at| view.age(at)).min().unwrap_or_default();
    let pause = (waited / 50).clamp(RETURN_EVERY, SignedDuration::from_secs(2));
    let (clients, mut needs) = (Clients { context, view, job, record }, Needs::default());
    if is_current {
        clients.count_if_due(&mut needs);
    }
    let counts = needs.traffic.is_some();
    let hidden = away().filter(|it| it.back_at.is_none()).find_map(|it| {
        let why = effect::hidden_by(context, view, it.host)?;
        Some(format!("The return of {} cannot be seen from here: {why}.", it.node))
    });
    let silent =
        record.turns.iter().find(|it| counts && roll::process(view, it.host).is_none()).map(|it| {
            format!(
                "{} cannot be read, so the errors of clients cannot be judged. Bring it back.",
                it.node
            )
        });
    let notice = hidden.or(silent).map_or_else(
        || Notice::Returning(context.lacks.to_vec()),
        |why| Notice::Held(vec![Entry::Item(why)]),
    );
    needs.machines = context.nodes(needs_inspection.map(|it| it.host));
    needs.checks = context.nodes(
        away().filter(|it| is_current && trial::is_check_due(clients, it)).map(|it| it.host),
    );
    needs.awaited = context.nodes(away().map(|it| it.host));
    let mut wait = Wait::telling(notice).lasting(pause);
    wait.guidance.needs = needs;
    Err(wait)
}

/// Ends the run once its time is over. A node that is away is still brought back, and a move is followed to its end.
pub(super) fn keep_time(
    context: Context<'_>,
    run: &Maintenance,
    steps: &Steps<'_>,
) -> Result<(), Wait> {
    let is_away = context
        .input
        .journal
        .roll
        .iter()
        .flat_map(|it| it.in_stage(TurnStage::Restarting))
        .next()
        .is_some();
    let begins_work =
        steps.first().is_some_and(|it| it.consent() == Consent::Named && !it.is_urgent());
    let Some(until) =
        run.request.until.filter(|it| *it <= context.input.now && begins_work && !is_away)
    else {
        return Ok(());
    };
    Err(Wait::telling(Notice::Paused(format!(
        "The run ends as you have asked, because {until:.0} has passed. To go on, run this command with a later --until. A prepared node has the new scylla.yaml for its next start."
    ))))
}
