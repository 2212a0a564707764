//! Polls the ScyllaDB nodes of one cluster: each pod at its address or through a port-forward, and
//! each member without a pod at the address that the pods report for it.

use super::{
    followed::Followed,
    measurements::{Measurements, Target},
    reader::{Cached, Member},
};
use crate::{
    client::{
        follow::Follow,
        route::Route,
        scylla::{
            ask::Access,
            load::Transfer,
            poll::{
                self, Refuses, Shared,
                focus::{Focus, Work},
            },
            read::copying::{Copying, METRICS_PORT},
            write::job::Job,
        },
    },
    crd::{ClusterRef, Group0Upgrade, MAX_NODES, Phase, ScyllaAccess},
    kubernetes::api::credentials::Stored,
    observation::{HostId, NodeName, Part},
    plan::details::Needs,
    scylla::{
        NodeView, ScyllaNode,
        facts::{
            addresses::{addresses, in_use},
            identity::{belongs, main_cluster},
            rows::HOSTS_MAX,
        },
        inventory::{Copied, Pods, RemoteNode},
    },
    stored::{
        journal::{Action, Failure, MaintenanceTask, Preparation, SnapshotLoad},
        request::Risk,
    },
};
use k8s_openapi::jiff::SignedDuration;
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

/// An older answer no longer shows which addresses are in use. The nodes of a calm cluster are asked less often.
const WITNESS_MAX: SignedDuration = SignedDuration::from_mins(1);

/// Whether a pod is unresponsive, or runs a node of another cluster than the rest.
pub(crate) fn lacks_a_member(nodes: &BTreeMap<NodeName, NodeView>) -> bool {
    let answers = || nodes.values().filter_map(|view| view.node.known()).map(|node| &node.facts);
    let cluster = main_cluster(answers(), &BTreeSet::new());
    answers().filter(|facts| belongs(facts, &cluster)).count() < nodes.len()
}

/// Whether the operator has nothing to do for this object, and its cluster is healthy.
fn is_calm(object: &Group0Upgrade) -> bool {
    object.status.as_ref().is_some_and(|status| {
        let is_healthy =
            status.conditions.iter().any(|it| it.type_ == "Healthy" && it.status == "True");

        is_healthy
            && (status.phase == Phase::Complete || object.spec.dry_run)
            && object.metadata.generation == Some(status.observed_generation)
    })
}

/// The connection to the node in a pod.
struct Connection {
    route: Route,
    refuses: Refuses,
}

/// A member without a pod.
struct Remote {
    /// The addresses at which it is sought.
    addresses: Vec<IpAddr>,
    /// Those of them that may get the password.
    owned: BTreeSet<IpAddr>,
    refuses: Refuses,
    follow: Follow<ScyllaNode>,
}

/// The ScyllaDB nodes of one cluster, which are polled for their state.
pub struct Nodes {
    /// The client for port-forwards.
    forwards: Client,
    /// Outside of the cluster, the address of a pod may be that of any other machine.
    pub(crate) reaches_pod_ips: bool,
    /// The settings for connections to the nodes, or the reason why there are none.
    access: Result<Arc<Access>, String>,
    /// The Secrets from which `access` was made, and the time at which they were read.
    secret_data: Option<(Stored, Instant)>,
    /// The ports, the names of the Secrets and the time limit from which `access` was made.
    settings: (ScyllaAccess, Option<String>, Duration),
    /// Why the Secrets could not be read at the last attempt, or cannot be used.
    pub(crate) unusable_secret: Option<String>,
    /// The node of each pod.
    followed: Followed<ScyllaNode, Connection>,
    remote: BTreeMap<HostId, Remote>,
    changed: Arc<Notify>,
    focus: Focus,
    job: Job,
    copying: Copying,
    pub(crate) measurements: Measurements,
}

impl Nodes {
    /// Creates a value that polls no nodes yet. `changed` is notified of every change of a node.
    pub fn new(forwards: Client, changed: Arc<Notify>) -> Self {
        Self {
            forwards,
            reaches_pod_ips: true,
            access: Err("it has not answered yet".into()),
            secret_data: None,
            settings: (ScyllaAccess::default(), None, Duration::ZERO),
            unusable_secret: None,
            followed: Followed::default(),
            remote: BTreeMap::new(),
            changed,
            focus: Focus::default(),
            job: Job::default(),
            copying: Copying::default(),
            measurements: Measurements::default(),
        }
    }

