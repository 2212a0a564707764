//! The halts of a roll on servers.

use crate::{
    scylla::upgrade::{
        checks::{clients, effect},
        context::ActiveRoll,
        roll::{self, HaltReason},
    },
    stored::{
        journal::{Turn, TurnStage},
        request::{Goal, Risk},
    },
};

pub(super) fn release_fault(active: ActiveRoll<'_>, turn: &Turn) -> Option<HaltReason> {
    if turn.stage != TurnStage::Restarting {
        return downgrade_by_others(active, turn);
    }

    effect::changed_release(active, turn).map(HaltReason::of_changed_release)
}

/// The person runs the command again, which gives each failed node one chance.
pub(super) fn retry(active: ActiveRoll<'_>, turn: &mut Turn) {
    let ActiveRoll { context, job, .. } = active;

    let is_new_attempt = context.run.approved_plan.is_none()
        && !turn.is_retried
        && context.approval.continues(context, job);
    if !is_new_attempt || context.inspection(turn.host).is_none() {
        return;
    }

    let effect = effect::of(active, turn);
    let has_change = active.serves(turn.host) && effect.miss.is_none() && !effect.is_reverted;

    if has_change && let Some(risk) = turn.alarm {
        // It needs the user's consent, or a new verdict of its clients.
        let is_counted_again = risk == Risk::ClientErrors && clients::are_watched(active);
        if !is_counted_again && !context.accepts(risk) {
            return;
        }
        turn.watch_again(context.now());
    } else if has_change && turn.was_stopped() && job.goal != Goal::Restart {
        turn.watch_again(context.now());
    } else if turn.alarm == Some(Risk::Crash) && !context.accepts(Risk::Crash) {
        turn.reset_keeping_alarm();
    } else {
        turn.reset();
    }

    turn.is_retried = true;
}

/// Finds a finished node that somebody has taken back to an earlier release. They may have a reason.
fn downgrade_by_others(active: ActiveRoll<'_>, turn: &Turn) -> Option<HaltReason> {
    let target = active.job.target()?;
    let running = roll::release(active.view, turn.host)?;

    // Another target of the same series continues the install, which the node then has to repeat.
    let was_before = turn.release.as_ref()?.parse() == Ok(running);
    if turn.stage != TurnStage::Done || target.is(running) || !was_before {
        return None;
    }

    let why = format!(
        "it had {target}, and somebody has taken it back to {running}. Find out why before this \
         command installs {target} there again"
    );
    Some(HaltReason { why, alarm: None })
}
