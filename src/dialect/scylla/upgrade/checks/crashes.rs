//! Notices that a node has crashed since its restart, although its service manager has started it again.

use super::{clients::Clients, readiness};
use crate::{
    dialect::scylla::{
        cluster::view::View,
        roll,
        roll::{Effect, Fault},
        upgrade::step::Context,
    },
    model::{
        journal::{Turn, TurnStage},
        observe::{Pod, PodState},
        request::{Goal, Risk},
    },
};

fn crash(why: impl Into<String>) -> Fault {
    Fault { why: why.into(), alarm: Some(Risk::Crash) }
}

/// Returns `None` on machines.
fn pod<'a>(context: Context<'a>, turn: &Turn) -> Option<&'a Pod> {
    context.input.pod(context.node(turn.host).filter(|_| context.by_spec())?)
}

/// Whether the process that has returned no longer serves.
pub(crate) fn has_gone(view: &View<'_>, turn: &Turn) -> bool {
    turn.returned.as_ref().is_some_and(|it| Some(it.0) != roll::process(view, turn.host))
}

/// Records the process that has returned. A successor takes its place if a person is known to have started that:
/// in a new pod, or by systemd after its trial. A reboot erases the crashes, so the node repeats its trial.
pub(crate) fn note_process(context: Context<'_>, view: &View<'_>, turn: &mut Turn) {
    let Some(process) = roll::process(view, turn.host).filter(|it| Some(*it) != turn.process)
    else {
        return;
    };
    let uid = pod(context, turn).map(|it| it.uid.clone()).unwrap_or_default();
    let is_excused = !context.by_spec()
        && context
            .memory()
            .is_some_and(|it| it.approved.is_none() || turn.stage == TurnStage::Done);
    let seen = context
        .inspection(turn.host)
        .filter(|it| is_excused && it.age.is_zero() && it.mishap.is_none());
    let boot = seen.and_then(|it| it.shows_crashes_since);
    let is_orderly =
        boot.is_some_and(|boot| turn.back_at.or(turn.requested_at).is_none_or(|at| boot <= at));
    if boot.is_some() && !is_orderly && turn.stage == TurnStage::Done && has_gone(view, turn) {
        turn.watch_again(context.input.now);
    }
    if matches!(turn.stage, TurnStage::Restarting | TurnStage::Done)
        && (is_orderly || turn.returned.as_ref().is_none_or(|it| it.1 != uid))
    {
        turn.returned = Some((process, uid));
    }
}

pub(crate) fn fault(context: Context<'_>, view: &View<'_>, turn: &Turn) -> Option<Fault> {
    let (inspection, since) =
        (context.inspection(turn.host), turn.watched_from.or(turn.requested_at)?);
    // The pod that has failed goes on crashing until it ends.
    let is_left_over =
        turn.is_suspect && pod(context, turn).is_some_and(|it| turn.pod.as_ref() == Some(&it.uid));
    if let Some(it) =
        inspection.and_then(|it| it.mishap.as_ref()).filter(|it| it.at >= since && !is_left_over)
    {
        return Some(Fault { why: it.text.clone(), alarm: it.is_crash.then_some(Risk::Crash) });
    } else if let Some(Pod {
        uid,
        state: state @ (PodState::Down(why) | PodState::Broken(why)),
        ..
    }) = pod(context, turn)
        && turn.pod.as_ref() != Some(uid)
    {
        return Some(Fault { why: why.clone(), alarm: state.has_crashed().then_some(Risk::Crash) });
    }
    // The next inspection brings the log.
    let is_read =
        !context.hosting().inspects_on_demand || inspection.is_some_and(|it| it.age.is_zero());
    (is_read && has_gone(view, turn) && roll::process(view, turn.host).is_some()).then(|| {
        crash(
            "its server has started once more, so it has crashed, or somebody else has restarted \
             it",
        )
    })
}

/// Gives a failed node another chance once a person has acted. In Kubernetes, that is the deletion of a crashed pod.
pub(crate) fn retry_pod(context: Context<'_>, view: &View<'_>, turn: &mut Turn, effect: &Effect) {
    let Some(pod) = pod(context, turn) else { return };
    let crashed = turn.alarm.map(|_| turn.failed_pod.get_or_insert_with(|| pod.uid.clone()));
    let is_forgiven = crashed.is_none_or(|it| *it != pod.uid);
    if pod.state != PodState::Running || !is_forgiven {
        return;
    }
    if turn.pod.as_ref() == Some(&pod.uid) {
        // Its server has crashed while the budget held the eviction back.
        turn.reset();
    } else if roll::process(view, turn.host).is_some()
        && effect.miss.is_none()
        && readiness::failure(context, turn.host).is_none()
    {
        turn.watch_again(context.input.now);
    }
}

/// On machines, the person runs the command again. A node that serves with a change that has raised an alarm also
/// needs their consent, or a new verdict of its clients.
pub(crate) fn retry(
    clients @ Clients { context, view, job, .. }: Clients<'_>,
    turn: &mut Turn,
    effect: &Effect,
) {
    let has_change =
        roll::process(view, turn.host).is_some() && effect.miss.is_none() && !effect.is_reverted;
    match turn.alarm.filter(|_| has_change) {
        Some(Risk::ClientErrors) if clients.are_watched() => turn.watch_again(context.input.now),
        Some(risk) if !context.accepts(risk) => return,
        Some(_) => turn.watch_again(context.input.now),
        None if has_change && turn.was_stopped() && job.goal != Goal::Restart => {
            turn.watch_again(context.input.now);
        }
        // The halt returns if the node serves with this change again, without another turn.
        None if turn.alarm.is_some_and(|it| it == Risk::Crash && !context.accepts(it)) => {
            let halt = (turn.alarm, turn.error.take(), turn.watched_from.or(turn.requested_at));
            turn.reset();
            (turn.alarm, turn.error, turn.watched_from) = halt;
        }
        None => turn.reset(),
    }
    turn.is_retried = true;
}