    /// Returns these pods with the last answers of their nodes. Polls them, and the other members
    /// that they list. `own_addresses` are those that the pods and their Services have now.
    pub async fn observe(
        &mut self,
        cached: &Cached,
        object: &Group0Upgrade,
        (client, namespace): (&Client, &str),
        own_addresses: BTreeSet<IpAddr>,
    ) -> BTreeMap<NodeName, NodeView> {
        let limit = object.spec.deadlines.rpc.into();
        self.refresh_access(client, namespace, &object.spec.cluster_ref, limit).await;
        let shared = self.access.clone().map(|access| Shared {
            access,
            focus: self.focus.clone(),
            changed: self.changed.clone(),
            quiet: self.measurements.quiet.clone(),
        });

        // A new pod has no address at first.
        let is_direct = self.reaches_pod_ips;
        let address =
            |member: &Member| if is_direct { member.admin.map(|admin| admin.ip()) } else { None };
        let is_current = |connection: &Connection, member: &Member| match address(member) {
            Some(address) => connection.route.leads_to(address),
            // The former address of the pod may belong to any other pod by now.
            None if member.is_missing || member.pod.known().is_some() => {
                matches!(connection.route, Route::Pod { address: None, .. })
            }
            None => true,
        };
        let pods = Api::namespaced(self.forwards.clone(), namespace);
        self.followed.update(cached, is_current, |name, member| {
            let address = address(member);
            let route = Route::Pod { pods: pods.clone(), name: name.name.clone(), address };
            let (refuses, follow) = poll::pod(&shared.clone()?, route.clone());
            Ok((Connection { route, refuses }, follow))
        });
        self.followed.first_answers(limit).await;

        if is_direct && let Ok(shared) = &shared {
            self.follow_remote(shared, &object.hosts_in_pods(), own_addresses);
        }

        let views = self.followed.views(cached);
        self.focus
            .update(&Work::of_object(object), views.values().filter_map(|view| view.node.known()));
        self.focus.notice_calm(is_calm(object) && !lacks_a_member(&views));
        views
    }

    /// Polls the members that the pods list, but that answer in none of them.
    fn follow_remote(
        &mut self,
        shared: &Shared,
        local: &BTreeSet<uuid::Uuid>,
        mut owned: BTreeSet<IpAddr>,
    ) {
        let mut in_pods = BTreeSet::new();
        let mut members = BTreeMap::new();
        for follower in self.followed.all() {
            let Part::Known { value: node, age } = follower.follow.last() else { continue };
            in_pods.insert(node.facts.host_id);
            if age < WITNESS_MAX {
                owned.extend(in_use([&node.facts], local));
            }

            for (host, addresses) in addresses(&node.facts) {
                if !addresses.is_empty() && members.len() < HOSTS_MAX {
                    members.entry(host).or_insert(addresses);
                }
            }
        }

        let is_large = members.len() > MAX_NODES;
        members.retain(|host, _| !in_pods.contains(host));

        // A member whose addresses have changed gets a new poll.
        let owned_of = |addresses: &[IpAddr]| &owned & &addresses.iter().copied().collect();
        self.remote.retain(|host, remote| {
            members.get(&host.0) == Some(&remote.addresses)
                && remote.owned == owned_of(&remote.addresses)
        });
        for (host, addresses) in members {
            self.remote.entry(HostId(host)).or_insert_with(|| {
                let (refuses, follow) = poll::remote(shared, (host, &addresses), &owned, is_large);
                Remote { owned: owned_of(&addresses), addresses, refuses, follow }
            });
        }
    }

    /// Reads the Secrets when that is due, and reconnects if they or the settings have changed. If
    /// they cannot be read, the values that were read last stay in use.
    async fn refresh_access(
        &mut self,
        client: &Client,
        namespace: &str,
        cluster: &ClusterRef,
        limit: Duration,
    ) {
        let settings =
            (cluster.scylla.clone().unwrap_or_default(), cluster.tls_secret_ref.clone(), limit);
        if self.settings != settings {
            self.settings = settings;
            self.secret_data = None;
        }
        let is_fresh = |(_, read_at): &(Stored, Instant)| read_at.elapsed() < READ_EVERY;
        if self.secret_data.as_ref().is_some_and(is_fresh) && self.unusable_secret.is_none() {
            return;
        }

        match Stored::read(client, namespace, cluster).await {
            Ok(secrets) => {
                let is_new = self.secret_data.as_ref().is_none_or(|(former, _)| *former != secrets);
                if is_new || self.access.is_err() {
                    self.followed = Followed::default();
                    self.remote.clear();
                    self.access = secrets.access(cluster, limit).map(Arc::new);
                }
                self.unusable_secret = self.access.as_ref().err().cloned();
                self.secret_data = Some((secrets, Instant::now()));
            }
            Err(reason) => {
                if self.access.is_err() {
                    self.access = Err(reason.clone());
                }
                self.unusable_secret = Some(reason);
            }
        }
    }

    /// Returns how far a recovery has copied vnodes.
    pub async fn copied(&mut self, cached: &Cached, object: &Group0Upgrade) -> Option<Copied> {
        let access = self.access.as_deref().ok()?;

        let mut routes = Vec::new();
        for name in cached.members.keys() {
            if let Ok(follower) = self.followed.get(name) {
                routes.push((name, &follower.way.route));
            }
        }

        let journal = object.status.as_ref().and_then(|status| status.journal.as_deref());
        Box::pin(self.copying.observe(journal, (access, METRICS_PORT), routes.into_iter())).await
    }

