//! Tests a cluster whose members come and go: scaling, racks, and deleted claims.

use crate::{
    control_plane,
    operator::Operator,
    recovery::{hosts, is_whole, unattended},
    scene::{SET, Scene, UPGRADE, is_true},
};
use group0_operator::testing::crd::{Group0UpgradeStatus, MemberVolume, Phase};
use group0_testkit::{
    http,
    running::{eventually, until},
};
use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{Event, PersistentVolume, PersistentVolumeClaim, Pod},
};
use kube::{
    Api,
    api::{DeleteParams, ListParams, Patch, PatchParams, PostParams},
};
use serde_json::{Value, json};
use std::{process::Output, time::Duration};
use tokio::{process::Command, time::sleep};

const OVERRULE: &str = "group0.dev/allow-member-loss";

pub async fn kubectl(scene: &Scene, arguments: &[&str]) -> Result<String, String> {
    let mut command = Command::new(control_plane::tool("kubectl", "kube"));
    command.env("KUBECONFIG", control_plane::kubeconfig()).env("HOME", scene.folder.path());
    let Output { status, stdout, stderr } =
        command.args(["-n", &scene.namespace]).args(arguments).output().await.unwrap();

    let text = |bytes| String::from_utf8(bytes).unwrap();
    if status.success() { Ok(text(stdout)) } else { Err(text(stderr)) }
}

/// Runs the command with which this message ends. It has no quoted space.
pub async fn follow(scene: &Scene, message: &str) {
    let (_, command) = message.rsplit_once("kubectl ").unwrap();
    let words: Vec<_> = command.split_whitespace().map(|word| word.trim_matches('\'')).collect();
    kubectl(scene, &words).await.unwrap();
}

async fn scale(scene: &Scene, replicas: usize) -> Result<String, String> {
    kubectl(scene, &["scale", "statefulset", SET, &format!("--replicas={replicas}")]).await
}

async fn evict(scene: &Scene, pod: &str) -> Result<(), String> {
    let eviction =
        json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}});
    let dry_run = PostParams { dry_run: true, ..PostParams::default() };
    let pods = scene.api::<Pod>();

    let answer: Result<Value, _> =
        pods.create_subresource("eviction", pod, &dry_run, &eviction).await;
    answer.map(drop).map_err(|error| error.to_string())
}

async fn decommission(scene: &Scene, ordinal: usize) {
    let address = (scene.address(ordinal), 10_000).into();
    let answer = http::call("POST", address, "/storage_service/decommission").await.unwrap();
    assert_eq!(answer.0, 200, "{answer:?}");
}

/// Installs the webhook and the policies for members, and starts an operator for them.
async fn guard(scene: &Scene) -> Operator {
    let chart = format!("{}/charts/group0-operator", env!("CARGO_MANIFEST_DIR"));
    let watched = format!("--set=watchNamespaces={{{}}}", scene.namespace);
    let mut helm = Command::new(control_plane::tool("helm", "helm"));
    helm.args(["template", &scene.namespace, &chart, &watched, "--kube-version=1.30.0"]);
    helm.args(["--namespace", &scene.namespace, "--show-only=templates/webhook.yaml"]);
    let output = helm.arg("--show-only=templates/members/*").output().await.unwrap();
    assert!(output.status.success(), "{output:?}");

    let manifest = scene.folder.path().join("admission.yaml");
    std::fs::write(&manifest, output.stdout).unwrap();
    kubectl(scene, &["create", "-f", manifest.to_str().unwrap()]).await.unwrap();

    // No Service leads to a process.
    let name = &format!("{0}-{0}", scene.namespace);
    let address = format!("{}:8443", scene.host());
    let config = json!({"url": format!("https://{address}")});
    let patch = json!([{"op": "replace", "path": "/webhooks/0/clientConfig", "value": config}]);
    let resource = format!("validatingwebhookconfiguration/{name}");
    kubectl(scene, &["patch", &resource, "--type=json", "-p", &patch.to_string()]).await.unwrap();

    let options = ["--webhook", name, "--webhook-address", &address];
    let operator = Operator::start_with(&scene.start(0), &options);
    until("the webhook answers", async || {
        evict(scene, "group0-webhook-probe-0").await.is_err_and(|error| error.contains("denied"))
    })
    .await;
    operator
}

