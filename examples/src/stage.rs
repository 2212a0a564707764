//! Runs a demo as long as it advances. At the end, or after an interrupt, stops every process that
//! the demo started. After a failure, prints the folder with data and logs.

use super::{Why, cluster::Cluster, progress};
use std::{fmt::Display, process::ExitCode, time::Duration};
use tokio::signal::unix::{SignalKind, signal};

/// A demo fails after this time without an advance. On an idle machine, no stage takes 20 s.
const PATIENCE: Duration = Duration::from_mins(2);

/// A demo with a result of this type.
pub struct Demo<V> {
    /// The name of its `make` target.
    pub name: &'static str,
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
        let stuck = progress::stuck(cluster.progress.clone(), PATIENCE);
        let result = tokio::select! {
            result = perform(&mut cluster) => result,
            () = stuck => {
                let status = cluster.status().unwrap_or_default();
                let seconds = PATIENCE.as_secs();
                Err(format!("nothing has advanced for {seconds} s in the phase {}: {}", status.phase, status.message))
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
