//! Polls the ScyllaDB nodes of one cluster, each at the address of its pod or through a
//! port-forward.

use super::{
    credentials::{self, Data},
    observed::{Cached, Member, Reader},
    replacement::replacement,
};
use crate::{
    act::Failure,
    crd::{ClusterRef, ScyllaAccess},
    journal::DatabaseTask,
    observe::{
        Database, HeartbeatLog, NodeView, ObservedNode, POLL_DATABASE_EVERY, Part, PodName, Set,
        follow::{Follow, StatusSource},
    },
    quorum_loss::{
        rehearsal::{self, Rehearsal},
        survivors::{Details, QUESTIONS, suggest_recovery},
    },
    scylla::{
        ask::{Access, Session},
        route::Route,
    },
};
use futures::future;
use k8s_openapi::{
    api::core::v1::{Pod, Secret},
    jiff::Timestamp,
};
use kube::{Api, Client};
use std::{
    collections::BTreeMap,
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

/// The time between two rehearsals of a recovery on each node.
const REHEARSE_EVERY: Duration = Duration::from_hours(1);
/// The same after a failed rehearsal, so that the status soon shows a granted permission.
const REHEARSE_AGAIN_AFTER: Duration = Duration::from_mins(1);

/// The data of the Secret with the login, and of the Secret with the certificates.
type Secrets = [Option<Data>; 2];

/// The ScyllaDB nodes of one cluster, which are polled for their state.
pub struct Databases {
    /// The settings for connections to the nodes, or the reason why there are none.
    access: Result<Arc<Access>, String>,
    /// The Secrets from which `access` was made, and the time at which they were read.
    secret_data: Option<(Secrets, Instant)>,
    /// The ports and the time limit from which `access` was made.
    settings: (ScyllaAccess, Duration),
    /// For each StatefulSet whose nodes scylla-operator may replace automatically, the instructions
    /// for turning this off. The second element is the time when scylla-operator's setting was last
    /// read.
    remedies: (BTreeMap<String, String>, Option<Instant>),
    followed: BTreeMap<PodName, (String, Route, Follow)>,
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
            changed,
        }
    }

    /// Polls the nodes of these pods and no others. Waits a short time for the first answers.
    pub async fn follow_all(
        &mut self,
        cached: &Cached,
        cluster: &ClusterRef,
        limit: Duration,
        secrets: &Api<Secret>,
        pods: &Api<Pod>,
    ) {
        let settings = (cluster.scylla.clone().unwrap_or_default(), limit);
        if self.settings != settings {
            (self.settings, self.secret_data) = (settings, None);
        }
        if self.secret_data.as_ref().is_none_or(|(_, at)| at.elapsed() >= READ_EVERY) {
            self.read(cluster, limit, secrets).await;
        }
        self.followed.retain(|name, _| cached.members.contains_key(name));
        let Ok(access) = &self.access else { return };
        for (name, member) in &cached.members {
            let Some(pod) = member.pod.known() else { continue };
            let address = member.admin.map(|admin| admin.ip());
            // A new pod has no address at first.
            let is_current = |(uid, route, _): &(String, Route, Follow)| {
                *uid == pod.uid && address.is_none_or(|address| route.leads_to(address))
            };
            if self.followed.get(name).is_some_and(is_current) {
                continue;
            }
            let route = Route::Pod { pods: pods.clone(), name: name.name.clone(), address };
            let source = Poll {
                access: access.clone(),
                route: route.clone(),
                session: None,
                since: Instant::now(),
                heartbeats: HeartbeatLog::default(),
                last: None,
                rehearsed: None,
            };
            let follow = Follow::poll(source, POLL_DATABASE_EVERY, self.changed.clone());
            self.followed.insert(name.clone(), (pod.uid.clone(), route, follow));
        }
        let all =
            future::join_all(self.followed.values().map(|(.., follow)| follow.first_answer()));
        drop(timeout(FIRST_ANSWER_MAX, all).await);
    }

    /// Reads the Secrets, and uses them if they have changed. If they cannot be read, the values
    /// that were read last stay in use.
    async fn read(&mut self, cluster: &ClusterRef, limit: Duration, secrets: &Api<Secret>) {
        match secret_data(cluster, secrets).await {
            Ok(secret_data)
                if self.secret_data.as_ref().is_some_and(|(known, _)| *known == secret_data) =>
            {
                self.secret_data = Some((secret_data, Instant::now()));
            }
            Ok(secret_data) => {
                self.followed.clear();
                self.access = access(&secret_data, cluster, limit).map(Arc::new);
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
            (Some((.., follow)), ..) => follow.last(),
            (None, Err(why), _) | (None, _, Part::Unknown(why)) => Part::Unknown(why.clone()),
            (None, ..) => Part::Unknown("it has not answered yet".into()),
        };
        NodeView { pod: member.pod.clone(), node }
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

async fn secret_data(cluster: &ClusterRef, secrets: &Api<Secret>) -> Result<Secrets, String> {
    let login = cluster.scylla.as_ref().and_then(|ports| ports.credentials_secret_ref.as_ref());
    let mut secret_data = [None, None];
    for (data, name) in secret_data.iter_mut().zip([login, cluster.tls_secret_ref.as_ref()]) {
        if let Some(name) = name {
            *data = Some(credentials::read(secrets, name).await?);
        }
    }
    Ok(secret_data)
}

fn access([login, tls]: &Secrets, cluster: &ClusterRef, limit: Duration) -> Result<Access, String> {
    let ports = cluster.scylla.clone().unwrap_or_default();
    let login = login.as_ref().map(credentials::login).transpose()?;
    let tls = tls.as_ref().map(credentials::tls).transpose()?;
    Ok(Access { login, tls, cql_port: ports.cql_port, api_port: ports.api_port, limit })
}

/// Polls one node.
struct Poll {
    access: Arc<Access>,
    route: Route,
    /// The connections of the last poll. The next poll reuses them, because logging in puts more
    /// load on the server than all the queries of one poll.
    session: Option<Session>,
    /// The moment from which the times in `heartbeats` are measured.
    since: Instant,
    heartbeats: HeartbeatLog,
    /// The last answer of the node without the heartbeats, and the number of this answer.
    last: Option<(Database, u64)>,
    /// The last rehearsal of a recovery, and when it took place.
    rehearsed: Option<(Rehearsal, Instant)>,
}

impl StatusSource for Poll {
    async fn ask(&mut self) -> Result<ObservedNode, String> {
        let former = self.session.take();
        let is_former = former.is_some();
        match self.poll(former).await {
            // The server may have closed the idle connection, so the poll is repeated with a new
            // one.
            Err(_) if is_former => self.poll(None).await,
            answer => answer,
        }
    }
}

impl Poll {
    async fn poll(&mut self, session: Option<Session>) -> Result<ObservedNode, String> {
        let mut session = match session {
            Some(session) => session,
            None => self.access.open(&self.route).await.map_err(|why| why.to_string())?,
        };
        let facts = session.facts().await.map_err(|why| why.to_string())?;
        let api = session.api(&facts).await;
        if let Some(why) = api.complaint {
            return Err(why);
        }
        let (now, after) = (self.since.elapsed(), session.heartbeats().await?);
        let under_way = session.under_way().await?;
        let is_due = |(last, at): &(Rehearsal, Instant)| {
            let has_failed = last.has_tablets.is_err();
            at.elapsed() >= if has_failed { REHEARSE_AGAIN_AFTER } else { REHEARSE_EVERY }
        };
        if self.rehearsed.as_ref().is_none_or(is_due) {
            self.rehearsed = Some((rehearse(&self.access, &self.route).await, Instant::now()));
        }
        let rehearsal = self.rehearsed.as_ref().map(|(rehearsal, _)| rehearsal.clone());
        let details = if suggest_recovery(&facts) {
            let answers = session.answers(&QUESTIONS).await.map_err(|why| why.to_string())?;
            Some(Details::read(&answers)?)
        } else {
            None
        };
        let database = Database { facts, api, heartbeats: None, under_way, rehearsal, details };
        self.session = Some(session);
        let sequence = match &self.last {
            Some((last, sequence)) if *last == database => *sequence,
            // The number of a status is the present time, so that numbers also grow across restarts
            // of the operator.
            _ => u64::try_from(Timestamp::now().as_microsecond()).unwrap_or_default(),
        };
        self.last = Some((database.clone(), sequence));
        let heartbeats = self.heartbeats.add(now, after);
        Ok(Database { heartbeats, ..database }.into_node(sequence))
    }
}

/// Checks with a new login whether a recovery would be possible on this node. Changes nothing.
async fn rehearse(access: &Access, route: &Route) -> Rehearsal {
    let answers = async {
        let mut session = access.open(route).await?;
        session.answers(&rehearsal::QUESTIONS).await
    };
    let role = access.login.as_ref().map(|login| login.user.clone());
    Rehearsal::new(role, answers.await.map_err(|why| why.to_string()))
}
