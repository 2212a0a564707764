//! Makes the job of a roll from a request.

use crate::{
    scylla::{
        cluster::downgrade::features_of_oldest, facts::gossip_key::GossipKey, release::Release,
        upgrade::context::Context,
    },
    stored::{
        journal::Job,
        request::{Changes, Goal},
    },
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// No node shows why it was restarted, or what `--prepare` has done. Such a roll begins anew after
/// this time without a stop.
const BELIEVED_FOR: SignedDuration = SignedDuration::from_hours(7 * 24);

/// Returns the job for this goal. It keeps the tag and the records of an unfinished one.
pub(crate) fn requested(context: Context<'_>, goal: Goal) -> Job {
    let chosen = context.request.chosen.clone();
    let changes = match GossipKey::of_goal(goal) {
        Some(key) => Changes { settings: key.settings(), ..Changes::default() },
        None => context.request.changes.clone(),
    };

    if let Some(stored) = &context.run.job
        && stored.undoes.is_none()
        && stored.goal == goal
    {
        let is_same_change =
            stored.changes == changes && stored.chosen == chosen && !has_expired(context, stored);
        if goal != Goal::Restart || is_same_change {
            return Job { changes, ..stored.clone() };
        }
    }

    let mut job = Job {
        chosen,
        former_release: oldest_release(context),
        former_features: context.view.and_then(features_of_oldest).map(|(_, count)| count),
        former_releases: later_patches(context, goal),
        ..Job::new(goal, changes, new_start(context, goal))
    };

    // A roll that corrects a value is compared with the time before the wrong one, and its rollback
    // leads there.
    if let Some(wrong) = &context.run.job
        && wrong.original_goal() == goal
        && wrong.changes.overlaps(&job.changes)
    {
        job.former.clone_from(&wrong.former);
        job.early = &wrong.early | &joined_since(context, wrong);
        job.canary = wrong.canary.inherited();
        job.corrected.clone_from(&wrong.corrected);
        job.corrected.push(wrong.changes.settings.clone());
    }

    job
}

/// Returns the hosts that have joined after the baseline of this roll. They may be copies of a
/// machine with its change.
fn joined_since(context: Context<'_>, job: &Job) -> BTreeSet<Uuid> {
    if !job.canary.has_baseline() {
        return BTreeSet::new();
    }

    let mut hosts: BTreeSet<_> = context.facts().map(|facts| facts.host_id).collect();
    hosts.retain(|host| !job.canary.before.contains_key(host));
    for turn in context.run.turns() {
        hosts.remove(&turn.host);
    }

    hosts
}

/// Returns the start of a new roll. Its second is its tag, so no two rolls of a run may share it.
pub(crate) fn new_start(context: Context<'_>, goal: Goal) -> Timestamp {
    const SECOND: SignedDuration = SignedDuration::from_secs(1);

    let mut start = context.run.started_at.unwrap_or(context.now());
    if let Goal::Release(_) = goal {
        start += SECOND;
    }

    match &context.run.job {
        Some(earlier) => start.max(earlier.began_at.checked_add(SECOND).unwrap_or(start)),
        None => start,
    }
}

pub(crate) fn oldest_release(context: Context<'_>) -> Option<String> {
    context.releases().min().map(|release| release.to_string())
}

/// Returns the hosts of the roll that have a later patch level of the oldest series.
fn later_patches(context: Context<'_>, goal: Goal) -> BTreeMap<Uuid, String> {
    let mut patches = BTreeMap::new();
    let Some(oldest) = context.releases().min() else {
        return patches;
    };

    for facts in context.facts().filter(|facts| goal.miss(facts).is_some()) {
        if let Ok(release) = facts.version.parse::<Release>()
            && release != oldest
            && release.series() == oldest.series()
        {
            patches.insert(facts.host_id, release.to_string());
        }
    }

    patches
}

fn has_expired(context: Context<'_>, job: &Job) -> bool {
    let is_observable = !job.changes.settings.is_empty() && job.changes.prepare.is_none();
    let last_stop = context.run.turns().filter_map(|turn| turn.requested_at).max();
    let last_work = last_stop.unwrap_or(job.began_at);

    !is_observable
        && context.run.started_at.is_some_and(|at| at.duration_since(last_work) > BELIEVED_FOR)
}
