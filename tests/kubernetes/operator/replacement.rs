//! Tests the requests that tell a ScyllaDB pod which host it replaces, with the rights of the chart.

use crate::{
    rights::scylla_client,
    scene::{SET, Scene},
    scylla_operator,
};
use group0_operator::testing::kubernetes::actions::replacement::{Replacement, announce, rehearse};
use group0_testkit::observed::scylla_spec;
use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{ConfigMap, Service},
};
use kube::{
    Client, ResourceExt as _,
    api::{ListParams, Patch, PatchParams},
};
use serde_json::{Value, from_value, json};

const SETTINGS: &str =
    "storage_port: 7100\nseed_provider:\n- parameters:\n  - seeds: db-0.db # the first pod\n";

/// Returns a StatefulSet without pods, which takes [`SETTINGS`] from a ConfigMap.
async fn stateful_set(scene: &Scene, is_managed: bool) -> StatefulSet {
    let map = json!({"metadata": {"name": "scylla-config"}, "data": {"scylla.yaml": SETTINGS}});
    scene.create::<ConfigMap>(&from_value(map).unwrap()).await;
    let labels = json!({"app": SET});
    let mounts = json!([{"name": "scylla-config-volume", "mountPath": "/etc/scylla"}]);
    let pod = json!({
        "containers": [{"name": "scylla", "image": "scylla", "args": ["--ssl-storage-port", "7101"], "volumeMounts": mounts}],
        "volumes": [{"name": "scylla-config-volume", "configMap": {"name": "scylla-config"}}],
    });
    let mut set = json!({"metadata": {"name": SET}, "spec": {
        "replicas": 0, "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}});
    if is_managed {
        let owners = scylla_operator::owners(&scene.client, &scene.namespace, false).await;
        scylla_operator::shape(&mut set, owners);
    }
    scene.create::<StatefulSet>(&from_value(set).unwrap()).await;
    scene.set().await
}

/// Returns `scylla.yaml` and the Services afterwards. A crash can repeat each request.
async fn announce_twice(
    (scene, client): (&Scene, &Client),
    set: &StatefulSet,
    replacement: Option<Replacement<'_>>,
) -> (String, Vec<Service>) {
    for _ in 0..2 {
        announce(client, (set, &scylla_spec().cluster_ref), "db-0", replacement).await.unwrap();
    }
    stored(scene).await
}

async fn stored(scene: &Scene) -> (String, Vec<Service>) {
    let map = scene.api::<ConfigMap>().get("scylla-config").await.unwrap();
    let services = scene.api::<Service>().list(&ListParams::default()).await.unwrap();
    (map.data.unwrap().remove("scylla.yaml").unwrap(), services.items)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_seed_of_plain_pods_is_one_address_that_no_node_has() {
    let scene = Scene::empty().await;
    let (set, client) = (stateful_set(&scene, false).await, scylla_client(&scene, &[]).await);
    let mut seeds = Vec::new();
    for (host, survivor) in [("a", "db-2"), ("b", "db-3")] {
        let (text, services) =
            announce_twice((&scene, &client), &set, Some(Replacement { host, survivor })).await;
        let settings: Value = serde_saphyr::from_str(&text).unwrap();
        let service = services[0].spec.clone().unwrap();
        assert_eq!(settings["replace_node_first_boot"], host);
        assert_eq!(
            settings["seed_provider"][0]["parameters"][0]["seeds"],
            json!(service.cluster_ip)
        );
        assert_eq!(service.selector.unwrap()["statefulset.kubernetes.io/pod-name"], survivor);
        assert!(service.ports.unwrap().iter().map(|it| it.port).eq([7001, 7100, 7101]));
        seeds.push(service.cluster_ip);
    }
    assert_eq!(seeds[0], seeds[1], "a new node keeps its first seed on its disk");
    assert_eq!(announce_twice((&scene, &client), &set, None).await, (SETTINGS.into(), vec![]));
}

#[tokio::test(flavor = "multi_thread")]
async fn scylla_operator_gets_the_host_from_a_label_and_not_from_the_shared_file() {
    let scene = Scene::empty().await;
    let (set, client) = (stateful_set(&scene, true).await, scylla_client(&scene, &[]).await);
    let service = json!({"metadata": {"name": "db-0"}, "spec": {"ports": [{"port": 7000}]}});
    scene.create::<Service>(&from_value(service).unwrap()).await;
    let before = stored(&scene).await;
    assert_eq!(rehearsal(&client, &set).await, "");
    assert_eq!(stored(&scene).await, before, "a dry run changes nothing");
    for host in [Some("a"), None] {
        let replacement = host.map(|host| Replacement { host, survivor: "db-2" });
        let (text, services) = announce_twice((&scene, &client), &set, replacement).await;
        let label =
            services[0].labels().get("internal.scylla-operator.scylladb.com/replacing-node-hostid");
        assert_eq!((text.as_str(), services.len(), label.map(String::as_str)), (SETTINGS, 1, host));
    }
}

/// Returns why the dry runs fail, or nothing.
async fn rehearsal(client: &Client, set: &StatefulSet) -> String {
    let result = rehearse(client, (set, &scylla_spec().cluster_ref)).await;
    result.err().map_or_default(|it| it.to_string())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_dry_runs_miss_each_right_to_the_seed() {
    for verb in ["create", "patch", "delete"] {
        let scene = Scene::empty().await;
        let set = stateful_set(&scene, false).await;
        let why = rehearsal(&scylla_client(&scene, &[verb]).await, &set).await;
        assert!(why.contains(&format!("cannot {verb} resource")), "{verb}: {why}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_dry_runs_change_nothing_and_find_a_file_that_cannot_be_changed() {
    let scene = Scene::empty().await;
    let (set, client) = (stateful_set(&scene, false).await, scylla_client(&scene, &[]).await);
    assert_eq!(rehearsal(&client, &set).await, "");
    assert_eq!(stored(&scene).await, (SETTINGS.into(), vec![]));
    let inline = "seed_provider:\n- parameters: [{seeds: db-0.db}]\n";
    for (change, expected) in [
        (json!({"data": {"scylla.yaml": inline}}), "a line of their own"),
        (json!({"data": {"scylla.yaml": SETTINGS}, "immutable": true}), "immutable"),
    ] {
        let (maps, change) = (scene.api::<ConfigMap>(), Patch::Merge(change));
        maps.patch("scylla-config", &PatchParams::default(), &change).await.unwrap();
        let why = rehearsal(&client, &set).await;
        assert!(why.contains(expected) && why.contains("scylla-config"), "{why}");
    }
}
