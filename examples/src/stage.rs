//! Runs a demo with a time limit. At the end, or after an interrupt, stops every process that the
//! demo started. After a failure, prints the folder with data and logs.

use super::{Why, cluster::Cluster};
use std::{fmt::Display, process::ExitCode, time::Duration};
use tokio::signal::unix::{SignalKind, signal};

/// A demo with a result of this type.
pub struct Demo<V> {
    /// The name of its `make` target.
    pub name: &'static str,
    /// The time limit of the whole demo.
    pub limit: Duration,
    /// Returns the failed checks of a result.
    pub complaints: fn(&V) -> Vec<String>,
}

impl<V: Display> Demo<V> {
    /// Runs the demo on this cluster and prints the result. If every check passes, removes the
    /// cluster's folder and returns exit code 0.
    pub async fn run(
        &self,
        cluster: Result<Cluster, Why>,
        perform: impl AsyncFnOnce(&mut Cluster) -> Result<V, Why>,
    ) -> ExitCode {
        let mut cluster = match cluster {
            Ok(cluster) => cluster,
            Err(why) => return self.failed(&why),
        };
        let result = tokio::select! {
            result = tokio::time::timeout(self.limit, perform(&mut cluster)) => {
                result.unwrap_or_else(|_| Err(format!("not done within {} s", self.limit.as_secs())))
            }
            why = interrupted() => Err(why),
        };
        let stopped = cluster.stop().await;
        let complaints = match result.and_then(|verdict| stopped.map(|()| verdict)) {
            Ok(verdict) => {
                println!("{verdict}");
                (self.complaints)(&verdict)
            }
            Err(why) => vec![why],
        };
        if complaints.is_empty() {
            println!("{}: passed", self.name);
            cluster.remove();
            return ExitCode::SUCCESS;
        }
        self.failed(&format!(
            "{}\n  logs and data are in {}",
            complaints.join("\n  "),
            cluster.folder().display()
        ))
    }

    fn failed(&self, why: &str) -> ExitCode {
        eprintln!("{}: failed: {why}", self.name);
        ExitCode::FAILURE
    }
}

/// Waits for SIGINT or SIGTERM.
async fn interrupted() -> Why {
    let Ok(mut terminate) = signal(SignalKind::terminate()) else {
        return "signals cannot be handled".into();
    };
    tokio::select! {
        _ = tokio::signal::ctrl_c() => "ended by SIGINT".into(),
        _ = terminate.recv() => "ended by SIGTERM".into(),
    }
}
