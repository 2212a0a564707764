//! Keeps the diagnostics between the operator's reconciles, so that a pod that is down costs few requests.

use super::{Subject, status::has_restarted};
use crate::{
    crd::ClusterRef,
    kubernetes::observe::{reader::Reader, server_container::container_of},
    observation::{Diagnostics, NodeName, Observation, diagnostics::DIAGNOSED_MAX},
};
use futures::future::join_all;
use kube::{Client, ResourceExt as _};
use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

/// A node is diagnosed once it has not served for this time, and then again as often.
const PERIOD: Duration = Duration::from_secs(10);
/// A reconcile waits for the log, and the next reading tries again.
const LOG_TIMEOUT: Duration = Duration::from_secs(2);

/// A node that does not serve.
struct Outage {
    /// Its beginning, or the last reading.
    checked_at: Instant,
    /// The last reading, with the resource version of the pod that it describes.
    last: Option<(Option<String>, Diagnostics)>,
}

#[derive(Default)]
pub(crate) struct RecentDiagnostics(BTreeMap<NodeName, Outage>);

impl RecentDiagnostics {
    /// Adds the diagnostics of the nodes that do not serve to this observation.
    pub async fn add<N>(
        &mut self,
        (client, reader): (&Client, &Reader),
        cluster: &ClusterRef,
        observed: &mut Observation<N>,
        serves: fn(&N) -> bool,
    ) {
        let is_out = |name: &NodeName| {
            observed.nodes.get(name).is_some_and(|it| !it.node.known().is_some_and(serves))
        };
        self.0.retain(|name, _| is_out(name));
        for name in observed.nodes.keys().filter(|name| is_out(name)) {
            if self.0.len() < DIAGNOSED_MAX {
                self.0
                    .entry(name.clone())
                    .or_insert(Outage { checked_at: Instant::now(), last: None });
            }
        }

        let outages = self.0.iter_mut();
        join_all(outages.map(|(name, outage)| outage.renew(client, reader, cluster, name))).await;

        for (name, outage) in &self.0 {
            if let Some((_, diagnostics)) = &outage.last {
                observed.environment.diagnostics.insert(name.name.clone(), diagnostics.clone());
            }
        }
    }
}

impl Outage {
    async fn renew(
        &mut self,
        client: &Client,
        reader: &Reader,
        cluster: &ClusterRef,
        name: &NodeName,
    ) {
        let (Ok(pod), Some(set)) = (reader.pod(&name.name), cluster.stateful_sets.get(name.rack))
        else {
            self.last = None;
            return;
        };

        // A fault of the former pod or container must not count against the next one.
        let version = pod.as_ref().and_then(|pod| pod.resource_version());
        let has_changed = self.last.as_ref().is_some_and(|(known, _)| *known != version);

        // A node whose container keeps restarting may serve between its outages, so that none lasts.
        let may_loop = self.last.is_none()
            && pod.as_deref().is_some_and(|pod| has_restarted(pod, &container_of(pod, cluster)));
        if !has_changed && !may_loop && self.checked_at.elapsed() < PERIOD {
            return;
        }

        let namespace = &reader.namespace;
        let subject = Subject {
            client,
            cluster,
            namespace,
            set,
            name: &name.name,
            pod: pod.as_deref(),
            log_timeout: LOG_TIMEOUT,
        };
        self.last = Some((version, Box::pin(subject.read()).await));
        self.checked_at = Instant::now();
    }
}
