//! Refuses an eviction by the objects around its pod: the template, the disruption budget and the
//! machine.

use super::reading::{rack, read_rack};
use crate::{
    dialect::scylla::eviction::{Eviction, Successor},
    model::error::api_error_text,
    platform::kubernetes::{
        layout::Revisions, namespace::namespace_of, pod, scylla_operator, set, template, volume,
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
const DELETION_TAINTS: [&str; 3] =
    ["ToBeDeletedByClusterAutoscaler", "karpenter.sh/disrupted", "karpenter.sh/disruption"];

/// The operator may list these objects, but not get one.
pub(super) async fn find<K: Clone + DeserializeOwned + Debug>(
    api: Api<K>,
    name: &str,
) -> Result<Option<K>, String> {
    let parameters = ListParams::default().fields(&format!("metadata.name={name}"));
    match api.list(&parameters).await {
        Ok(mut list) => Ok(list.items.pop()),
        Err(error) => Err(format!("{name} cannot be read: {}.", api_error_text(&error))),
    }
}

/// Fails if the successor would get a change that `spec.rollout` has not given it.
pub(super) async fn check_rollout(
    client: &Client,
    eviction: &Eviction<'_>,
    pod: &Pod,
) -> Result<(), String> {
    if !eviction.guards_changes() {
        return Ok(());
    }

    let cluster = &eviction.object.spec.cluster_ref;
    let Some(name) = rack(cluster, eviction.pod) else { return Ok(()) };
    let sets = Api::<StatefulSet>::namespaced(client.clone(), namespace_of(pod));
    let Some(set) = find(sets, name).await? else {
        // A StatefulSet that is recreated around its pods can return with any template.
        return Err(format!(
            "Its StatefulSet {name} does not exist, so the template of its successor is unknown. \
             Create the StatefulSet again."
        ));
    };
    if scylla_operator::manages(&set) {
        return Ok(());
    }

    let fingerprint = match read_rack(client, &set, cluster).await?.configuration() {
        Some(file) => file.fingerprint(),
        // The rollout stores the same for a file that it cannot see, and guards only the template.
        None => String::new(),
    };

    // A pod of unknown origin may differ from its successor in anything.
    let revisions =
        Revisions::read(client, namespace_of(pod), &[&set], std::slice::from_ref(pod)).await;
    let keeps_template = template::is_outdated(&set, pod, revisions.of(&set, pod)) == Ok(false);

    eviction.of_change(&Successor {
        of: pod.uid().unwrap_or_default(),
        keeps_template,
        template: template::of_set(&set),
        file: fingerprint,
    })
}

/// Fails if the budget will refuse. A yes would reserve a stop, and so block the drain that the
/// budget allows.
pub(super) async fn check_budget(client: &Client, pod: &Pod) -> Result<(), String> {
    if !pod::has_condition(pod, "Ready") {
        return Ok(());
    }

    let api = Api::<PodDisruptionBudget>::namespaced(client.clone(), namespace_of(pod));
    let budgets = api.list(&ListParams::default()).await.map_err(|error| api_error_text(&error))?;

    // A budget without a status is left to the API server, which checks it after us.
    let exhausted = budgets.iter().filter(|budget| {
        budget.status.as_ref().is_some_and(|status| status.disruptions_allowed == 0)
    });
    match set::budgets(exhausted, std::slice::from_ref(pod.labels())).first() {
        Some(name) => Err(format!("The disruption budget {name} allows no eviction now.")),
        None => Ok(()),
    }
}

/// Fails if the data of the pod would go with its machine.
pub(super) async fn check_machine(client: &Client, pod: &Pod) -> Result<(), String> {
    // Without a Node, a refusal would keep no machine alive.
    let Some(name) = pod::node_name(pod) else { return Ok(()) };
    let Some(machine) = find::<Node>(Api::all(client.clone()), name).await? else { return Ok(()) };

    let is_tainted = DELETION_TAINTS.iter().any(|key| pod::has_taint(&machine, key));
    if machine.metadata.deletion_timestamp.is_none() && !is_tainted {
        return Ok(());
    }

    let claims: Vec<_> = pod::own_claims(pod).collect();
    for claim in claims {
        // Finalizers keep a PVC and its volume while a pod uses them, so a missing one is unused.
        let Some(volume) = volume_of(client, namespace_of(pod), claim).await? else { continue };
        if volume::is_local(&volume) {
            return Err(format!(
                "The machine {name} is about to be deleted, and its local volume {claim} \
                 with it. That loses the node. First decommission it, or plan its replacement: \
                 `kubectl group0 ok-to-remove {}` says what that costs.",
                pod.name_any()
            ));
        }
    }

    Ok(())
}

async fn volume_of(
    client: &Client,
    namespace: &str,
    claim: &str,
) -> Result<Option<PersistentVolume>, String> {
    let claims = Api::<PersistentVolumeClaim>::namespaced(client.clone(), namespace);
    let claim = find(claims, claim).await?;

    match claim.and_then(|claim| claim.spec?.volume_name) {
        Some(name) => find(Api::all(client.clone()), &name).await,
        None => Ok(None),
    }
}
