//! Tests the loss of Kubernetes nodes together with their pods and volumes. The operator must
//! recover group 0, and new members must replace the lost ones.

use crate::{
    rights::as_installed,
    scene::{LIMIT, Scene},
};
use group0_operator::testing::crd::{Group0UpgradeStatus, NodeStatus, Phase};
use serde_json::{Value, json};
use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};
use tokio::time::sleep;

/// A spec that lets the operator recover and replace without approval. Lost nodes count as dead
/// after one second.
pub fn unattended() -> Value {
    json!({"recovery": {"mode": "Automatic", "deadAfter": "1s", "replaceLostNodes": true}})
}

pub fn hosts(status: &Group0UpgradeStatus) -> BTreeSet<String> {
    status.nodes.iter().filter_map(|node| node.host_id.clone()).collect()
}

pub fn groups(status: &Group0UpgradeStatus) -> BTreeSet<String> {
    status.nodes.iter().filter_map(|node| Some(node.raft.as_ref()?.group_id.clone())).collect()
}

/// Whether the cluster has one group with three voters, and nothing is left to do.
pub fn is_whole(status: &Group0UpgradeStatus) -> bool {
    let votes = |node: &&NodeStatus| node.raft.as_ref().is_some_and(|raft| raft.voter);
    let are_one = status.nodes.iter().filter(votes).count() == 3 && groups(status).len() == 1;
    status.phase == Phase::Complete && status.blocked_by.is_empty() && are_one
}

/// Loses two of three Kubernetes nodes, with all data on them.
pub async fn lose_a_majority(scene: &Scene) {
    for machine in [1, 2] {
        scene.lose_machine(machine);
        scene.declare_out_of_service(machine).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_majority_is_recovered_and_replaced() {
    let scene = Scene::with_volumes(3).await;
    let operator = as_installed(&scene).await;
    scene.upgrade(unattended()).await;
    let before = scene.complete().await;
    lose_a_majority(&scene).await;
    scene.until("recovering", |status| status.phase == Phase::Recovering).await;
    scene
        .until("whole again", |status| is_whole(status) && groups(status) != groups(&before))
        .await;
    let after = scene.complete().await;
    assert_eq!(
        hosts(&after).intersection(&hosts(&before)).count(),
        1,
        "one of the former hosts is left: {before:#?} {after:#?}"
    );
    operator.terminate().await;
    assert!(!scene.logged().contains("forbidden"), "{}", scene.logged());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_minority_is_removed_and_replaced() {
    let scene = Scene::with_volumes(3).await;
    let operator = as_installed(&scene).await;
    scene.upgrade(unattended()).await;
    let before = scene.complete().await;
    scene.lose_machine(2);
    scene.declare_out_of_service(2).await;
    scene.until("whole again", |status| is_whole(status) && hosts(status) != hosts(&before)).await;
    let after = scene.complete().await;
    assert_eq!(groups(&after), groups(&before), "no recovery");
    assert_eq!(hosts(&after).intersection(&hosts(&before)).count(), 2);
    operator.terminate().await;
    assert!(!scene.logged().contains("forbidden"), "{}", scene.logged());
}

/// A Kubernetes node is switched off permanently. The volume of its pod is a network disk, so the
/// pod moves to another Kubernetes node and keeps its data. The operator must wait for this pod,
/// and must not replace it with an empty one.
#[tokio::test(flavor = "multi_thread")]
async fn the_operator_waits_for_a_node_whose_volume_moves() {
    let scene = Scene::with_moving_volumes(3).await;
    let operator = as_installed(&scene).await;
    scene.upgrade(unattended()).await;
    let before = scene.complete().await;
    let claims = scene.claims().await;
    scene.lose_machine(2);
    scene.declare_out_of_service(2).await;
    let begin = Instant::now();
    while scene.starts(3) != [2, 2, 3] {
        assert!(
            begin.elapsed() < 2 * LIMIT,
            "the pod was not restarted on another Kubernetes node: {:?}",
            scene.starts(3)
        );
        sleep(Duration::from_millis(100)).await;
    }
    let after = scene.until("whole again", is_whole).await;
    assert_eq!((hosts(&after), groups(&after)), (hosts(&before), groups(&before)));
    assert_eq!(scene.claims().await, claims);
    operator.terminate().await;
}

/// A node is permanently lost before group 0 exists. The operator must remove the lost node from
/// the cluster and replace it. The replacement must wait until the surviving nodes have completed
/// the upgrade.
#[tokio::test(flavor = "multi_thread")]
async fn a_node_lost_before_group0_exists_is_removed_and_replaced() {
    let scene = Scene::with_volumes(3).await;
    let operator = as_installed(&scene).await;
    let mut spec = unattended();
    spec["mode"] = json!("Supervised");
    scene.upgrade(spec).await;
    let before = scene.awaiting_approval().await;
    scene.lose_machine(1);
    scene.declare_out_of_service(1).await;
    scene.edit(json!({"mode": "Automatic"})).await;
    scene.until("whole again", |status| is_whole(status) && hosts(status) != hosts(&before)).await;
    scene.complete().await;
    operator.terminate().await;
}
