//! Polls the ScyllaDB nodes of one cluster: each pod at its address or through a port-forward, and
//! each member without a pod at the address that the pods report for it.

use super::{
    credentials::Stored,
    followed::Followed,
    measurements::Measurements,
    network::Network,
    observed::{Cached, Member, Reader},
    replacement::rehearse,
    scylla_operator::replacement,
    settings::place,
};
use crate::{
    dialect::{
        follow::Follow,
        scylla::{
            NodeView, ScyllaNode,
            client::{
                ask::Access,
                copying::{Copying, METRICS_PORT},
                job::Job,
                poll::{self, Focus, Refuses, Shared},
                route::Route,
            },
            cluster::{
                addresses::addresses,
                identity::{belongs, main_cluster},
                rows::HOSTS_MAX,
            },
        },
    },
    model::{
        act::Failure,
        crd::{ClusterRef, Group0Upgrade, MAX_NODES, ScyllaAccess},
        guidance::Needs,
        journal::{Action, MaintenanceTask},
        observe::{Copied, HostId, Hosting, Part, PodName, Reach, RemoteNode, Set},
    },
};
use kube::{Api, Client};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::sync::Notify;

/// The time between two reads of the Secrets. A changed Secret is used after this time at the
/// latest.
const READ_EVERY: Duration = Duration::from_mins(1);
/// The time between two reads of the owners of the StatefulSets, and between two rehearsals.
const READ_OWNER_EVERY: Duration = Duration::from_secs(10);

/// Whether a pod is silent, or runs a node of another cluster than the rest.
pub(super) fn lacks_a_member(nodes: &BTreeMap<PodName, NodeView>) -> bool {
    let answers = || nodes.values().filter_map(|it| Some(&it.node.known()?.facts));
    let cluster = main_cluster(answers(), &[].into());
    answers().filter(|it| belongs(it, &cluster)).count() < nodes.len()
}

/// The ScyllaDB nodes of one cluster, which are polled for their state.
pub struct Nodes {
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
    /// Read together with `remedies`. `None` while every pod answers.
    pub(super) network: Option<Network>,
    /// When the writes of a recovery were last sent as dry runs, and why one has failed.
    rehearsal: Option<(Instant, Option<String>)>,
    /// The generation of the spec that was last observed.
    generation: Option<i64>,
    /// The node of each pod.
    followed: Followed<ScyllaNode, (Route, Refuses)>,
    /// Each member without a pod, with the addresses at which it is sought.
    remote: BTreeMap<HostId, (Vec<IpAddr>, Refuses, Follow<ScyllaNode>)>,
    changed: Arc<Notify>,
    focus: Focus,
    job: Job,
    copying: Copying,
    pub(super) measurements: Measurements,
}

impl Nodes {
    /// Creates a value that polls no nodes yet. `changed` is notified of every change of a node.
    pub fn new(changed: Arc<Notify>) -> Self {
        Self {
            access: Err("it has not answered yet".into()),
            secret_data: None,
            settings: (ScyllaAccess::default(), Duration::ZERO),
            remedies: (BTreeMap::new(), None),
            followed: Followed::default(),
            remote: BTreeMap::new(),
            network: None,
            rehearsal: None,
            generation: None,
            changed,
            focus: Focus::default(),
            job: Job::default(),
            copying: Copying::default(),
            measurements: Measurements::default(),
        }
    }

