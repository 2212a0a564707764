//! Polls the ScyllaDB nodes of one cluster: each pod at its address or through a port-forward, and
//! each member without a pod at the address that the pods report for it.

use super::{
    credentials::Stored,
    observed::{Cached, Member, Reader},
    poll::Polled,
    scylla_operator::replacement,
};
use crate::{
    act::Failure,
    check::search::addresses,
    crd::{ClusterRef, MAX_NODES, ScyllaAccess},
    journal::DatabaseTask,
    observe::{DatabaseCluster, HostId, NodeView, Part, PodName, RemoteNode, Set},
    readiness::rows::HOSTS_MAX,
    scylla::{ask::Access, route::Route},
};
use futures::future;
use kube::{Api, Client};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::{sync::Notify, time::timeout};

/// How long a reconcile waits for the first answers.
const FIRST_ANSWER_MAX: Duration = Duration::from_secs(1);
/// The time between two reads of the Secrets. A changed Secret is used after this time at the
/// latest.
const READ_EVERY: Duration = Duration::from_mins(1);
/// The time between two reads of the owners of the StatefulSets.
const READ_OWNER_EVERY: Duration = Duration::from_secs(10);

/// The ScyllaDB nodes of one cluster, which are polled for their state.
pub struct Databases {
    /// The settings for connections to the nodes, or the reason why there are none.
    access: Result<Arc<Access>, String>,
    /// The Secrets from which `access` was made, and the time at which they were read.
    secret_data: Option<(Stored, Instant)>,
    /// The ports and the time limit from which `access` was made.
    settings: (ScyllaAccess, Duration),
    /// For each StatefulSet whose nodes scylla-operator may replace automatically, the instructions
    /// for turning this off. The second element is the time when scylla-operator's setting was last
    /// read.
    remedies: (BTreeMap<String, String>, Option<Instant>),
    /// The node of each pod, with the UID of the pod.
    followed: BTreeMap<PodName, (String, Route, Polled)>,
    /// Each member without a pod, with the addresses at which it is sought.
    remote: BTreeMap<HostId, (Vec<IpAddr>, Polled)>,
    changed: Arc<Notify>,
}

impl Databases {
    /// Creates a value that polls no nodes yet. `changed` is notified of every change of a node.
    pub fn new(changed: Arc<Notify>) -> Self {
        Self {
            access: Err("it has not answered yet".into()),
            secret_data: None,
            settings: (ScyllaAccess::default(), Duration::ZERO),
            remedies: (BTreeMap::new(), None),
            followed: BTreeMap::new(),
            remote: BTreeMap::new(),
            changed,
        }
    }

    /// Polls the nodes of these pods, and the other members that they list. Waits a short time for the first answers.
    pub async fn follow_all(
        &mut self,
        cached: &Cached,
        cluster: &ClusterRef,
        limit: Duration,
        client: &Client,
        namespace: &str,
    ) {
        let settings = (cluster.scylla.clone().unwrap_or_default(), limit);
        if self.settings != settings {
            (self.settings, self.secret_data) = (settings, None);
        }
        if self.secret_data.as_ref().is_none_or(|(_, at)| at.elapsed() >= READ_EVERY) {
            self.take(Stored::read(client, namespace, cluster).await, cluster, limit);
        }
        self.followed.retain(|name, _| cached.members.contains_key(name));
        let Ok(access) = self.access.clone() else { return };
        let pods = Api::namespaced(client.clone(), namespace);
        for (name, member) in &cached.members {
            let Some(pod) = member.pod.known() else { continue };
            let address = member.admin.map(|admin| admin.ip());
            // A new pod has no address at first.
            let is_current = |(uid, route, _): &(String, Route, Polled)| {
                *uid == pod.uid && address.is_none_or(|address| route.leads_to(address))
            };
            if self.followed.get(name).is_some_and(is_current) {
                continue;
            }
            let route = Route::Pod { pods: pods.clone(), name: name.name.clone(), address };
            let polled = Polled::pod(access.clone(), route.clone(), self.changed.clone());
            self.followed.insert(name.clone(), (pod.uid.clone(), route, polled));
        }
        let all = self.followed.values().map(|(.., polled)| polled.follow.first_answer());
        drop(timeout(FIRST_ANSWER_MAX, future::join_all(all)).await);
        self.follow_remote(&access);
    }