    /// Says whether a rollout could count the requests of clients.
    pub async fn probe_metrics(
        &mut self,
        object: &Group0Upgrade,
        nodes: &BTreeMap<NodeName, NodeView>,
    ) -> Option<Result<(), String>> {
        if !object.wants_rollouts() || object.spec.restarts().rollout.watch_seconds == Some(0) {
            return None;
        }

        let serving = nodes.iter().filter(|(_, view)| view.node.known().is_some());
        let follower = serving.filter_map(|(name, _)| self.followed.get(name).ok()).next_back();
        let route = follower.map(|follower| &follower.way.route);
        self.measurements.probe(self.access.as_deref().ok()?, route).await
    }

    /// Drains a node. A long drain goes on in the background.
    pub async fn drain(&mut self, node: &NodeName, action: &Action) -> Result<(), Failure> {
        let access = self.access.clone().map_err(Failure::Refused)?;
        let route = self.followed.get(node).map_err(Failure::Refused)?.way.route.clone();

        let work = async move { access.drain(&route).await };
        match self.job.follow(action, work).await {
            Err(Failure::Running) => Ok(()),
            outcome => outcome,
        }
    }

    /// Sends the requests that come before the stop of a node, in the run with this ID.
    pub async fn prepare(
        &mut self,
        node: &NodeName,
        action: &Action,
        work: Preparation,
        run_id: String,
        is_of_recovery: bool,
    ) -> Result<(), Failure> {
        let access = self.access.clone().map_err(Failure::Refused)?;
        let route = self.followed.get(node).map_err(Failure::Refused)?.way.route.clone();

        let requests = async move {
            let accept =
                |risk: Risk| format!("add {}@{run_id} to spec.rollout.accept", risk.name());
            let consent = match (is_of_recovery, &work.release) {
                (false, _) => Some(accept(Risk::NoSnapshot)),
                (true, None) => Some("set spec.recovery.skipSnapshot".into()),
                // A jump has no way without its snapshots.
                (true, Some(_)) => None,
            };

            access.take_snapshot(&route, &work, consent).await?;
            access.await_hints(&route, &work, accept).await
        };
        self.job.follow(action, requests).await
    }

    /// Asks the nodes whether the plugin has carried this load out.
    pub async fn await_load(
        &mut self,
        action: &Action,
        load: Option<SnapshotLoad>,
    ) -> Result<(), Failure> {
        let load =
            load.ok_or_else(|| Failure::Refused("the journal lists no table to load".into()))?;
        let access = self.access.clone().map_err(Failure::Refused)?;
        let answering =
            self.followed.all().filter(|follower| follower.follow.last().known().is_some());
        let routes = answering.map(|follower| follower.way.route.clone()).collect();

        let transfer = Transfer::of_recovery(access, Arc::new(drop));
        self.job.follow(action, transfer.await_load(routes, load)).await
    }

    /// Takes the measurements that a plan has asked for.
    pub async fn measure(&mut self, cached: &Cached, needs: &Needs) {
        // A node without a connection gets no measurement, which differs from one of zero.
        let Ok(access) = &self.access else { return };
        let mut nodes = Vec::new();
        for name in cached.members.keys() {
            if let Ok(follower) = self.followed.get(name) {
                nodes.push(Target { name, route: &follower.way.route, follow: &follower.follow });
            }
        }

        self.measurements.take(access, &nodes, needs).await;
    }

    /// Adds why pods cannot be read, and the answers of the members without a pod.
    pub fn add_reach(&self, cached: &Cached, pods: &mut Pods) {
        for (name, member) in &cached.members {
            if self.followed.get(name).is_ok_and(|follower| follower.follow.is_pending()) {
                pods.unasked.insert(name.clone());
            }

            let is_pod_unknown = member.pod.known().is_none() && !member.is_missing;
            let refuses = match self.followed.get(name) {
                Ok(follower) => follower.way.refuses.get(),
                // A node that we could not ask may be alive, so it must not count as down.
                Err(_) => self.access.is_err() || is_pod_unknown,
            };
            if refuses {
                pods.refusing.insert(name.clone());
            }
        }

        for (host, Remote { addresses, refuses, follow, .. }) in &self.remote {
            let address = addresses.first().map_or_else(|| host.to_string(), IpAddr::to_string);
            let node = RemoteNode { address, node: follow.last(), refuses: refuses.get() };
            pods.remote.insert(*host, node);
        }
    }

    /// Carries out an action that is a request to this node.
    pub async fn perform(&mut self, node: &NodeName, action: &Action) -> Result<(), Failure> {
        let access = self.access.as_ref().map_err(|reason| Failure::Refused(reason.clone()))?;
        let routes = self.followed.all().map(|follower| follower.way.route.clone()).collect();

        match action {
            Action::Maintain { task: MaintenanceTask::RepairLogins, .. } => {
                self.job.repair_logins(access.clone(), routes, action).await
            }
            Action::Maintain { task: MaintenanceTask::CompareMetadata, .. } => {
                self.job.compare_metadata(access.clone(), routes, action).await
            }
            Action::Maintain { task: MaintenanceTask::CompareViews, .. } => {
                access.compare_views(&routes).await
            }
            _ => match self.followed.get(node) {
                Ok(follower) => self.job.perform(access, &follower.way.route, action).await,
                Err(reason) => Err(Failure::Refused(format!("{node}: {reason}"))),
            },
        }
    }
}
