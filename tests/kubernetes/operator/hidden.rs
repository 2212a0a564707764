//! Objects that cannot be read do not count as deleted. An upgrade that is being deleted begins
//! nothing new.

use crate::scene::{SET, Scene, UPGRADE, is_true};
use group0_operator::testing::crd::{Group0Upgrade, Group0UpgradeStatus, Phase};
use k8s_openapi::{api::apps::v1::StatefulSet, apimachinery::pkg::apis::meta::v1::ObjectMeta};
use kube::api::{DeleteParams, Patch, PatchParams, PostParams, PropagationPolicy};
use serde_json::json;
use std::time::Duration;

fn is_hidden(status: &Group0UpgradeStatus) -> bool {
    status.blocked_by == "SetUnknown"
}

/// To change an immutable field, people delete a StatefulSet, leave its pods running, and create
/// the StatefulSet again. Meanwhile the operator must remember the pods, and must not pass the
/// point of no return. Afterwards the upgrade must complete.
#[tokio::test(flavor = "multi_thread")]
async fn pods_of_a_recreated_stateful_set_are_remembered() {
    let scene = Scene::new(3).await;
    let operator = scene.operator(0);
    scene.upgrade(json!({"mode": "Supervised"})).await;
    scene.awaiting_approval().await;
    let (sets, set) = (scene.api::<StatefulSet>(), scene.set().await);
    let orphan = DeleteParams {
        propagation_policy: Some(PropagationPolicy::Orphan),
        ..DeleteParams::default()
    };
    sets.delete(SET, &orphan).await.unwrap();
    scene
        .edit(json!({"approvedRunID": scene.object().await.unwrap().status.unwrap().run_id}))
        .await;
    let status = scene.until("hidden", is_hidden).await;
    let hosts: Vec<_> =
        status.nodes.iter().map(|node| (node.pod_name.as_str(), node.host_id.is_some())).collect();
    assert_eq!(hosts, [("db-0", true), ("db-1", true), ("db-2", true)]);
    assert_eq!(
        status.point_of_no_return_at, None,
        "the operator cannot know whether these are all pods"
    );
    let metadata =
        ObjectMeta { name: Some(SET.into()), labels: set.metadata.labels, ..ObjectMeta::default() };
    let again = StatefulSet { metadata, status: None, ..set };
    sets.create(&PostParams::default(), &again).await.unwrap();
    scene.complete().await;
    assert_eq!(scene.starts(3), [2, 2, 2], "a pod was restarted more than once");

    // The status of a complete upgrade keeps its nodes, too, while the StatefulSet is missing.
    sets.delete(SET, &orphan).await.unwrap();
    let status = scene.until("hidden again", is_hidden).await;
    assert_eq!((status.phase, status.nodes.len()), (Phase::Complete, 3));
    operator.terminate().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_upgrade_without_pods_is_not_complete() {
    let scene = Scene::new(0).await;
    let operator = scene.operator(0);
    scene.upgrade(json!({})).await;
    let status = scene.until("asking for pods", |status| status.blocked_by == "NoPods").await;
    assert!(
        is_true(&status, "Stalled")
            && !is_true(&status, "Complete")
            && !is_true(&status, "FlagRolledOut")
    );
    operator.terminate().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_missing_stateful_set_is_named() {
    let scene = Scene::new(0).await;
    let operator = scene.operator(0);
    scene.upgrade_of(UPGRADE, "typo", json!({})).await;
    let status = scene.until("asking for it", is_hidden).await;
    assert!(
        status
            .message
            .contains("the StatefulSet typo cannot be read: there is no such StatefulSet"),
        "{}",
        status.message
    );
    operator.terminate().await;
}

/// Somebody deletes the `Group0Upgrade`, but the finalizer of another controller still keeps the
/// object. The operator must not pass the point of no return for such an object.
#[tokio::test(flavor = "multi_thread")]
async fn a_deleted_upgrade_does_not_pass_the_point_of_no_return() {
    let scene = Scene::new(1).await;
    let operator = scene.operator(0);
    scene.upgrade(json!({"mode": "Supervised"})).await;
    let waiting = scene.awaiting_approval().await;
    let finalizers = |names: &[&str]| Patch::Merge(json!({"metadata": {"finalizers": names}}));
    let upgrades = scene.api::<Group0Upgrade>();
    upgrades
        .patch(UPGRADE, &PatchParams::default(), &finalizers(&["example.com/backup"]))
        .await
        .unwrap();
    scene.delete().await;
    scene.edit(json!({"approvedRunID": waiting.run_id})).await;
    tokio::time::sleep(Duration::from_secs(3)).await;
    let status = scene.object().await.unwrap().status.unwrap();
    assert_eq!((status.point_of_no_return_at, status.phase), (None, Phase::Rolling));
    upgrades.patch(UPGRADE, &PatchParams::default(), &finalizers(&[])).await.unwrap();
    scene.upgrade(json!({})).await;
    scene.complete().await;
    operator.terminate().await;
}
