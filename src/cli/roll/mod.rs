//! `roll` restarts the nodes of a ScyllaDB cluster on servers. It turns its options into a request
//! for the reconcile.

mod reader;

use super::{
    connection::{
        chosen,
        source::{ClusterReading, Source},
        ssh::Warnings,
    },
    driver::{
        abandon::abandon, console::Console, drive, end::with_result, inherited, roll::Rolling,
    },
    options::{
        commands,
        roll::{Options, RollArguments},
    },
    servers::connections,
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
            RunJournal,
            file::JournalFile,
            record::Recorded as _,
            roll::RollJournal,
            storage::{LiveStorage, Opening},
            store::JournalStore,
        },
        platform::LiveServers,
        progress::{End, Events},
        readers::{
            Reader,
            sampled::{SampledReader, sample::Sampler as _},
        },
    },
    text::{meant, printable},
};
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
    let sessions = Sessions::default();
    let mut source = Source::of(&options.cluster).await?;
    source.sessions = Some(sessions.clone());
    source.reads_files = false;
    request.access.connection = connection_settings(&source, options);

    let (file, local) = if options.dry_run && !(source.is_live() && options.journal.exists()) {
        (None, None)
    } else {
        let (file, local) = JournalFile::open::<RollJournal>(&options.journal)?;
        (Some(file), local)
    };

    let addresses = local.as_ref().map_or_default(|journal| journal.addresses(&request));
    let mut members = MemberReader::new(source, addresses, options.hooks.unit.clone());
    let cluster = members.first(&options.cluster.hosts).await?;
    if let Some((arguments, view)) = roll.zip(cluster.view()) {
        request.chosen = chosen(arguments, &members.source, &view).await?;
        check_keys(arguments, &members.source, &cluster, &view).await?;
    }

    let console = Console::new(events.clone(), options.yes, cluster.title());
    let opening = Opening {
        command: if roll.is_some() { "roll" } else { "upgrade" },
        file,
        is_dry_run: options.dry_run,
        copies: cluster.copies(),
        events: events.clone(),
    };
    let mut store = open_store(opening, local.as_ref()).await?;
    let mut stored = RollJournal::valid(local, &mut store, &request)?;

    if options.abandon {
        let run = stored.open_runs().into_iter().next().zip(stored.abandoned(&request));
        return abandon(run, store, cluster.copies(), console).await;
    }
    if request.undoes.is_some() && store.has_later(RollJournal::KIND) {
        events.say(
            "The state file on the servers is for another run than this journal. To undo that one, \
             give --journal an unused name.",
        );
    }

    stored.complete(&mut request)?;
    if let Err(end) = inherited::confirm(&mut stored, &request, &mut store.trusted, &console).await
    {
        return Ok(end);
    }
    request.options = commands::passed_on(words::given());
    if let Some(view) = cluster.view() {
        let first = first(options, &request, &members.source, &view).await;
        request.first = first.map_err(|why| Error::mistake(printable(&why)))?;
    }

    let journal = RunJournal::of_roll(store, stored, request, members.members().clone());
    let is_short = !options.details && options.cluster.output == Output::Text;
    let procedure = Rolling::new(&journal, is_short);

    let keeps_output_clean = options.cluster.output == Output::Json;
    let hooks = Hooks { keeps_output_clean, ..options.hooks.clone() };
    let connections = connections(&members.source, hooks, events);

    let is_live = members.source.is_live();
    let saved_at = (!is_live).then_some(cluster.cluster_facts.at);
    let sample = members.to_sample(cluster, is_live);
    let reader = SampledReader::new(Box::new(members), sessions, sample, saved_at);

    let mut platform = LiveServers::new(connections, journal, Reader::Sampled(reader));
    drive(&mut platform, procedure, console, Warnings::default()).await
}

fn connection_settings(source: &Source, options: &Options) -> ConnectionSettings {
    let access = &source.settings.access;

    ConnectionSettings {
        has_login: access.login.is_some(),
        has_tls: access.tls.is_some(),
        has_certificate: access.tls.as_ref().is_some_and(Tls::has_certificate),
        cql_port: access.cql_port,
        api_port: access.api_port,
        metrics_port: options.metrics_port,
    }
}

/// Fails if the servers have an unfinished run that neither their record nor the `local` journal shows.
async fn open_store(
    opening: Opening,
    local: Option<&RollJournal>,
) -> Result<JournalStore<LiveStorage>, Error> {
    let (store, unread) = JournalStore::open(opening).await?;

    match unread {
        Some(why) if local.is_none_or(|journal| journal.open_runs().is_empty()) => {
            Err(Error::mistake(format!(
                "{why}; log in as a user with sudo, or give the --journal of that run. If all \
                 copies are damaged, delete them"
            )))
        }
        _ => Ok(store),
    }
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

    if let Some(host) = chosen.iter().find(|host| view.member(**host).is_none()) {
        return Err(Error::mistake(format!(
            "host {host} is not a member; `health` says what to do"
        )));
    }
    Ok(chosen)
}

/// Checks the data centre of the request, and returns the host that the user wants first.
async fn first(
    options: &Options,
    request: &Request,
    source: &Source,
    view: &View<'_>,
) -> Result<Option<Uuid>, String> {
    let hosts = match &request.data_center {
        Some(data_center) => chosen::in_place(&view.members, Some(data_center), None)?,
        None => request.chosen.clone(),
    };

    match chosen::named(view, source, options.first.as_slice()).await?.pop_first() {
        Some(host) if !hosts.is_empty() && !hosts.contains(&host) => {
            Err(format!("--first: {} is not among the nodes of this run", view.name(host)))
        }
        first => Ok(first),
    }
}

/// ScyllaDB starts in spite of a mistyped key, so the whole rolling restart would be in vain.
async fn check_keys(
    arguments: &RollArguments,
    source: &Source,
    cluster: &ClusterReading,
    view: &View<'_>,
) -> Result<(), Error> {
    if arguments.set.is_empty() || !source.is_live() {
        return Ok(());
    }
    let Some(route) = cluster.found.routes.get(&view.name(view.reference.host_id)) else {
        return Ok(());
    };

    let known = source.settings.access.setting_names(route).await.map_err(|failure| {
        Error::mistake(printable(&format!("{}; run the command again", failure.reason())))
    })?;

    for (key, _) in &arguments.set {
        let key = top(key);
        if known.iter().all(|name| name != key) {
            let hint = printable(&meant(key, known.iter().cloned()));
            return Err(Error::mistake(format!(
                "--set: system.config has no key {key}.{hint} To write it anyway, use --prepare"
            )));
        }
    }

    Ok(())
}
