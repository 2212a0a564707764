//! Collects the diagnostics of a pod whose node does not serve: its [`status`], its Kubernetes node, the
//! [`events`] of the pod, its PVCs and its StatefulSet, and its log. The commands read them once, and the
//! operator keeps them [`recent`].

mod events;
pub(crate) mod recent;
mod status;

use super::{
    pod::{failing_init_container, has_started, node_name, own_pvcs},
    server_container::container_of,
    volume,
};
use crate::{
    crd::{ClusterRef, Diagnostic, Level},
    error::api_error_text,
    kubernetes::api::objects::find,
    observation::{
        Diagnostics,
        diagnostics::{self, LOG_LINES},
    },
};
use k8s_openapi::{
    api::core::v1::{Node, PersistentVolume, PersistentVolumeClaim, Pod},
    jiff::Timestamp,
};
use kube::{
    Api, Client, ResourceExt as _,
    api::{ListParams, LogParams},
};
use std::time::Duration;
use tokio::time::timeout;

const LOG_BYTES_MAX: i64 = 1 << 20;

/// The kubelet's answer for a container that is gone.
const NO_LOG: &str = "unable to retrieve container logs";

/// A pod that a StatefulSet has or should have.
#[derive(Clone, Copy)]
pub(crate) struct Subject<'a> {
    pub client: &'a Client,
    pub cluster: &'a ClusterRef,
    pub namespace: &'a str,
    pub set: &'a str,
    pub name: &'a str,
    /// `None` if it is known not to exist.
    pub pod: Option<&'a Pod>,
    /// How long its log may take. The kubelet of an unresponsive pod may not answer either.
    pub log_timeout: Duration,
}

fn unread(source: &str, error: &kube::Error) -> Diagnostic {
    let error = api_error_text(error);
    tracing::warn!(source, error, "the diagnostics of a pod are incomplete");

    Diagnostic::new(Level::Info, source, &format!("cannot be read: {error}"))
}

impl Subject<'_> {
    pub async fn read(self) -> Diagnostics {
        let Some(pod) = self.pod else {
            let mut lines = vec![Diagnostic::new(Level::Info, "pod", "it does not exist")];
            lines.extend(events::of_missing_pod(self).await);
            return lines.into_iter().collect();
        };

        let container = container_of(pod, self.cluster);
        let (place, events, log) =
            futures::join!(self.place(pod), events::of_pod(self, pod), self.log(pod, &container));

        let status = status::of_pod(pod, &container, Timestamp::now());
        [place, status, log, events].into_iter().flatten().collect()
    }

    /// Objects of the whole cluster only add detail, so a user needs no permission for them.
    async fn place(self, pod: &Pod) -> Vec<Diagnostic> {
        if let Some(name) = node_name(pod) {
            let node = find(Api::<Node>::all(self.client.clone()), name).await;
            return node.map_or(Vec::new(), |node| status::of_kubernetes_node(name, node.as_ref()));
        }

        let mut lines = Vec::new();
        for pvc in own_pvcs(pod) {
            lines.extend(self.stranded_volume(pvc).await);
        }
        lines
    }

    /// The scheduler counts the Kubernetes nodes that do not fit, but does not name the one that would.
    async fn stranded_volume(self, pvc: &str) -> Option<Diagnostic> {
        let pvcs = Api::<PersistentVolumeClaim>::namespaced(self.client.clone(), self.namespace);
        let name = find(pvcs, pvc).await.ok()??.spec?.volume_name?;
        let volume =
            find(Api::<PersistentVolume>::all(self.client.clone()), &name).await.ok()??;
        let [home] = &volume::homes(&volume)[..] else { return None };

        let nodes = Api::<Node>::all(self.client.clone())
            .list_metadata(&ListParams::default())
            .await
            .ok()?;
        let place = format!("the volume of {pvc} is on the Kubernetes node {}", home.name);
        let is_gone = !nodes.iter().any(|node| home.is(node));
        Some(if is_gone {
            Diagnostic::new(Level::Fault, "volume", &format!("{place}, which does not exist"))
        } else {
            Diagnostic::new(Level::Info, "volume", &place)
        })
    }

    async fn log(self, pod: &Pod, server: &str) -> Vec<Diagnostic> {
        let container = match failing_init_container(pod) {
            Some(init_container) => init_container,
            None if has_started(pod, server) => server.to_owned(),
            None => return Vec::new(),
        };

        let present = match self.log_of(pod, &container, false).await {
            Ok(lines) => lines,
            Err(failure) => return vec![failure],
        };
        if present.iter().any(|line| line.level == Level::Error) {
            return present;
        }

        // In a crash loop, the present attempt may not have reached the error yet.
        if status::has_restarted(pod, &container)
            && let Ok(previous) = self.log_of(pod, &container, true).await
            && (present.is_empty() || previous.iter().any(|line| line.level == Level::Error))
        {
            return previous;
        }
        present
    }

    async fn log_of(
        self,
        pod: &Pod,
        container: &str,
        previous: bool,
    ) -> Result<Vec<Diagnostic>, Diagnostic> {
        let source = if previous { "previous log" } else { "log" };
        let parameters = LogParams {
            container: Some(container.into()),
            previous,
            tail_lines: Some(LOG_LINES.into()),
            limit_bytes: Some(LOG_BYTES_MAX),
            ..LogParams::default()
        };

        let pods = Api::<Pod>::namespaced(self.client.clone(), self.namespace);
        match timeout(self.log_timeout, pods.logs(&pod.name_any(), &parameters)).await {
            Ok(Ok(text)) if text.starts_with(NO_LOG) => Ok(Vec::new()),
            Ok(Ok(text)) => Ok(diagnostics::of_log(source, &text)),
            Ok(Err(error)) => Err(unread(source, &error)),
            Err(_) => {
                Err(Diagnostic::new(Level::Info, source, "the kubelet has not sent it in time"))
            }
        }
    }
}