pub async fn with_members(scene: &Scene, count: usize) -> Group0UpgradeStatus {
    let is_settled = |status: &Group0UpgradeStatus| {
        let placed = status.members.iter().filter(|it| it.answers && !it.volumes.is_empty());
        let is_complete = status.phase == Phase::Complete && status.blocked_by.is_empty();
        is_complete
            && is_true(status, "Ready")
            && [placed.count(), status.members.len()] == [count; 2]
    };

    scene.until("settled", is_settled).await
}

/// Waits for a condition with this reason, and for its event. Returns its message.
async fn fault(scene: &Scene, reason: &str) -> String {
    let message = |status: &Group0UpgradeStatus| {
        let mut faults = status.conditions.iter().filter(|it| it.status == "True");
        Some(faults.find(|it| it.reason == reason)?.message.clone())
    };
    let status = scene.until(reason, |status| message(status).is_some()).await;

    let selector =
        ListParams::default().fields(&format!("reason={reason},involvedObject.name={UPGRADE}"));
    until("the event", async || {
        !scene.api::<Event>().list(&selector).await.unwrap().items.is_empty()
    })
    .await;
    message(&status).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn scaling_down_cannot_cost_the_majority() {
    let scene = Scene::with_volumes(3).await;
    let operator = guard(&scene).await;
    scene.upgrade(json!({})).await;
    scene.complete().await;
    scale(&scene, 5).await.unwrap();
    with_members(&scene, 5).await;

    let refusal = scale(&scene, 3).await.unwrap_err();
    assert!(refusal.contains(" db-4`"), "{refusal}");
    for change in [r#"{"spec":{"replicas":4}}"#, r#"{"spec":{"ordinals":{"start":1}}}"#] {
        let answer = kubectl(&scene, &["patch", "statefulset", SET, "-p", change]).await;
        assert!(answer.unwrap_err().contains("Decommission"));
    }
    assert!(scale(&scene, 0).await.unwrap_err().contains(" db-4`"));
    let answer = kubectl(&scene, &["delete", "pvc", "data-db-1"]).await;
    assert!(answer.unwrap_err().contains("has the data of the member"));

    // A person overrules the refusal. The budget then allows an eviction that would end the majority.
    assert!(refusal.contains(OVERRULE));
    follow(&scene, &refusal).await;
    assert!(fault(&scene, "MemberWithoutPod").await.contains("Raise replicas again"));
    until("the pods have ended", async || scene.pods().await.len() == 3).await;
    let status = scene.until("degraded", |status| is_true(status, "Degraded")).await;
    assert!(!is_true(&status, "Ready"));
    assert!(evict(&scene, "db-2").await.unwrap_err().contains("Only 2 of 5 voters"));

    // The printed cure.
    let overrule = format!("{OVERRULE}-");
    kubectl(&scene, &["annotate", "statefulset", SET, &overrule]).await.unwrap();
    scale(&scene, 5).await.unwrap();
    with_members(&scene, 5).await;
    for ordinal in [4, 3] {
        decommission(&scene, ordinal).await;
        eventually(async || scale(&scene, ordinal).await).await;
        with_members(&scene, ordinal).await;
    }
    eventually(async || evict(&scene, "db-2").await).await;

    // A pod returns to the claim of a host that has left.
    scale(&scene, 4).await.unwrap();
    follow(&scene, &fault(&scene, "ClaimOfRemovedHost").await).await;
    with_members(&scene, 4).await;
    operator.terminate().await;
}

/// Deletes the claim and the pod of a member, whose volume has this reclaim policy.
async fn delete_claim(scene: &Scene, pod: &str, policy: &str) -> MemberVolume {
    let volume = |status: &Group0UpgradeStatus| {
        let member = status.members.iter().find(|it| it.pod_name.as_deref() == Some(pod))?;
        member.volumes.first().cloned()
    };
    let volume = volume(&with_members(scene, 3).await).unwrap();
    let change = Patch::Merge(json!({"spec": {"persistentVolumeReclaimPolicy": policy}}));
    let volumes = Api::<PersistentVolume>::all(scene.client.clone());
    volumes.patch(&volume.name, &PatchParams::default(), &change).await.unwrap();

    // A change of a volume causes no reconcile. The operator notes the policy when the claim goes.
    scene
        .api::<PersistentVolumeClaim>()
        .delete(&volume.pvc, &DeleteParams::default())
        .await
        .unwrap();
    scene.api::<Pod>().delete(pod, &DeleteParams::default()).await.unwrap();
    MemberVolume { retained: policy == "Retain", ..volume }
}

async fn delete_volume(scene: &Scene, volume: &MemberVolume) {
    kubectl(scene, &["delete", "pv", &volume.name]).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_deleted_volume_proves_a_loss_and_a_retained_one_does_not() {
    let scene = Scene::with_volumes(3).await;
    let operator = scene.operator(0);
    scene.upgrade(unattended()).await;
    let before = scene.complete().await;

    let volume = delete_claim(&scene, "db-2", "Delete").await;
    assert!(fault(&scene, "EmptyVolume").await.starts_with("db-2 has lost the data of its host"));
    delete_volume(&scene, &volume).await;
    let after = with_members(&scene, 3).await;
    assert!(is_whole(&after) && hosts(&after).intersection(&hosts(&before)).count() == 2);

    let volume = delete_claim(&scene, "db-1", "Retain").await;
    let names_it = |status: &Group0UpgradeStatus| {
        status
            .conditions
            .iter()
            .any(|it| it.type_ == "Degraded" && it.message.contains(&volume.name))
    };
    scene.until("the retained volume", names_it).await;
    delete_volume(&scene, &volume).await;
    scene.until("silent", |status| status.silent.iter().any(|it| it.since.is_some())).await;

    // With a proof, the host would be removed after `deadAfter`, which is one second.
    sleep(Duration::from_secs(5)).await;
    let status = scene.until("unchanged", |_| true).await;
    assert!(status.members.iter().any(|member| member.volumes == [volume.clone()]), "{status:#?}");
    assert!(status.silent.iter().all(|host| host.gone.is_empty()), "{status:#?}");
    operator.terminate().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_rack_is_named_and_joins_the_list() {
    let scene = Scene::with_volumes(3).await;
    let operator = scene.operator(0);
    scene.upgrade(json!({"mode": "Supervised"})).await;
    scene.awaiting_approval().await;

    let list = |sets: &[&str]| json!({"clusterRef": {"statefulSets": sets}});
    let refusal = scene.try_edit(&list(&[SET, "rack"])).await.unwrap_err();
    assert!(refusal.contains("let it end"), "{refusal}");
    scene.edit(json!({"mode": "Automatic"})).await;
    with_members(&scene, 3).await;
    assert!(scene.try_edit(&list(&["other"])).await.unwrap_err().contains("keep one of them"));

    let mut spec = json!(scene.set().await.spec);
    spec["replicas"] = json!(1);
    spec["ordinals"]["start"] = json!(3);
    spec["selector"]["matchLabels"]["app"] = json!("rack");
    spec["template"]["metadata"]["labels"]["app"] = json!("rack");
    let rack = json!({"metadata": {"name": "rack"}, "spec": spec});
    scene.create(&serde_json::from_value::<StatefulSet>(rack).unwrap()).await;

    follow(&scene, &fault(&scene, "StatefulSetUnlisted").await).await;
    let before = with_members(&scene, 4).await;
    assert!(!is_true(&before, "RacksUnlisted") && before.unlisted_stateful_sets.is_empty());

    // The journal knows each host also in another order of the racks.
    scene.edit(list(&["rack", SET])).await;
    let is_current =
        |status: &Group0UpgradeStatus| status.observed_generation > before.observed_generation;
    let journal = scene.until("reordered", is_current).await.journal.unwrap();
    assert!(
        journal.nodes.iter().all(|(pod, node)| node.backed_up == (pod.rack == 1)),
        "{journal:#?}"
    );
    with_members(&scene, 4).await;
    operator.terminate().await;
}
