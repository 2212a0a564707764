//! Chooses the work of the next run, and hands the failed pods of one run to the next.

use super::{checks, drift::Drift};
use crate::{
    dialect::scylla::{
        cluster::view::View,
        eviction::RESERVED_FOR,
        procedure::runner::Wait,
        roll,
        roll::Batch,
        upgrade::{checks::rollback, step::Context},
    },
    model::{
        blocker::Blocker,
        journal::{Former, Job, Roll, Rollout, Turn, TurnStage, Work},
        observe::PodState,
        request::{Changes, Goal, Risk},
    },
};

fn touched(context: Context<'_>) -> impl Iterator<Item = &Turn> {
    let journal = context.input.journal;
    let turns = journal.roll.iter().flat_map(|it| &it.turns);
    turns.filter(|it| it.is_touched() && journal.completed_at.is_none())
}

fn suspects(context: Context<'_>, stored: &Rollout) -> Batch {
    touched(context)
        .filter(|it| it.stage != TurnStage::Done)
        .map(|it| it.host)
        .chain(stored.suspects.clone())
        .collect()
}

/// Whether the pod that this turn has meant to evict is still there.
fn stays(context: Context<'_>, turn: &Turn) -> bool {
    let pod = context.node(turn.host).and_then(|it| context.input.pod(it));
    turn.stage == TurnStage::Restarting
        && pod.is_some_and(|it| {
            Some(&it.uid) == turn.pod.as_ref()
                && !matches!(it.state, PodState::Ending | PodState::Hanging(_))
        })
}

/// A move comes before a new series. Any other change comes first, because it may be what the move needs.
pub(super) fn due(context: Context<'_>, drift: &Drift, stored: &Rollout) -> Work {
    let journal = context.input.journal;
    if drift.wanted == stored.wanted
        && (stored.work == Work::Change
            || (journal.roll.is_some() && journal.completed_at.is_none()))
    {
        return stored.work;
    }
    let (is_behind, needs_restarts) =
        (checks::is_behind(context), context.facts().any(|it| context.gossip_key().holds(it)));
    let moves_first = if drift.changes_image {
        checks::jumps(context, drift)
            && !needs_restarts
            && !drift.is_managed
            && checks::release(context, drift).is_none()
    } else {
        drift.outdated.is_empty() || checks::ends_gossip(context, drift)
    };
    match (suspects(context, stored).is_empty(), is_behind && moves_first) {
        (true, true) => Work::Move,
        (true, false) if drift.outdated.is_empty() => Work::Nothing,
        _ => Work::Change,
    }
}

/// Prepares the next run. A correction is compared with the time before the change that it corrects.
pub(super) fn begin(
    context: Context<'_>,
    drift: &Drift,
    work: Work,
    stored: &mut Rollout,
) -> Result<(), Wait> {
    let now = context.input.now;
    let is_recent =
        |it: &Turn| it.requested_at.is_some_and(|at| now.duration_since(at).abs() < RESERVED_FOR);
    if let Some(turn) = touched(context).find(|it| stays(context, it) && is_recent(it)) {
        let why = format!("the last eviction of {}, which may still take place", turn.node);
        return Err(Wait::on([Blocker::RolloutWaits { why }]));
    }
    stored.suspects = suspects(context, stored);
    let mut job = Job::new(Goal::Restart, Changes::default(), now);
    if let Some(mut earlier) =
        stored.job.take().filter(|_| context.input.journal.completed_at.is_none())
    {
        earlier.former.retain(|_, it| it.process.is_none());
        earlier.former.extend(touched(context).map(|it| (it.host, Former::default())));
        earlier.snapshots.retain(|it| earlier.former.contains_key(it));
        if !earlier.former.is_empty() {
            (job.began_at, job.watch) = (earlier.began_at, earlier.watch.inherited());
            (job.former, job.snapshots) = (earlier.former, earlier.snapshots);
        }
    }
    job.former_release = rollback::oldest_release(context).filter(|_| drift.changes_image);
    if drift.wanted == stored.former && !drift.is_managed {
        job.undoes = Some(
            drift.release.filter(|_| drift.changes_image).map_or(Goal::Restart, Goal::Release),
        );
    }
    (stored.work, stored.wanted, stored.job) =
        (work, drift.wanted.clone(), (work == Work::Change).then_some(job));
    (stored.trial, stored.probe, stored.clients, stored.has_checked_settings) = Default::default();
    Ok(())
}

/// Gives each outdated pod a turn, and lets each pod that has got the change by other means prove itself.
pub(super) fn update(
    context: Context<'_>,
    view: &View<'_>,
    drift: &Drift,
    stored: &mut Rollout,
    record: &mut Roll,
) {
    let Some(job) = &mut stored.job else { return };
    // The last node with the former release may have been silent so far.
    if let Some(target) = drift.release.filter(|_| drift.changes_image)
        && context.releases().any(|it| !target.is(it) && it < target.release())
    {
        (job.goal, job.undoes) = (Goal::Release(target), None);
    }
    job.chosen.clone_from(&drift.outdated);
    let suspects = std::mem::take(&mut stored.suspects);
    roll::include(record, view, &(&drift.outdated | &suspects));
    if drift.is_managed || (job.undoes.is_none() && !job.watch.has_baseline()) {
        roll::include(record, view, &(&drift.current - &job.early));
    }
    let (now, awaits_baseline) = (
        context.input.now,
        !drift.is_managed && job.undoes.is_none() && !record.turns.iter().any(Turn::is_touched),
    );
    record.turns.retain_mut(|turn| {
        turn.is_suspect |= suspects.contains(&turn.host);
        // Only the eviction of a pod that serves is repeated within its turn.
        if turn.process.is_none()
            && stays(context, turn)
            && turn.requested_at.is_some_and(|at| view.age(at).abs() >= roll::REPEAT_AFTER)
        {
            turn.reset();
        }
        if !matches!(turn.stage, TurnStage::Waiting | TurnStage::Prepared)
            || !drift.current.contains(&turn.host)
        {
            return true;
        } else if turn.is_suspect || !awaits_baseline {
            turn.watch_again(now);
        } else if roll::process(view, turn.host).is_some() {
            job.early.insert(turn.host);
            return false;
        }
        true
    });
}

/// After a change of the spec, the clients of a halted pod are counted again, and an accepted crash is forgiven.
pub(super) fn retry(context: Context<'_>, stored: &mut Rollout, record: Option<&mut Roll>) {
    let generation = context.input.observed.object.generation;
    if std::mem::replace(&mut stored.generation, generation) == generation {
        return;
    }
    stored.trial = None;
    for turn in record.into_iter().flat_map(|it| &mut it.turns) {
        if turn.stage == TurnStage::Failed
            && turn.alarm.is_some_and(|it| it == Risk::ClientErrors || context.accepts(it))
        {
            turn.watch_again(context.input.now);
        }
    }
}
