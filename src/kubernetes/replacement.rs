//! Finds out whether scylla-operator may replace ScyllaDB nodes by itself. It replaces a ScyllaDB
//! node when the Kubernetes node underneath is gone. If this happens while the topology is moving
//! to Raft, both the replacement and the move hang.

use super::api_error_text;
use k8s_openapi::{api::apps::v1::StatefulSet, apimachinery::pkg::apis::meta::v1::OwnerReference};
use kube::{
    Api, Client, Error,
    api::{ApiResource, DynamicObject, GroupVersionKind},
};

/// The API group of scylla-operator.
const GROUP: &str = "scylla.scylladb.com";

/// Returns the `spec` field that controls automatic node replacement, and the value that enables
/// the replacement. `kind` is the kind of the object that owns the StatefulSet. Returns `None` if
/// scylla-operator has no such kind.
fn switch(kind: &str) -> Option<(&'static str, bool)> {
    match kind {
        "ScyllaCluster" => Some(("automaticOrphanedNodeCleanup", true)),
        "ScyllaDBDatacenter" => Some(("disableAutomaticOrphanedNodeReplacement", false)),
        _ => None,
    }
}

/// Returns what a person must do so that scylla-operator does not replace nodes of this StatefulSet
/// by itself. Returns `None` if scylla-operator does not manage this StatefulSet, or if it never
/// replaces the nodes by itself.
pub async fn replacement(client: &Client, namespace: &str, set: &StatefulSet) -> Option<String> {
    for owner in set.metadata.owner_references.iter().flatten() {
        let Some((group, version)) = owner.api_version.split_once('/') else { continue };
        let Some((field, on)) = switch(&owner.kind).filter(|_| group == GROUP) else { continue };
        let kind = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, &owner.kind));
        let api = Api::<DynamicObject>::namespaced_with(client.clone(), namespace, &kind);
        match api.get(&owner.name).await {
            Ok(object) if object.data["spec"][field] != on => {}
            Ok(_) => return Some(remedy(owner, field, on)),
            Err(Error::Api(status)) if status.is_not_found() => {}
            Err(error) => {
                return Some(format!(
                    "group0-operator cannot read {} {} to check whether automatic replacement is \
                     on. The read failed: {}. If permission was denied, upgrade the chart \
                     group0-operator with scylla.portForward=true and with the cluster's namespace \
                     in watchNamespaces",
                    owner.kind,
                    owner.name,
                    api_error_text(&error)
                ));
            }
        }
    }
    None
}

fn remedy(owner: &OwnerReference, field: &str, on: bool) -> String {
    format!("set {field}: {} in {} {}", !on, owner.kind, owner.name)
}
