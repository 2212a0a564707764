//! Keeps the turns of a run in step with the pods, which others create and delete, too.

use super::{
    drift::{Drift, ImageChange},
    runs::{pending_eviction, with_unknown_file},
};
use crate::{
    scylla::{
        cluster::view::View,
        observation::answers,
        release::Release,
        upgrade::{
            context::Context,
            roll::{self, Batch},
        },
    },
    stored::{
        journal::{Job, Roll, RolloutHistory, RunState, Turn, TurnStage},
        request::{Goal, Target},
    },
};

/// Gives each outdated pod a turn, and lets each pod that has got the change by other means prove
/// itself.
pub(crate) fn update(
    context: Context<'_>,
    view: &View<'_>,
    drift: &Drift,
    history: &mut RolloutHistory,
    run: &mut RunState,
) {
    let roll = run.roll.get_or_insert_default();
    let Some(job) = &mut run.job else {
        return;
    };

    if let ImageChange::To(target) = drift.image
        && has_older_node(context, history, target)
    {
        job.goal = Goal::Release(target);
        job.undoes = None;
    }
    job.chosen.clone_from(&drift.outdated);

    let suspects = std::mem::take(&mut history.suspects);
    roll::include(roll, view, &(&drift.outdated | &suspects));
    roll::include(roll, view, &changed_by_others(view, drift, job));

    let is_watched = !drift.is_managed && job.undoes.is_none();
    let awaits_baseline = is_watched && !has_begun(job, roll);

    for turn in &mut roll.turns {
        turn.is_suspect |= suspects.contains(&turn.host);
        if needs_new_eviction(context, drift, turn) {
            turn.reset();
        }
    }

    let early = begin_baking(context, view, drift, roll, awaits_baseline);
    job.early.extend(early);
    if is_watched {
        job.early.extend(with_uncertain_commit(context, drift, history, job));
    }
}

/// The last node with the former release may be down. Its pod or the rollout history then shows that release.
fn has_older_node(context: Context<'_>, history: &RolloutHistory, target: Target) -> bool {
    let mut releases: Vec<_> = context.releases().collect();
    for (name, instance) in context.inventory().instances() {
        if answers::of_present_pod(context.input, name).is_none() {
            let recorded = history.loaded.get(name).and_then(|pod| pod.release.as_ref());
            let texts = recorded.into_iter().chain(&instance.image.release);
            releases.extend(texts.filter_map(|text| text.parse::<Release>().ok()));
        }
    }

    releases.into_iter().any(|release| !target.is(release) && release < target.release())
}

/// Returns the hosts that have the change, and may still need a bake time.
fn changed_by_others(view: &View<'_>, drift: &Drift, job: &Job) -> Batch {
    if !drift.is_managed && job.undoes.is_some() {
        return Batch::new();
    }

    // A join may take longer than any bake time.
    let mut changed = &drift.current - &job.early;
    if job.canary.has_baseline() {
        changed.retain(|host| roll::process(view, *host).is_some());
    }

    changed
}

/// Whether this run, or one that it corrects, has reached a pod.
fn has_begun(job: &Job, roll: &Roll) -> bool {
    roll.is_touched() || job.former.values().any(|former| former.process.is_none())
}

fn needs_new_eviction(context: Context<'_>, drift: &Drift, turn: &Turn) -> bool {
    // Only the eviction of a pod that serves is repeated within its turn.
    let is_overdue = turn.process.is_none()
        && pending_eviction(context, turn).is_some_and(|age| age >= roll::REPEAT_AFTER);

    // A pod that has failed before its eviction, and was forgiven, still lacks the change.
    let is_baking_in_vain = turn.stage == TurnStage::Restarting
        && turn.pod.is_none()
        && drift.outdated.contains(&turn.host);

    is_overdue || (is_baking_in_vain && !drift.is_managed)
}

/// Puts each pod into its bake time that has got the change before its turn. A bake time would end the count of
/// the baseline, so until then such a pod loses its turn instead. Returns the latter.
fn begin_baking(
    context: Context<'_>,
    view: &View<'_>,
    drift: &Drift,
    roll: &mut Roll,
    awaits_baseline: bool,
) -> Batch {
    let mut early = Batch::new();
    for turn in &mut roll.turns {
        if !turn.awaits_stop() || !drift.current.contains(&turn.host) {
            continue;
        }

        if turn.is_suspect || !awaits_baseline {
            turn.watch_again(context.now());
        } else if roll::process(view, turn.host).is_some() {
            early.insert(turn.host);
        }
    }

    roll.turns.retain(|turn| !early.contains(&turn.host));
    early
}

/// An outdated pod may have an earlier commit if its file is unknown, or if it is newer than the
/// baseline. Its errors then say nothing about the untouched nodes.
fn with_uncertain_commit(
    context: Context<'_>,
    drift: &Drift,
    history: &RolloutHistory,
    job: &Job,
) -> Batch {
    let mut hosts = with_unknown_file(context, history);
    if job.canary.has_baseline() {
        hosts.extend(drift.outdated.iter().filter(|host| !job.canary.before.contains_key(host)));
    }

    hosts
}
