//! Describes scylla-operator and the objects that it creates.

use crate::model::error::api_error_text;
use k8s_openapi::{api::apps::v1::StatefulSet, apimachinery::pkg::apis::meta::v1::OwnerReference};
use kube::{
    Api, Client, Error, ResourceExt as _,
    api::{ApiResource, DynamicObject, GroupVersionKind},
};

/// The label that marks the StatefulSets of one cluster.
pub const CLUSTER_LABEL: &str = "scylla/cluster";
/// The API group of scylla-operator.
const GROUP: &str = "scylla.scylladb.com";
/// The volume with the user's part of `scylla.yaml`.
const CONFIG_VOLUME: &str = "scylla-config-volume";

/// Returns the owner among these that is an object of scylla-operator, and its API version.
fn owner(owners: &[OwnerReference]) -> Option<(&OwnerReference, &str)> {
    owners
        .iter()
        .find_map(|owner| Some((owner, owner.api_version.strip_prefix(GROUP)?.strip_prefix('/')?)))
}

/// Whether scylla-operator manages this StatefulSet. It then undoes every change of it.
pub fn manages(set: &StatefulSet) -> bool {
    owner(set.owner_references()).is_some()
}

/// Returns the ConfigMap from which the pods of this StatefulSet take the user's settings.
pub fn config_map(set: &StatefulSet) -> Option<String> {
    let volumes = set.spec.as_ref()?.template.spec.as_ref()?.volumes.as_ref()?;
    let volume = volumes.iter().find(|volume| volume.name == CONFIG_VOLUME)?;
    Some(volume.config_map.as_ref()?.name.clone())
}

/// Returns the `spec` field that controls automatic node replacement in an object of this kind, and
/// the value that enables the replacement.
fn switch(kind: &str) -> Option<(&'static str, bool)> {
    match kind {
        "ScyllaCluster" => Some(("automaticOrphanedNodeCleanup", true)),
        "ScyllaDBDatacenter" => Some(("disableAutomaticOrphanedNodeReplacement", false)),
        _ => None,
    }
}

/// Returns what a person must do so that scylla-operator does not replace nodes of this StatefulSet
/// by itself, or `None` if it never does. It replaces a node whose Kubernetes node is gone. During
/// the move of the topology to Raft, both the replacement and the move would hang.
pub async fn replacement(client: &Client, namespace: &str, set: &StatefulSet) -> Option<String> {
    let (reference, version) = owner(set.owner_references())?;
    let (field, on) = switch(&reference.kind)?;
    let kind = ApiResource::from_gvk(&GroupVersionKind::gvk(GROUP, version, &reference.kind));
    let api = Api::<DynamicObject>::namespaced_with(client.clone(), namespace, &kind);
    match api.get(&reference.name).await {
        Ok(object) if object.data["spec"][field] != on => None,
        Ok(object) => {
            // A ScyllaDBDatacenter that is derived from a ScyllaCluster would lose the change.
            let source = owner(object.owner_references());
            let source = source.and_then(|(source, _)| Some((source, switch(&source.kind)?)));
            let (source, (field, on)) = source.unwrap_or((reference, (field, on)));
            Some(format!("set {field}: {} in {} {}", !on, source.kind, source.name))
        }
        Err(Error::Api(status)) if status.is_not_found() => None,
        Err(error) => Some(format!(
            "{} {} cannot be read, to check whether automatic replacement is on: {}. If permission \
             was denied to the operator, upgrade the chart group0-operator with \
             scylla.portForward=true and with the cluster's namespace in watchNamespaces",
            reference.kind,
            reference.name,
            api_error_text(&error)
        )),
    }
}
