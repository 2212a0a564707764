//! Judges the eviction of a `group0-node`, by a new reading of all nodes.

use super::{Webhook, objects, reading::rack};
use crate::{
    client::group0_node::{admin::Admin, status::observed_node},
    crd::ClusterRef,
    error::api_error_text,
    group0_node::{ObservedNode, eviction::Eviction},
    kubernetes::{
        api::{certificate::Certificate, objects::namespace_of},
        observe::{pod, server_container::container_of},
    },
    plan::timing::RESERVED_FOR,
    scylla::eviction::Grant,
};
use futures::future::join_all;
use k8s_openapi::{
    api::core::v1::Pod,
    jiff::{SignedDuration, Timestamp},
};
use kube::{Api, ResourceExt as _, api::ListParams};
use std::{collections::BTreeMap, net::SocketAddr, time::Duration};

/// The time for the connection to a node, and for its answer.
const NODE_MAX: Duration = Duration::from_secs(3);

impl Webhook {
    pub(super) async fn judge_node(
        &self,
        eviction: &Eviction<'_>,
        pod: &Pod,
        is_dry_run: bool,
    ) -> Result<(), String> {
        objects::check_volumes(&self.client, eviction.object, pod).await?;

        let cluster = &eviction.object.spec.cluster_ref;
        if eviction.is_planned() || !pod::is_running(pod, &container_of(pod, cluster)) {
            return Ok(());
        }

        let began = Timestamp::now();
        let api = Api::<Pod>::namespaced(self.client.clone(), namespace_of(pod));
        let list = api.list(&ListParams::default()).await;
        let mut pods = list.map_err(|error| api_error_text(&error))?.items;
        pods.retain(|pod| rack(cluster, &pod.name_any()).is_some());
        let answers = self.ask_nodes(cluster, namespace_of(pod), &pods).await?;

        // If another grant is stored first, this eviction is judged again. The caller limits the time.
        loop {
            let page = self.grant_store.read().await?;
            let is_stopping = |pod: &&Pod| {
                let is_open = |grant: &Grant| {
                    grant.pod == pod.uid() && began.duration_since(grant.at) < RESERVED_FOR
                };
                pod.metadata.deletion_timestamp.is_some() || page.grants.iter().any(is_open)
            };
            let stopping = pods.iter().filter(is_stopping).map(Pod::name_any).collect();
            let Some(host) = eviction.judge(&answers, &stopping)? else { return Ok(()) };

            objects::check_budget(&self.client, pod).await?;

            let grant = Grant { host: host.0, process: None, pod: pod.uid(), at: Timestamp::now() };
            if is_dry_run || self.grant_store.add(page, grant).await? {
                return Ok(());
            }
        }
    }

    /// Returns the answers by the names of their pods. A node that gives none counts as down.
    async fn ask_nodes(
        &self,
        cluster: &ClusterRef,
        namespace: &str,
        pods: &[Pod],
    ) -> Result<BTreeMap<String, ObservedNode>, String> {
        let secret = cluster.tls_secret_ref.as_deref();
        let mut certificate = Certificate::default();
        certificate.refresh(&Api::namespaced(self.client.clone(), namespace), secret).await;
        let tls = certificate.client(secret)?;

        let mut questions = Vec::new();
        for pod in pods {
            let tls = tls.as_ref();
            questions.push(async move {
                let address = SocketAddr::new(pod::address(pod)?, cluster.admin_port);
                let status =
                    Admin::connect(address, NODE_MAX, tls).await.ok()?.status().await.ok()?;

                // No eviction depends on a clock.
                Some((pod.name_any(), observed_node(&status, SignedDuration::ZERO).ok()?))
            });
        }

        Ok(join_all(questions).await.into_iter().flatten().collect())
    }
}
