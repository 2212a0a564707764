//! Runs programs of the previous release and today's programs in one cluster, while clients change the
//! schema. The upgrade must complete, and no acknowledged change may be lost.

use crate::released::{
    local::{Local, NODES},
    release::{Programs, Release},
    stored,
};
use group0_operator::testing::crd::Phase;
use group0_testkit::{
    cluster::{Cluster, Start, members::CHANGES_MIN, workload::Workload},
    local::UPGRADE,
};
use std::{path::Path, process::Command};

fn with(program: &Path, flag_and_hold: bool) -> Start {
    Start { flag_and_hold, program: Some(program.to_owned()), ..Start::default() }
}

/// Starts a cluster of the previous release, and moves it to group 0. `early` is
/// the number of nodes that are updated to the current release before the move. The other nodes are
/// updated after the move.
async fn nodes(early: usize) {
    let former = Release::previous().programs();
    let (former, today) = (former.node, Programs::today().node);
    let mut cluster = Cluster::new(NODES);
    cluster.start(&with(&former, false)).await;
    let workload = Workload::start(cluster.nodes()).await;
    for index in 0..early {
        cluster.roll(index, &with(&today, false)).await;
        workload.each_acknowledged(CHANGES_MIN).await;
    }
    for index in 0..NODES {
        cluster.roll(index, &with(if index < early { &today } else { &former }, true)).await;
    }
    cluster.upgrade().await;
    workload.each_acknowledged(CHANGES_MIN).await;
    for index in early..NODES {
        cluster.roll(index, &with(&today, true)).await;
        workload.each_acknowledged(CHANGES_MIN).await;
    }
    cluster.complete().await;
    workload.finish(cluster.nodes()).await;
}

/// Kills the first operator when one node has the Raft settings. The second operator must complete
/// the run.
async fn operators(first: &Programs, second: &Programs) {
    let mut local = Local::new(&format!("{UPGRADE}  paused: true\n"));
    local.start(first);
    for node in local.nodes() {
        node.until("to serve", |status| status.ready && status.bootstrapped).await;
    }
    let workload = Workload::start(local.nodes()).await;
    local.folder.set(&first.operator, "paused", "false");
    let begun = local
        .folder
        .until("rolling", |status| status.phase == Phase::Rolling && status.progress == "1/3")
        .await;
    local.kill_operator();
    local.start(second);
    let ended = local.folder.until("complete", stored::is_over).await;
    assert!(ended.epoch > begun.epoch, "the second operator has an epoch of its own");
    let runs: Vec<_> = ended.history.iter().map(|run| run.run_id.as_str()).collect();
    assert_eq!(runs, [begun.run_id.as_str()], "both operators carried out one run");
    workload.finish(local.nodes()).await;
}

#[tokio::test]
async fn a_cluster_with_one_node_of_today_moves_to_group0() {
    nodes(1).await;
}

#[tokio::test]
async fn a_cluster_with_one_node_of_the_previous_release_moves_to_group0() {
    nodes(2).await;
}

#[tokio::test]
async fn todays_operator_completes_the_run_of_a_former_one() {
    let former = Release::previous().programs();
    let today = Programs { operator: Programs::today().operator, node: former.node.clone() };
    operators(&former, &today).await;
}

/// The current operator begins an upgrade, and is downgraded to the previous release before the upgrade
/// is complete. The nodes stay on the current release. The older operator must complete the
/// upgrade.
#[tokio::test]
async fn a_former_operator_completes_the_run_of_todays() {
    let former = Release::previous().programs();
    let today = Programs::today();
    let back = Programs { operator: former.operator, node: today.node.clone() };
    operators(&today, &back).await;
}

#[test]
fn todays_recover_completes_the_recovery_of_the_previous_release() {
    let today = Programs::today().operator;
    let former = Release::previous().programs().operator;
    let output = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/pytest"))
        .current_dir(env!("CARGO_MANIFEST_DIR"))
        .args(["tests/scylla/recover", "-k", "test_a_kill_after_each_write"])
        .arg(format!("--bin={}", today.parent().unwrap().display()))
        .arg(format!("--former-operator={}", former.display()))
        .output()
        .unwrap();
    let text = [output.stdout, output.stderr].concat();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&text));
}
