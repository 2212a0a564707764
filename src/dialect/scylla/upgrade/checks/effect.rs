//! Compares the journal's roll with the cluster. A node counts as done only while it shows the change.

use super::{clients, clients::Clients, crashes, rollback, trial};
use crate::{
    dialect::scylla::{
        cluster::{gossip_key::GossipKey, liveness::Liveness, release::Release, view::View},
        roll,
        roll::{Effect, Fault},
        upgrade::step::Context,
    },
    model::{
        journal::{Job, Journal, Roll, Turn, TurnStage},
        observe::{Inspection, PodName, Service},
        request::{Changes, Goal, Target},
    },
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeSet;
use uuid::Uuid;

/// The time between two inspections of a machine for which a run waits. Each leaves a line in its log.
pub(crate) const INSPECT_EVERY: SignedDuration = SignedDuration::from_secs(5);

/// No node shows why it was restarted, or what `--prepare` has done. Such a roll begins anew after this
/// time without a stop.
const BELIEVED_FOR: SignedDuration = SignedDuration::from_hours(7 * 24);

/// Returns the job for this goal. It keeps the tag and the records of an unfinished one.
pub(crate) fn wanted(context: Context<'_>, goal: Goal) -> Job {
    if let Some(job) = context.memory().and_then(|it| it.job.as_ref())
        && context.rolls_out()
    {
        return job.clone();
    } else if context.is_rollback() {
        return rollback::job(context)
            .unwrap_or_else(|| Job::new(goal, Changes::default(), context.new_start(goal)));
    }

    let changes = match GossipKey::of_goal(goal) {
        Some(key) => Changes { settings: key.settings(), ..Changes::default() },
        None => context.orders.changes.clone(),
    };
    let chosen = context.orders.chosen.clone();
    let stored = context.memory().and_then(|it| it.job.as_ref()).filter(|it| it.undoes.is_none());
    let is_same = |it: &&Job| {
        it.goal == goal
            && (goal != Goal::Restart
                || ((&it.changes, &it.chosen) == (&changes, &chosen) && !has_expired(context, it)))
    };
    if let Some(same) = stored.filter(is_same) {
        return Job { changes, ..same.clone() };
    }
    let mut job = Job {
        chosen,
        former_release: rollback::oldest_release(context),
        former_releases: rollback::later_patches(context, goal),
        ..Job::new(goal, changes, context.new_start(goal))
    };
    // A roll that corrects a value is compared with the time before the wrong one, and its rollback leads there.
    let is_corrected =
        |it: &&Job| it.undoes.unwrap_or(it.goal) == goal && it.changes.overlaps(&job.changes);
    if let Some(wrong) = context.memory().and_then(|it| it.job.as_ref()).filter(is_corrected) {
        (job.former, job.early, job.watch) =
            (wrong.former.clone(), wrong.early.clone(), wrong.watch.inherited());
        job.corrected = wrong.corrected.iter().chain([&wrong.changes.settings]).cloned().collect();
    }
    job
}

/// Whether this run asks for the roll of the journal.
pub(crate) fn continues(context: Context<'_>, job: &Job) -> bool {
    let orders = context.orders;
    match job.goal {
        _ if context.by_spec() => true,
        Goal::Restart => !orders.is_upgrade && wanted(context, job.goal).began_at == job.began_at,
        Goal::WithoutForcedGossip | Goal::WithRaftSchema => orders.is_upgrade,
        Goal::Release(target) => orders.target == Some(target),
    }
}

/// Whether this run answers for the nodes of that roll. The move has its own checks.
pub(crate) fn is_current(context: Context<'_>, job: &Job) -> bool {
    continues(context, job)
        && !(job.goal == Goal::WithoutForcedGossip && context.has_begun())
        && !(job.goal == Goal::WithRaftSchema && context.has_schema_begun())
}

fn has_expired(context: Context<'_>, job: &Job) -> bool {
    let journal = context.input.journal;
    let stops = journal.roll.iter().flat_map(|it| &it.turns).filter_map(|it| it.requested_at);
    let last = stops.max().unwrap_or(job.began_at);
    (job.changes.settings.is_empty() || job.changes.prepare.is_some())
        && journal.started_at.is_some_and(|it| it.duration_since(last) > BELIEVED_FOR)
}

/// Returns the job of the journal's roll. A spec that only moves knows only one.
pub(crate) fn stored(context: Context<'_>) -> Option<Job> {
    let of_spec = || context.by_spec().then(|| wanted(context, context.gossip_key().goal()));
    context.memory().and_then(|it| it.job.clone()).or_else(of_spec)
}

/// Whether the node is known to have a configuration without the change.
pub(crate) fn is_reverted(context: Context<'_>, job: &Job, host: Uuid) -> bool {
    context.inspection(host).and_then(Inspection::file).is_some_and(|file| match job.goal {
        Goal::WithoutForcedGossip => file.forces_gossip(),
        _ => !file.has_all(job.settings(host)),
    })
}

pub(crate) fn of(context: Context<'_>, view: &View<'_>, job: &Job, turn: &Turn) -> Effect {
    let (inspection, settings) = (context.inspection(turn.host), job.settings(turn.host));
    let process = roll::process(view, turn.host);
    let values =
        inspection.and_then(|it| it.in_effect.as_ref()).filter(|it| Some(it.started) == process);
    let miss = view.facts().find(|it| it.host_id == turn.host).and_then(|it| job.goal.miss(it));
    let running = roll::release(view, turn.host).map(|it| it.to_string());
    let miss = miss.or_else(|| {
        running
            .zip(job.restored_release_of(turn.host))
            .filter(|(is, wanted)| is != wanted)
            .map(|(is, wanted)| format!("it runs release {is}, not {wanted}"))
    });
    let is_outdated = context.rolls_out()
        && turn.stage != TurnStage::Restarting
        && job.chosen.contains(&turn.host);
    let miss = miss.or(is_outdated.then(|| "its pod lacks the change".into()));
    let fresh = inspection.filter(|it| it.age.is_zero());
    Effect {
        miss: miss.or_else(|| values.filter(|_| job.goal == Goal::Restart)?.miss(settings)),
        is_reverted: is_reverted(context, job, turn.host),
        is_unread: !context.by_spec()
            && context.hosting().inspects_on_demand
            && !settings.is_empty()
            && values.is_none(),
        ended: fresh.and_then(|it| {
            if let Some(Service::Ended(why)) = &it.service { Some(why.clone()) } else { None }
        }),
        advance: inspection.and_then(|it| it.advance.clone()),
        is_hidden: hidden_by(context, view, turn.host).is_some(),
        is_settled: !context.by_spec() && rollback::is_settled(context, view, job, turn.host),
        ..Effect::default()
    }
}

/// Returns the fault of ssh that keeps this node from being judged. A machine that cannot be reached may have died,
/// so that counts only while its peers see the node up.
pub(crate) fn hidden_by<'a>(
    context: Context<'a>,
    view: &View<'_>,
    host: Uuid,
) -> Option<&'a String> {
    let (home, member) = (context.home(host)?, view.member(host).filter(|it| !it.is_witness)?);
    let fault = home.inspection.as_ref().and_then(|it| it.fault.as_ref());
    home.lockout.as_ref().or(fault.filter(|_| member.liveness == Liveness::Alive))
}

