//! Describes scylla-operator and the objects that it creates.

use super::{
    requests::{failure, patching},
    writers,
};
use crate::{
    dialect::scylla::procedure::pods::REPLACING_LABEL,
    model::{act::Failure, error::api_error_text},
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
    api::{ApiResource, DynamicObject, GroupVersionKind, Patch},
};
use std::sync::Arc;

/// The annotation of a pod's Service with the host that has last run in the pod.
pub(super) const HOST_ANNOTATION: &str = "internal.scylla-operator.scylladb.com/host-id";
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
            let (kind, name, off) = (&source.kind, &source.name, !on);
            let source = writers::marked(&object.metadata)
                .map(|it| format!(", and in the source of {it}"))
                .unwrap_or_default();
            Some(format!(
                r#"set {field}: {off} in {kind} {name}{source}: kubectl patch -n {namespace} {kind}/{name} --type merge -p '{{"spec": {{"{field}": {off}}}}}'"#
            ))
        }
        Err(Error::Api(status)) if status.is_not_found() => None,
        Err(error) => Some(format!(
            "{} {} cannot be read, to check whether automatic replacement is on: {}. If \
             permission was denied to the operator, upgrade the chart group0-operator with \
             scylla.portForward=true and with the cluster's namespace in watchNamespaces",
            reference.kind,
            reference.name,
            api_error_text(&error)
        )),
    }
}

/// Returns the command that takes back the requests to replace pods of this StatefulSet, if it has any.
pub(super) fn leftover_label<'a>(
    set: &StatefulSet,
    services: impl Iterator<Item = &'a Service>,
) -> Option<String> {
    let labelled =
        services.filter(|it| it.labels().contains_key(REPLACE_LABEL)).map(Service::name_any);
    let own: Vec<_> = labelled
        .filter(|name| name.rsplit_once('-').is_some_and(|it| it.0 == set.name_any()))
        .collect();
    let (namespace, names) = (set.namespace()?, own.join(" "));
    (!own.is_empty()).then(|| {
        format!(
            "a Service has the label {REPLACE_LABEL}. Without a majority that replacement cannot \
             end, so remove it then: kubectl label -n {namespace} service {names} \
             {REPLACE_LABEL}- {REPLACING_LABEL}-"
        )
    })
}

/// Names the host that the next node in this pod replaces, or none.
pub(super) async fn set_replaced(
    services: &Api<Service>,
    pod: &str,
    host: Option<&str>,
    dry_run: bool,
) -> Result<(), Failure> {
    let patch = Patch::Merge(serde_json::json!({"metadata": {"labels": {REPLACING_LABEL: host}}}));
    services.patch(pod, &patching(dry_run), &patch).await.map(drop).map_err(|error| failure(&error))
}

/// Returns the pods of this StatefulSet's cluster that belong to a job, such as a cleanup.
pub(super) fn job_pods(set: &StatefulSet, pods: &[Arc<Pod>]) -> Vec<String> {
    let Some(cluster) = set.labels().get(CLUSTER_LABEL).filter(|_| manages(set)) else {
        return Vec::new();
    };
    let own = pods.iter().filter(|it| it.labels().get(CLUSTER_LABEL) == Some(cluster));
    let mut names: Vec<_> =
        own.filter(|it| it.labels().contains_key("job-name")).map(|it| it.name_any()).collect();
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
