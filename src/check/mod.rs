//! `group0-operator check` reports whether a ScyllaDB cluster is ready for release 2026.2. Nodes of
//! that release refuse to start unless all metadata is on Raft.
//!
//! The check finds the nodes from one address ([`find`]) or in a Kubernetes namespace ([`pods`]),
//! and reads their system tables ([`crate::scylla::ask`]). [`crate::readiness`] judges the rows.
//! The check changes nothing on the nodes.

pub mod find;
pub mod pods;
pub mod recovery;
pub mod report;

use crate::{
    args::{CheckArguments, Output},
    error::Error,
    readiness::verdict::{Outcome, judge},
    scylla::{
        ask::Access,
        cql::Login,
        tls::{Pem, Tls},
    },
};
use group0_types::text::decode;
use pods::Namespace;
use report::{Report, Shell};
use serde::Serialize;
use std::{
    fs,
    io::{self, Write as _},
    path::Path,
};

/// Runs the check and prints the report. Returns exit code 0 if nothing is left to do on the
/// cluster, and 1 if work remains. Returns 2 if readiness cannot be determined.
pub async fn run(arguments: &CheckArguments) -> Result<u8, Error> {
    let mut access = access(arguments)?;
    let reports = match &arguments.namespace {
        None => {
            let nodes = find::from_hosts(&mut access, &arguments.hosts).await;
            vec![Report::new(&nodes, judge(&nodes), arguments.api_port, &Shell::Machine)]
        }
        Some(name) => {
            let namespace = Namespace::connect(name).await?;
            if let Some(secret) = &arguments.credentials_secret {
                access.login = Some(namespace.login(secret).await?);
            }
            of_namespace(&namespace, &access).await?
        }
    };
    print_all(&reports, arguments.output)
}

/// Queries the clusters of a Kubernetes namespace, and returns a report on each.
pub async fn of_namespace(namespace: &Namespace, access: &Access) -> Result<Vec<Report>, Error> {
    let report = |found: pods::Found| {
        let shell =
            Shell::Pod { namespace: namespace.name().to_owned(), container: found.container };
        Report::new(&found.nodes, judge(&found.nodes), access.api_port, &shell)
    };
    Ok(namespace.clusters(access).await?.into_iter().map(report).collect())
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
    text.map(|text| text + "\n")
}

fn print(text: serde_json::Result<String>) -> Result<(), Error> {
    text.map_err(io::Error::from)
        .and_then(|text| io::stdout().write_all(text.as_bytes()))
        .map_err(|error| Error::failure(format!("the report cannot be written: {error}")))
}

fn access(arguments: &CheckArguments) -> Result<Access, Error> {
    let password = arguments.password_file.as_deref().map(read_line).transpose()?;
    let login =
        arguments.user.clone().zip(password).map(|(user, password)| Login { user, password });
    let tls = arguments.ca.as_deref().map(|ca| {
        let identity = arguments.cert.as_deref().zip(arguments.key.as_deref());
        let identity = identity.map(|(cert, key)| Ok((read(cert)?, read(key)?))).transpose()?;
        let ca = read(ca)?;
        let pem = Pem {
            ca: &ca,
            identity: identity.as_ref().map(|(cert, key)| (cert.as_slice(), key.as_slice())),
        };
        Tls::new(&pem, arguments.server_name.as_deref()).map_err(Error::mistake)
    });
    Ok(Access {
        login,
        tls: tls.transpose()?,
        cql_port: arguments.cql_port,
        api_port: arguments.api_port,
        limit: arguments.timeout,
    })
}

fn read(path: &Path) -> Result<Vec<u8>, Error> {
    fs::read(path)
        .map_err(|error| Error::mistake(format!("{}: cannot be read: {error}", path.display())))
}

/// Reads a password from a file, without the line end that editors add.
fn read_line(path: &Path) -> Result<String, Error> {
    let (text, _) =
        decode(&read(path)?).map_err(|why| Error::mistake(format!("{}: {why}", path.display())))?;
    Ok(text.trim_end_matches(['\r', '\n']).to_owned())
}
