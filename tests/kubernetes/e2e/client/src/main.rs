//! A CQL client that runs in a pod. It changes the schema continuously, and later checks that no
//! acknowledged change was lost.
//!
//! The command `work` appends a line to a file for each acknowledged change. The command `check`
//! compares the file with the tables of each node. The client never retries a statement that
//! changes a table. If such a statement was not acknowledged, its outcome is unknown, and `check`
//! accepts both outcomes.

mod application;
mod check;
mod login;
mod outage;
mod work;

use clap::Parser;
use scylla::{client::session::Session, errors::NewSessionError};
use std::{
    net::SocketAddr,
    path::{Path, PathBuf},
    process::ExitCode,
    time::Duration,
};

/// The keyspace of all tables.
const KEYSPACE: &str = "e2e";

/// Changes the schema of a cluster, or checks what was acknowledged.
#[derive(Parser)]
enum Arguments {
    /// Change the schema until killed.
    Work(Cluster),
    /// Compare what was acknowledged with what each node has.
    Check(Cluster),
    /// Change the schema on one node, and print for how many milliseconds that has failed.
    Outage {
        /// The node's IP address with its port.
        node: SocketAddr,
        /// How long to measure.
        seconds: u64,
    },
    /// Change the schema until standard input has a line, and print the result of each change.
    Application {
        /// The prefix of the names of its tables.
        name: String,
        /// The address of each node.
        #[arg(required = true)]
        addresses: Vec<String>,
    },
}

/// The cluster, and the record of acknowledged changes.
#[derive(clap::Args)]
struct Cluster {
    /// Each node, by name or address with port.
    #[arg(long, required = true, value_delimiter = ',')]
    nodes: Vec<String>,
    /// The file with the acknowledged changes.
    #[arg(long, default_value = "/tmp/acknowledged")]
    file: PathBuf,
}

#[tokio::main]
async fn main() -> ExitCode {
    let result = match Arguments::parse() {
        Arguments::Work(cluster) => work::work(&cluster.nodes, &cluster.file).await,
        Arguments::Check(cluster) => check::check(&cluster.nodes, &cluster.file).await,
        Arguments::Outage { node, seconds } => {
            outage::measure(node, Duration::from_secs(seconds)).await;
            Ok(())
        }
        Arguments::Application { name, addresses } => application::run(&name, &addresses).await,
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            eprintln!("error: {why}");
            ExitCode::FAILURE
        }
    }
}

/// The file whose existence tells `work` to stop.
fn stop(file: &Path) -> PathBuf {
    file.with_extension("stop")
}

async fn connect(nodes: &[String]) -> Result<Session, NewSessionError> {
    login::session_builder()
        .known_nodes(nodes)
        .connection_timeout(Duration::from_secs(5))
        .build()
        .await
}
