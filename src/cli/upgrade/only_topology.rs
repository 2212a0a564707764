//! `upgrade --only-topology` moves the topology to Raft. It restarts no node and writes no file on a machine, so it
//! needs no sudo.

use crate::{
    cli::{
        connection::source::Cluster,
        driver::{console::Console, drive, end::FORBIDDEN, topology::Move},
        roll::args::Options,
        servers::{demand_hosts, machines, read},
    },
    crd::Group0Upgrade,
    error::Error,
    scylla::facts::node::Migration,
    servers::{
        host::hooks::Hooks,
        journal::{copies::Copies, file::JournalFile, storage::Opening, store::JournalStore},
        progress::{End, Events},
        standin::new_object,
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
    let is_open = |it: &Group0Upgrade| {
        it.status
            .as_ref()
            .is_some_and(|it| it.point_of_no_return_at.is_some() && it.completed_at.is_none())
    };
    let (stored, console) =
        (stored.filter(is_open), Console::new(events, options.yes, cluster.title()));
    if let Some(why) = against_move(&cluster, source.ssh.is_some()).filter(|_| stored.is_none()) {
        console.events.say(why);
        return Ok(FORBIDDEN);
    }
    // The nodes show all of a move, so it has no record.
    let opening = Opening {
        command: "upgrade",
        file: Some(file),
        is_dry_run: false,
        copies: Copies::default(),
        events: console.events.clone(),
    };
    let (journal_store, _) = JournalStore::open(opening).await?;
    let mut platform = machines(
        (journal_store, stored.unwrap_or_else(new_object)),
        &source,
        cluster,
        hooks,
        console.events.clone(),
    );
    drive(&mut platform, Move::default(), console, source.warnings).await
}

/// Returns why the move cannot be requested from here. Only a node's own REST API shows its repairs.
fn against_move(cluster: &Cluster, has_ssh: bool) -> Option<String> {
    let answering = || cluster.cluster_facts.nodes.iter().filter(|node| node.answer.is_ok());
    let is_left = answering().flat_map(|it| &it.answer).all(|it| it.topology == Migration::NotYet);
    let without: Vec<_> =
        answering().filter(|it| it.api.mode.is_none()).map(|it| &it.name).collect();
    let remedy = if has_ssh {
        "Make --ssh work for these machines, and check --api-port"
    } else {
        "ScyllaDB offers it only on 127.0.0.1 by default. Add --ssh"
    };
    (is_left && !without.is_empty()).then(|| {
        format!(
            "Nothing was changed. The move needs the REST API of {}, which cannot be reached. \
             {remedy}.",
            listed(&without)
        )
    })
}
