//! Tests the manual's example that only watches the health of a ScyllaDB cluster.

use crate::{
    operator::{Operator, Start},
    proxy::{Fate, Proxy},
    scene::{Scene, is_true, uids},
};
use k8s_openapi::api::core::v1::Event;
use kube::api::ListParams;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::sleep;

/// Longer than the time between two samples of a node.
const SAMPLE: Duration = Duration::from_secs(13);

#[tokio::test(flavor = "multi_thread")]
async fn the_example_moves_nothing_costs_no_write_and_reports_a_dead_node() {
    let scene = Scene::of_scylla(3).await;
    let page = include_str!("../../../docs/tasks/check-health.md");
    let example = page.split("```yaml").nth(1).and_then(|it| it.split("```").next()).unwrap();
    let example: Value = serde_saphyr::from_str(example).unwrap();
    let passed = Box::new(|_: &_| Fate::Passed);
    let proxy = Proxy::start(scene.client.clone(), scene.host(), scene.folder.path(), passed).await;
    let operator =
        Operator::start(&Start { kubeconfig: proxy.kubeconfig.clone(), ..scene.start(0) });
    let pods = uids(&scene.pods().await);
    scene.replace_nodes(false).await;
    scene.upgrade(example["spec"].clone()).await;
    let first = scene.until("to be ready for the move", |it| {
        is_true(it, "Healthy") && is_true(it, "RecoveryPossible") && is_true(it, "AwaitingApproval")
    });
    scene.edit(json!({"approvedRunID": first.await.run_id})).await;

    sleep(SAMPLE).await;
    let (writes, before) = (proxy.writes().len(), scene.object().await.unwrap().status);
    sleep(SAMPLE).await;
    assert_eq!(scene.object().await.unwrap().status, before);
    assert_eq!(proxy.writes()[writes..], [] as [String; 0]);
    let nodes = before.unwrap().nodes;
    assert!(
        nodes.iter().all(|it| it.topology_state.as_deref() == Some("not_upgraded")),
        "{nodes:?}"
    );
    assert_eq!(uids(&scene.pods().await), pods);

    scene.lose_machine(2);
    scene
        .until("to see one voter less", |it| it.health.as_ref().unwrap().voters_may_fail == Some(0))
        .await;
    scene.lose_machine(1);
    let status = scene
        .until("to report the loss", |it| it.health.as_ref().unwrap().status == "unhealthy")
        .await;
    assert!(!is_true(&status, "Healthy"));
    let (events, address) = (scene.api::<Event>(), scene.start(0).http);
    for round in 0.. {
        let metrics = group0_testkit::http::ask("GET", address, "/metrics").await.unwrap();
        let events = events.list(&ListParams::default()).await.unwrap();
        let is_exported = |it: &str| {
            it.starts_with("group0_operator_health_problem{") && it.contains("QuorumLost")
        };
        if metrics.lines().any(is_exported)
            && events.iter().any(|it| it.reason.as_deref() == Some("QuorumLost"))
        {
            break;
        }
        assert!(round < 60, "{metrics}\n{events:?}");
        sleep(Duration::from_secs(1)).await;
    }
    operator.terminate().await;
}
