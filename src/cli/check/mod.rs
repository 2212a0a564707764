//! `group0-operator check` reports whether a ScyllaDB cluster is ready for release 2026.2. Nodes of
//! that release refuse to start unless all metadata is on Raft.
//!
//! [`recovery`] prints the plan of a recovery. Nothing here changes a node.

pub mod args;
pub mod recovery;
pub mod report;

use super::{
    connection::{
        args::CheckArguments,
        source::{ClusterReading, Purpose, Source},
    },
    terminal::{Output, text_width},
};
use crate::{
    error::Error,
    plan::finding::Outcome,
    scylla::{
        facts::node::Facts,
        findings::STUCK_AFTER,
        health::assess,
        protection::{self, Clients, Setup},
    },
    text::printable_json,
};
use report::CheckReport;
use serde::Serialize;
use std::io::{self, Write as _};

/// Runs the check and prints the report. Returns exit code 0 if nothing is left to do on the
/// cluster, and 1 if work remains. Returns 2 if readiness cannot be determined.
pub async fn run(arguments: &CheckArguments) -> Result<u8, Error> {
    let mut reports = reports(Source::of(arguments).await?).await?;
    if !arguments.hosts.is_empty() {
        reports.iter_mut().for_each(CheckReport::add_commands);
    }
    print_all(&reports, arguments.output)
}

pub(crate) async fn of_source(source: Source, output: Output) -> Result<u8, Error> {
    print_all(&reports(source).await?, output)
}

async fn reports(mut source: Source) -> Result<Vec<CheckReport>, Error> {
    let clusters = source.read(Purpose::Check).await?;
    let webhook = source.webhook().await;

    let report = |ClusterReading { found, cluster_facts, .. }: &ClusterReading| {
        let health = assess(cluster_facts, None, STUCK_AFTER);
        let api_port = source.settings.access.api_port;
        let mut report =
            CheckReport::new(&cluster_facts.nodes, health.readiness, api_port, &found.shell);

        // A port-forward does not reach the metrics of every image, so only the operator tries them.
        if !cluster_facts.facts().any(Facts::is_group0_node) {
            let setup =
                Setup { webhook: webhook.clone(), clients: Clients::Untried, unprepared: None };
            report.protection = protection::of(cluster_facts, &health.findings, &setup);
        }
        report
    };
    Ok(clusters.iter().map(report).collect())
}

/// Prints the reports, and returns the exit code for the worst of them.
pub fn print_all(reports: &[CheckReport], output: Output) -> Result<u8, Error> {
    print(match output {
        Output::Text | Output::Prometheus => {
            Ok(reports.iter().map(|it| it.text(text_width())).collect::<Vec<_>>().join("\n"))
        }
        Output::Json => json(&reports),
    })?;
    let outcome = reports.iter().map(CheckReport::outcome).max().unwrap_or(Outcome::Unknown);
    Ok(match outcome {
        Outcome::Ready => 0,
        Outcome::Todo => 1,
        Outcome::Unknown => 2,
    })
}

/// Formats the reports on all clusters for programs.
fn json(reports: &impl Serialize) -> serde_json::Result<String> {
    let text = serde_json::to_string_pretty(&serde_json::json!({ "clusters": reports }));
    text.map(|text| printable_json(&text) + "\n")
}

fn print(text: serde_json::Result<String>) -> Result<(), Error> {
    text.map_err(io::Error::from)
        .and_then(|text| io::stdout().write_all(text.as_bytes()))
        .map_err(|error| Error::failure(format!("the report cannot be written: {error}")))
}
