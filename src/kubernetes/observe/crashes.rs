//! Reads from the status and the log of a pod why its server has ended.

use super::{
    pod::{failing_init_container, last_failure},
    reader::Reader,
    server_container::container_of,
};
use crate::{
    crd::{ClusterRef, Group0Upgrade},
    observation::PodState,
    scylla::{
        NodeView,
        instance::{Fence, StartFailure},
        inventory::Pods,
        log,
    },
    stored::journal::{DatabaseTask, TurnStage},
};
use futures::future::join_all;
use k8s_openapi::{api::core::v1::Pod, jiff::Timestamp};
use kube::{Api, Client, api::LogParams};
use std::time::Duration;
use tokio::time::timeout;

/// A start of the server logs about a thousand lines.
const LOG_LINES: i64 = 5000;
/// A node that is still unresponsive this long after a crash counts as down anyway.
const CRASH_SECONDS: i64 = 300;
/// Little is logged once supervisord has given the server up.
const LAST_LINES: i64 = 200;
/// The kubelet of an unresponsive pod may not answer either.
const LOG_MAX: Duration = Duration::from_secs(2);

/// Adds the last crash of each unresponsive node whose container has run.
pub(crate) async fn add(
    client: &Client,
    reader: &Reader,
    cluster: &ClusterRef,
    inventory: &mut Pods,
) {
    let nodes = &inventory.observed.nodes;
    let pods = &Api::namespaced(client.clone(), &reader.namespace);

    let mut reads = Vec::new();
    for (name, instance) in &mut inventory.instances {
        // An unresponsive Kubernetes node serves no logs.
        let has_logs = !matches!(instance.fence, Some(Fence::Machine(_)));
        if has_logs
            && nodes.get(name).is_some_and(may_have_crashed)
            && let Some(inspection) = &mut instance.inspection
            && let Ok(Some(pod)) = reader.pod(&name.name)
        {
            reads.push(async move {
                inspection.start_failure = crash(pods, &pod, container_of(&pod, cluster)).await;
            });
        }
    }

    join_all(reads).await;
}

fn may_have_crashed(view: &NodeView) -> bool {
    let Some(pod) = view.pod.known() else { return false };
    view.node.known().is_none() && (pod.state == PodState::Running || pod.state.has_crashed())
}

/// Returns the last crash, if it is recent or final. No status of the pod shows one under supervisord.
pub(crate) async fn crash(pods: &Api<Pod>, pod: &Pod, container: String) -> Option<StartFailure> {
    if let Some((at, code)) = last_failure(pod, &container)
        && Timestamp::now().duration_since(at).as_secs() <= CRASH_SECONDS
    {
        return Some(StartFailure {
            at,
            is_crash: true,
            text: format!("its container has crashed with code {code}"),
        });
    }

    let name = pod.metadata.name.as_deref()?;
    let read = async |since_seconds, lines| {
        let parameters = LogParams {
            container: Some(container.clone()),
            since_seconds,
            tail_lines: Some(lines),
            timestamps: true,
            ..LogParams::default()
        };

        // Without the log no crash is proven. The node then only counts as unresponsive.
        timeout(LOG_MAX, pods.logs(name, &parameters)).await.ok()?.ok()
    };

    match log::supervised_crash(&read(Some(CRASH_SECONDS), LOG_LINES).await?) {
        Some(crash) => Some(crash),
        None => log::final_crash(&read(None, LAST_LINES).await?),
    }
}

/// Adds the error in the log of each pod that has failed in a roll, or in its restart for a recovery.
pub(crate) async fn add_errors(
    client: &Client,
    reader: &Reader,
    object: &Group0Upgrade,
    inventory: &mut Pods,
) {
    let nodes = &inventory.observed.nodes;
    let journal = object.status.as_ref().and_then(|status| status.journal.as_ref());
    let Some(journal) = journal else { return };
    let failed_turns = || journal.roll.iter().flat_map(|roll| roll.in_stage(TurnStage::Failed));
    let pods = Api::namespaced(client.clone(), &reader.namespace);

    for (name, instance) in &mut inventory.instances {
        let has_crashed = instance.inspection.as_ref().is_some_and(|it| it.start_failure.is_some());
        let recovery = journal.active_database_recovery();
        let is_restarted = recovery.and_then(|it| it.last.as_ref()).is_some_and(|last| {
            last.node == *name && matches!(last.task, DatabaseTask::RestartPod { .. })
        });
        let is_replaced = recovery.and_then(|it| it.last.as_ref()).is_some_and(|last| {
            last.node == *name && matches!(last.task, DatabaseTask::Replace { .. })
        });
        let rejoins = is_restarted
            || is_replaced
            || recovery.is_some_and(|it| it.without_group.contains(name));

        let pod = nodes.get(name).and_then(|view| view.pod.known());
        let stops = is_restarted && pod.is_some_and(|pod| pod.state == PodState::Ending);

        if (failed_turns().any(|turn| turn.node == name.name) || (rejoins && has_crashed) || stops)
            && let Some(inspection) = &mut instance.inspection
            && let Ok(Some(pod)) = reader.pod(&name.name)
        {
            let serves = nodes.get(name).is_some_and(|view| view.node.known().is_some());
            let cluster = &object.spec.cluster_ref;

            inspection.last_error = if stops {
                last_lines(&pods, &pod, cluster).await
            } else {
                last_error(&pods, &pod, cluster, serves).await
            };
        }
    }
}

/// Shows what a stop waits for. An error further up in the log belongs to a former start.
async fn last_lines(pods: &Api<Pod>, pod: &Pod, cluster: &ClusterRef) -> Option<String> {
    let parameters = LogParams {
        container: Some(container_of(pod, cluster)),
        tail_lines: Some(LAST_LINES),
        ..LogParams::default()
    };

    let read = pods.logs(pod.metadata.name.as_deref()?, &parameters);
    let text = timeout(LOG_MAX, read).await.ok()?.ok()?;
    log::tail(&log::lines(&text))
}

/// The official image starts a crashed server again in the same container. Another image ends with
/// its server.
async fn last_error(
    pods: &Api<Pod>,
    pod: &Pod,
    cluster: &ClusterRef,
    serves: bool,
) -> Option<String> {
    let name = pod.metadata.name.as_deref()?;
    let container = failing_init_container(pod).unwrap_or_else(|| container_of(pod, cluster));

    // The previous container has come to its end, so its last lines win.
    let mut tail = None;
    for previous in [false, true] {
        let parameters = LogParams {
            container: Some(container.clone()),
            previous,
            tail_lines: Some(LOG_LINES),
            ..LogParams::default()
        };

        // The error only explains a failure that is known already, so a log may be missing.
        let Ok(text) = pods.logs(name, &parameters).await else { continue };
        let lines = log::lines(&text);
        if let Some(error) = log::cause(&lines) {
            return Some(error);
        }
        tail = log::tail(&lines).or(tail);
    }

    // The log of a node that serves says nothing about a failed start.
    if serves { None } else { tail }
}
