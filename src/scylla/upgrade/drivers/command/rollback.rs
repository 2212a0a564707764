//! Turns a roll into the one that undoes it. That is a plain roll, in which each node has its own
//! values.

use crate::{
    scylla::{
        cluster::{downgrade::Downgrade, members::Member, view::View},
        facts::{gossip_key::GossipKey, node::Facts},
        upgrade::{
            checks::{effect, inspections},
            context::Context,
            drivers::jobs,
            reason::{
                command::{CommandReason, NoRollback},
                wait::Wait,
            },
            roll,
        },
    },
    stored::{
        journal::{Job, TurnStage},
        request::{Changes, Goal, Origin, Risk},
    },
};
use uuid::Uuid;

/// Returns the job of the rollback, or `None` if there is nothing to undo.
pub(crate) fn job(context: Context<'_>) -> Option<Job> {
    let mut job = subject(context)?;
    if job.undoes.is_none() {
        job = reversed(context, job);
    }

    let given = &context.request.changes;
    if given.install.is_some() && job.restored_release().is_some() {
        job.changes.install.clone_from(&given.install);
    }
    if given.prepare.is_some() {
        job.changes.prepare.clone_from(&given.prepare);
    }
    job.changes.scripts.extend(given.scripts.clone());

    spare_later_edits(context, &mut job);
    Some(job)
}

/// Returns the roll to undo, or its unfinished rollback.
fn subject(context: Context<'_>) -> Option<Job> {
    let Context { run, request, .. } = context;

    let stored = run.job.clone().filter(|job| {
        Some(job.origin()) == request.undoes && (run.is_open || job.undoes.is_none())
    });
    let is_open_install = run.is_open && stored.as_ref().is_some_and(Job::changes_release);

    // The nodes themselves show an unfinished upgrade, so that needs no journal.
    if request.undoes == Some(Origin::Upgrade)
        && !is_open_install
        && let Some(newest) = context.releases().max()
        && context.releases().any(|release| release != newest)
    {
        let goal = Goal::Release(newest.to_string().parse().ok()?);
        return Some(Job::new(goal, Changes::default(), context.now()));
    }

    stored
}

fn reversed(context: Context<'_>, mut job: Job) -> Job {
    // A journal of a former release has no record of the former state.
    if context.run.job.as_ref() == Some(&job) {
        for turn in context.run.turns().filter(|turn| turn.was_stopped()) {
            job.former.entry(turn.host).or_default().is_pending =
                turn.stage == TurnStage::Restarting;
        }
    }
    if job.former_release.is_none() && context.facts().any(|facts| job.goal.miss(facts).is_some()) {
        job.former_release = jobs::oldest_release(context);
    }

    let install = job.changes.reinstall().map(Into::into);
    let changes = Changes { install, prepare: None, ..job.changes };

    Job {
        former: job.former,
        corrected: job.corrected,
        early: job.early,
        canary: job.canary,
        former_release: job.former_release,
        former_features: job.former_features,
        former_releases: job.former_releases,
        undoes: Some(job.goal),
        ..Job::new(Goal::Restart, changes, jobs::new_start(context, Goal::Restart))
    }
}

/// A key that has neither our value nor its former one belongs to somebody else.
pub(crate) fn spare_later_edits(context: Context<'_>, job: &mut Job) {
    if job.undoes.is_none() {
        return;
    }

    for (host, former) in &mut job.former {
        // An unread or invalid file shows no edit. Each preparation reads it again.
        let (Some(file), Some(settings)) = (context.file(*host), &mut former.settings) else {
            continue;
        };
        if file.invalid_line.is_some() {
            continue;
        }

        let is_ours = |key: &String| {
            let written = job.corrected.iter().chain([&job.changes.settings]);
            written
                .filter_map(|settings| settings.get(key))
                .any(|value| file.has(key, value.as_deref()))
        };
        let foreign =
            settings.extract_if(.., |key, value| !file.has(key, value.as_deref()) && !is_ours(key));
        former.foreign.extend(foreign.map(|(key, _)| key));
    }
}

