//! Describes scylla-operator and the objects that it creates.

use super::{template, writers};
use crate::{
    error::api_error_text,
    kubernetes::api::objects::{find, namespace_of},
    observation::Writer,
    scylla::procedure::pods::REPLACING_LABEL,
};
use k8s_openapi::{
    api::{
        apps::v1::StatefulSet,
        core::v1::{Pod, Service},
    },
    apimachinery::pkg::apis::meta::v1::OwnerReference,
};
use kube::{
    Api, Client, Error, ResourceExt as _,
    api::{ApiResource, DynamicObject, GroupVersionKind},
};
use std::sync::Arc;

/// The annotation of a pod's Service with the host that has last run in the pod.
pub(crate) const HOST_ANNOTATION: &str = "internal.scylla-operator.scylladb.com/host-id";
/// While a pod's Service has this label, scylla-operator deletes the pod's claim again and again.
const REPLACE_LABEL: &str = "scylla/replace";
/// The label that marks the StatefulSets of one cluster.
pub const CLUSTER_LABEL: &str = "scylla/cluster";
/// The API group of scylla-operator.
const GROUP: &str = "scylla.scylladb.com";
/// The volume with the user's part of `scylla.yaml`.
const CONFIG_VOLUME: &str = "scylla-config-volume";

/// Returns the owner among these that is an object of scylla-operator, and its API version.
fn owner(owners: &[OwnerReference]) -> Option<(&OwnerReference, &str)> {
    owners.iter().find_map(|owner| {
        let version = owner.api_version.strip_prefix(GROUP)?.strip_prefix('/')?;
        Some((owner, version))
    })
}

/// Whether scylla-operator manages this StatefulSet. It then undoes every change of it.
pub fn manages(set: &StatefulSet) -> bool {
    owner(set.owner_references()).is_some()
}

/// Returns the ConfigMap from which the pods of this StatefulSet take the user's settings.
pub fn config_map(set: &StatefulSet) -> Option<String> {
    template::config_map(set, CONFIG_VOLUME).map(|map| map.name.clone())
}

/// The field of `spec` that controls automatic node replacement in an object of scylla-operator.
struct Switch<'a> {
    owner: &'a OwnerReference,
    version: &'a str,
    field: &'static str,
    /// The value that enables the replacement.
    on: bool,
}

impl<'a> Switch<'a> {
    /// Returns `None` if no owner is of a kind that is known to replace nodes.
    fn among(owners: &'a [OwnerReference]) -> Option<Self> {
        let (owner, version) = owner(owners)?;
        let switch = |field, on| Self { owner, version, field, on };

        match owner.kind.as_str() {
            "ScyllaCluster" => Some(switch("automaticOrphanedNodeCleanup", true)),
            "ScyllaDBDatacenter" => Some(switch("disableAutomaticOrphanedNodeReplacement", false)),
            _ => None,
        }
    }

    /// Says how to turn it off. `writer` is the tool that would turn it on again.
    fn remedy(&self, namespace: &str, writer: Option<Writer>) -> String {
        let OwnerReference { kind, name, .. } = self.owner;
        let field = self.field;
        let off = !self.on;

        let source = match writer {
            Some(writer) => format!(", and in the source of {writer}"),
            None => String::new(),
        };
        let patch = format!(r#"{{"spec": {{"{field}": {off}}}}}"#);
        format!(
            "set {field}: {off} in {kind} {name}{source}: kubectl patch -n {namespace} \
             {kind}/{name} --type merge -p '{patch}'"
        )
    }
}

/// Returns what a person must do so that scylla-operator does not replace nodes of this StatefulSet
/// by itself, or `None` if it never does. It replaces a node whose Kubernetes node is gone. During
/// the move of the topology to Raft, both the replacement and the move would hang.
pub async fn replacement(client: &Client, namespace: &str, set: &StatefulSet) -> Option<String> {
    let switch = Switch::among(set.owner_references())?;
    let OwnerReference { kind, name, .. } = switch.owner;
    let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(GROUP, switch.version, kind));
    let api = Api::<DynamicObject>::namespaced_with(client.clone(), namespace, &resource);

