//! `recover` runs the operator's recovery on a ScyllaDB cluster on servers, with a person at the
//! terminal. It opens the journal, has the plan reviewed, and drives the reconcile.

pub(super) mod dialogue;
pub(super) mod object;
pub(super) mod procedure;
mod review;
pub(super) mod situation;
pub(super) mod space;
mod step_failure;
pub(super) mod version_upgrade;
mod views;

use super::{
    connection::source::{ClusterReading, Source},
    driver::{
        abandon::abandon,
        console::Console,
        drive,
        end::{NOT_CONFIRMED, with_result},
    },
    options::recover::RecoverArguments,
    servers::{connections, demand_hosts, poll, read},
    terminal::Output,
};
use crate::{
    error::Error,
    servers::{
        host::hooks::Hooks,
        journal::{
            RunJournal,
            file::{JournalFile, beside},
            record::Recorded as _,
            recovery::RecoveryJournal,
            storage::{LiveStorage, Opening},
            store::JournalStore,
        },
        platform::LiveServers,
        progress::{End, Events},
        readers::Reader,
    },
    stored::journal::Completion,
    text::outline::Section,
};
use dialogue::Terms;
use k8s_openapi::jiff::Timestamp;
use procedure::{ARE_OFF, Recovery};
use review::{Review, Reviewed};
use std::path::PathBuf;

/// Recovers a cluster. Returns the exit code.
pub async fn recover(arguments: &RecoverArguments) -> Result<u8, Error> {
    with_result(arguments.cluster.output, |events| start(arguments, events)).await
}

/// A run that has read the cluster and its journal.
struct Run<'a> {
    arguments: &'a RecoverArguments,
    source: Source,
    cluster: ClusterReading,
    journal_store: JournalStore<LiveStorage>,
    /// The journal of the last recovery, which may have ended.
    stored: Option<RecoveryJournal>,
    /// The file that gets the facts from before the first write. Only these show what was lost.
    facts: Option<PathBuf>,
    console: Console,
}

async fn start(arguments: &RecoverArguments, events: Events) -> Result<End, Error> {
    demand_hosts(&arguments.cluster)?;

    let (file, local) = if arguments.dry_run && !arguments.journal.exists() {
        (None, None)
    } else {
        let (file, local) = JournalFile::open::<RecoveryJournal>(&arguments.journal)?;
        (Some(file), local)
    };

    let is_new = !arguments.dry_run
        && !arguments.abandon
        && local.as_ref().is_none_or(|object| object.open_runs().is_empty());
    let facts = is_new
        .then(|| beside(&arguments.journal, &format!("facts-{}", Timestamp::now().as_second())));
    let (source, cluster) = read(
        (&arguments.cluster, &arguments.hooks),
        local.as_ref(),
        facts.as_deref(),
        arguments.declared(),
    )
    .await?;
    let console = Console::new(events.clone(), arguments.yes, cluster.title());

    // Nothing that a recovery can do without may block it.
    let opening = Opening {
        command: "recover",
        file,
        is_dry_run: arguments.dry_run,
        copies: cluster.copies(),
        events,
    };
    let (mut journal_store, unread) = JournalStore::open(opening).await?;
    if let Some(why) = unread {
        console.events.say(format!("Not covered: {why}."));
    }

    let stored = object::valid(local, &mut journal_store)?;
    if arguments.abandon {
        let run = stored
            .and_then(|object| object.open_runs().pop())
            .map(|run| (run, RecoveryJournal::default()));
        return abandon(run, journal_store, cluster.copies(), console).await;
    }

    Box::pin(carry_out(Run { arguments, source, cluster, journal_store, stored, facts, console }))
        .await
}

async fn carry_out(run: Run<'_>) -> Result<End, Error> {
    let Run { arguments, source, mut cluster, journal_store, stored, facts, mut console } = run;
    let events = console.events.clone();
    let installer = version_upgrade::installer(arguments)?;
    let hooks = Hooks {
        replace: arguments.replace.clone(),
        nodetool: arguments.nodetool.clone(),
        keeps_output_clean: arguments.cluster.output == Output::Json,
        ..arguments.hooks.clone()
    };

    views::add(&source.settings.access, &hooks, &mut cluster).await;
    source.write(std::slice::from_ref(&cluster))?;

    let review = Review {
        arguments,
        source: &source,
        hooks: &hooks,
        installer: &installer,
        events: &events,
        stored: stored.as_ref(),
    };
    let Reviewed { lost, to_replace, changes_release, mut remarks } =
        match review.of(&mut cluster).await? {
            Ok(reviewed) => reviewed,
            Err(end) => {
                drop(facts.map(std::fs::remove_file));
                return Ok(end);
            }
        };
    if lost.is_empty() {
        return Err(Error::mistake(
            "no host is lost; `group0-operator recovery-plan --lost none` says what to do",
        ));
    }

    let begun = stored.filter(|object| object.active().is_some());
    if let Some(begun) = &begun
        && !may_continue(arguments, begun, &mut console).await
    {
        return Ok(NOT_CONFIRMED);
    }

    remarks.extend(
        facts.map(|path| Section::text(format!("All facts are saved in {}.", path.display()))),
    );
    let is_brief = !arguments.show_commands && arguments.cluster.output == Output::Text;
    let terms = Terms {
        is_dry_run: arguments.dry_run,
        lacks_consent: changes_release && version_upgrade::lacks_consent(arguments, begun.as_ref()),
    };

    let object = object::declared(arguments, begun, &lost);
    let journal = RunJournal::of_recovery(journal_store, object)
        .with_time_limit(source.settings.access.limit);
    let connections = connections(&source, hooks, events);

    let mut reader = poll(&source, cluster, &connections, &journal);
    reader.is_assumed_down = arguments.assume_down;
    reader.to_replace = to_replace;
    reader.metrics_port = arguments.metrics_port;

    let mut platform =
        LiveServers::new(connections, journal, Reader::Polled(reader)).with_installer(installer);
    drive(&mut platform, Recovery::new(remarks, is_brief, terms), console, source.warnings).await
}

/// Asks again where the approval of a recovery does not cover this run.
async fn may_continue(
    arguments: &RecoverArguments,
    begun: &RecoveryJournal,
    console: &mut Console,
) -> bool {
    let Some(state) = begun.active() else { return true };

    // ScyllaDB has called a lost host alive.
    if state.contradiction.is_some() && !arguments.dry_run && !console.confirms(ARE_OFF).await {
        return false;
    }

    let adds_nodes = begun.recovery.powers(&state.plan_hash).adds_nodes
        && state.completion.as_ref().is_some_and(Completion::adds_nodes);
    if state.led.is_none() && adds_nodes && arguments.replaces_none() {
        console.events.say(
            "The approved plan ends with new nodes. With --shrink it removes the lost nodes \
             without replacing them.",
        );
        return arguments.dry_run || console.confirms("Remove them without replacements?").await;
    }

    true
}
