//! Reads the pods and the nodes of a cluster for the webhook. Only a reading that has begun after a
//! question answers it. Connections are kept, and so are the replicas of the data while group 0 has
//! not changed.

use crate::{
    client::{
        route::Route,
        scylla::{
            reading::{Purpose, Wanted},
            sample::{AT_ONCE, Depth, Sampler},
            sessions::Sessions,
        },
    },
    crd::{ClusterRef, Group0Upgrade},
    error::api_error_text,
    kubernetes::{
        api::{credentials::Stored, objects::namespace_of},
        observe::{
            layout::{Disks, Rack, Revisions},
            network::Network,
            pod::present_address,
            stateful_set::ordinal,
        },
    },
    observation::HostId,
    scylla::{
        cluster::view::View,
        facts::{
            addresses::{addresses, in_use},
            answer::{self, Node, ReadFailure},
            cluster::ClusterFacts,
            identity::{add_remote, keep_strangers_out, unlisted},
            placement::Placement,
            pod::PodFacts,
        },
        findings::{self, STUCK_AFTER, finding::Finding},
        instance::Layout,
    },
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

/// The time for one answer of a node. An unresponsive one takes it in each of two samples.
const NODE_MAX: Duration = Duration::from_secs(3);
/// The time between two samples of a cluster that is not quiet.
const GAP: Duration = Duration::from_secs(2);
/// The connections of a cluster close after this time without a question.
const KEPT_FOR: Duration = Duration::from_mins(10);

pub(super) struct Reading {
    pub began: Timestamp,
    pub cluster_facts: ClusterFacts,
    pub placement: Result<Arc<Placement>, String>,
    /// The pods that are being deleted.
    pub deleted: BTreeSet<String>,
    pub uids: BTreeMap<String, String>,
}

impl Reading {
    /// Fails if no node has answered.
    pub fn view(&self) -> Result<View<'_>, String> {
        let Some(view) = View::of(&self.cluster_facts) else {
            let findings = findings::of_unread(&self.cluster_facts);
            return Err(findings.first().map_or_else(String::new, Finding::described));
        };

        Ok(view.with_placement(self.placement.as_deref().map_err(String::as_str)))
    }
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
    cluster.stateful_sets.iter().find(|set| ordinal(set, pod).is_some())
}

impl Readers {
    pub async fn read(
        &self,
        client: &Client,
        object: &Group0Upgrade,
        asked_at: Instant,
    ) -> Result<Arc<Reading>, String> {
        // The API server gives every object a UID.
        let uid = object.uid().unwrap_or_default();
        let reader = self.0.lock().await.entry(uid).or_default().clone();
        let mut reader = reader.lock_owned().await;
        if let Some((began, reading)) = &reader.last
            && *began >= asked_at
        {
            return Ok(reading.clone());
        }

        // A reading that outlasts its question still makes the next one short.
        let client = client.clone();
        let object = object.clone();
        let task = tokio::spawn(async move {
            let began = Instant::now();
            let reading = Arc::new(reader.read(&client, &object).await?);
            reader.last = Some((began, reading.clone()));
            Ok(reading)
        });
        task.await.map_err(|error| error.to_string())?
    }

    pub async fn close_idle(&self) {
        self.0.lock().await.retain(|_, reader| {
            // A locked reader is at work.
            let Ok(reader) = reader.try_lock() else { return true };
            reader.last.as_ref().is_some_and(|(began, _)| began.elapsed() <= KEPT_FOR)
        });
    }
}

impl Reader {
    async fn read(&self, client: &Client, object: &Group0Upgrade) -> Result<Reading, String> {
        let began = Timestamp::now();
        let cluster = &object.spec.cluster_ref;
        let namespace = namespace_of(object);
        let access = Stored::read(client, namespace, cluster).await?.access(cluster, NODE_MAX)?;

        let api = Api::<Pod>::namespaced(client.clone(), namespace);
        let list = api.list(&ListParams::default()).await;
        let mut pods = list.map_err(|error| api_error_text(&error))?.items;
        pods.retain(|pod| rack(cluster, &pod.name_any()).is_some());

        let mut routes = BTreeMap::new();
        let mut deleted = BTreeSet::new();
        for pod in &pods {
            let route = Route::Pod {
                pods: api.clone(),
                name: pod.name_any(),
                address: present_address(pod),
            };
            routes.insert(pod.name_any(), route);
            if pod.metadata.deletion_timestamp.is_some() {
                deleted.insert(pod.name_any());
            }
        }

        let mut sampler = Sampler::new(&access, Depth::Down);
        sampler.own_hosts = object.own_hosts();
        sampler.sessions = Some(self.sessions.clone());
        let mut cluster_facts = sampler.cluster_facts(nodes(&sampler, object, &mut routes).await);

        // The sampler reads the replicas only if the last ones are outdated.
        let last_placement = match &self.last {
            Some((_, reading)) => reading.placement.clone(),
            None => Err("they were not read".into()),
        };
        let wanted = Wanted {
            purpose: Purpose::StopCheck,
            gap: GAP,
            stuck_after: STUCK_AFTER,
            known: last_placement.as_deref().ok(),
        };
        let new_placement = Box::pin(sampler.complete(&mut cluster_facts, &routes, wanted)).await;
        let placement = match new_placement {
            Some(placement) => placement.map(Arc::new),
            None => last_placement,
        };

        cluster_facts.pods = pod_facts(client, namespace, cluster, &pods).await?;

        // A rollout judges the image itself, and gives it to a pod only in its turn.
        if object.rolls_out() && !object.spec.dry_run {
            for facts in cluster_facts.pods.values_mut() {
                facts.next_release.take_if(|_| !facts.layout.iter().any(Layout::is_managed));
            }
        }

        let uids = pods.iter().filter_map(|pod| Some((pod.name_any(), pod.uid()?))).collect();
        Ok(Reading { began, cluster_facts, placement, deleted, uids })
    }
}