    /// Returns these pods with the last answers of their nodes. Polls them, and the other members
    /// that they list.
    pub async fn observe(
        &mut self,
        cached: &Cached,
        object: &Group0Upgrade,
        client: &Client,
        namespace: &str,
    ) -> BTreeMap<PodName, NodeView> {
        let (cluster, limit) = (&object.spec.cluster_ref, object.spec.deadlines.rpc.into());
        let settings = (cluster.scylla.clone().unwrap_or_default(), limit);
        if self.settings != settings {
            (self.settings, self.secret_data) = (settings, None);
        }
        // `recover` changes the spec at each run. It must not demand what its user has just done.
        if self.generation != object.metadata.generation {
            self.generation = object.metadata.generation;
            (self.remedies.1, self.rehearsal) = (None, None);
        }
        if self.secret_data.as_ref().is_none_or(|(_, at)| at.elapsed() >= READ_EVERY) {
            self.take(Stored::read(client, namespace, cluster).await, cluster, limit);
        }
        let share = |access| Shared {
            access,
            focus: self.focus.clone(),
            changed: self.changed.clone(),
            quiet: self.measurements.quiet.clone(),
        };
        let shared = self.access.clone().map(share);
        let pods = Api::namespaced(client.clone(), namespace);
        // A new pod has no address at first.
        let is_current = |(route, _): &(Route, _), member: &Member| {
            member.admin.is_none_or(|admin| route.leads_to(admin.ip()))
        };
        self.followed.update(cached, is_current, |name, member| {
            let address = member.admin.map(|admin| admin.ip());
            let route = Route::Pod { pods: pods.clone(), name: name.name.clone(), address };
            let (refuses, follow) = poll::pod(&shared.clone()?, route.clone());
            Ok(((route, refuses), follow))
        });
        self.followed.first_answers(limit).await;
        if let Ok(shared) = &shared {
            self.follow_remote(shared);
        }
        let views = self.followed.views(cached);
        self.focus.update(object, views.values().filter_map(|view| view.node.known()));
        views
    }