/// Returns the expected release and the running one, if nobody has asked for the latter.
pub(crate) fn unexpected_release(
    context: Context<'_>,
    view: &View<'_>,
    job: &Job,
    turn: &Turn,
) -> Option<(Release, Release)> {
    if matches!(job.goal, Goal::Release(_)) {
        return None;
    }
    let running = roll::release(view, turn.host)?;
    if context.by_spec() {
        let tag = context
            .home(turn.host)
            .and_then(|it| it.image.release.as_ref()?.parse::<Target>().ok());
        if tag.is_some_and(|tag| tag.release() == running) {
            return None;
        }
        // The peers still show the former release after a further commit, or the pod's deletion.
        let oldest = context.releases().min()?;
        if oldest < running {
            return Some((oldest, running));
        }
    }
    if job.undoes.is_some() || (context.rolls_out() && job.former_release.is_some()) {
        return None;
    }
    let before: Release = turn.release.as_ref()?.parse().ok()?;
    (before != running).then_some((before, running))
}

/// Adds whether the change works.
fn judged(clients @ Clients { context, view, job, .. }: Clients<'_>, turn: &Turn) -> Effect {
    let mut jump = None;
    if turn.stage == TurnStage::Restarting
        && let Some((was, is)) = unexpected_release(context, view, job, turn)
    {
        let mut why = format!("its restart has changed its release from {was} to {is}");
        if !context.by_spec() {
            why =
                format!("{why}. Go on with `upgrade --to {is}`, or back with `upgrade --rollback`");
        } else if context.input.spec.enabled_rollout().is_none() {
            why += ". Give the image a tag that does not move";
        }
        jump = Some(Fault { why, alarm: None });
    }
    let effect = of(context, view, job, turn);
    match crashes::fault(context, view, turn).or(jump).map_or_else(|| trial::of(clients, turn), Err)
    {
        Ok(trial) => Effect {
            trial: trial.or_else(|| {
                crashes::has_gone(view, turn).then(|| "its machine is not read yet".into())
            }),
            ..effect
        },
        Err(fault) => Effect { fault: Some(fault), ..effect },
    }
}

