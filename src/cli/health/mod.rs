//! `health` says whether group 0 works and what blocks it, on a [`screen`] or for programs
//! ([`export`]). `ok-to-stop` and `ok-to-remove` are in [`gate`]. None of them changes a node.

pub mod args;
mod export;
pub(crate) mod gate;
mod judged;
mod screen;

use super::{
    connection::source::{Purpose, Source},
    terminal::{self, Layout, Output, Screen},
};
use crate::{
    error::Error,
    plan::finding::Severity,
    scylla::{facts::fact::Fact, health::Status},
};
use args::{HealthArguments, HealthOptions, RemoveArguments, StopArguments};
use gate::Question;
use judged::Judged;
use std::{
    collections::BTreeMap,
    io::{self, IsTerminal as _},
    time::{Duration, Instant},
};

/// The pause between two readings of `--watch`.
const WATCH_EVERY: Duration = Duration::from_secs(2);
/// A node walks through its folders for the list of its snapshots.
const LIST_SNAPSHOTS_EVERY: Duration = Duration::from_mins(5);

/// Runs `health`. Returns exit code 0 without a problem, 1 with one, and 2 if it cannot tell.
pub async fn run(HealthArguments { cluster, options }: &HealthArguments) -> Result<u8, Error> {
    show(Source::of(cluster).await?, options, cluster.output).await
}

/// Runs `ok-to-stop`. Returns exit code 0 for yes, and 1 for no.
pub async fn ok_to_stop(StopArguments { stop, cluster }: &StopArguments) -> Result<u8, Error> {
    gate::answer(Source::of(cluster).await?, Question::Stop(stop), cluster.output).await
}

/// Runs `ok-to-remove`. Returns exit code 0 for yes, and 1 for no.
pub async fn ok_to_remove(
    RemoveArguments { remove, cluster }: &RemoveArguments,
) -> Result<u8, Error> {
    gate::answer(Source::of(cluster).await?, Question::Remove(remove), cluster.output).await
}

pub(crate) async fn show(
    mut source: Source,
    options: &HealthOptions,
    output: Output,
) -> Result<u8, Error> {
    let is_redrawn = options.watch && output == Output::Text && io::stdout().is_terminal();
    source.stuck_after = options.stuck_after();
    let mut listed_at = None::<Instant>;
    let mut unloaded = BTreeMap::new();
    let (mut screen, mut shown) = (Screen::default(), None);
    loop {
        source.lists_snapshots = listed_at.is_none_or(|at| at.elapsed() >= LIST_SNAPSHOTS_EVERY);
        let mut clusters = source.read(Purpose::Health).await?;

        // A watch shows only the rows that are missing, and remembers them between two lists.
        for cluster in clusters.iter_mut().filter(|_| options.watch) {
            let known = unloaded.entry(cluster.title()).or_insert(Fact::Absent);
            if source.lists_snapshots {
                known.clone_from(&cluster.cluster_facts.unloaded);
                listed_at = Some(Instant::now());
            }
            cluster.cluster_facts.unloaded.clone_from(known);
            cluster.cluster_facts.snapshots.clear();
        }

        let judged = clusters.iter().map(|it| Judged::new(it, source.commands(it), options));
        let judged: Vec<_> = judged.collect();
        let text = match output {
            Output::Text => {
                let each = judged
                    .iter()
                    .map(|it| screen::text(it, source.is_on_machines(), Layout::of_stdout()));
                each.collect::<Vec<_>>().join("\n")
            }
            Output::Json => export::json(&judged, options.watch),
            Output::Prometheus => export::prometheus(&judged),
        };
        // A log gets a new text only when more than the measurements have changed.
        let states: Vec<_> = judged.iter().map(|it| it.health.status()).collect();
        if is_redrawn {
            screen.draw(&text);
        } else if shown.replace(states.clone()) != Some(states) {
            terminal::write(&text);
        }
        if !options.watch {
            return Ok(exit_code(&judged, options.fail_on));
        }
        tokio::time::sleep(WATCH_EVERY).await;
    }
}

fn exit_code(judged: &[Judged<'_>], fail_on: Severity) -> u8 {
    let mut counted = judged.iter().flat_map(Judged::counted);
    match judged.iter().map(Judged::status).max() {
        _ if counted.any(|finding| finding.severity >= fail_on && !finding.is_doubt()) => 1,
        Some(Status::Healthy) => 0,
        _ => 2,
    }
}
