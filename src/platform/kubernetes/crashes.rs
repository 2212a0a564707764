//! Reads from the status and the log of a pod why its server has ended.

use super::observed::{Reader, container_of};
use crate::{
    dialect::scylla::log,
    model::{
        crd::ClusterRef,
        observe::{Fence, Hosting, Mishap, PodName},
    },
};
use futures::future::join_all;
use k8s_openapi::{api::core::v1::Pod, jiff::Timestamp};
use kube::{Api, Client, api::LogParams};
use std::time::Duration;
use tokio::time::timeout;

/// A start of the server logs about a thousand lines.
const LOG_LINES: i64 = 5000;
/// A node that is still silent this long after a crash counts as down anyway.
const CRASH_SECONDS: i64 = 300;
/// The kubelet of a silent pod may not answer either.
const LOG_MAX: Duration = Duration::from_secs(2);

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
pub(super) async fn last_error(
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