/// Whether this node is as it was before the undone roll, without a restart.
pub(crate) fn is_settled(context: Context<'_>, view: &View<'_>, job: &Job, host: Uuid) -> bool {
    let former = job.former.get(&host);
    let needs_turn =
        former.is_some_and(|former| former.is_pending || job.changes.prepare.is_some());
    if needs_turn || effect::is_drained(view, job, host) {
        return false;
    }

    if let Some(wanted) = job.restored_release_of(host) {
        let has_packages = effect::has_former_packages(context, job, host);
        if let Some(running) = roll::release(view, host) {
            return running.to_string() == wanted
                && (former.is_none() || has_packages != Some(false));
        }

        // Only its packages, or a journal that names other hosts, show that an unresponsive node
        // was not upgraded.
        return former.is_none() && has_packages.unwrap_or(!job.former.is_empty());
    }

    let Some(former) = former else {
        return true;
    };
    if job.settings(host).is_empty() && former.foreign.is_empty() {
        return true;
    }

    let is_same_process = former.process.is_some() && former.process == roll::process(view, host);
    is_same_process && context.file(host).is_some_and(|file| file.has_all(job.settings(host)))
}

/// Fails if there is no rollback.
pub(crate) fn check(context: Context<'_>, view: &View<'_>) -> Result<(), Wait> {
    let unresponsive = view.those(|member| member.failure.is_some());
    let machines = context.nodes(unresponsive.iter().map(|member| member.host_id));
    inspections::require(context, machines).map_err(|wait| wait.needing(context.all_nodes()))?;

    let refusal = match job(context) {
        None => without_job(context),
        Some(job) if is_in_time(context, view, &job) => {
            let is_unknown = !job.changes.settings.is_empty()
                && job.former.values().any(|former| former.settings.is_none());
            is_unknown.then_some(NoRollback::UnknownValues)
        }
        Some(job) => {
            match unresponsive.iter().find(|member| !job.former.contains_key(&member.host_id)) {
                Some(member) => Some(NoRollback::UnreadableNode(member.node.clone())),
                None => after_last_node(context, view, &job),
            }
        }
    };

    match refusal {
        Some(refusal) => Err(Wait::refused(CommandReason::NoRollback(refusal))),
        None => Ok(()),
    }
}

/// Judges a rollback once every node has started with the change. Only a patch level can go back.
fn after_last_node(context: Context<'_>, view: &View<'_>, job: &Job) -> Option<NoRollback> {
    let target = job.restored_release().and_then(|release| release.parse().ok());
    let (Some(target), Some(oldest)) = (target, context.releases().min()) else {
        return Some(NoRollback::TooLate);
    };

    match Downgrade::of(target, oldest, job.former_features, view) {
        None | Some(Downgrade::OtherSeries) => Some(NoRollback::TooLate),
        Some(open) if open.is_open_to_consent() && context.accepts(Risk::EarlierPatch) => None,
        Some(downgrade) => Some(NoRollback::Downgrade { target, oldest, downgrade }),
    }
}

/// Returns `None` if the rollback is complete, or if an approved run has changed nothing.
fn without_job(context: Context<'_>) -> Option<NoRollback> {
    let Context { run, request, .. } = context;
    let has_moved = run.migration.moving_at.is_some() || run.migration.comparison.is_some();

    match &run.job {
        Some(job) if Some(job.origin()) == request.undoes => None,
        Some(job) => Some(NoRollback::OtherCommand(job.origin())),
        None if run.is_open && !has_moved => None,
        None => Some(NoRollback::NoRun { journal: request.journal.clone() }),
    }
}

/// The cluster enables a feature once every node has started with it. One node without it proves
/// that it has not.
fn is_in_time(context: Context<'_>, view: &View<'_>, job: &Job) -> bool {
    let may_stop = |host| {
        job.former
            .get(&host)
            .is_some_and(|former| former.is_pending && former.process == roll::process(view, host))
    };
    let mut staying = view.facts().filter(|facts| !may_stop(facts.host_id));

    if job.changes_release() {
        let runs_former = |facts: &Facts| {
            let running = roll::release(view, facts.host_id).map(|release| release.to_string());
            running.as_deref() == job.restored_release_of(facts.host_id)
        };
        let would_start_former = |member: &Member| {
            let inspection = context.inspection(member.host_id);
            member.failure.is_some()
                && effect::has_former_packages(context, job, member.host_id) == Some(true)
                && inspection.is_some_and(|inspection| inspection.process_token.is_some())
        };

        return staying.any(runs_former) || view.members.iter().any(would_start_former);
    }

    let key = context.gossip_key();
    let lifts_gossip = match key {
        GossipKey::Schema => job.changes.settings.contains_key(key.name()),
        GossipKey::Topology => job.changes.settings.get(key.name()) == Some(&None),
    };

    !lifts_gossip || staying.any(|facts| facts.forces_gossip || facts.disables_raft)
}
