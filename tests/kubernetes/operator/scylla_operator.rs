//! The objects that scylla-operator 1.21 creates for a `ScyllaCluster`, as far as they matter here.
//! The `ScyllaCluster` owns a `ScyllaDBDatacenter`, which is derived from it and owns the
//! StatefulSets.

use crate::scene::SET;
use group0_testkit::running::eventually;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::{
    Api, Client,
    api::{ApiResource, DynamicObject, GroupVersionKind, Patch, PatchParams},
};
use serde_json::{Value, json};

const GROUP: &str = "scylla.scylladb.com";

/// Creates or changes both owners. Returns the owner references for a StatefulSet.
pub async fn owners(client: &Client, namespace: &str, replaces_nodes: bool) -> Value {
    let spec = json!({"automaticOrphanedNodeCleanup": replaces_nodes});
    let cluster = apply(client, namespace, ("v1", "ScyllaCluster"), json!([]), spec).await;
    let spec = json!({"disableAutomaticOrphanedNodeReplacement": !replaces_nodes});
    apply(client, namespace, ("v1alpha1", "ScyllaDBDatacenter"), cluster, spec).await
}

/// Gives a StatefulSet the shape of one of scylla-operator.
pub fn shape(set: &mut Value, owners: Value) {
    set["metadata"]["ownerReferences"] = owners;
    set["metadata"]["labels"]["scylla/cluster"] = json!(SET);
    set["spec"]["podManagementPolicy"] = json!("OrderedReady");
    set["spec"]["updateStrategy"] =
        json!({"type": "RollingUpdate", "rollingUpdate": {"partition": 0}});
    let pod = &mut set["spec"]["template"]["spec"];
    let settings = json!({"name": "scylla-config", "optional": true});
    pod["volumes"] = json!([{"name": "scylla-config-volume", "configMap": settings}]);
    pod["containers"][0]["name"] = json!("scylla");
    let sidecars = ["scylladb-api-status-probe", "scylladb-ignition", "scylla-manager-agent"];
    let sidecars = sidecars.map(|name| json!({"name": name, "image": name}));
    pod["containers"].as_array_mut().unwrap().extend(sidecars);
}

/// Applies an object and its definition. Returns the owner references that name the object.
async fn apply(
    client: &Client,
    namespace: &str,
    (version, kind): (&str, &str),
    owners: Value,
    spec: Value,
) -> Value {
    let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(GROUP, version, kind));
    let (name, parameters) = (format!("{}.{GROUP}", resource.plural), PatchParams::apply("test"));
    let schema = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
    let definition = json!({"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": name},
        "spec": {"group": GROUP, "names": {"kind": kind, "plural": resource.plural}, "scope": "Namespaced",
            "versions": [{"name": version, "served": true, "storage": true, "schema": {"openAPIV3Schema": schema}}]}});
    let definitions: Api<CustomResourceDefinition> = Api::all(client.clone());
    definitions.patch(&name, &parameters, &Patch::Apply(&definition)).await.unwrap();
    let api = Api::<DynamicObject>::namespaced_with(client.clone(), namespace, &resource);
    let object = json!({"apiVersion": resource.api_version, "kind": kind,
        "metadata": {"name": SET, "ownerReferences": owners}, "spec": spec});
    // A new definition is served only after a moment.
    let stored =
        eventually(async || api.patch(SET, &parameters, &Patch::Apply(&object)).await).await;
    json!([{"apiVersion": resource.api_version, "kind": kind, "name": SET,
        "uid": stored.metadata.uid, "controller": true}])
}
