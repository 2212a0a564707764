//! Runs several operators. Only one of them leads at a time.

use crate::scene::Scene;
use serde_json::json;
use std::time::Instant;

#[tokio::test(flavor = "multi_thread")]
async fn the_standby_takes_over_when_the_leader_releases_its_lease() {
    let scene = Scene::new(1).await;
    let (first, second) = (scene.operator(0), scene.operator(1));
    scene.upgrade(json!({})).await;
    let status = scene.complete().await;
    assert_eq!(status.epoch, 1, "one operator has led");
    let holder = scene.leader().await;
    let (leader, other) = if holder == "operator-0" { (first, second) } else { (second, first) };
    let begin = Instant::now();
    leader.terminate().await;
    while scene.leader().await.is_empty() || scene.leader().await == holder {
        assert!(begin.elapsed().as_secs() < 8, "the lease was not released");
    }
    other.terminate().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_standby_takes_over_when_the_lease_of_a_killed_leader_expires() {
    let scene = Scene::new(1).await;
    let first = scene.operator(0);
    scene.upgrade(json!({"mode": "Supervised"})).await;
    let status = scene.awaiting_approval().await;
    let second = scene.operator(1);
    first.kill().await;
    scene.edit(json!({"approvedRunID": status.run_id})).await;
    let status = scene.complete().await;
    assert_eq!((status.epoch, scene.leader().await.as_str()), (2, "operator-1"));
    assert_eq!(scene.starts(1), [2]);
    second.terminate().await;
}
