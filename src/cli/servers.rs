//! Connects a command to a ScyllaDB cluster on servers.

use super::{
    connection::{
        args::CheckArguments,
        source::{ClusterReading, Purpose, Source},
    },
    terminal::{self, WIDTH},
};
use crate::{
    error::Error,
    scylla::{instance::Service, recovery::snapshot},
    servers::{
        host::{Connections, hooks::Hooks, inspections},
        journal::{RunJournal, recovery::RecoveryJournal, storage::LiveStorage},
        progress::Events,
        readers::polled::{Member, PolledReader},
    },
    stored::journal::{Journal, RecoveryState},
    text::{outline::Section, printable, shell_word},
};
use std::{collections::BTreeSet, path::Path, sync::Arc};
use uuid::Uuid;

pub(super) fn connections(source: &Source, hooks: Hooks, events: Events) -> Connections {
    Connections { access: Arc::new(source.settings.access.clone()), hooks, events }
}

/// Begins to poll the members of this cluster.
pub(super) fn poll(
    source: &Source,
    cluster: ClusterReading,
    connections: &Connections,
    journal: &RunJournal<LiveStorage>,
) -> PolledReader {
    let mut commands = source.commands(&cluster);
    commands.0.unit.clone_from(&connections.hooks.unit);

    let mut members = Vec::new();
    for node in cluster.cluster_facts.nodes {
        let (Some(host), Some(route)) = (node.host_id, cluster.found.routes.get(&node.name)) else {
            continue;
        };
        members.push(Member {
            name: node.name,
            route: route.clone(),
            host,
            stillness: cluster.stillness.get(&host).copied(),
            is_lost_and_silent: node.answer.is_err() && source.lost.contains(&host),
        });
    }

    PolledReader::new(connections.access.clone(), source.ssh.clone(), commands, members, journal)
}

pub(super) fn demand_hosts(arguments: &CheckArguments) -> Result<(), Error> {
    if arguments.hosts.is_empty() {
        return Err(Error::mistake(
            "give the address of a node with --hosts or --context; in Kubernetes, a Group0Upgrade \
             does this",
        ));
    }
    Ok(())
}

/// Finds the cluster, and makes sure that a stored journal is its own. `lost` are the declared hosts.
pub(super) async fn read(
    (arguments, hooks): (&CheckArguments, &Hooks),
    stored: Option<&RecoveryJournal>,
    save: Option<&Path>,
    lost: BTreeSet<Uuid>,
) -> Result<(Source, ClusterReading), Error> {
    let mut source = Source::of(arguments).await?.saving(arguments.save.as_deref().or(save))?;
    source.lost = lost;

    let cluster = source.read(Purpose::Recovery).await?.swap_remove(0);
    let nodes = &cluster.cluster_facts.nodes;
    let journal = stored.and_then(|stored| stored.state.as_ref());

    if cluster.name().is_none()
        && let Some(Err(why)) = nodes.first().map(|node| &node.answer)
    {
        let recovery = journal.and_then(Journal::active_recovery_state);
        let text = ended_server(&source, &cluster, hooks, recovery.as_ref()).await;
        return Err(Error::mistake(text.unwrap_or_else(|| {
            printable(&format!("no node can be read: {why}. If it is starting, try again"))
        })));
    }

    let stored_nodes = journal.iter().flat_map(|journal| journal.nodes.values());
    let stored_hosts: BTreeSet<_> = stored_nodes.filter_map(|node| Some(node.host?.0)).collect();
    let mut hosts = nodes.iter().filter_map(|node| node.host_id);
    if !stored_hosts.is_empty() && !hosts.any(|host| stored_hosts.contains(&host)) {
        return Err(Error::mistake(
            "the journal belongs to another cluster; give another file with --journal",
        ));
    }

    Ok((source, cluster))
}

/// Quotes the log of a server that has ended, and returns the next steps.
async fn ended_server(
    source: &Source,
    cluster: &ClusterReading,
    hooks: &Hooks,
    recovery: Option<&RecoveryState>,
) -> Option<String> {
    let seen = inspections::read(&source.settings.access, hooks, cluster.found.routes.iter()).await;
    let (node, error) = seen.iter().find_map(|(node, seen)| match &seen.service {
        Some(Service::Ended(error)) => Some((node, error.lines().next()?)),
        _ => None,
    })?;

    let mut text = printable(&format!(
        "no node can be read. On {node}, {}. Keep its data. Remove that cause, run `sudo systemctl \
         start {}` there, and run this command again",
        error.trim_end_matches('.'),
        shell_word(hooks.unit())
    ));

    let next_step = recovery
        .map_or_default(|state| snapshot::from_safety_snapshots(state, &source.commands(cluster)));
    if !next_step.is_empty() {
        text += ".\n";
        text += terminal::plan(&Section::lines(&next_step), "", WIDTH).trim_end();
    }
    Some(text)
}