    /// Polls the members that the pods list, but that answer in none of them.
    fn follow_remote(&mut self, access: &Arc<Access>) {
        let (mut in_pods, mut listed) = (BTreeSet::new(), BTreeMap::new());
        for (.., polled) in self.followed.values() {
            let Part::Known { value, .. } = polled.follow.last() else { continue };
            in_pods.insert(value.host.0);
            let known = value.database.iter().flat_map(|database| addresses(&database.facts));
            for (host, all) in known.filter(|(_, all)| !all.is_empty()) {
                if listed.len() < HOSTS_MAX {
                    listed.entry(host).or_insert(all);
                }
            }
        }
        let is_large = listed.len() > MAX_NODES;
        listed.retain(|host, _| !in_pods.contains(host));
        self.remote.retain(|host, (all, _)| listed.get(&host.0) == Some(all));
        for (host, all) in listed {
            self.remote.entry(HostId(host)).or_insert_with(|| {
                let polled =
                    Polled::remote(access.clone(), (host, &all), is_large, self.changed.clone());
                (all, polled)
            });
        }
    }

    /// Uses these Secrets if they have changed. If they could not be read, the values that were read
    /// last stay in use.
    fn take(&mut self, read: Result<Stored, String>, cluster: &ClusterRef, limit: Duration) {
        match read {
            Ok(secret_data)
                if self.secret_data.as_ref().is_some_and(|(known, _)| *known == secret_data) =>
            {
                self.secret_data = Some((secret_data, Instant::now()));
            }
            Ok(secret_data) => {
                self.followed.clear();
                self.remote.clear();
                self.access = secret_data.access(cluster, limit).map(Arc::new);
                self.secret_data = Some((secret_data, Instant::now()));
            }
            Err(why) if self.access.is_err() => self.access = Err(why),
            Err(why) => tracing::warn!(
                why,
                "the Secrets for connections to the ScyllaDB nodes cannot be read; the values that \
                 were read last stay in use"
            ),
        }
    }

    /// Sets [`Set::replaces_nodes`] of each StatefulSet.
    pub async fn add_replacement(
        &mut self,
        client: &Client,
        reader: &Reader,
        sets: &mut [Part<Set>],
    ) {
        let (known, read_at) = &mut self.remedies;
        if read_at.is_none_or(|at| at.elapsed() >= READ_OWNER_EVERY) {
            known.clear();
            for set in sets.iter().filter_map(Part::known) {
                let Ok(object) = reader.set(&set.name) else { continue };
                if let Some(remedy) = replacement(client, &reader.namespace, &object).await {
                    known.insert(set.name.clone(), remedy);
                }
            }
            *read_at = Some(Instant::now());
        }
        for set in sets {
            if let Part::Known { value, .. } = set {
                value.replaces_nodes = known.get(&value.name).cloned();
            }
        }
    }

    /// Returns the pod of a member, and the last answer of its node.
    pub fn view(&self, name: &PodName, member: &Member) -> NodeView {
        let node = match (self.followed.get(name), &self.access, &member.pod) {
            (Some((.., polled)), ..) => polled.follow.last(),
            (None, Err(why), _) | (None, _, Part::Unknown(why)) => Part::Unknown(why.clone()),
            (None, ..) => Part::Unknown("it has not answered yet".into()),
        };
        NodeView { pod: member.pod.clone(), node }
    }

    /// Returns why pods cannot be read, and the answers of the members without a pod.
    pub fn cluster(&self, cached: &Cached) -> DatabaseCluster {
        let refuses = |(name, member): &(&PodName, &Member)| match self.followed.get(*name) {
            Some((.., polled)) => polled.refuses(),
            None => self.access.is_err() || (member.pod.known().is_none() && !member.is_missing),
        };
        let remote = |(host, (all, polled)): (&HostId, &(Vec<IpAddr>, Polled))| {
            let address = all.first().map_or_else(|| host.to_string(), IpAddr::to_string);
            (*host, RemoteNode { address, node: polled.follow.last(), refuses: polled.refuses() })
        };
        DatabaseCluster {
            refusing: cached.members.iter().filter(refuses).map(|(name, _)| name.clone()).collect(),
            remote: self.remote.iter().map(remote).collect(),
        }
    }

    /// Requests from this node that its cluster moves the topology to Raft.
    pub async fn upgrade_topology(&self, node: &PodName) -> Result<(), Failure> {
        let (access, route) = self.way_to(node)?;
        access.upgrade_topology(route).await
    }

    /// Carries out a task of a recovery on this node.
    pub async fn recover(&self, node: &PodName, task: &DatabaseTask) -> Result<(), Failure> {
        let (access, route) = self.way_to(node)?;
        access.recover(route, task).await
    }

    fn way_to(&self, node: &PodName) -> Result<(&Access, &Route), Failure> {
        let access = self.access.as_ref().map_err(|why| Failure::Refused(why.clone()))?;
        let (_, route, _) = self
            .followed
            .get(node)
            .ok_or_else(|| Failure::Refused(format!("{node} has not answered yet")))?;
        Ok((access, route))
    }
}
