//! `make demo-recovery` upgrades a cluster of five node processes. The demo destroys one node
//! during the upgrade, and later a majority of the nodes. It shows how the operator recovers the
//! cluster each time.
//!
//! The demo runs `group0-operator local` with `examples/recovery.yaml` and simulates everything
//! else: the machines that fail ([`loss`]), the people who approve the recovery plans ([`story`]),
//! and a client that changes the schema. The exit code is 0 only if every check of [`verdict`]
//! passes. All processes are stopped at the end. The folder with data and logs remains only after a
//! failure.

mod loss;
mod story;
mod verdict;

use cluster::Cluster;
use group0_examples::{Why, cluster, stage, workload};
use stage::Demo;
use std::process::ExitCode;
use verdict::Verdict;
use workload::Workload;

/// The number of nodes.
const NODES: u8 = 5;
/// The tables that the client creates through each node after each advance of the cluster.
const BURST: usize = 2;
/// The nodes consider a peer down after 3 s without an answer.
const DOWN_AFTER: &str = "failure_detector_timeout_in_ms=3000";

#[tokio::main]
async fn main() -> ExitCode {
    let demo = Demo { name: "demo-recovery", complaints: Verdict::complaints };
    demo.run(Cluster::start(NODES, "recovery.yaml", &[DOWN_AFTER]).await, perform).await
}

async fn perform(cluster: &mut Cluster) -> Result<Verdict, Why> {
    let workload = Workload::start(cluster, BURST);
    let lost = story::tell(cluster).await?;
    let refused = loss::come_back(cluster, &lost).await?;
    let changes = workload.stop().await?;
    Verdict::reach(cluster, &changes, refused).await
}
