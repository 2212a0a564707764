//! `upgrade --only-topology` moves the topology to Raft. It restarts no node and writes no file on a server, so it
//! needs no sudo.

use crate::{
    cli::{
        connection::source::ClusterReading,
        driver::{console::Console, drive, end::FORBIDDEN, topology::TopologyUpgrade},
        options::roll::Options,
        servers::{connections, demand_hosts, poll, read},
    },
    error::Error,
    scylla::facts::node::Migration,
    servers::{
        host::hooks::Hooks,
        journal::{
            RunJournal, copies::Copies, file::JournalFile, recovery::RecoveryJournal,
            storage::Opening, store::JournalStore,
        },
        platform::LiveServers,
        progress::{End, Events},
        readers::Reader,
    },
    text::listed,
};
use std::collections::BTreeSet;

pub(super) async fn start(options: &Options, events: Events) -> Result<End, Error> {
    demand_hosts(&options.cluster)?;

    let (file, stored) = JournalFile::open(&options.journal)?;
    let hooks = Hooks { unit: options.hooks.unit.clone(), only_reads: true, ..Hooks::default() };
    let (source, cluster) =
        read((&options.cluster, &hooks), stored.as_ref(), None, BTreeSet::new()).await?;
    let console = Console::new(events.clone(), options.yes, cluster.title());

    let begun = stored.filter(is_under_way);
    if begun.is_none()
        && let Some(why) = missing_rest(&cluster, source.ssh.is_some())
    {
        events.say(why);
        return Ok(FORBIDDEN);
    }

    // The nodes show all progress of this upgrade, so it has no record.
    let opening = Opening {
        command: "upgrade",
        file: Some(file),
        is_dry_run: false,
        copies: Copies::default(),
        events: events.clone(),
    };
    let (store, _) = JournalStore::open(opening).await?;

    let stored = begun.unwrap_or_default();
    let journal =
        RunJournal::of_recovery(store, stored).with_time_limit(source.settings.access.limit);

    let connections = connections(&source, hooks, events);
    let reader = poll(&source, cluster, &connections, &journal);
    let mut platform = LiveServers::new(connections, journal, Reader::Polled(reader));
    drive(&mut platform, TopologyUpgrade::default(), console, source.warnings).await
}

fn is_under_way(stored: &RecoveryJournal) -> bool {
    let Some(state) = &stored.state else { return false };
    state.point_of_no_return_at.is_some() && state.completed_at.is_none()
}

/// Returns why the upgrade cannot be requested from here. Only a node's own REST API shows its repairs.
fn missing_rest(cluster: &ClusterReading, has_ssh: bool) -> Option<String> {
    let mut without_rest = Vec::new();
    for node in &cluster.cluster_facts.nodes {
        let Ok(facts) = &node.answer else { continue };

        // The upgrade has begun, and needs no further request.
        if facts.topology != Migration::NotYet {
            return None;
        }
        if node.api.mode.is_none() {
            without_rest.push(&node.name);
        }
    }
    if without_rest.is_empty() {
        return None;
    }

    let fix = if has_ssh {
        "Make --ssh work for these servers, and check --api-port"
    } else {
        "ScyllaDB offers it only on 127.0.0.1 by default. Add --ssh"
    };
    Some(format!(
        "Nothing was changed. The upgrade to Raft topology needs the REST API of {}, which cannot \
         be reached. {fix}.",
        listed(&without_rest)
    ))
}
