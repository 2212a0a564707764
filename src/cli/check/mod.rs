//! `group0-operator check` reports whether a ScyllaDB cluster is ready for release 2026.2. Nodes of
//! that release refuse to start unless all metadata is on Raft.
//!
//! The check connects as its [`settings`] say. It finds the nodes from some addresses ([`find`]) or
//! in a Kubernetes namespace ([`pods`]), and reads their system tables ([`crate::dialect::scylla::client::ask`]).
//! [`crate::dialect::scylla::readiness`] judges the rows. The check changes nothing on the nodes. [`recovery`] finds
//! the nodes in the same way, and prints a plan with its [`commands`].

pub mod args;
mod commands;
mod cqlshrc;
mod files;
pub mod find;
pub mod pods;
pub mod recovery;
pub mod report;
pub(crate) mod search;
mod settings;
pub mod shell;

use super::terminal::Output;
use crate::{
    dialect::scylla::{
        client::ask::Access,
        readiness::{judge, verdict::ReadFailure},
    },
    model::{
        error::Error,
        finding::Outcome,
        text::{printable, printable_json},
    },
    platform::kubernetes::kubeconfig::Choice,
};
use args::CheckArguments;
use pods::{Found, Namespace};
use report::Report;
use serde::Serialize;
use settings::Settings;
use std::io::{self, Write as _};

/// Runs the check and prints the report. Returns exit code 0 if nothing is left to do on the
/// cluster, and 1 if work remains. Returns 2 if readiness cannot be determined.
pub async fn run(arguments: &CheckArguments) -> Result<u8, Error> {
    let (settings, clusters) = discover(arguments).await?;
    let reports: Vec<_> = clusters.iter().map(|it| report(it, &settings.access)).collect();
    print_all(&reports, arguments.output)
}

fn report(found: &Found, access: &Access) -> Report {
    Report::new(&found.nodes, judge(&found.nodes), access.api_port, &found.shell)
}

/// Finds and queries the clusters that the options name. Also returns the settings that worked.
async fn discover(arguments: &CheckArguments) -> Result<(Settings, Vec<Found>), Error> {
    let mut settings = Settings::new(arguments, arguments.cqlshrc.as_deref())?;
    let Some(name) = &arguments.namespace else { return at_hosts(arguments, settings).await };
    let choice = Choice {
        kubeconfig: arguments.kubeconfig.clone(),
        context: arguments.context.clone(),
        user: arguments.as_user.clone(),
        groups: arguments.as_groups.clone(),
    };
    let namespace = Namespace::chosen(&choice, name).await?;
    if let Some(secret) = &arguments.credentials_secret {
        let login = namespace.login(secret).await?;
        (settings.user, settings.access.login) = (Some(login.user.clone()), Some(login));
    }
    let clusters = namespace.clusters(&settings.access).await?;
    Ok((settings, clusters))
}

/// Finds the cluster of `--hosts`. Tries the user's cqlshrc only if the nodes refuse a connection
/// without any settings: the file may be meant for another cluster.
async fn at_hosts(
    arguments: &CheckArguments,
    mut settings: Settings,
) -> Result<(Settings, Vec<Found>), Error> {
    let mut nodes = find::locate(&settings.access, &arguments.hosts).await;
    let is_plain = settings.cqlshrc.is_none() && arguments.user.is_none() && arguments.ca.is_none();
    let has_failed = nodes.iter().all(|(node, _)| node.answer.is_err());
    if let Some(path) = cqlshrc::default_path().filter(|_| is_plain && has_failed) {
        let other = Settings::new(arguments, Some(&path))?;
        let is_refused =
            nodes.iter().any(|(it, _)| !matches!(it.answer, Err(ReadFailure::Other(_))));
        if is_refused || other.access.cql_port != settings.access.cql_port {
            let shown = printable(&path.to_string_lossy());
            eprintln!("No node can be read without further settings, so {shown} is used.");
            (nodes, settings) = (find::locate(&other.access, &arguments.hosts).await, other);
        }
    }
    Ok((settings, vec![Found::of_machines(nodes)]))
}

/// Queries the clusters of a Kubernetes namespace, and returns a report on each.
pub async fn of_namespace(namespace: &Namespace, access: &Access) -> Result<Vec<Report>, Error> {
    Ok(namespace.clusters(access).await?.iter().map(|found| report(found, access)).collect())
}

/// Prints the reports, and returns the exit code for the worst of them.
pub fn print_all(reports: &[Report], output: Output) -> Result<u8, Error> {
    print(match output {
        Output::Text => Ok(reports.iter().map(Report::text).collect::<Vec<_>>().join("\n")),
        Output::Json => json(&reports),
    })?;
    let outcome = reports.iter().map(Report::outcome).max().unwrap_or(Outcome::Unknown);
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
