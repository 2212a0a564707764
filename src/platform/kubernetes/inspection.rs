//! Reads the `scylla.yaml` with which each pod would start. A cache could hide a revert, so each reconcile
//! asks the API server.

use super::{crashes::last_error, observed::Reader, seeds::is_own_seed, settings::SharedFile};
use crate::model::{
    crd::{ClusterRef, Group0Upgrade},
    journal::TurnStage,
    observe::{Configuration, Hosting, Inspection},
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
    SharedFile::of(client, (set, cluster), false).ok()?.configuration().await
}

pub(super) async fn add(
    client: &Client,
    reader: &Reader,
    object: &Group0Upgrade,
    hosting: &mut Hosting,
) {
    let (spec, journal) = (&object.spec, object.status.as_ref().and_then(|it| it.journal.as_ref()));
    let read = async |name: &String| {
        Some(file(client, &*reader.set(name).ok()?, &spec.cluster_ref).await?.map(Arc::new))
    };
    let files = join_all(spec.cluster_ref.stateful_sets.iter().map(read)).await;
    hosting.shared.extend(files.iter().flatten().flatten().filter_map(|it| it.shared.clone()));
    for (pod, home) in &mut hosting.homes {
        let roll = journal.and_then(|it| it.roll.as_ref());
        let has_failed =
            roll.is_some_and(|it| it.in_stage(TurnStage::Failed).any(|it| it.node == pod.name));
        let last_error = if has_failed {
            last_error(client, reader, &spec.cluster_ref, &pod.name).await
        } else {
            None
        };
        home.inspection = Some(Inspection {
            last_error,
            configuration: files.get(pod.rack).cloned().flatten(),
            ..Inspection::default()
        });
        let set = spec.cluster_ref.stateful_sets.get(pod.rack).and_then(|it| reader.set(it).ok());
        let file = home.inspection.as_ref().and_then(Inspection::file);
        home.is_own_seed =
            set.is_some_and(|set| is_own_seed(&set, &spec.cluster_ref, &pod.name, file));
    }
}
