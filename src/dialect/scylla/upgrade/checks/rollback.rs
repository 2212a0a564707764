//! Turns a roll into the one that undoes it. That is a plain roll, in which each node has its own values.

use crate::{
    dialect::scylla::{
        cluster::{gossip_key::GossipKey, release::Release, states::Mode, view::View},
        roll,
        roll::Batch,
        upgrade::step::Context,
    },
    model::{
        journal::{Job, Turn, TurnStage},
        request::{Changes, Goal, Origin},
    },
};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

fn releases(context: Context<'_>) -> BTreeSet<Release> {
    context.facts().filter_map(|it| it.version.parse().ok()).collect()
}

pub(crate) fn oldest_release(context: Context<'_>) -> Option<String> {
    releases(context).first().map(ToString::to_string)
}

pub(crate) fn later_patches(context: Context<'_>, goal: Goal) -> BTreeMap<Uuid, String> {
    let oldest = releases(context).pop_first();
    let open = context.facts().filter(|it| goal.miss(it).is_some());
    let each = open.filter_map(|it| Some((it.host_id, it.version.parse::<Release>().ok()?)));
    each.filter(|(_, it)| {
        oldest.is_some_and(|oldest| *it != oldest && it.series() == oldest.series())
    })
    .map(|(host, it)| (host, it.to_string()))
    .collect()
}

fn turns(context: Context<'_>) -> impl Iterator<Item = &Turn> {
    context.input.journal.roll.iter().flat_map(|it| &it.turns)
}

/// Returns the roll to undo. The nodes themselves show an unfinished upgrade, so that needs no journal.
fn subject(context: Context<'_>) -> Option<Job> {
    let (run, all) = (context.memory()?, releases(context));
    let stored = run.job.clone().filter(|it| {
        Some(it.origin()) == run.request.undoes && (run.is_open || it.undoes.is_none())
    });
    let newest =
        all.last().filter(|_| all.len() > 1 && run.request.undoes == Some(Origin::Upgrade));
    let installs =
        |it: &Job| run.is_open && matches!(it.undoes.unwrap_or(it.goal), Goal::Release(_));
    match newest.filter(|_| !stored.as_ref().is_some_and(installs)) {
        Some(it) => Some(Job::new(
            Goal::Release(it.to_string().parse().ok()?),
            Changes::default(),
            context.input.now,
        )),
        None => stored,
    }
}

/// Returns the job of the rollback, or `None` if there is nothing to undo.
pub(crate) fn job(context: Context<'_>) -> Option<Job> {
    let (mut job, given) = (subject(context)?, &context.orders.changes);
    if job.undoes.is_none() {
        // A journal of a former release has no record of the former state.
        let is_stored = context.memory()?.job.as_ref() == Some(&job);
        for turn in turns(context).filter(|it| is_stored && it.was_stopped()) {
            job.former.entry(turn.host).or_default().is_pending =
                turn.stage == TurnStage::Restarting;
        }
        let oldest = || {
            oldest_release(context)
                .filter(|_| context.view.is_some_and(|it| !job.goal.missed_by(it).is_empty()))
        };
        let former_release = job.former_release.clone().or_else(oldest);
        let install = job.changes.reinstall().map(Into::into);
        let changes = Changes { install, prepare: None, ..job.changes };
        job = Job {
            former: job.former,
            corrected: job.corrected,
            early: job.early,
            watch: job.watch,
            former_release,
            former_releases: job.former_releases,
            undoes: Some(job.goal),
            ..Job::new(Goal::Restart, changes, context.new_start(Goal::Restart))
        };
    }
    job.changes.install =
        given.install.clone().filter(|_| job.restored_release().is_some()).or(job.changes.install);
    job.changes.prepare = given.prepare.clone().or(job.changes.prepare);
    job.changes.scripts.extend(given.scripts.clone());
    spare_later_edits(context, &mut job);
    Some(job)
}

/// A key that has neither our value nor its former one belongs to somebody else.
pub(crate) fn spare_later_edits(context: Context<'_>, job: &mut Job) {
    for (host, former) in job.former.iter_mut().filter(|_| job.undoes.is_some()) {
        let file = context
            .inspection(*host)
            .and_then(|it| it.file())
            .filter(|it| it.invalid_line.is_none());
        let Some((file, settings)) = file.zip(former.settings.as_mut()) else { continue };
        let is_ours = |key: &String| {
            let all = job.corrected.iter().chain([&job.changes.settings]);
            all.filter_map(|it| it.get(key)).any(|it| file.has(key, it.as_deref()))
        };
        let foreign =
            settings.extract_if(.., |key, value| !file.has(key, value.as_deref()) && !is_ours(key));
        former.foreign.extend(foreign.map(|it| it.0));
    }
}

/// Whether the packages of this host are known to be those of the former release.
pub(crate) fn has_former_packages(context: Context<'_>, job: &Job, host: Uuid) -> Option<bool> {
    let installed: Release = context.inspection(host)?.release.as_ref()?.parse().ok()?;
    Some(installed.to_string() == job.restored_release_of(host)?)
}