/// Decides on the present state of the roll.
pub(crate) fn followed<T>(before: Context<'_>, decide: impl FnOnce(Context<'_>) -> T) -> T {
    let (journal, lacks) = follow(before);
    decide(Context { input: &before.input.with(&journal), lacks: &lacks, ..before })
}

/// Returns the journal with the present state of its roll, and what each restarting node still lacks.
fn follow(context: Context<'_>) -> (Journal, Vec<String>) {
    let mut journal = context.input.journal.clone();
    let Some(view) = context.view else { return (journal, Vec::new()) };
    if let Some(run) = &mut journal.maintenance {
        run.has_tried_check |= context.hosting().homes.values().any(|it| it.check == Some(Ok(())));
        clients::note(context, view, run);
        run.job.iter_mut().for_each(|it| rollback::spare_later_edits(context, it));
    }
    let job =
        journal.maintenance.as_ref().and_then(|it| it.job.clone()).or_else(|| stored(context));
    // A rollback takes the roll that it undoes as the last run has left it.
    let job = job
        .filter(|it| !context.is_rollback() || continues(context, it))
        .and_then(|it| Some((context.terms(it.goal)?, it)));
    let Some((record, (terms, job))) = journal.roll.as_mut().zip(job) else {
        return (journal, Vec::new());
    };
    let (before, is_current) = (record.clone(), is_current(context, &job));
    record.turns.iter_mut().for_each(|it| crashes::note_process(context, view, it));
    let clients = Clients { context, view, job: &job, record: &before };
    let lacks = roll::follow(record, view, &terms, |turn| {
        if is_current { judged(clients, turn) } else { of(context, view, &job, turn) }
    });
    let is_continued = continues(context, &job);
    for turn in &mut record.turns {
        let is_read = context.inspection(turn.host).is_some();
        match (turn.stage, &mut journal.maintenance) {
            (TurnStage::Failed, _) if context.by_spec() => {
                if unexpected_release(context, view, &job, turn).is_none() {
                    crashes::retry_pod(context, view, turn, &of(context, view, &job, turn));
                }
            }
            (TurnStage::Failed, Some(run))
                if is_continued && is_read && run.approved.is_none() && !turn.is_retried =>
            {
                crashes::retry(clients, turn, &of(context, view, &job, turn));
            }
            (TurnStage::Done, Some(_))
                if before.in_stage(TurnStage::Restarting).any(|it| it.host == turn.host) =>
            {
                turn.remark = roll::missed_writes(turn, roll::process(view, turn.host))
                    .or(job.watch.figures(turn.host));
            }
            _ => {}
        }
    }
    (journal, lacks)
}

/// Returns the machines that are read right before these hosts stop. Two finished ones show another writer
/// early. All are read before a stop that cannot be undone.
pub(crate) fn watched(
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
pub(crate) fn busy(context: Context<'_>) -> impl Iterator<Item = &PodName> {
    let answering = context.answering().map(|it| it.0);
    answering.filter(move |it| {
        context.hosting().inspection(it).is_some_and(|it| it.service == Some(Service::Busy))
    })
}
