//! Puts the work together that a node needs while it still serves.

use crate::{
    scylla::{
        release::warnings,
        upgrade::{
            checks::{inspections, packages, preflight},
            context::ActiveRoll,
            reason::wait::Wait,
            roll,
        },
    },
    stored::{
        journal::Preparation,
        request::{Risk, Settings},
    },
};
use uuid::Uuid;

const LOCAL_KEYSPACES: [&str; 2] = ["system", "system_schema"];
const REPLICATED_KEYSPACES: [&str; 4] = [
    "system_auth",
    "system_distributed",
    "system_distributed_everywhere",
    "system_replicated_keys",
];

pub(crate) fn of(active: ActiveRoll<'_>, host: Uuid) -> Result<Preparation, Wait> {
    let ActiveRoll { context, job, .. } = active;

    // The journal needs the path of the file, and its present values.
    inspections::require_files(context, context.nodes([host]))?;
    preflight::recheck(context, job, &[host].into())?;

    // Only a rollback spares later edits. The preflight refuses one that cannot read the file.
    let settings = job.settings(host);
    let replaced = match context.file(host) {
        Some(file) if job.undoes.is_some() => file.undoing(settings),
        _ => Settings::new(),
    };

    let snapshot = job.installs()
        && !job.snapshots.contains(&host)
        && active.serves(host)
        && !context.accepts(Risk::NoSnapshot);

    Ok(Preparation {
        settings: settings.clone(),
        replaced,
        release: packages::release_for(context, job, host),
        tag: job.tag(),
        keeps_packages: packages::are_kept(context, job, host),
        snapshot,
        replaced_tags: Vec::new(),
        keyspaces: snapshot_keyspaces(active),
        command: job.changes.prepare.clone(),
        hinted: hinted_peers(active, host),
    })
}

/// Returns no keyspace for a snapshot of all.
fn snapshot_keyspaces(active: ActiveRoll<'_>) -> Vec<String> {
    if !active.context.request.snapshots_only_system {
        return Vec::new();
    }

    // The server refuses a keyspace that does not exist, so an unread one is left out.
    let exists = |name: &&str| {
        active.view.placement.is_ok_and(|placement| placement.keyspaces.contains_key(*name))
    };
    let replicated = REPLICATED_KEYSPACES.into_iter().filter(exists);

    LOCAL_KEYSPACES.into_iter().chain(replicated).map(Into::into).collect()
}

/// Returns the peers of this host, if its next release may not read its hints for them.
fn hinted_peers(active: ActiveRoll<'_>, host: Uuid) -> Vec<std::net::IpAddr> {
    let ActiveRoll { context, view, job, options, .. } = active;
    if options.restarts_first.contains(&host) || context.accepts(Risk::LostHints) {
        return Vec::new();
    }

    let next = packages::release_for(context, job, host).and_then(|release| release.parse().ok());
    let change = roll::release(view, host).zip(next);
    if !change.is_some_and(|(from, to)| warnings::changes_hints(from, to)) {
        return Vec::new();
    }

    let peers =
        view.reference.members.iter().filter(|member| member.up && member.host_id != Some(host));
    peers.map(|member| member.peer).collect()
}
