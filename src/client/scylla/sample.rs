//! Samples all nodes of a cluster, twice if once proves nothing.

use super::{
    ask::{Access, Session},
    directory::{DOWN, Directory},
    gossip,
    read::placement::PlacementError,
    sessions::Sessions,
    stillness::Stillness,
};
use crate::{
    client::route::Route,
    plan::quorum::Quorum,
    scylla::{
        cluster::view::View,
        facts::{
            answer::{Api, Node, ReadFailure},
            cluster::{ClusterFacts, Probe, Vitals},
            disks::Disk,
            fact::Fact,
            heartbeats::{HeartbeatPair, Heartbeats},
            identity::keep_strangers_out,
            node::Migration,
            placement::Placement,
        },
    },
};
use futures::{StreamExt as _, future::join_all, stream};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};
use tokio::time::{Instant, sleep_until, timeout};
use uuid::Uuid;

/// The number of nodes that are queried at the same time. Each takes two of the 1,024 files that a
/// process may usually open.
pub const AT_ONCE: usize = 400;

/// With [`Depth::Views`], so many nodes report all members.
const WITNESSES: usize = 16;
/// In a large cluster, so many nodes report the heartbeats.
const LISTENERS: usize = 2;

/// The time for a connection to a machine that has kept an earlier one waiting.
const CONNECT_MAX: Duration = Duration::from_millis(300);

/// The time for the figures of the disks. A new leader may take a minute to collect them.
pub(super) const DISKS_MAX: Duration = Duration::from_secs(2);

/// How much is read of each node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Depth {
    /// Its facts, once.
    Facts,
    /// Also its vitals. Only some nodes report all members, so the cost grows as the cluster does.
    Views,
    /// The same, and each other node says which addresses it sees down.
    Down,
    /// Each node reports all members, so the cost grows with the square of the nodes.
    AllViews,
}

/// The vitals and the heartbeats of one node.
struct Reading {
    at: Instant,
    vitals: Vitals,
    heartbeats: Heartbeats,
    stillness: Stillness,
}

#[derive(Default)]
struct Notes {
    readings: BTreeMap<Uuid, Reading>,
    /// The nodes that have reported all members.
    witnesses: usize,
    /// The routes on which the time limit has passed.
    hanging: BTreeSet<String>,
}

/// Asks nodes, and keeps their vitals.
pub(crate) struct Sampler<'a> {
    pub access: &'a Access,
    /// Without these, each connection closes after its use.
    pub sessions: Option<Sessions>,
    /// The hosts that a journal knows to be of the cluster.
    pub own_hosts: BTreeSet<Uuid>,
    /// The hosts that a person has declared lost, and that the caller polls after this reading. If one of them
    /// is silent for one time limit, those polls take the place of further attempts.
    pub lost: BTreeSet<Uuid>,
    directory: Directory,
    depth: Depth,
    began: Instant,
    notes: Mutex<Notes>,
}

impl<'a> Sampler<'a> {
    pub fn new(access: &'a Access, depth: Depth) -> Self {
        Self {
            access,
            sessions: None,
            own_hosts: BTreeSet::new(),
            lost: BTreeSet::new(),
            directory: Directory::default(),
            depth,
            began: Instant::now(),
            notes: Mutex::default(),
        }
    }

    fn notes(&self) -> MutexGuard<'_, Notes> {
        self.notes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn directory(&self) -> &Directory {
        self.sessions.as_ref().map_or(&self.directory, |it| &it.directory)
    }

    async fn open(&self, route: &Route) -> Result<Session, ReadFailure> {
        let mut session =
            Box::pin(self.sessions.clone().unwrap_or_default().take(self.access, route)).await?;
        session.directory = self.directory().clone();
        Ok(session)
    }

    fn close(&self, route: &Route, session: Session) {
        if let Some(sessions) = &self.sessions {
            sessions.give_back(route, session);
        }
    }

