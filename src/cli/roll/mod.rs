//! `roll` restarts the nodes of a ScyllaDB cluster on machines. It turns its options into a request
//! for the engine.

pub mod args;
mod reader;
pub(super) mod values;

use super::{
    connection::{
        chosen,
        source::{Cluster, Source},
        ssh::Warnings,
    },
    driver::{
        abandon::abandon, commands, console::Console, drive, end::with_result, inherited,
        roll::Rolling,
    },
    terminal::Output,
    words,
};
use crate::{
    client::{scylla::sessions::Sessions, tls::Tls},
    error::Error,
    scylla::{
        cluster::view::View,
        request::{ConnectionSettings, Request},
        settings::values::top,
    },
    servers::{
        host::hooks::Hooks,
        journal::{
            Recorded as _, file::JournalFile, roll::RollJournal, storage::Opening,
            store::JournalStore,
        },
        progress::{End, Events},
        readers::sampled::{Channels, Sampled},
    },
    text::{meant, printable},
};
use args::{Options, RollArguments};
use reader::MemberReader;
use std::collections::BTreeSet;
use uuid::Uuid;

/// Restarts nodes. Returns the exit code.
pub async fn run(arguments: &RollArguments) -> Result<u8, Error> {
    with_result(arguments.options.cluster.output, async |events| {
        Box::pin(start(&arguments.options, arguments.request()?, Some(arguments), events)).await
    })
    .await
}

/// Runs a request. `roll` is `None` for an upgrade.
pub(super) async fn start(
    options: &Options,
    mut request: Request,
    roll: Option<&RollArguments>,
    events: Events,
) -> Result<End, Error> {
    let (mut source, sessions) = (Source::of(&options.cluster).await?, Sessions::default());
    (source.sessions, source.reads_files) = (Some(sessions.clone()), false);
    let access = &source.settings.access;
    request.access.connection = ConnectionSettings {
        has_login: access.login.is_some(),
        has_tls: access.tls.is_some(),
        has_certificate: access.tls.as_ref().is_some_and(Tls::has_certificate),
        cql_port: access.cql_port,
        api_port: access.api_port,
        metrics_port: options.metrics_port,
    };
    let is_needed = !options.dry_run || (source.is_live() && options.journal.exists());
    let (file, stored) =
        is_needed.then(|| JournalFile::open(&options.journal)).transpose()?.unzip();
    let local: Option<RollJournal> = stored.flatten();
    let addresses = local.as_ref().map(|it| it.addresses(&request)).unwrap_or_default();
    let mut reader = MemberReader::new(source, addresses, options.hooks.unit.clone());
    let cluster = reader.first(&options.cluster.hosts).await?;
    if let Some((arguments, view)) = roll.zip(cluster.view()) {
        request.chosen = chosen(arguments, &reader.source, &view).await?;
        check_keys(arguments, &reader.source, &cluster, &view).await?;
    }
    let console = Console::new(events.clone(), options.yes, cluster.title());
    let command = if roll.is_some() { "roll" } else { "upgrade" };
    let opening =
        Opening { command, file, is_dry_run: options.dry_run, copies: cluster.copies(), events };
    let (mut journal_store, unread) = JournalStore::open(opening).await?;
    if let Some(why) = unread.filter(|_| local.as_ref().is_none_or(|it| it.open_runs().is_empty()))
    {
        return Err(Error::mistake(format!(
            "{why}; log in as a user with sudo, or give the --journal of that run. If all copies are damaged, delete them"
        )));
    }
    let mut stored = RollJournal::valid(local, &mut journal_store, &request)?;
    if options.abandon {
        let run = stored.open_runs().into_iter().next().zip(stored.abandoned(&request));
        return abandon(run, (journal_store, cluster.copies()), console).await;
    } else if request.undoes.is_some() && journal_store.has_later(RollJournal::KIND) {
        console.events.say("The machines know of another run than this journal has. To undo that one, give --journal an unused name.");
    }
    stored.complete(&mut request)?;
    if let Err(end) =
        inherited::confirm(&mut stored, &request, &mut journal_store.trusted, &console).await
    {
        return Ok(end);
    }
    request.options = commands::passed_on(words::given());
    if let Some(view) = cluster.view() {
        request.first = first(options, &request, &reader.source, &view)
            .await
            .map_err(|why| Error::mistake(printable(&why)))?;
    }

    let hooks = Hooks {
        keeps_output_clean: options.cluster.output == Output::Json,
        ..options.hooks.clone()
    };
    let channels = Channels {
        access: reader.source.settings.access.clone(),
        sessions,
        hooks,
        events: console.events.clone(),
    };
    let recorded_at = (!reader.source.is_live()).then_some(cluster.cluster_facts.at);
    let reading = reader.reading(cluster, recorded_at.is_none());
    let mut platform = Sampled::new(request, (journal_store, stored), (reader, reading), channels);
    platform.recorded_at = recorded_at;
    let procedure =
        Rolling::at(&mut platform, !options.details && options.cluster.output == Output::Text);
    drive(&mut platform, procedure, console, Warnings::default()).await
}

async fn chosen(
    arguments: &RollArguments,
    source: &Source,
    view: &View<'_>,
) -> Result<BTreeSet<Uuid>, Error> {
    let chosen = match (arguments.data_center.as_deref(), arguments.rack.as_deref()) {
        (None, None) => chosen::named(view, source, &arguments.nodes).await,
        (data_center, rack) => chosen::in_place(&view.members, data_center, rack),
    };
    let chosen = chosen.map_err(|why| Error::mistake(printable(&why)))?;
    match chosen.iter().find(|it| view.member(**it).is_none()) {
        Some(host) => {
            Err(Error::mistake(format!("host {host} is no member; `health` says what to do")))
        }
        None => Ok(chosen),
    }
}

/// Checks the data centre of the request, and returns the host that the user wants first.
async fn first(
    options: &Options,
    request: &Request,
    source: &Source,
    view: &View<'_>,
) -> Result<Option<Uuid>, String> {
    let place = request
        .data_center
        .as_deref()
        .map(|it| chosen::in_place(&view.members, Some(it), None))
        .transpose()?;
    let hosts = place.as_ref().unwrap_or(&request.chosen);
    match chosen::named(view, source, options.first.as_slice()).await?.pop_first() {
        Some(host) if !hosts.is_empty() && !hosts.contains(&host) => {
            Err(format!("--first: {} is not among the nodes of this run", view.name(host)))
        }
        first => Ok(first),
    }
}

/// ScyllaDB starts in spite of a mistyped key, so the whole roll would be in vain.
async fn check_keys(
    arguments: &RollArguments,
    source: &Source,
    cluster: &Cluster,
    view: &View<'_>,
) -> Result<(), Error> {
    let route = cluster.found.routes.get(&view.name(view.reference.host_id));
    let Some(route) = route.filter(|_| !arguments.set.is_empty() && source.is_live()) else {
        return Ok(());
    };
    let known = source.settings.access.setting_names(route).await;
    let known = known.map_err(|it| {
        Error::mistake(printable(&format!("{}; run the command again", it.reason())))
    })?;
    arguments.set.iter().map(|it| top(&it.0)).find(|key| known.iter().all(|it| it != key)).map_or(
        Ok(()),
        |key| {
            let hint = printable(&meant(key, known.iter().cloned()));
            Err(Error::mistake(format!(
                "--set: system.config has no key {key}.{hint} To write it all the same, use \
                 --prepare"
            )))
        },
    )
}
