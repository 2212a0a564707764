//! `make demo` upgrades three node processes to group 0 while a client changes the schema.
//!
//! The demo runs `group0-operator local` with `examples/upgrade.yaml` in a new folder. Meanwhile
//! [`workload`] changes the schema through every node. At the end [`verdict`] checks and prints the
//! result. The exit code is 0 only if every check passes. All processes are stopped at the end. The
//! folder with data and logs remains only after a failure.

mod verdict;

use cluster::Cluster;
use group0_examples::{Why, cluster, stage, workload};
use stage::Demo;
use std::process::ExitCode;
use verdict::Verdict;
use workload::Workload;

/// The number of nodes.
const NODES: u8 = 3;
/// The tables that the client creates through each node after each advance of the cluster.
const BURST: usize = 20;
/// The minimum number of schema changes on each node, before and after the upgrade.
const EACH_AT_LEAST: usize = 10;
/// The minimum number of schema changes in total.
const ALL_AT_LEAST: usize = 100;

#[tokio::main]
async fn main() -> ExitCode {
    println!(
        "Each node restarts with Raft enabled, and is held until all have. Then they form group 0.\n\
         A client changes the schema meanwhile, and sends again what is refused for a moment."
    );
    let complaints = |verdict: &Verdict| verdict.complaints(EACH_AT_LEAST, ALL_AT_LEAST);
    Demo { name: "demo", complaints }
        .run(Cluster::start(NODES, "upgrade.yaml", &[]).await, perform)
        .await
}

async fn perform(cluster: &mut Cluster) -> Result<Verdict, Why> {
    let mut workload = Workload::start(cluster, BURST);
    cluster.completed().await?;
    workload.mark_complete();
    workload.enough(EACH_AT_LEAST, ALL_AT_LEAST).await?;
    let changes = workload.stop().await?;
    Verdict::reach(cluster, changes).await
}