/// Whether the node is drained, and this roll has begun its preparation.
pub(crate) fn is_drained(view: &View<'_>, job: &Job, host: Uuid) -> bool {
    job.former.contains_key(&host)
        && view.member(host).is_some_and(|it| it.mode == Some(Mode::Drained))
}

/// Whether this node is as it was before the roll, without a restart.
pub(crate) fn is_settled(context: Context<'_>, view: &View<'_>, job: &Job, host: Uuid) -> bool {
    let (former, process) = (job.former.get(&host), roll::process(view, host));
    if job.undoes.is_none()
        || is_drained(view, job, host)
        || former.is_some_and(|it| it.is_pending || job.changes.prepare.is_some())
    {
        return false;
    }
    if let Some(wanted) = job.restored_release_of(host) {
        let has_packages = has_former_packages(context, job, host);
        return match (roll::release(view, host), former) {
            (Some(runs), _) => {
                runs.to_string() == wanted && (former.is_none() || has_packages != Some(false))
            }
            // Only its packages, or a journal that names other hosts, show that a silent node was not upgraded.
            (None, None) => has_packages.unwrap_or(!job.former.is_empty()),
            (None, Some(_)) => false,
        };
    }
    let file = context.inspection(host).and_then(|it| it.file());
    former.is_none_or(|it| {
        (job.settings(host).is_empty() && it.foreign.is_empty())
            || (process.is_some()
                && process == it.process
                && file.is_some_and(|it| it.has_all(job.settings(host))))
    })
}

pub(crate) fn hosts(context: Context<'_>, view: &View<'_>, job: &Job) -> Batch {
    view.members
        .iter()
        .map(|it| it.host_id)
        .filter(|it| job.undoes.is_some() && !is_settled(context, view, job, *it))
        .collect()
}

/// Whether this host has failed in the roll that is undone.
pub(crate) fn has_failed(context: Context<'_>, host: Uuid) -> bool {
    turns(context).any(|it| {
        it.host == host && (it.is_suspect || (it.was_stopped() && it.stage != TurnStage::Done))
    })
}

/// Says why there is no rollback.
pub(crate) fn refusal(context: Context<'_>, view: &View<'_>) -> Option<String> {
    let run = context.memory().filter(|_| context.is_rollback())?;
    let Some(job) = job(context) else {
        return match run.job.as_ref().map(Job::origin) {
            last if last == run.request.undoes => None,
            // It was approved, and has changed nothing.
            None if run.is_open
                && run.moving_at.is_none()
                && context.input.journal.comparison.is_none() =>
            {
                None
            }
            Some(Origin::Roll) => Some(
                "No upgrade is unfinished. The journal has a roll, which `roll --rollback` undoes."
                    .into(),
            ),
            Some(Origin::Upgrade) => {
                Some("The journal has an upgrade, which `upgrade --rollback` undoes.".into())
            }
            None => Some(format!(
                "{} has no run to undo. If that run had no --ssh, give its file with --journal. If all nodes \
                 run a new release, it is too late.",
                run.request.journal
            )),
        };
    };
    // The cluster enables a feature once every node has started with it. One node without it proves that it has not.
    let mut staying = view.facts().filter(|it| {
        job.former.get(&it.host_id).is_none_or(|former| {
            !former.is_pending || former.process != roll::process(view, it.host_id)
        })
    });
    let silent = view.those(|it| it.failure.is_some());
    let is_open = if let Some(Goal::Release(_)) = job.undoes {
        staying.any(|it| {
            roll::release(view, it.host_id).map(|it| it.to_string()).as_deref()
                == job.restored_release_of(it.host_id)
        }) || silent.iter().any(|it| {
            has_former_packages(context, &job, it.host_id) == Some(true)
                && context.inspection(it.host_id).is_some_and(|it| it.claim.is_some())
        })
    } else {
        let key = context.gossip_key();
        let lifts = match key {
            GossipKey::Schema => job.changes.settings.contains_key(key.name()),
            GossipKey::Topology => job.changes.settings.get(key.name()) == Some(&None),
        };
        !lifts || staying.any(|it| it.forces_gossip || it.disables_raft)
    };
    if is_open {
        let is_unknown =
            !job.changes.settings.is_empty() && job.former.values().any(|it| it.settings.is_none());
        is_unknown.then(|| {
            "The journal lacks the former values, because a former release has written it, or \
             --show-config was missing. Give them to `roll --set`. The copies \
             scylla.yaml.before-group0-* on the machines have them."
                .into()
        })
    } else if let Some(it) = silent.iter().find(|it| !job.former.contains_key(&it.host_id)) {
        Some(format!(
            "Only {} may still lack the change, and it cannot be read. Bring it back, and run \
             this command again.",
            it.node
        ))
    } else {
        Some(
            "It is too late for a rollback: every node has started with the change, or is about \
             to. The cluster then enables features without which no node starts. Repair a failed \
             node, and finish the upgrade. Only a backup leads back."
                .into(),
        )
    }
}
