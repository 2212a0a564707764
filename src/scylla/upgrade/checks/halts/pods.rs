//! The halts of a roll in pods.

use crate::{
    observation::PodState,
    scylla::upgrade::{
        checks::{effect, readiness},
        context::ActiveRoll,
        reason::{HaltRemedy, ReleaseChange},
        roll::{self, Effect, HaltReason},
    },
    stored::{
        journal::{Turn, TurnStage},
        request::{Goal, Risk},
    },
};

pub(super) fn release_fault(active: ActiveRoll<'_>, turn: &Turn) -> Option<HaltReason> {
    if turn.stage != TurnStage::Restarting {
        return None;
    }

    let ReleaseChange { expected, running } = moved_tag(active, turn)?;
    let why = format!("its restart has changed its release from {expected} to {running}");

    Some(HaltReason { why, alarm: None })
}

pub(super) fn remedy(active: ActiveRoll<'_>, turn: &Turn) -> HaltRemedy {
    let context = active.context;
    if let Some(change) = moved_tag(active, turn) {
        return HaltRemedy::PinTag(change);
    }
    if context.node(turn.host).is_some_and(|pod| readiness::is_emptied(context, pod)) {
        return HaltRemedy::Replace;
    }
    if context.instance(turn.host).is_some_and(|instance| instance.is_managed) {
        return HaltRemedy::DeletePod;
    }

    if turn.was_unwell && turn.alarm != Some(Risk::ClientErrors) {
        return HaltRemedy::Fix;
    }

    let is_commit = !active.job.goal.lifts_gossip() && !context.is_rollback();
    if is_commit && context.run.point_of_no_return_at.is_none() {
        HaltRemedy::Revert
    } else {
        HaltRemedy::Correct
    }
}

/// The person deletes a pod that has raised an alarm. Any other halt ends with its cause.
pub(super) fn retry(active: ActiveRoll<'_>, turn: &mut Turn) {
    let context = active.context;
    let Some(pod) = context.pod(turn.host) else {
        return;
    };
    if moved_tag(active, turn).is_some() {
        return;
    }

    if turn.alarm.is_some() {
        let failed_pod = turn.failed_pod.get_or_insert_with(|| pod.uid.clone());
        if *failed_pod == pod.uid {
            return;
        }
    }
    if pod.state != PodState::Running {
        return;
    }

    if turn.pod.as_ref() == Some(&pod.uid) {
        // Its server has crashed while the budget held the eviction back.
        turn.reset();
    } else if active.serves(turn.host)
        && matches!(effect::of(active, turn), Effect { miss: None, is_unread: false, .. })
        && readiness::failure(context, turn.host).is_none()
    {
        turn.watch_again(context.now());
    }
}

/// Finds a release that neither the job nor the pod's image names.
fn moved_tag(active: ActiveRoll<'_>, turn: &Turn) -> Option<ReleaseChange> {
    let ActiveRoll { context, view, job, .. } = active;

    // The process that is to stop may still answer, and its restart may be the fix.
    if active.process(turn.host) == turn.process {
        return None;
    }

    let running = roll::release(view, turn.host)?;
    let tag = context.instance(turn.host).and_then(|instance| instance.image.target());
    if job.installs() || tag.is_some_and(|tag| tag.release() == running) {
        return None;
    }

    // The peers still show the former release after a further commit, or the pod's deletion.
    let oldest = context.releases().min()?;
    if oldest < running {
        return Some(ReleaseChange { expected: oldest, running });
    }

    // A new image may lead back to the release of the peers.
    let changes_image = job.goal == Goal::Restart && job.former_release.is_some();
    if changes_image { None } else { effect::changed_release(active, turn) }
}