    let object = match api.get(name).await {
        Ok(object) => object,
        // scylla-operator does nothing for a deleted object.
        Err(Error::Api(status)) if status.is_not_found() => return None,
        Err(error) => {
            return Some(format!(
                "{kind} {name} cannot be read, to check whether automatic replacement is on: {}. \
                 If permission was denied to the operator, upgrade the chart group0-operator with \
                 scylla.portForward=true and with the cluster's namespace in watchNamespaces",
                api_error_text(&error)
            ));
        }
    };

    // In both kinds, scylla-operator takes a missing field for "off".
    if object.data["spec"][switch.field] != switch.on {
        return None;
    }

    // A ScyllaDBDatacenter that is derived from a ScyllaCluster would lose the change.
    let switch = Switch::among(object.owner_references()).unwrap_or(switch);
    Some(switch.remedy(namespace, writers::marked(&object.metadata)))
}

/// Returns the command that takes back the requests to replace pods of this StatefulSet, if it has
/// any.
pub(crate) fn leftover_label<'a>(
    set: &StatefulSet,
    services: impl Iterator<Item = &'a Service>,
) -> Option<String> {
    let mut names = Vec::new();
    for service in services {
        let name = service.name_any();
        let is_in_rack = name.rsplit_once('-').is_some_and(|(rack, _)| rack == set.name_any());
        if is_in_rack && service.labels().contains_key(REPLACE_LABEL) {
            names.push(name);
        }
    }
    if names.is_empty() {
        return None;
    }

    Some(format!(
        "a Service has the label {REPLACE_LABEL}. Without a majority that replacement cannot end, \
         so remove it then: kubectl label -n {} service {} {REPLACE_LABEL}- {REPLACING_LABEL}-",
        namespace_of(set),
        names.join(" ")
    ))
}

/// Whether scylla-operator is about to replace the node of this pod. It deletes the PVC, evicts the
/// pod, and only then marks the Service for the next pod. If the Service cannot be read, the answer
/// is no, which protects the volume.
pub(crate) async fn discards(client: &Client, pod: &Pod) -> bool {
    if !pod.labels().contains_key(CLUSTER_LABEL) {
        return false;
    }

    let services = Api::<Service>::namespaced(client.clone(), namespace_of(pod));
    let Ok(Some(service)) = find(services, &pod.name_any()).await else { return false };

    owner(service.owner_references()).is_some()
        && service.labels().contains_key(REPLACE_LABEL)
        && !service.labels().contains_key(REPLACING_LABEL)
}

/// Returns the pods of this StatefulSet's cluster that belong to a job, such as a cleanup.
pub(crate) fn job_pods(set: &StatefulSet, pods: &[Arc<Pod>]) -> Vec<String> {
    if !manages(set) {
        return Vec::new();
    }
    let Some(cluster) = set.labels().get(CLUSTER_LABEL) else { return Vec::new() };

    let mut names = Vec::new();
    for pod in pods {
        let labels = pod.labels();
        if labels.get(CLUSTER_LABEL) == Some(cluster) && labels.contains_key("job-name") {
            names.push(pod.name_any());
        }
    }

    names.sort();
    names
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{from_value, json};

    #[test]
    fn a_leftover_label_is_named_only_for_the_own_rack() {
        let set = from_value(json!({"metadata": {"name": "db-a", "namespace": "shop"}})).unwrap();
        let service = |(name, label): (&str, &str)| {
            from_value(json!({"metadata": {"name": name, "labels": {label: ""}}})).unwrap()
        };
        let all =
            [("db-a-0", REPLACING_LABEL), ("db-a-b-0", REPLACE_LABEL), ("db-a-1", REPLACE_LABEL)]
                .map(service);
        assert_eq!(leftover_label(&set, all[..2].iter()), None);
        let remedy = leftover_label(&set, all.iter()).unwrap();
        assert!(
            remedy.contains("kubectl label -n shop service db-a-1 scylla/replace- "),
            "{remedy}"
        );
    }
}