    /// Takes the first sample of the node on this route.
    pub async fn ask(&self, route: &Route) -> Node {
        if self.depth == Depth::Facts {
            return self.access.ask(route).await;
        }
        let began = Instant::now();
        let is_witness = || {
            let mut notes = self.notes();
            notes.witnesses += 1;
            self.depth == Depth::AllViews || notes.witnesses <= WITNESSES
        };
        let (node, reading) = self.read(route, is_witness).await;
        let mut notes = self.notes();
        notes.readings.extend(node.host_id.zip(reading));
        if node.answer.is_err() && began.elapsed() >= self.access.limit {
            notes.hanging.insert(route.to_string());
        }
        node
    }

    /// Returns the first sample of a node for which nobody waits any longer.
    pub fn give_up(&self, route: &Route) -> Node {
        self.notes().hanging.insert(route.to_string());

        let why = format!("no answer within {} s", self.access.limit.as_secs_f32());
        let answer = Err(ReadFailure::Other(why));
        Node { name: route.to_string(), host_id: None, answer, api: Api::default() }
    }

    async fn read(
        &self,
        route: &Route,
        is_witness: impl FnOnce() -> bool,
    ) -> (Node, Option<Reading>) {
        let read = async {
            let mut session = self.open(route).await?;
            session.wants_view = true;
            let (is_witness, mut unreachable) = (is_witness(), None);
            let mut facts =
                if is_witness { session.partial_facts().await } else { session.own_facts().await }?;
            if !is_witness && self.depth == Depth::Down {
                unreachable = session.addresses(DOWN).await;
                if unreachable.is_none() {
                    facts = session.partial_facts().await?;
                }
            }
            let (at, api) = (Instant::now(), session.api(&facts).await);
            let mut vitals = Vitals { unreachable, ..session.vitals(&facts, &api, true).await };
            Box::pin(self.access.add_audit_writes(route, &mut vitals)).await;
            let heartbeats =
                session.heard_at.map_or_default(|_| gossip::heartbeats(&session.gossip));
            self.close(route, session);
            let stillness = Stillness::of(&vitals, Instant::now().into_std());
            Ok((facts, api, Reading { at, vitals, heartbeats, stillness }))
        };
        let (answer, api, reading) = match read.await {
            Ok((facts, api, reading)) => (Ok(facts), api, Some(reading)),
            Err(why) => (Err(why), Api::default(), None),
        };
        let host_id = answer.as_ref().ok().map(|facts| facts.host_id);
        (Node { name: route.to_string(), host_id, answer, api }, reading)
    }

    /// Returns the first sample of these nodes, which were asked before.
    pub fn cluster_facts(&self, nodes: Vec<Node>) -> ClusterFacts {
        let taken = self.notes();
        let answering = nodes.iter().filter(|node| node.answer.is_ok());
        let vitals = answering.filter_map(|node| {
            let host = node.host_id?;
            Some((host, taken.readings.get(&host)?.vitals.clone()))
        });
        ClusterFacts {
            at: Timestamp::now(),
            vitals: vitals.collect(),
            nodes,
            ..ClusterFacts::default()
        }
    }

    /// Returns the position of each node in the first sample. The second one forgets that.
    pub fn stillness(&self) -> BTreeMap<Uuid, Stillness> {
        self.notes().readings.iter().map(|(host, reading)| (*host, reading.stillness)).collect()
    }

