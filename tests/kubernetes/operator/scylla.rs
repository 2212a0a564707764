//! Tests an upgrade with `dialect: ScyllaDB`, which moves the topology of a ScyllaDB cluster to
//! Raft. The operator must do this only after a person has approved it, and must not restart any
//! pod.

use crate::{
    kubelet::scylla_nodes,
    scene::{Scene, uids},
};
use group0_operator::testing::crd::Group0UpgradeStatus as Status;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn its_topology_moves_after_approval_and_no_pod_is_touched() {
    let scene = Scene::of_scylla(3).await;
    let before = uids(&scene.pods().await);
    let operator = scene.operator(0);
    scene.upgrade(json!({"clusterRef": {"dialect": "ScyllaDB"}, "mode": "Automatic"})).await;
    let unsafe_now =
        scene.until("to wait for its owner", |status| status.blocked_by == "NodesReplaced").await;
    let remedy = "set automaticOrphanedNodeCleanup: false in ScyllaCluster db";
    assert!(unsafe_now.message.contains(remedy), "{}", unsafe_now.message);
    scene.replace_nodes(false).await;
    // After a change of the spec, the operator demands nothing that a person has done before it.
    scene.edit(json!({"pacing": {"bakeSeconds": 1}})).await;
    let is_new = |status: &Status| status.observed_generation > unsafe_now.observed_generation;
    assert_ne!(scene.until("to see the change", is_new).await.blocked_by, "NodesReplaced");
    let waiting =
        scene.until("to wait for approval", |status| status.blocked_by == "AwaitingApproval").await;
    assert!(waiting.message.contains("or run a repair"), "{}", waiting.message);
    assert_eq!(waiting.progress, "0/3");
    let nodes = serde_json::to_string(&waiting.nodes).unwrap();
    assert!(!nodes.contains("starting"), "the container scylla is found: {nodes}");
    let is_possible =
        |condition: &Condition| condition.type_ == "RecoveryPossible" && condition.status == "True";
    scene
        .until("to have rehearsed a recovery", |status| status.conditions.iter().any(is_possible))
        .await;

    scene.edit(json!({"approvedRunID": waiting.run_id})).await;
    scene.until("to have asked", |status| status.point_of_no_return_at.is_some()).await;
    operator.kill().await;
    let operator = scene.operator(1);
    let done = scene.until("to have moved", |status| status.blocked_by == "TopologySettling").await;
    assert_eq!(done.progress, "3/3");
    scene.complete().await;
    assert_eq!(uids(&scene.pods().await), before);
    if scylla_nodes().is_empty() {
        assert_eq!(scene.starts(3), [1, 1, 1]);
    }
    operator.terminate().await;
}
