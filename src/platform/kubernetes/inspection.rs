//! Reads the `scylla.yaml` with which each pod would start. A cache could hide a revert, so each reconcile
//! asks the API server.

use super::{
    homes::is_own_seed,
    observed::{Reader, container_of},
    settings::SharedFile,
};
use crate::{
    dialect::scylla::log,
    model::{
        crd::{ClusterRef, Group0Upgrade},
        journal::TurnStage,
        observe::{Configuration, Fence, Hosting, Inspection, Mishap, PodName},
    },
};
use futures::future::join_all;
use k8s_openapi::{
    api::{apps::v1::StatefulSet, core::v1::Pod},
    jiff::Timestamp,
};
use kube::{Api, Client, api::LogParams};
use std::{sync::Arc, time::Duration};
use tokio::time::timeout;

/// A start of the server logs about a thousand lines.
const LOG_LINES: i64 = 5000;
/// A node that is still silent this long after a crash counts as down anyway.
const CRASH_SECONDS: i64 = 300;
/// The kubelet of a silent pod may not answer either.
const LOG_MAX: Duration = Duration::from_secs(2);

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

/// Adds the crashes of these pods, whose nodes are silent.
pub(super) async fn add_crashes(
    client: &Client,
    reader: &Reader,
    cluster: &ClusterRef,
    silent: &[&PodName],
    hosting: &mut Hosting,
) {
    let pods = &Api::namespaced(client.clone(), &reader.namespace);
    let mut reads = Vec::new();
    for (name, home) in &mut hosting.homes {
        if silent.contains(&name)
            && !matches!(home.fence, Some(Fence::Machine(_)))
            && let Some(seen) = &mut home.inspection
            && let Ok(Some(pod)) = reader.caches.pods.get(Some(&reader.namespace), &name.name)
        {
            reads.push(async move {
                seen.mishap = crash(pods, &pod, container_of(&pod, cluster)).await;
            });
        }
    }
    join_all(reads).await;
}

/// Returns the last recent crash. No status of the pod shows one under supervisord.
pub(crate) async fn crash(pods: &Api<Pod>, pod: &Pod, container: String) -> Option<Mishap> {
    if let Some((at, code)) = super::pod::last_failure(pod, &container)
        && Timestamp::now().duration_since(at).as_secs() <= CRASH_SECONDS
    {
        return Some(Mishap {
            at,
            is_crash: true,
            text: format!("its container has crashed with code {code}"),
        });
    }
    let name = pod.metadata.name.as_deref()?;
    let wanted = LogParams {
        container: Some(container),
        since_seconds: Some(CRASH_SECONDS),
        tail_lines: Some(LOG_LINES),
        timestamps: true,
        ..LogParams::default()
    };
    log::supervised_crash(&timeout(LOG_MAX, pods.logs(name, &wanted)).await.ok()?.ok()?)
}

/// The official image starts a crashed server again in the same container. Another image ends with its server.
async fn last_error(
    client: &Client,
    reader: &Reader,
    cluster: &ClusterRef,
    name: &str,
) -> Option<String> {
    let pod = reader.caches.pods.get(Some(&reader.namespace), name).ok()??;
    let pods = Api::<Pod>::namespaced(client.clone(), &reader.namespace);
    for previous in [false, true] {
        let wanted = LogParams {
            container: Some(container_of(&pod, cluster)),
            previous,
            tail_lines: Some(LOG_LINES),
            ..LogParams::default()
        };
        let lines = log::lines(&pods.logs(name, &wanted).await.unwrap_or_default());
        if let Some((error, _)) = log::last_end(&lines) {
            return Some(error.clone());
        }
    }
    None
}
