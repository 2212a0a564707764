//! Reads the pods and the nodes of a cluster for the webhook. Only a reading that has begun after a question answers
//! it. Connections are kept, and so are the replicas of the data while group 0 has not changed.

use crate::{
    dialect::scylla::{
        client::{
            reading::{Purpose, Wanted},
            route::Route,
            sample::{AT_ONCE, Depth, Sampler},
            sessions::Sessions,
        },
        cluster::{
            addresses::addresses,
            answer::{self, Node, ReadFailure},
            identity::{add_remote, keep_strangers_out, unlisted},
            pod::PodFacts,
            survey::Survey,
        },
        findings::STUCK_AFTER,
        placement::Placement,
    },
    model::{
        crd::{ClusterRef, Group0Upgrade},
        error::api_error_text,
    },
    platform::kubernetes::{credentials::Stored, image, inspection},
};
use futures::future::join_all;
use k8s_openapi::{
    api::{apps::v1::StatefulSet, core::v1::Pod},
    jiff::Timestamp,
};
use kube::{Api, Client, ResourceExt as _, api::ListParams};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    sync::Arc,
    time::Duration,
};
use tokio::{sync::Mutex, time::Instant};
use uuid::Uuid;

/// The time for one answer of a node. A silent one takes it in each of two samples.
const NODE_MAX: Duration = Duration::from_secs(3);
/// The time between two samples of a cluster that is not quiet.
const GAP: Duration = Duration::from_secs(2);
/// The connections of a cluster close after this time without a question.
const KEPT_FOR: Duration = Duration::from_mins(10);

pub(super) struct Reading {
    pub began: Timestamp,
    pub survey: Survey,
    pub placement: Result<Arc<Placement>, String>,
    /// The pods that are being deleted.
    pub deleted: BTreeSet<String>,
}

#[derive(Default)]
struct Reader {
    sessions: Sessions,
    /// The last reading, and when it began.
    last: Option<(Instant, Arc<Reading>)>,
}

/// The reader of each `Group0Upgrade`, by its UID.
#[derive(Default)]
pub(super) struct Readers(Mutex<BTreeMap<String, Arc<Mutex<Reader>>>>);

/// Returns the StatefulSet of this cluster to which a pod of this name belongs.
pub(super) fn rack<'a>(cluster: &'a ClusterRef, pod: &str) -> Option<&'a String> {
    let (set, ordinal) = pod.rsplit_once('-')?;
    cluster.stateful_sets.iter().find(|it| *it == set && ordinal.parse::<u32>().is_ok())
}

impl Readers {
    pub async fn read(
        &self,
        client: &Client,
        object: &Group0Upgrade,
        asked_at: Instant,
    ) -> Result<Arc<Reading>, String> {
        let reader =
            self.0.lock().await.entry(object.uid().unwrap_or_default()).or_default().clone();
        let mut reader = reader.lock_owned().await;
        if let Some((_, reading)) = reader.last.as_ref().filter(|it| it.0 >= asked_at) {
            return Ok(reading.clone());
        }
        let (client, object) = (client.clone(), object.clone());
        // A reading that outlasts its question still makes the next one short.
        let task = tokio::spawn(async move {
            let began = Instant::now();
            let reading = Arc::new(reader.read(&client, &object).await?);
            reader.last = Some((began, reading.clone()));
            Ok(reading)
        });
        task.await.map_err(|it| it.to_string())?
    }

    pub async fn close_idle(&self) {
        let is_idle = |it: &Reader| it.last.as_ref().is_none_or(|it| it.0.elapsed() > KEPT_FOR);
        self.0.lock().await.retain(|_, it| !it.try_lock().is_ok_and(|it| is_idle(&it)));
    }
}

