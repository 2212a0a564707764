//! Reads the `scylla.yaml` with which each pod would start. A cache could hide a revert, so each
//! reconcile asks the API server.

use super::{crashes::last_error, observed::Reader, seeds::is_own_seed, settings::SharedFile};
use crate::model::{
    crd::{ClusterRef, Group0Upgrade},
    journal::TurnStage,
    observe::{Configuration, Hosting, Inspection, PodName},
};
use futures::future::join_all;
use k8s_openapi::api::apps::v1::StatefulSet;
use kube::Client;
use std::sync::Arc;

/// Returns `None` if the file comes from no ConfigMap, or if that may not be read.
pub(crate) async fn file(
    client: &Client,
    set: &StatefulSet,
    cluster: &ClusterRef,
) -> Option<Result<Configuration, String>> {
    let file = SharedFile::of(client, set, cluster, false).ok()?;
    file.configuration().await
}

/// Adds an inspection to the home of each pod.
pub(super) async fn add(
    client: &Client,
    reader: &Reader,
    object: &Group0Upgrade,
    hosting: &mut Hosting,
) {
    let cluster = &object.spec.cluster_ref;

    // The pods of a StatefulSet that cannot be read have no home, so they need no file.
    let read = async |name: &String| {
        let set = reader.set(name).ok()?;
        let file = file(client, &set, cluster).await?;
        Some(file.map(Arc::new))
    };
    let files = join_all(cluster.stateful_sets.iter().map(read)).await;
    for file in files.iter().flatten().flatten() {
        hosting.shared.extend(file.shared.clone());
    }

    for (pod, home) in &mut hosting.homes {
        let configuration = files.get(pod.rack).cloned().flatten();
        let mut inspection = Inspection { configuration, ..Inspection::default() };
        if has_failed_in_roll(object, pod) {
            inspection.last_error = last_error(client, reader, cluster, &pod.name).await;
        }

        if let Ok(set) = reader.rack(cluster, pod.rack) {
            home.is_own_seed = is_own_seed(&set, cluster, &pod.name, inspection.file());
        }
        home.inspection = Some(inspection);
    }
}

fn has_failed_in_roll(object: &Group0Upgrade, pod: &PodName) -> bool {
    let journal = object.status.as_ref().and_then(|status| status.journal.as_ref());
    let Some(roll) = journal.and_then(|journal| journal.roll.as_ref()) else { return false };
    roll.in_stage(TurnStage::Failed).any(|turn| turn.node == pod.name)
}
