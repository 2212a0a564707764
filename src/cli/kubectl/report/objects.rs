//! Finds the Kubernetes objects that belong to the cluster of an upgrade. The namespace may also hold
//! the objects of other applications, and a report takes none of these.

use crate::{
    cli::kubectl::place::Cluster,
    crd::{Group0Upgrade, KIND},
    error::api_error_text,
    kubernetes::observe::stateful_set,
};
use k8s_openapi::{
    NamespaceResourceScope,
    api::{
        apps::v1::StatefulSet,
        core::v1::{PersistentVolumeClaim, Pod},
        events::v1::Event,
        policy::v1::PodDisruptionBudget,
    },
};
use kube::{Api, Resource, ResourceExt as _, api::ListParams};
use serde::de::DeserializeOwned;
use std::fmt::Debug;

/// Objects of one kind, or why they cannot be read.
pub type Listed<K> = Result<Vec<K>, String>;

/// The objects of one cluster.
pub struct Objects {
    pub sets: Listed<StatefulSet>,
    pub pods: Listed<Pod>,
    pub budgets: Listed<PodDisruptionBudget>,
    pub pvcs: Listed<PersistentVolumeClaim>,
    pub events: Listed<Event>,
}

impl Objects {
    /// Reads the objects of this upgrade's cluster.
    pub async fn read(cluster: &Cluster, upgrade: &Group0Upgrade) -> Self {
        let names = &upgrade.spec.cluster_ref.stateful_sets;
        let sets = list(cluster, |set: &StatefulSet| names.contains(&set.name_any())).await;
        let pods = list(cluster, |pod: &Pod| {
            let mut owners = pod.owner_references().iter();
            owners.any(|owner| owner.kind == "StatefulSet" && names.contains(&owner.name))
        })
        .await;
        let labels: Vec<_> = pods.iter().flatten().map(|pod| pod.labels().clone()).collect();
        let budgets =
            list(cluster, |budget| !stateful_set::budgets([budget], &labels).is_empty()).await;
        let prefixes: Vec<_> = sets.iter().flatten().flat_map(pvc_prefixes).collect();
        let pvcs =
            list(cluster, |pvc: &PersistentVolumeClaim| is_numbered(&pvc.name_any(), &prefixes))
                .await;
        // By name, because the pod or the PVC of an event may be gone.
        let events = list(cluster, |event: &Event| {
            let Some(object) = &event.regarding else { return false };
            let name = object.name.clone().unwrap_or_default();
            match object.kind.as_deref() {
                Some(KIND) => name == upgrade.name_any(),
                Some("StatefulSet") => names.contains(&name),
                Some("Pod") => is_numbered(&name, names),
                Some("PersistentVolumeClaim") => is_numbered(&name, &prefixes),
                Some("PodDisruptionBudget") => {
                    budgets.iter().flatten().any(|budget| budget.name_any() == name)
                }
                _ => false,
            }
        })
        .await;
        Self { sets, pods, budgets, pvcs, events }
    }
}

/// The names of a StatefulSet's PVCs, without the ordinal of the pod.
fn pvc_prefixes(set: &StatefulSet) -> impl Iterator<Item = String> {
    let templates = set.spec.iter().flat_map(|spec| spec.volume_claim_templates.iter().flatten());
    templates.map(|template| format!("{}-{}", template.name_any(), set.name_any()))
}

/// Whether the name is one of the prefixes, followed by an ordinal.
fn is_numbered(name: &str, prefixes: &[String]) -> bool {
    name.rsplit_once('-').is_some_and(|(prefix, ordinal)| {
        ordinal.parse::<u32>().is_ok() && prefixes.iter().any(|known| known == prefix)
    })
}

async fn list<K>(cluster: &Cluster, is_own: impl Fn(&K) -> bool) -> Listed<K>
where
    K: Resource<Scope = NamespaceResourceScope, DynamicType = ()>
        + Clone
        + Debug
        + DeserializeOwned,
{
    let api = Api::<K>::namespaced(cluster.client.clone(), &cluster.namespace);
    let list = api.list(&ListParams::default()).await.map_err(|error| api_error_text(&error))?;
    Ok(list.items.into_iter().filter(is_own).collect())
}