    /// Polls the members that the pods list, but that answer in none of them.
    fn follow_remote(&mut self, shared: &Shared) {
        let (mut in_pods, mut listed) = (BTreeSet::new(), BTreeMap::new());
        for polled in self.followed.all() {
            let Part::Known { value, .. } = polled.follow.last() else { continue };
            in_pods.insert(value.facts.host_id);
            let known = addresses(&value.facts).into_iter();
            for (host, all) in known.filter(|(_, all)| !all.is_empty()) {
                if listed.len() < HOSTS_MAX {
                    listed.entry(host).or_insert(all);
                }
            }
        }
        let is_large = listed.len() > MAX_NODES;
        listed.retain(|host, _| !in_pods.contains(host));
        self.remote.retain(|host, (all, ..)| listed.get(&host.0) == Some(all));
        for (host, all) in listed {
            self.remote.entry(HostId(host)).or_insert_with(|| {
                let (refuses, follow) = poll::remote(shared, (host, &all), is_large);
                (all, refuses, follow)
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
                self.followed = Followed::default();
                self.remote.clear();
                self.access = secret_data.access(cluster, limit).map(Arc::new);
                self.secret_data = Some((secret_data, Instant::now()));
            }
            Err(why) if self.access.is_err() => self.access = Err(why),
            Err(why) => tracing::warn!(
                why,
                "the Secrets for connections to the ScyllaDB nodes cannot be read; the values \
                 that were read last stay in use"
            ),
        }
    }

    /// Sets [`Set::replaces_nodes`] of each StatefulSet.
    pub async fn add_replacement(
        &mut self,
        client: &Client,
        reader: &Reader,
        sets: &mut [Part<Set>],
        is_any_silent: bool,
    ) {
        let (known, read_at) = &mut self.remedies;
        if read_at.is_none_or(|at| at.elapsed() >= READ_OWNER_EVERY)
            || (is_any_silent && self.network.is_none())
        {
            self.network = if is_any_silent {
                Some(Network::read(client, &reader.namespace).await)
            } else {
                None
            };
            known.clear();
            for set in sets.iter().filter_map(Part::known) {
                let Ok(object) = reader.set(&set.name) else { continue };
                let remedy = replacement(client, &reader.namespace, &object).await;
                if let Some(remedy) = remedy.or_else(|| self.network.as_ref()?.replacement(&object))
                {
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

    /// Returns why a write of a recovery would fail. Sends dry runs only while one may be about to begin.
    pub async fn rehearse(
        &mut self,
        client: &Client,
        reader: &Reader,
        object: &Group0Upgrade,
        is_any_silent: bool,
    ) -> Option<String> {
        let (cluster, wish) = (&object.spec.cluster_ref, &object.spec.recovery);
        let journal = object.status.as_ref().and_then(|it| it.journal.as_ref());
        let has_begun = journal.is_some_and(|it| it.active_database_recovery().is_some());
        if has_begun || !wish.carry_out || (!is_any_silent && wish.confirm_dead.is_empty()) {
            self.rehearsal = None;
        } else if self.rehearsal.as_ref().is_none_or(|it| it.0.elapsed() >= READ_OWNER_EVERY) {
            let mut refused = None;
            for name in &cluster.stateful_sets {
                let Ok(set) = reader.set(name) else { continue };
                let has_pods = set.spec.as_ref().is_some_and(|it| it.replicas != Some(0));
                if refused.is_none() && has_pods && place(&set, cluster).is_ok() {
                    refused = rehearse(client, (&set, cluster)).await.err();
                }
            }
            self.rehearsal = Some((Instant::now(), refused.map(|it| it.reason().into())));
        }
        self.rehearsal.as_ref()?.1.clone()
    }

    /// Returns how far a recovery has copied vnodes.
    pub async fn copied(&mut self, cached: &Cached, object: &Group0Upgrade) -> Option<Copied> {
        let routes: Vec<_> = cached
            .members
            .keys()
            .filter_map(|name| Some((name, &self.followed.get(name).ok()?.way.0)))
            .collect();
        let way = (&**self.access.as_ref().ok()?, METRICS_PORT);
        Box::pin(self.copying.observe(object, way, routes.into_iter())).await
    }

    /// Takes the measurements that a plan has asked for.
    pub async fn measure(&mut self, cached: &Cached, needs: &Needs) {
        let Ok(access) = &self.access else { return };
        let nodes =
            cached.members.keys().filter_map(|name| Some((name, self.followed.get(name).ok()?)));
        let nodes: Vec<_> = nodes.map(|(name, it)| (name, &it.way.0, &it.follow)).collect();
        self.measurements.take(access, &nodes, needs).await;
    }

    /// Returns why pods cannot be read, and the answers of the members without a pod.
    pub fn reach(&self, cached: &Cached, hosting: Hosting) -> Reach<ScyllaNode> {
        let refuses = |(name, member): &(&PodName, &Member)| match self.followed.get(name) {
            Ok(polled) => polled.way.1.get(),
            Err(_) => self.access.is_err() || (member.pod.known().is_none() && !member.is_missing),
        };
        let remote =
            |(host, (all, refuses, follow)): (&HostId, &(Vec<IpAddr>, Refuses, Follow<_>))| {
                let address = all.first().map_or_else(|| host.to_string(), IpAddr::to_string);
                (*host, RemoteNode { address, node: follow.last(), refuses: refuses.get() })
            };
        Reach {
            refusing: cached.members.iter().filter(refuses).map(|(name, _)| name.clone()).collect(),
            remote: self.remote.iter().map(remote).collect(),
            hosting,
        }
    }

    /// Carries out an action that is a request to this node.
    pub async fn perform(&mut self, node: &PodName, action: &Action) -> Result<(), Failure> {
        let access = self.access.as_ref().map_err(|why| Failure::Refused(why.clone()))?;
        let routes = self.followed.all().map(|it| it.way.0.clone()).collect();
        if let Action::Maintain { task: MaintenanceTask::RepairLogins, .. } = action {
            return self.job.repair_logins(access.clone(), routes, action).await;
        } else if let Action::Maintain { task: MaintenanceTask::CompareMetadata, .. } = action {
            return self.job.compare_metadata(access.clone(), routes, action).await;
        } else if let Action::Maintain { task: MaintenanceTask::CompareViews, .. } = action {
            return access.compare_views(&routes).await;
        }
        let polled =
            self.followed.get(node).map_err(|why| Failure::Refused(format!("{node}: {why}")))?;
        self.job.perform(access, &polled.way.0, action).await
    }
}
