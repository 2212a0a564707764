//! Says whether a node has the change of its roll. It counts as done only while it shows that.

use crate::{
    scylla::{
        cluster::{liveness::Liveness, view::View},
        coverage::Check,
        facts::states::Mode,
        instance::{InEffect, Inspection, Service},
        inventory::Server,
        release::Release,
        upgrade::{
            context::{ActiveRoll, Context},
            reason::ReleaseChange,
            roll::{self, Effect},
        },
    },
    stored::{
        journal::{Job, Turn},
        request::Goal,
    },
};
use uuid::Uuid;

pub(crate) fn of(active: ActiveRoll<'_>, turn: &Turn) -> Effect {
    let ActiveRoll { context, job, .. } = active;
    let host = turn.host;

    let needs_values = context.covers(Check::SettingsInEffect)
        && context.inventory().inspects_on_demand()
        && !job.settings(host).is_empty();
    let ended = match context.fresh_inspection(host) {
        Some(Inspection { service: Some(Service::Ended(error)), .. }) => Some(error.clone()),
        _ => None,
    };

    let mut effect = Effect {
        miss: miss(active, host),
        is_reverted: is_reverted(context, job, host),
        is_unread: needs_values && running_values(active, host).is_none(),
        ended,
        advance: context.inspection(host).and_then(|inspection| inspection.advance.clone()),
        is_hidden: hidden_by(active, host).is_some(),
        ..Effect::default()
    };
    context.approval.amend(active, turn, &mut effect);

    effect
}

/// Says how the running process is known to miss the change.
fn miss(active: ActiveRoll<'_>, host: Uuid) -> Option<String> {
    let ActiveRoll { view, job, .. } = active;
    if job.goal != Goal::Restart {
        return job.goal.miss(view.facts().find(|facts| facts.host_id == host)?);
    }

    if let Some(running) = roll::release(view, host)
        && let Some(wanted) = job.restored_release_of(host)
        && running.to_string() != wanted
    {
        return Some(format!("it runs release {running}, not {wanted}"));
    }

    running_values(active, host)?.miss(job.settings(host))
}

/// Returns the rows of `system.config`, unless an earlier process has given them.
fn running_values(active: ActiveRoll<'_>, host: Uuid) -> Option<&InEffect> {
    let values = active.context.inspection(host)?.in_effect.as_ref()?;
    (Some(values.started) == active.process(host)).then_some(values)
}

/// Whether the node is known to have a configuration without the change. An unread file proves no
/// revert; each stop demands a reading first.
pub(crate) fn is_reverted(context: Context<'_>, job: &Job, host: Uuid) -> bool {
    let Some(file) = context.file(host) else {
        return false;
    };

    match job.goal {
        Goal::WithoutForcedGossip => file.forces_gossip(),
        _ => !file.has_all(job.settings(host)),
    }
}

/// Returns the fault of ssh that keeps this node from being judged.
pub(crate) fn hidden_by(active: ActiveRoll<'_>, host: Uuid) -> Option<&String> {
    let member = active.view.member(host)?;
    if member.is_witness {
        return None;
    }
    if let Some(Server { lockout: Some(why), .. }) = active.context.server(host) {
        return Some(why);
    }

    // A server that cannot be reached may have died, unless its peers see the node up.
    if member.liveness == Liveness::Alive {
        active.context.inspection(host)?.fault.as_ref()
    } else {
        None
    }
}

/// Returns the change of release that a restart has brought, although its job has none.
pub(crate) fn changed_release(active: ActiveRoll<'_>, turn: &Turn) -> Option<ReleaseChange> {
    if active.job.installs() || active.job.undoes.is_some() {
        return None;
    }

    let expected = turn.release.as_ref()?.parse().ok()?;
    let running = roll::release(active.view, turn.host)?;
    (expected != running).then_some(ReleaseChange { expected, running })
}

/// Whether the packages of this host are those of the former release. `None` if that is unknown.
pub(crate) fn has_former_packages(context: Context<'_>, job: &Job, host: Uuid) -> Option<bool> {
    let installed: Release = context.inspection(host)?.release.as_ref()?.parse().ok()?;
    Some(installed.to_string() == job.restored_release_of(host)?)
}

/// Whether the server on this machine has ended with an error, or keeps crashing.
pub(crate) fn has_failed_server(context: Context<'_>, host: Uuid) -> bool {
    let Some(Inspection { start_failure: Some(failure), service, .. }) = context.inspection(host)
    else {
        return false;
    };

    failure.is_crash || matches!(service, Some(Service::Ended(_)))
}

/// Whether the node is drained, and this roll has begun its preparation.
pub(crate) fn is_drained(view: &View<'_>, job: &Job, host: Uuid) -> bool {
    job.former.contains_key(&host)
        && view.member(host).is_some_and(|member| member.mode == Some(Mode::Drained))
}
