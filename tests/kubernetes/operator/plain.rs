//! Tests what a person learns and does with `kubectl` alone: columns, conditions, events and refusals.

use crate::{
    members::{follow, kubectl},
    recovery::{is_whole, lose_a_majority},
    scene::{SET, Scene, UPGRADE, is_true},
};
use group0_operator::testing::crd::{self, Group0Upgrade, Group0UpgradeStatus};
use group0_testkit::running::until;
use k8s_openapi::api::core::v1::Event;
use kube::api::{ListParams, PostParams};
use serde_json::{Value, json};
use std::collections::BTreeSet;

async fn approve_as_printed(scene: &Scene) {
    let status = scene.until("approval", |status| is_true(status, "AwaitingApproval")).await;
    let approval = status.conditions.iter().find(|it| it.type_ == "AwaitingApproval").unwrap();
    follow(scene, &approval.message).await;
}

fn assert_own_messages(status: &Group0UpgradeStatus) {
    let messages: BTreeSet<_> = status.conditions.iter().map(|it| &it.message).collect();
    assert_eq!(messages.len(), status.conditions.len(), "{:#?}", status.conditions);
}

/// Returns the columns HEALTH, ACTIVITY and PHASE.
async fn first_columns(scene: &Scene) -> Vec<String> {
    let row = kubectl(scene, &["get", "g0u", "--no-headers"]).await.unwrap();
    row.split_whitespace().skip(1).take(3).map(Into::into).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_upgrade_and_a_recovery_need_no_plugin() {
    let scene = Scene::with_volumes(3).await;
    let operator = scene.operator(0);
    scene.upgrade(json!({"mode": "Supervised"})).await;

    approve_as_printed(&scene).await;
    assert_own_messages(&scene.complete().await);
    assert_eq!(first_columns(&scene).await, ["Healthy", "Idle", "Complete"]);

    lose_a_majority(&scene).await;
    assert_own_messages(&scene.until("no quorum", |status| status.alarm.is_some()).await);
    let columns = first_columns(&scene).await;
    assert_eq!([&columns[0], &columns[2]], ["NoQuorum", "Stalled"]);

    scene.edit(json!({"recovery": {"deadAfter": "1s", "replaceLostNodes": true}})).await;
    let stalled = scene.until("a plan", |status| is_true(status, "AwaitingApproval")).await;
    assert_own_messages(&stalled);
    assert!(stalled.message.starts_with("permanently lost: db-"), "{}", stalled.message);
    assert!(stalled.recovery.unwrap().plan.concat().contains("survivors: db-0 (host "));

    approve_as_printed(&scene).await;
    let end = scene.until("whole", |status| is_whole(status) && status.history.len() == 2).await;
    assert!(end.history[1].schema_changes_off_millis >= end.history[1].waiting_for_proof_millis);

    let expected = [
        "PhaseChanged",
        "PointOfNoReturn",
        "QuorumLost",
        "Stalled",
        "StallEnded",
        "QuorumReached",
        "RunEnded",
    ];
    let selector = ListParams::default().fields(&format!("involvedObject.name={UPGRADE}"));
    until("the events", async || {
        let events = scene.api::<Event>().list(&selector).await.unwrap().items;
        expected.iter().all(|reason| events.iter().any(|it| it.reason.as_deref() == Some(reason)))
    })
    .await;
    operator.terminate().await;
}

async fn create(scene: &Scene, spec: Value) -> Result<(), String> {
    let object = json!({"apiVersion": crd::API_VERSION, "kind": crd::KIND, "metadata": {"name": UPGRADE}, "spec": spec});
    let object: Group0Upgrade = serde_json::from_value(object).unwrap();

    let created = scene.api::<Group0Upgrade>().create(&PostParams::default(), &object).await;
    created.map(drop).map_err(|error| error.to_string())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_mistake_in_the_object_gets_its_cause() {
    let scene = Scene::empty().await;
    let operator = scene.operator(0);

    for spec in [
        json!({"clusterRef": {"statefulSets": [SET], "scylla": {}}}),
        json!({"clusterRef": {"statefulSets": [SET]}, "roll": {"enabled": true}}),
    ] {
        assert!(create(&scene, spec).await.unwrap_err().contains("set spec.clusterRef.dialect"));
    }

    create(&scene, json!({"clusterRef": {"statefulSets": ["bd"]}})).await.unwrap();
    let names_field = |status: &Group0UpgradeStatus| {
        status.message.contains("bd") && status.message.contains("spec.clusterRef.statefulSets")
    };
    scene.until("the unknown name", names_field).await;

    // A stored object stays valid with such a field.
    scene.edit(json!({"roll": {"enabled": true}})).await;
    scene.until("the useless field", |status| is_true(status, "FieldsWithoutEffect")).await;
    operator.terminate().await;
}
