//! Refuses an eviction by the objects around its pod: the template, the disruption budget and the machine.

use super::reading::rack;
use crate::{
    dialect::scylla::eviction::{Eviction, Successor},
    model::{error::api_error_text, observe::Configuration},
    platform::kubernetes::{
        inspection, observed::REVISION, pod, scylla_operator, set, template, volume,
    },
};
use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{Node, PersistentVolume, PersistentVolumeClaim, Pod},
    policy::v1::PodDisruptionBudget,
};
use kube::{Api, Client, ResourceExt as _, api::ListParams};
use serde::de::DeserializeOwned;
use std::fmt::Debug;

/// Cluster Autoscaler and Karpenter set these taints before they drain a machine and delete it.
const DOOMED: [&str; 3] =
    ["ToBeDeletedByClusterAutoscaler", "karpenter.sh/disrupted", "karpenter.sh/disruption"];

/// The operator may list these objects, but not get one.
pub(super) async fn find<K: Clone + DeserializeOwned + Debug>(
    api: Api<K>,
    name: Option<&str>,
) -> Result<Option<K>, String> {
    let Some(name) = name else { return Ok(None) };
    let found = api.list(&ListParams::default().fields(&format!("metadata.name={name}"))).await;
    Ok(found.map_err(|it| format!("{name} cannot be read: {}.", api_error_text(&it)))?.items.pop())
}

/// Fails if the successor would get a change that `spec.rollout` has not given it.
pub(super) async fn rollout(
    client: &Client,
    eviction: &Eviction<'_>,
    pod: &Pod,
) -> Result<(), String> {
    if !eviction.guards_changes() {
        return Ok(());
    }
    let (cluster, namespace) =
        (&eviction.object.spec.cluster_ref, pod.namespace().unwrap_or_default());
    let set = find::<StatefulSet>(
        Api::namespaced(client.clone(), &namespace),
        rack(cluster, eviction.pod).map(String::as_str),
    )
    .await?;
    let Some(set) = set.filter(|it| !scylla_operator::manages(it)) else { return Ok(()) };
    let file = inspection::file(client, &set, cluster)
        .await
        .transpose()
        .map_err(|why| format!("Its scylla.yaml cannot be read: {why}."))?;
    let status = set.status.as_ref().filter(|it| it.observed_generation >= set.metadata.generation);
    eviction.of_change(&Successor {
        of: pod.uid().unwrap_or_default(),
        keeps_template: status
            .is_some_and(|it| it.update_revision.as_ref() == pod.labels().get(REVISION)),
        template: template::of_set(&set),
        file: file.as_ref().map(Configuration::fingerprint).unwrap_or_default(),
    })
}

/// Fails if the budget will refuse. A yes would reserve a stop, and so block the drain that the budget allows.
pub(super) async fn budget(client: &Client, pod: &Pod) -> Result<(), String> {
    if !pod::has_condition(pod, "Ready") {
        return Ok(());
    }
    let api = Api::<PodDisruptionBudget>::namespaced(
        client.clone(),
        &pod.namespace().unwrap_or_default(),
    );
    let all = api.list(&ListParams::default()).await.map_err(|it| api_error_text(&it))?;
    let used_up =
        all.iter().filter(|it| it.status.as_ref().is_some_and(|it| it.disruptions_allowed == 0));
    match set::budgets(used_up, std::slice::from_ref(pod.labels())).first() {
        Some(name) => Err(format!("The disruption budget {name} allows no eviction now.")),
        None => Ok(()),
    }
}

/// Fails if the data of the pod would go with its machine.
pub(super) async fn machine(client: &Client, pod: &Pod) -> Result<(), String> {
    let name = pod.spec.as_ref().and_then(|it| it.node_name.as_deref());
    let Some(machine) = find::<Node>(Api::all(client.clone()), name).await? else { return Ok(()) };
    let is_tainted = machine
        .spec
        .iter()
        .flat_map(|it| &it.taints)
        .flatten()
        .any(|it| DOOMED.contains(&it.key.as_str()));
    if machine.metadata.deletion_timestamp.is_none() && !is_tainted {
        return Ok(());
    }
    for claim in pod::own_claims(pod).collect::<Vec<_>>() {
        let claims = Api::<PersistentVolumeClaim>::namespaced(
            client.clone(),
            &pod.namespace().unwrap_or_default(),
        );
        let bound = find(claims, Some(claim)).await?.and_then(|it| it.spec?.volume_name);
        if find::<PersistentVolume>(Api::all(client.clone()), bound.as_deref())
            .await?
            .is_some_and(|it| volume::is_local(&it))
        {
            return Err(format!(
                "The machine {} is about to be deleted, and its local volume {claim} \
                 with it. That loses the node. First decommission it, or plan its replacement: \
                 `kubectl group0 ok-to-remove {}` says what that costs.",
                machine.name_any(),
                pod.name_any()
            ));
        }
    }
    Ok(())
}
