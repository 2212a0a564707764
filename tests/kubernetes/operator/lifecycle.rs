//! Tests `kubectl group0 recover` and a rollout on `group0-node`.

use crate::{
    members::{kubectl, with_members},
    plugin::Person,
    recovery::{groups, hosts, is_whole, lose_a_majority},
    rights::as_installed,
    scene::{SET, Scene, UPGRADE, uids},
};
use group0_operator::testing::crd::Phase;
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn recover_replaces_a_lost_node() {
    let scene = Scene::with_volumes(3).await;
    let person = Person::new(&scene);
    let operator = as_installed(&scene).await;
    scene.upgrade(json!({})).await;
    let first = scene.complete().await;

    // `deadAfter` has its default, so only the declaration makes the host lost.
    scene.lose_machine(2);
    scene.declare_out_of_service(2).await;
    scene.until("down", |status| status.silent.iter().any(|host| host.since.is_some())).await;
    assert_eq!(person.group0("recover --lost db-2").code, 3);
    assert!(person.does("recover --lost db-2 --dry-run").contains("has changed nothing"));
    assert!(scene.object().await.unwrap().spec.recovery.confirm_dead.is_empty());

    let screen = person.does(&format!("recover --lost db-2 --confirm {UPGRADE}"));
    assert!(screen.contains("the PVC data-db-2"), "{screen}");
    let second = scene.until("whole", is_whole).await;
    assert_eq!(groups(&second), groups(&first));
    assert_eq!(hosts(&second).intersection(&hosts(&first)).count(), 2);

    operator.terminate().await;
    assert!(!scene.logged().contains("forbidden"), "{}", scene.logged());
}

#[tokio::test(flavor = "multi_thread")]
async fn recover_creates_a_new_group_for_a_lost_majority() {
    let scene = Scene::with_volumes(3).await;
    let person = Person::new(&scene);
    let operator = scene.operator(0);
    scene.upgrade(json!({})).await;
    let before = scene.complete().await;

    lose_a_majority(&scene).await;
    let status = scene.until("no quorum", |status| status.alarm.is_some()).await;
    assert_eq!(status.phase, Phase::Stalled);
    scene
        .until("down", |it| it.silent.iter().filter_map(|host| host.since.as_ref()).count() == 2)
        .await;

    person.does("recover --lost db-1,db-2 --yes");
    let after = scene.until("whole", is_whole).await;
    assert_ne!(groups(&after), groups(&before));
    assert_eq!(hosts(&after).intersection(&hosts(&before)).count(), 1);
    operator.terminate().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_template_is_rolled_out() {
    let scene = Scene::with_volumes(3).await;
    let operator = as_installed(&scene).await;
    scene.upgrade(json!({"rollout": {"watchSeconds": 1}})).await;
    let before = with_members(&scene, 3).await;

    let pods = uids(&scene.pods().await);
    scene.make_budget_anew().await;
    kubectl(&scene, &["set", "env", "statefulset", SET, "COMMIT=2"]).await.unwrap();
    scene.until("rolling", |status| status.phase == Phase::Rolling).await;

    let after = with_members(&scene, 3).await;
    assert!(uids(&scene.pods().await).iter().all(|uid| !pods.contains(uid)));
    assert_eq!((hosts(&after), groups(&after)), (hosts(&before), groups(&before)));

    operator.terminate().await;
    let log = scene.logged();
    let mut actions = log.lines().filter(|line| line.contains("recreate pod"));
    assert!(actions.clone().count() >= 6, "{log}");
    assert!(actions.all(|line| line.contains(&scene.namespace) && line.contains(UPGRADE)), "{log}");
    assert!(!log.contains("forbidden"), "{log}");
}
