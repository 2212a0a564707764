//! Chooses the work of the next run, and hands the failed pods of one run to the next.

use super::{
    drift::{Drift, ImageChange},
    outlook, reports, review,
};
use crate::{
    observation::PodState,
    plan::timing::RESERVED_FOR,
    scylla::{
        cluster::{downgrade, view::View},
        release::Release,
        upgrade::{
            context::Context,
            reason::{PendingReason, wait::Wait},
            roll::Batch,
        },
    },
    stored::{
        journal::{
            Canary, ClientPresence, Former, Job, RolloutHistory, RunState, Turn, TurnStage, Work,
        },
        request::{Changes, Goal, Risk},
    },
};
use k8s_openapi::jiff::SignedDuration;

/// Returns the turns of an unfinished run whose node may have run with its change.
fn touched(context: Context<'_>) -> Vec<&Turn> {
    if context.input.state.completed_at.is_some() {
        return Vec::new();
    }

    context.run.turns().filter(|turn| turn.is_touched()).collect()
}

/// Returns the hosts that have failed, or are in their bake time.
fn suspects(context: Context<'_>, history: &RolloutHistory) -> Batch {
    let unproven = touched(context).into_iter().filter(|turn| turn.stage != TurnStage::Done);
    unproven.map(|turn| turn.host).chain(history.suspects.clone()).collect()
}

/// Returns the age of this turn's eviction, if its pod is still there.
pub(super) fn pending_eviction(context: Context<'_>, turn: &Turn) -> Option<SignedDuration> {
    let pod = context.input.pod(context.node(turn.host)?)?;
    let stays = turn.pod.as_ref() == Some(&pod.uid)
        && !matches!(pod.state, PodState::Ending | PodState::Hanging(_));
    if turn.stage != TurnStage::Restarting || !stays {
        return None;
    }

    Some(context.now().duration_since(turn.requested_at?).abs())
}

/// Records the features of the oldest release, for a later return to that patch level.
pub(crate) fn record_features(view: &View<'_>, history: &mut RolloutHistory) {
    let Some((oldest, count)) = downgrade::features_of_oldest(view) else {
        return;
    };

    let is_of_series =
        |text: &str| text.parse::<Release>().is_ok_and(|it| it.series() == oldest.series());
    history.features.retain(|release, _| is_of_series(release));
    history.features.insert(oldest.to_string(), count);
}

/// Reacts to a new generation of the spec.
pub(crate) fn notice_spec(
    context: Context<'_>,
    drift: &Drift,
    history: &mut RolloutHistory,
    run: &mut RunState,
) {
    // The field is new, and the object may be in the middle of an approved move. Outdated pods
    // count as a new commit.
    if history.generation == 0 {
        history.work = Work::Move;
        history.wanted =
            if drift.outdated.is_empty() { drift.wanted.clone() } else { String::new() };
        history.former_keys.clone_from(&drift.keys);
    }

    let generation = context.input.request.generation;
    if history.generation == generation {
        return;
    }
    history.generation = generation;

    // The clients of a halted pod are counted again, and an accepted crash is forgiven.
    if let Some(job) = &mut run.job {
        job.canary.bake_time = None;
    }
    for turn in run.roll.iter_mut().flat_map(|roll| &mut roll.turns) {
        let is_forgiven =
            turn.alarm.is_some_and(|risk| risk == Risk::ClientErrors || context.accepts(risk));
        if turn.stage == TurnStage::Failed && is_forgiven {
            turn.watch_again(context.now());
        }
    }
}

/// A move comes before a new series. Any other change comes first, because it may be what the move
/// needs.
pub(crate) fn due(context: Context<'_>, drift: &Drift, history: &RolloutHistory) -> Work {
    if !suspects(context, history).is_empty() {
        return Work::Change;
    }

    let moves_first = if drift.image == ImageChange::Same {
        drift.outdated.is_empty() || reports::ends_gossip(context, drift)
    } else {
        // A restart for the move would bring the new image.
        let key = context.gossip_key();
        let needs_restarts = context.facts().any(|facts| key.holds(facts));

        review::is_new_series(context, drift)
            && !needs_restarts
            && !drift.is_managed
            && review::image_fault(context, drift, history).is_none()
    };

    if moves_first && review::has_move_left(context) {
        Work::Move
    } else if drift.outdated.is_empty() {
        Work::Nothing
    } else {
        Work::Change
    }
}

