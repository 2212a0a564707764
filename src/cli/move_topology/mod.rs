//! `move-topology` moves the topology of a ScyllaDB cluster on machines to Raft.

pub(super) mod args;

use super::{
    connection::source::Cluster,
    driver::{
        console::Console,
        drive,
        end::{FORBIDDEN, with_result},
        topology::Move,
    },
    machines::{demand_hosts, machines, read},
};
use crate::{
    dialect::scylla::cluster::facts::Migration,
    model::{
        crd::Group0Upgrade,
        error::Error,
        progress::{End, Events},
        text::listed,
    },
    platform::machines::{
        file::JournalFile,
        host::hooks::Hooks,
        record::{copies::Copies, keeper::Keeper, store::Opening},
        standin::new_object,
    },
};
use args::MoveArguments;
use std::collections::BTreeSet;

/// Moves the topology of a cluster to Raft. Returns the exit code.
pub async fn move_topology(arguments: &MoveArguments) -> Result<u8, Error> {
    with_result(arguments.cluster.output, |events| start_move(arguments, events)).await
}

async fn start_move(arguments: &MoveArguments, events: Events) -> Result<End, Error> {
    demand_hosts(&arguments.cluster)?;
    let (file, stored) = JournalFile::open(&arguments.journal)?;
    let hooks = Hooks { unit: arguments.unit.clone(), only_reads: true, ..Hooks::default() };
    let (source, cluster) =
        read((&arguments.cluster, &hooks), stored.as_ref(), None, BTreeSet::new()).await?;
    let is_open = |it: &Group0Upgrade| {
        it.status
            .as_ref()
            .is_some_and(|it| it.point_of_no_return_at.is_some() && it.completed_at.is_none())
    };
    let (stored, console) =
        (stored.filter(is_open), Console::new(events, arguments.yes, cluster.title()));
    if let Some(why) = against_move(&cluster, source.ssh.is_some()).filter(|_| stored.is_none()) {
        console.events.say(why);
        return Ok(FORBIDDEN);
    }
    // The nodes show all of a move, so it has no record.
    let opening = Opening {
        command: "move-topology",
        file: Some(file),
        is_dry_run: false,
        copies: Copies::default(),
        events: console.events.clone(),
    };
    let (keeper, _) = Keeper::open(opening).await?;
    let mut site = machines(
        (keeper, stored.unwrap_or_else(new_object)),
        &source,
        cluster,
        hooks,
        console.events.clone(),
    );
    drive(&mut site, Move::default(), console, source.warnings).await
}

/// Returns why the move cannot be requested from here. Only a node's own REST API shows its repairs.
fn against_move(cluster: &Cluster, has_ssh: bool) -> Option<String> {
    let answering = || cluster.survey.nodes.iter().filter(|node| node.answer.is_ok());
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
