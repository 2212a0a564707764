//! Refuses an eviction by the objects around its pod: the template, the volumes and the disruption budget.

use super::{
    reading::{rack, read_rack},
    watchers::is_unlisted,
};
use crate::{
    crd::Group0Upgrade,
    error::api_error_text,
    kubernetes::{
        api::objects::{find, namespace_of},
        observe::{
            layout::{Disks, Revisions},
            pod, scylla_operator, stateful_set, template,
        },
    },
    scylla::{
        eviction::{Eviction, ReplacementPod},
        findings::storage,
    },
};
use k8s_openapi::{
    api::{apps::v1::StatefulSet, core::v1::Pod, policy::v1::PodDisruptionBudget},
    jiff::Timestamp,
};
use kube::{Api, Client, ResourceExt as _, api::ListParams};

/// Fails if the successor would get a change that `spec.rollout` has not given it.
pub(super) async fn check_rollout(
    client: &Client,
    eviction: &Eviction<'_>,
    pod: &Pod,
) -> Result<(), String> {
    if !eviction.guards_changes() || is_unlisted(eviction.object, eviction.pod) {
        return Ok(());
    }

    let cluster = &eviction.object.spec.cluster_ref;
    let Some(name) = rack(cluster, eviction.pod) else { return Ok(()) };
    let sets = Api::<StatefulSet>::namespaced(client.clone(), namespace_of(pod));
    let Some(set) = find(sets, name).await? else {
        // A StatefulSet that is recreated around its pods can return with any template.
        return Err(format!(
            "Its StatefulSet {name} does not exist, so the template of its replacement pod is \
             unknown. Create the StatefulSet again."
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

    eviction.of_change(
        &ReplacementPod {
            of: pod.uid().unwrap_or_default(),
            keeps_template,
            template: template::of_set(&set),
            file: fingerprint,
        },
        Timestamp::now(),
    )
}

/// Fails if the end of this pod would destroy a volume that a member needs. That also holds while its
/// node is down, because the node can start again only with that volume.
pub(super) async fn check_volumes(
    client: &Client,
    object: &Group0Upgrade,
    pod: &Pod,
) -> Result<(), String> {
    let admission = object.status.as_ref().and_then(|status| status.admission.as_ref());
    if admission.is_some_and(|admission| admission.releases_pod(&pod.name_any())) {
        return Ok(());
    }

    let disks = Disks::read(client, namespace_of(pod), &[pod]).await;
    let volumes = disks.of_pod(&StatefulSet::default(), pod);
    let pvcs =
        volumes.pvcs.as_ref().map_err(|reason| format!("Its PVCs cannot be read: {reason}."))?;

    // A PVC that is gone has nothing left to lose.
    let mut existing = pod::own_pvcs(pod).filter(|pvc| pvcs.contains_key(*pvc));
    match existing.find_map(|pvc| storage::of_pvc(&volumes, pvc)) {
        Some(finding) => Err(finding.text()),
        None => Ok(()),
    }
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
    match stateful_set::budgets(exhausted, std::slice::from_ref(pod.labels())).first() {
        Some(name) => Err(format!("The disruption budget {name} allows no eviction now.")),
        None => Ok(()),
    }
}