/// A change that turns out to be a new release, or a move to Raft, counts as another commit. So it
/// gets the checks of that kind of run, and no earlier approval covers it.
pub(crate) fn is_new_commit(
    context: Context<'_>,
    drift: &Drift,
    history: &RolloutHistory,
    due: Work,
) -> bool {
    let becomes_move =
        history.work == Work::Change && due == Work::Move && reports::ends_gossip(context, drift);

    drift.wanted != history.wanted || drift.reported != history.reported || becomes_move
}

/// Prepares the next run.
pub(crate) fn begin(
    context: Context<'_>,
    drift: &Drift,
    work: Work,
    history: &mut RolloutHistory,
    run: &mut RunState,
) -> Result<(), Wait> {
    for turn in touched(context) {
        if pending_eviction(context, turn).is_some_and(|age| age < RESERVED_FOR) {
            return Err(Wait::on(PendingReason::LateEviction(turn.node.clone())));
        }
    }

    run.job = if work == Work::Change { Some(new_job(context, drift, history)) } else { None };
    run.clients = ClientPresence::Uncounted;
    run.probe.clear();

    history.suspects = suspects(context, history);
    history.work = work;
    history.wanted.clone_from(&drift.wanted);
    history.has_checked_settings = false;
    history.forget_run();
    history.reported = drift.reported;
    history.change = run.job.as_ref().map(|job| outlook::summary(context, drift, history, job));

    Ok(())
}

fn new_job(context: Context<'_>, drift: &Drift, history: &RolloutHistory) -> Job {
    let mut job = Job::new(Goal::Restart, Changes::default(), context.now());
    if let Some(earlier) = &context.run.job
        && context.input.state.completed_at.is_none()
    {
        inherit(context, earlier, history, &mut job);
    }

    if drift.image != ImageChange::Same {
        job.former_release = review::oldest_release(context, history).map(|it| it.to_string());
    }
    if drift.wanted == history.former && !drift.is_managed && drift.reported.is_none() {
        job.undoes = match drift.image {
            ImageChange::To(target) => Some(Goal::Release(target)),
            ImageChange::Same | ImageChange::ToUnknown => Some(Goal::Restart),
        };

        // With a consent, a revert leads to a patch level that no node has any more.
        if let ImageChange::To(target) = drift.image
            && review::oldest_release(context, history).is_some_and(|it| target.release() < it)
            && target.to_string().parse::<Release>().is_ok_and(|it| it == target.release())
        {
            job.former_release = Some(target.to_string());
        }
    }

    job
}

/// A correction is compared with the time before the change that it corrects.
fn inherit(context: Context<'_>, earlier: &Job, history: &RolloutHistory, job: &mut Job) {
    // An entry without a process marks a pod that some earlier commit has reached.
    job.former.clone_from(&earlier.former);
    job.former.retain(|_, former| former.process.is_none());
    let reached = touched(context).into_iter().map(|turn| turn.host).chain(earlier.early.clone());
    job.former.extend(reached.map(|host| (host, Former::default())));
    if job.former.is_empty() {
        return;
    }

    job.former.extend(
        with_unknown_file(context, history).into_iter().map(|host| (host, Former::default())),
    );

    job.began_at = earlier.began_at;
    job.canary = Canary { bake_time: None, ..earlier.canary.inherited() };
    job.snapshots =
        earlier.snapshots.iter().copied().filter(|host| job.former.contains_key(host)).collect();
}

/// Returns the hosts whose pod has started while the file changed, so that they may have that commit.
pub(super) fn with_unknown_file(context: Context<'_>, history: &RolloutHistory) -> Batch {
    let pods = history.loaded.iter().filter(|(_, loaded)| loaded.file.is_none());
    pods.filter_map(|(name, _)| Some(context.input.state.host_of(name)?.0)).collect()
}
