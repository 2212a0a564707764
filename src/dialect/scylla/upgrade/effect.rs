//! Compares the journal's roll with the cluster. A node counts as done only while it shows the change.

use super::step::Context;
use crate::{
    dialect::scylla::{
        cluster::view::View,
        roll::{self, Effect, terms::GOSSIP_KEY},
    },
    model::{
        journal::{Job, Journal, Roll, Turn, TurnStage},
        observe::{Inspection, PodName, PodState, Service},
        request::{Changes, Goal},
    },
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// The time between two inspections of a machine for which a run waits. Each leaves a line in its log.
pub(super) const INSPECT_EVERY: SignedDuration = SignedDuration::from_secs(5);

/// No node shows why it was restarted, or what `--prepare` has done. Such a roll begins anew after this
/// time without a stop.
const BELIEVED_FOR: SignedDuration = SignedDuration::from_hours(7 * 24);

/// Returns the job for this goal. It keeps the tag and the records of an unfinished one.
pub(super) fn wanted(context: Context<'_>, goal: Goal) -> Job {
    let (request, input) = (context.run().map(|it| &it.request), context.input);
    let changes = match request.filter(|_| goal != Goal::WithoutForcedGossip) {
        Some(request) => request.changes.clone(),
        None => Changes { settings: [(GOSSIP_KEY.into(), None)].into(), ..Changes::default() },
    };
    let chosen = request.map(|it| it.chosen.clone()).unwrap_or_default();
    let stored = context.run().and_then(|it| it.job.as_ref());
    let is_same = |it: &&Job| {
        it.goal == goal
            && (goal != Goal::Restart
                || ((&it.changes, &it.chosen) == (&changes, &chosen) && !has_expired(context, it)))
    };
    if let Some(same) = stored.filter(is_same) {
        return Job { changes, ..same.clone() };
    }
    // Each roll needs a tag of its own.
    let second = SignedDuration::from_secs(1);
    let began_at = input.journal.started_at.unwrap_or(input.now)
        + second * i32::from(matches!(goal, Goal::Release(_)));
    let began_at = stored.map_or(began_at, |it| began_at.max(it.began_at + second));
    Job { goal, changes, began_at, chosen, copies: BTreeMap::new(), snapshots: BTreeSet::new() }
}

fn has_expired(context: Context<'_>, job: &Job) -> bool {
    let journal = context.input.journal;
    let stops = journal.roll.iter().flat_map(|it| &it.turns).filter_map(|it| it.requested_at);
    let last = stops.max().unwrap_or(job.began_at);
    (job.changes.settings.is_empty() || job.changes.prepare.is_some())
        && journal.started_at.is_some_and(|it| it.duration_since(last) > BELIEVED_FOR)
}

/// Returns the job of the journal's roll. A spec knows only one.
pub(super) fn stored(context: Context<'_>) -> Option<Job> {
    context
        .run()
        .map_or_else(|| Some(wanted(context, Goal::WithoutForcedGossip)), |it| it.job.clone())
}

/// Whether the node is known to have a configuration without the change.
pub(super) fn is_reverted(context: Context<'_>, job: &Job, host: Uuid) -> bool {
    context.inspection(host).and_then(Inspection::file).is_some_and(|file| match job.goal {
        Goal::WithoutForcedGossip => file.forces_gossip(),
        _ => !file.has_all(&job.changes.settings),
    })
}

pub(super) fn of(context: Context<'_>, view: &View<'_>, job: &Job, turn: &Turn) -> Effect {
    let (inspection, settings) = (context.inspection(turn.host), &job.changes.settings);
    let process = roll::process(view, turn.host);
    let values =
        inspection.and_then(|it| it.in_effect.as_ref()).filter(|it| Some(it.started) == process);
    let miss = view.facts().find(|it| it.host_id == turn.host).and_then(|it| job.goal.miss(it));
    let fresh = inspection.filter(|it| it.age.is_zero());
    Effect {
        miss: miss.or_else(|| values.filter(|_| job.goal == Goal::Restart)?.miss(settings)),
        is_reverted: is_reverted(context, job, turn.host),
        is_unread: context.run().is_some()
            && context.hosting().inspects_on_demand
            && !settings.is_empty()
            && values.is_none(),
        ended: fresh.and_then(|it| {
            if let Some(Service::Ended(why)) = &it.service { Some(why.clone()) } else { None }
        }),
    }
}

/// Returns the journal with the present state of its roll, and what each restarting node still lacks.
pub(super) fn follow(context: Context<'_>) -> (Journal, Vec<String>) {
    let mut journal = context.input.journal.clone();
    let job = stored(context).and_then(|job| Some((context.terms(job.goal)?, job)));
    let (Some(record), Some(view), Some((terms, job))) = (&mut journal.roll, context.view, job)
    else {
        return (journal, Vec::new());
    };
    let lacks = roll::follow(record, view, &terms, |turn| of(context, view, &job, turn));
    for turn in record.turns.iter_mut().filter(|it| it.stage == TurnStage::Failed) {
        let pod = context.node(turn.host).and_then(|it| context.input.pod(it));
        // Its server has crashed while the budget held the eviction back.
        if pod.is_some_and(|it| Some(&it.uid) == turn.pod.as_ref() && it.state == PodState::Running)
        {
            turn.reset();
        }
    }
    (journal, lacks)
}

/// Returns the machines that are read right before these hosts stop. Two finished ones show another writer
/// early. All are read before a stop that cannot be undone.
pub(super) fn watched(
    context: Context<'_>,
    job: &Job,
    record: &Roll,
    hosts: &BTreeSet<Uuid>,
) -> BTreeSet<PodName> {
    if job.goal != Goal::Restart && record.ends_with(hosts) {
        return context.all_nodes();
    }
    let done = || record.in_stage(TurnStage::Done).filter(|_| !job.changes.settings.is_empty());
    let samples =
        [done().min_by_key(|it| it.requested_at), done().max_by_key(|it| it.requested_at)];
    let mut all =
        context.nodes(samples.into_iter().flatten().map(|it| it.host).chain(hosts.iter().copied()));
    all.extend(busy(context).cloned());
    all
}

/// Returns the nodes that answer, although their machine was last seen in a stop or a start.
pub(super) fn busy(context: Context<'_>) -> impl Iterator<Item = &PodName> {
    let answering = context.answering().map(|it| it.0);
    answering.filter(move |it| {
        context.hosting().inspection(it).is_some_and(|it| it.service == Some(Service::Busy))
    })
}
