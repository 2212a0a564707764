//! Ends a run where its user has asked for that.

use crate::{
    scylla::{
        request::BeforeLast,
        upgrade::{
            context::{ActiveRoll, Context},
            reason::{Reason, command::CommandReason, wait::Wait},
            roll::Batch,
        },
    },
    stored::journal::TurnStage,
};

/// Returns the hosts of the data centre to which the run is limited, or else all.
pub(crate) fn inside(active: ActiveRoll<'_>) -> Batch {
    let wanted = active.context.request.data_center.as_ref();
    let members = active.view.those(|member| wanted.is_none_or(|name| *name == member.data_center));
    members.iter().map(|member| member.host_id).collect()
}

/// Returns the number of finished nodes at which the run ends, unless it reaches all. Earlier steps
/// have `ahead` restarts left.
pub(crate) fn of(active: ActiveRoll<'_>, ahead: usize) -> Option<usize> {
    let ActiveRoll { context: Context { request, run, .. }, job, roll, .. } = active;
    let mut limits = Vec::new();

    if let Some(most) = request.stop_after {
        limits.push(most.saturating_sub(run.restarts_before(job.goal) + ahead));
        // The second turn of a node counts, too.
        limits.push(roll.count(TurnStage::Done) + most.saturating_sub(run.own_restarts));
    }

    let is_last_roll = request.target.is_none() || job.installs();
    if is_last_roll && request.before_last == BeforeLast::Stop {
        limits.push(roll.turns.len().saturating_sub(1));
    }

    if request.data_center.is_some() {
        let inside = inside(active);
        let reached = roll
            .turns
            .iter()
            .filter(|turn| turn.stage == TurnStage::Done || inside.contains(&turn.host));
        limits.push(reached.count());
    }

    limits.into_iter().filter(|limit| *limit < roll.turns.len()).min()
}

/// Fails if these hosts lie beyond a limit.
pub(crate) fn check(active: ActiveRoll<'_>, batch: &Batch) -> Result<(), Wait> {
    let done = active.roll.count(TurnStage::Done);
    let is_reached = active.options.limit.is_some_and(|limit| done >= limit);
    if is_reached && !active.revives_node() {
        return Err(Wait::on(Reason::LimitReached { done }));
    }

    if !is_reached && let Some(host) = batch.difference(&active.options.preference.inside).next() {
        let node = active.view.name(*host);
        return Err(Wait::refused(CommandReason::FailedOutsideDataCenter(node)));
    }

    Ok(())
}

/// Fails if the user wants to be asked again before these hosts.
pub(crate) fn ask_before_last(active: ActiveRoll<'_>, batch: &Batch) -> Result<(), Wait> {
    let ActiveRoll { context, view, job, roll, .. } = active;

    let is_unanswered = context.request.before_last == BeforeLast::Ask
        && context.run.approved_plan.as_ref().is_some_and(|plan| !plan.has_last);
    if is_unanswered && job.installs() && roll.ends_with(batch) {
        let nodes = batch.iter().map(|host| view.name(*host)).collect();
        return Err(Wait::on(Reason::LastNodes { job: Box::new(job.clone()), nodes }));
    }

    Ok(())
}
