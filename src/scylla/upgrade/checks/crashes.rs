//! Notices that a node has crashed since its restart, although its supervisor has started it again.

use crate::{
    observation::PodState,
    scylla::{
        instance::Inspection,
        upgrade::{
            context::{ActiveRoll, Context},
            roll::HaltReason,
        },
    },
    stored::{
        journal::{Turn, TurnStage},
        request::Risk,
    },
};
use k8s_openapi::jiff::Timestamp;

/// Whether the process that has returned no longer serves.
pub(crate) fn has_gone(active: ActiveRoll<'_>, turn: &Turn) -> bool {
    turn.returned.as_ref().is_some_and(|(process, _)| Some(*process) != active.process(turn.host))
}

/// Records the process that has returned. A successor takes its place if a person is known to have
/// started that: in a new pod, or by systemd after its bake time.
pub(crate) fn record_process(active: ActiveRoll<'_>, turn: &mut Turn) {
    let context = active.context;
    let Some(process) = active.process(turn.host) else {
        return;
    };
    if turn.process == Some(process) {
        return;
    }

    let mut is_orderly = false;
    if let Some(since) = crash_free_since(context, turn) {
        is_orderly = turn.back_at.or(turn.requested_at).is_none_or(|at| since <= at);

        // A reboot erases the crashes, so the node repeats its bake time.
        if !is_orderly && turn.stage == TurnStage::Done && has_gone(active, turn) {
            turn.watch_again(context.now());
        }
    }

    // The journal stores an empty UID for a node without a pod.
    let uid = context.pod(turn.host).map_or("", |pod| &pod.uid);
    let is_first_in_pod = turn.returned.as_ref().is_none_or(|(_, known)| known != uid);
    if matches!(turn.stage, TurnStage::Restarting | TurnStage::Done)
        && (is_orderly || is_first_in_pod)
    {
        turn.returned = Some((process, uid.into()));
    }
}

/// Returns the time since which the machine rules a crash out. No restart is excused during a bake time
/// that this process has watched.
fn crash_free_since(context: Context<'_>, turn: &Turn) -> Option<Timestamp> {
    if context.run.approved_plan.is_some() && turn.stage != TurnStage::Done {
        return None;
    }

    let inspection = context.fresh_inspection(turn.host)?;
    if inspection.start_failure.is_some() { None } else { inspection.shows_crashes_since }
}

pub(crate) fn fault(active: ActiveRoll<'_>, turn: &Turn) -> Option<HaltReason> {
    let context = active.context;
    let since = turn.watched_from.or(turn.requested_at)?;
    let pod = context.pod(turn.host);
    let is_former_pod = pod.is_some_and(|pod| turn.pod.as_ref() == Some(&pod.uid));

    // The pod that has failed goes on crashing until it ends.
    let is_left_over = (turn.is_suspect || turn.process.is_none()) && is_former_pod;
    if let Some(Inspection { start_failure: Some(failure), .. }) = context.inspection(turn.host)
        && failure.at >= since
        && !is_left_over
    {
        let alarm = failure.is_crash.then_some(Risk::Crash);
        return Some(HaltReason { why: failure.text.clone(), alarm });
    }

    if let Some(pod) = pod
        && let PodState::Down(why) | PodState::Broken(why) = &pod.state
        && !is_former_pod
    {
        let alarm = pod.state.has_crashed().then_some(Risk::Crash);
        return Some(HaltReason { why: why.clone(), alarm });
    }

    // The next inspection brings the log, which says more than this.
    let is_inspected =
        !context.inventory().inspects_on_demand() || context.fresh_inspection(turn.host).is_some();
    if is_inspected && has_gone(active, turn) && active.serves(turn.host) {
        let why = "its server has started once more, so it has crashed, or somebody else has \
                   restarted it";
        return Some(HaltReason { why: why.into(), alarm: Some(Risk::Crash) });
    }

    None
}