    /// Asks each node again, `gap` after its first answer. A node that has kept the first sample
    /// waiting gets only `gap` to answer, so both samples take at most one time limit and one gap.
    pub(super) async fn again(
        &self,
        cluster_facts: &mut ClusterFacts,
        routes: &BTreeMap<String, Route>,
        gap: Duration,
    ) {
        let mut ranked: Vec<_> = cluster_facts.facts().collect();
        ranked.sort_by_cached_key(|it| Reverse(cluster_facts.rank(it)));
        let witnesses: BTreeSet<_> = ranked.iter().take(WITNESSES).map(|it| it.host_id).collect();
        let ask = |node: Node| async {
            let route = routes.get(&node.name);
            let (Some(route), Ok(_) | Err(ReadFailure::Other(_))) = (route, &node.answer) else {
                return (node, None, None);
            };
            let is_witness = self.depth == Depth::AllViews
                || node.host_id.is_some_and(|host| witnesses.contains(&host));
            self.ask_again(node, route, gap, is_witness).await
        };
        let has_silent_host = cluster_facts.nodes.iter().any(|it| it.answer.is_err())
            || cluster_facts.vitals.values().any(|it| !it.joiners.is_empty());
        let listeners = cluster_facts
            .nodes
            .iter()
            .filter(|it| has_silent_host && self.directory().is_large() && it.api.mode.is_some());
        let listeners = listeners.filter_map(|it| routes.get(&it.name)).take(LISTENERS);
        let pairs = join_all(listeners.map(|it| self.listen(it, gap)));
        let nodes = std::mem::take(&mut cluster_facts.nodes);
        let (answers, pairs) =
            tokio::join!(stream::iter(nodes).map(ask).buffered(AT_ONCE).collect::<Vec<_>>(), pairs);
        pairs.iter().flatten().for_each(|it| cluster_facts.hear(it));
        cluster_facts.earlier = std::mem::take(&mut cluster_facts.vitals);
        for (node, reading, probe) in answers {
            if let Some((host, Reading { at, vitals, heartbeats, .. })) = node.host_id.zip(reading)
            {
                cluster_facts.vitals.insert(host, vitals);
                if let Some(first) = self.notes().readings.remove(&host) {
                    let between = (at - first.at).try_into().unwrap_or(SignedDuration::MAX);
                    cluster_facts.hear(&HeartbeatPair {
                        before: first.heartbeats,
                        after: heartbeats,
                        between,
                    });
                }
            }
            cluster_facts.probes.extend(probe.map(|probe| (node.name.clone(), probe)));
            cluster_facts.nodes.push(node);
        }
        keep_strangers_out(&mut cluster_facts.nodes, &self.own_hosts);
        let answering: BTreeSet<_> =
            cluster_facts.nodes.iter().filter_map(|node| node.host_id).collect();
        cluster_facts.vitals.retain(|host, _| answering.contains(host));
        cluster_facts.at = Timestamp::now();
    }

    async fn listen(&self, route: &Route, gap: Duration) -> Option<HeartbeatPair> {
        let (mut rest, began) = (self.access.open_rest(route).await.0.ok()?, Instant::now());
        let before = gossip::heartbeats(&gossip::endpoints(&mut rest).await.ok()?);
        sleep_until(began + gap).await;
        let between = began.elapsed().try_into().ok()?;
        Some(HeartbeatPair {
            before,
            between,
            after: gossip::heartbeats(&gossip::endpoints(&mut rest).await.ok()?),
        })
    }

    async fn ask_again(
        &self,
        first: Node,
        route: &Route,
        gap: Duration,
        is_witness: bool,
    ) -> (Node, Option<Reading>, Option<Probe>) {
        let (answered, has_hung) = {
            let notes = self.notes();
            let reading = first.host_id.and_then(|host| notes.readings.get(&host));
            (reading.map(|it| it.at), notes.hanging.contains(&route.to_string()))
        };
        if first.answer.is_err() && first.host_id.is_some_and(|host| self.lost.contains(&host)) {
            let probe = self.probe(&first, route, has_hung).await;
            return (first, None, probe);
        }

        let mut limit = Duration::MAX;
        if has_hung {
            limit = gap;
        } else {
            sleep_until(answered.unwrap_or(self.began) + gap).await;
        }
        let began = Instant::now();
        let (mut node, reading) = match timeout(limit, self.read(route, || is_witness)).await {
            Ok((node, reading)) => (Node { name: first.name, ..node }, reading),
            Err(_) => (first.clone(), None),
        };
        if let (Some(host), Ok(facts)) = (first.host_id, &node.answer)
            && facts.host_id != host
        {
            let cluster = Some(facts.cluster.clone());
            let answer = Err(ReadFailure::OtherHost { host: facts.host_id, cluster });
            return (Node { host_id: Some(host), answer, api: Api::default(), ..node }, None, None);
        }
        node.host_id = node.host_id.or(first.host_id);
        let probe = self.probe(&node, route, began.elapsed() >= limit.min(self.access.limit)).await;
        (node, reading, probe)
    }