/// Asks the pods, and then the members without one, whose routes it adds.
async fn nodes(
    sampler: &Sampler<'_>,
    object: &Group0Upgrade,
    routes: &mut BTreeMap<String, Route>,
) -> Vec<Node> {
    let mut nodes = join_all(routes.values().map(|route| sampler.ask(route))).await;
    keep_strangers_out(&mut nodes, &sampler.own_hosts);

    // The journal knows which host has last answered in an unresponsive pod.
    let mut missing = unlisted(&nodes);
    let journal = object.status.as_ref().and_then(|status| status.journal.as_ref());
    for (pod, record) in journal.iter().flat_map(|journal| &journal.nodes) {
        let unidentified =
            nodes.iter_mut().find(|node| node.name == pod.name && node.host_id.is_none());
        if let Some(node) = unidentified
            && let Some(HostId(host)) = record.host
            && missing.remove(&host)
        {
            node.host_id = Some(host);
        }
    }

    let mut owned = in_use(nodes.iter().flat_map(|node| &node.answer), &object.hosts_in_pods());
    for route in routes.values() {
        if let Route::Pod { address, .. } = route {
            owned.extend(address);
        }
    }

    let remote = remote_members(sampler, &nodes, &Vec::from_iter(missing), &owned).await;
    for node in &remote {
        // A member without an address is named by its host id.
        if let Ok(address) = node.name.parse() {
            routes.insert(
                node.name.clone(),
                Route::to_member(address, sampler.access.cql_port, &owned),
            );
        }
    }

    add_remote(&mut nodes, remote);
    nodes
}

/// Asks these hosts at the addresses that their peers report.
async fn remote_members(
    sampler: &Sampler<'_>,
    peers: &[Node],
    hosts: &[Uuid],
    owned: &BTreeSet<IpAddr>,
) -> Vec<Node> {
    if hosts.is_empty() {
        return Vec::new();
    }

    let mut directory = BTreeMap::new();
    for facts in peers.iter().flat_map(|peer| &peer.answer) {
        directory.extend(addresses(facts).into_iter().filter(|(_, list)| !list.is_empty()));
    }

    // A host without a known address stays in the result, as one that does not answer.
    let ask =
        |host: &Uuid| member(sampler, *host, directory.get(host).map_or(&[], Vec::as_slice), owned);
    let mut members = Vec::new();
    for batch in hosts.chunks(AT_ONCE) {
        members.extend(join_all(batch.iter().map(ask)).await);
    }
    members
}

async fn member(
    sampler: &Sampler<'_>,
    host: Uuid,
    addresses: &[IpAddr],
    owned: &BTreeSet<IpAddr>,
) -> Node {
    let mut failure = None;
    for address in addresses {
        let node = sampler.ask(&Route::to_member(*address, sampler.access.cql_port, owned)).await;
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
    let api = Api::<StatefulSet>::namespaced(client.clone(), namespace);
    let list = api.list(&ListParams::default()).await;
    let mut sets = list.map_err(|error| api_error_text(&error))?.items;
    sets.retain(|set| cluster.stateful_sets.contains(&set.name_any()));

    // No stop depends on the seeds, so no Service is read.
    let network = Network::default();
    let names = network.names(std::iter::empty());
    let revisions = Revisions::read(client, namespace, &Vec::from_iter(&sets), pods).await;
    let disks = Disks::read(client, namespace, &Vec::from_iter(pods)).await;

    let mut facts = BTreeMap::new();
    for set in &sets {
        let reading = read_rack(client, set, cluster).await?;
        for pod in pods {
            let name = pod.name_any();
            if rack(cluster, &name) == set.metadata.name.as_ref() {
                let revision = revisions.of(set, pod);
                let layout = reading.layout(&name, Some(pod), revision, &names, &disks);
                facts.insert(name, reading.facts(layout, Some(pod)));
            }
        }
    }

    Ok(facts)
}

/// A failed request for `scylla.yaml` refuses the eviction.
pub(super) async fn read_rack<'a>(
    client: &Client,
    set: &'a StatefulSet,
    cluster: &'a ClusterRef,
) -> Result<Rack<'a>, String> {
    let rack = Rack::read(client, set, cluster).await;
    if let Some(Err(reason)) = &rack.file.configuration {
        return Err(format!("Its scylla.yaml cannot be read: {reason}."));
    }

    Ok(rack)
}