impl Reader {
    async fn read(&self, client: &Client, object: &Group0Upgrade) -> Result<Reading, String> {
        let (began, cluster, namespace) =
            (Timestamp::now(), &object.spec.cluster_ref, object.namespace().unwrap_or_default());
        let access = Stored::read(client, &namespace, cluster).await?.access(cluster, NODE_MAX)?;
        let api = Api::<Pod>::namespaced(client.clone(), &namespace);
        let mut pods =
            api.list(&ListParams::default()).await.map_err(|it| api_error_text(&it))?.items;
        pods.retain(|it| rack(cluster, &it.name_any()).is_some());
        let mut routes = BTreeMap::new();
        for pod in &pods {
            let address = pod.status.as_ref().and_then(|it| it.pod_ip.as_ref()?.parse().ok());
            routes.insert(
                pod.name_any(),
                Route::Pod { pods: api.clone(), name: pod.name_any(), address },
            );
        }
        let mut sampler = Sampler::new(&access, Depth::Down);
        sampler.own_hosts = object.own_hosts();
        sampler.sessions = Some(self.sessions.clone());
        let mut survey = sampler.survey(nodes(&sampler, object, &mut routes).await);
        let last = self
            .last
            .as_ref()
            .map_or_else(|| Err("they were not read".into()), |it| it.1.placement.clone());
        let wanted = Wanted {
            purpose: Purpose::Gate,
            gap: GAP,
            stuck_after: STUCK_AFTER,
            known: last.as_deref().ok(),
        };
        let read = Box::pin(sampler.complete(&mut survey, &routes, wanted)).await;
        let placement = read.map_or(last, |it| it.map(Arc::new));
        survey.pods = pod_facts(client, &namespace, cluster, &pods).await?;
        let deleted = pods
            .iter()
            .filter(|it| it.metadata.deletion_timestamp.is_some())
            .map(Pod::name_any)
            .collect();
        Ok(Reading { began, survey, placement, deleted })
    }
}

/// Asks the pods, and then the members without one, whose routes it adds.
async fn nodes(
    sampler: &Sampler<'_>,
    object: &Group0Upgrade,
    routes: &mut BTreeMap<String, Route>,
) -> Vec<Node> {
    let mut nodes = join_all(routes.values().map(|it| sampler.ask(it))).await;
    keep_strangers_out(&mut nodes, &sampler.own_hosts);
    let mut missing = unlisted(&nodes);
    // The journal knows which host has last answered in a silent pod.
    for (pod, known) in object.status.iter().flat_map(|it| &it.journal).flat_map(|it| &it.nodes) {
        let silent = nodes.iter_mut().find(|it| it.name == pod.name && it.host_id.is_none());
        if let Some((node, host)) = silent.zip(known.host).filter(|it| missing.remove(&it.1.0)) {
            node.host_id = Some(host.0);
        }
    }
    let mut places = BTreeMap::new();
    for facts in nodes.iter().flat_map(|it| &it.answer).filter(|_| !missing.is_empty()) {
        places.extend(addresses(facts).into_iter().filter(|it| !it.1.is_empty()));
    }
    let mut remote = Vec::new();
    for hosts in Vec::from_iter(missing).chunks(AT_ONCE) {
        remote.extend(
            join_all(
                hosts.iter().map(|host| {
                    member(sampler, *host, places.get(host).map_or(&[], Vec::as_slice))
                }),
            )
            .await,
        );
    }
    routes.extend(
        remote
            .iter()
            .filter(|it| it.name.parse::<IpAddr>().is_ok())
            .map(|it| (it.name.clone(), Route::Direct(it.name.clone()))),
    );
    add_remote(&mut nodes, remote);
    nodes
}

async fn member(sampler: &Sampler<'_>, host: Uuid, addresses: &[IpAddr]) -> Node {
    let mut failure = None;
    for address in addresses {
        let node = sampler.ask(&Route::Direct(address.to_string())).await;
        if node.host_id == Some(host) {
            return node;
        }
        failure = failure.or(node.answer.err());
    }
    Node {
        name: addresses.first().map_or_else(|| host.to_string(), IpAddr::to_string),
        host_id: Some(host),
        answer: Err(failure
            .unwrap_or_else(|| ReadFailure::Other("it answers at none of its addresses".into()))),
        api: answer::Api::default(),
    }
}

async fn pod_facts(
    client: &Client,
    namespace: &str,
    cluster: &ClusterRef,
    pods: &[Pod],
) -> Result<BTreeMap<String, PodFacts>, String> {
    let sets = Api::<StatefulSet>::namespaced(client.clone(), namespace);
    let mut sets = sets.list(&ListParams::default()).await.map_err(|it| api_error_text(&it))?.items;
    sets.retain(|it| cluster.stateful_sets.contains(&it.name_any()));
    let mut all = BTreeMap::new();
    for set in sets {
        let file = inspection::file(client, &set, cluster)
            .await
            .transpose()
            .map_err(|why| format!("Its scylla.yaml cannot be read: {why}."))?;
        let own =
            pods.iter().filter(|it| rack(cluster, &it.name_any()) == set.metadata.name.as_ref());
        all.extend(
            own.map(|it| {
                (it.name_any(), image::next_start(&set, Some(it), cluster, file.as_ref()))
            }),
        );
    }
    Ok(all)
}