    /// Adds the signs of the nodes that did not answer, in place of a second sample.
    pub(super) async fn add_probes(
        &self,
        cluster_facts: &mut ClusterFacts,
        routes: &BTreeMap<String, Route>,
    ) {
        let probe = async |node: &Node| {
            let route = routes.get(&node.name)?;
            let has_hung = self.notes().hanging.contains(&route.to_string());
            Some((node.name.clone(), self.probe(node, route, has_hung).await?))
        };
        let probes: Vec<_> =
            stream::iter(&cluster_facts.nodes).map(probe).buffered(AT_ONCE).collect().await;
        cluster_facts.probes.extend(probes.into_iter().flatten());
    }

    async fn probe(&self, node: &Node, route: &Route, has_hung: bool) -> Option<Probe> {
        match node.answer {
            Err(ReadFailure::Other(_)) if has_hung => {
                let port = route.cql_port().unwrap_or(self.access.cql_port);
                let opened = timeout(3 * CONNECT_MAX, route.open(port, CONNECT_MAX)).await;
                matches!(opened, Ok(Ok(_))).then_some(Probe::Silent)
            }
            Err(ReadFailure::Other(_)) => self.access.probe(route).await,
            _ => None,
        }
    }

    /// Connects to the node that has applied most of the log of group 0.
    async fn furthest<'r>(
        &self,
        cluster_facts: &ClusterFacts,
        routes: &'r BTreeMap<String, Route>,
    ) -> Result<(Session, &'r Route), PlacementError> {
        let host = cluster_facts.furthest().map(|(host, _)| host);
        let node = cluster_facts.nodes.iter().find(|node| host.is_some() && node.host_id == host);
        let route = node.and_then(|node| routes.get(&node.name)).ok_or(PlacementError::NoNode)?;
        Ok((self.open(route).await.map_err(PlacementError::Node)?, route))
    }

    /// Adds the operations, from one node.
    pub async fn add_activity(
        &self,
        cluster_facts: &mut ClusterFacts,
        routes: &BTreeMap<String, Route>,
    ) {
        let opened = self.furthest(cluster_facts, routes).await;
        let host = cluster_facts.furthest().map(|it| it.0);
        let Some(vitals) = host.and_then(|it| cluster_facts.vitals.get_mut(&it)) else { return };
        match opened {
            Ok((mut session, route)) => {
                cluster_facts.activity = session.activity(vitals).await;
                self.close(route, session);
            }
            Err(why) => {
                vitals.failure = Some(format!("its keyspaces and operations are unread: {why}"));
            }
        }
    }

    /// Adds the disks, if group 0 has a leader that can know them.
    pub(super) async fn add_disks(
        &self,
        cluster_facts: &mut ClusterFacts,
        routes: &BTreeMap<String, Route>,
    ) {
        let can_know = View::of(cluster_facts).is_some_and(|it| {
            // Between two releases, the leader may lack the table that the asked node has.
            let is_mixed = it.facts().any(|facts| facts.version != it.reference.version);
            it.reference.topology == Migration::Raft
                && it.quorum().is_some_and(Quorum::is_majority)
                && !is_mixed
        });
        if can_know {
            cluster_facts.disks = self
                .disks(cluster_facts, routes)
                .await
                .unwrap_or_else(|why| Fact::Unread { why: format!("system.load_per_node: {why}") });
        }
    }

    async fn disks(
        &self,
        cluster_facts: &ClusterFacts,
        routes: &BTreeMap<String, Route>,
    ) -> Result<Fact<BTreeMap<Uuid, Disk>>, String> {
        let (mut session, route) =
            self.furthest(cluster_facts, routes).await.map_err(|why| why.to_string())?;
        // A connection whose answer is still to come cannot be used again.
        let answer = timeout(DISKS_MAX, session.disks())
            .await
            .map_err(|_| format!("no answer within {} s", DISKS_MAX.as_secs()))?;
        self.close(route, session);
        match answer {
            Ok(disks) => Ok(Fact::Known(disks)),
            Err(why) if why.is_missing() => Ok(Fact::Absent),
            Err(why) => Err(why.to_string()),
        }
    }

    /// Reads where the data lies, from one node.
    pub(super) async fn placement(
        &self,
        cluster_facts: &ClusterFacts,
        routes: &BTreeMap<String, Route>,
    ) -> Result<Placement, PlacementError> {
        let (mut session, route) = self.furthest(cluster_facts, routes).await?;
        let placement = session.placement().await?;
        self.close(route, session);
        Ok(placement)
    }
}
