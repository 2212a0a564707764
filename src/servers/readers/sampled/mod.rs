//! Reads all nodes together, and only as much as the last plan has asked for.

mod inspection;
pub(crate) mod sample;

use crate::{
    client::{route::Route, scylla::sessions::Sessions},
    error::Error,
    observation::{HostId, NodeName, Part},
    plan::details::Needs,
    scylla::{
        facts::{heartbeats::HeartbeatLog, node::Facts},
        instance::Packages,
        inventory::{Server, Servers},
    },
    servers::{
        host::{Connections, restart::Restarts},
        journal::{RunJournal, roll::Members, storage::LiveStorage},
    },
    stored::traffic::Traffic,
};
use futures::future::join_all;
use k8s_openapi::jiff::Timestamp;
use sample::{Sample, Sampler};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};
use tokio::time::{Instant, sleep, timeout};

/// The longest time without a reading.
const READ_EVERY: Duration = Duration::from_secs(10);
/// The pause between two attempts at the port of a node that starts. It delays each node.
const PROBE_EVERY: Duration = Duration::from_millis(200);
/// So many nodes report heartbeats. The proof of life needs two.
const HEARTBEAT_REPORTERS: usize = 3;

pub(crate) struct SampledReader {
    sampler: Box<dyn Sampler>,
    sessions: Sessions,
    sample: Sample,
    /// The time of a saved reading, which stands in for the cluster.
    pub(super) saved_at: Option<Timestamp>,
    began: Instant,

    /// Each package manager is asked once in a run.
    packages: BTreeMap<NodeName, Arc<Packages>>,
    /// The servers that ssh is known to reach under their name.
    identified: BTreeSet<NodeName>,
    heartbeats: BTreeMap<NodeName, HeartbeatLog>,

    /// The measurements for the present observation.
    traffic: BTreeMap<NodeName, Result<Traffic, String>>,
    checks: BTreeMap<NodeName, Result<(), String>>,
}

impl SampledReader {
    pub fn new(
        sampler: Box<dyn Sampler>,
        sessions: Sessions,
        first: Sample,
        saved_at: Option<Timestamp>,
    ) -> Self {
        Self {
            sampler,
            sessions,
            sample: first,
            saved_at,
            began: Instant::now(),
            packages: BTreeMap::new(),
            identified: BTreeSet::new(),
            heartbeats: BTreeMap::new(),
            traffic: BTreeMap::new(),
            checks: BTreeMap::new(),
        }
    }

    pub fn members(&self) -> &Members {
        self.sampler.members()
    }

    pub(super) fn route(&self, node: &NodeName) -> Option<&Route> {
        self.sample.routes.get(node)
    }

    pub(super) fn routes(&self) -> impl Iterator<Item = &Route> {
        self.sample.routes.values()
    }

    pub(super) fn answering(&self) -> impl Iterator<Item = (&Facts, &Route)> {
        let routes = self.sample.routes.iter();
        routes.filter_map(|(node, route)| Some((&self.sample.answer(node)?.facts, route)))
    }

    /// Waits until the next sample is worth taking.
    pub async fn wait(
        &self,
        connections: &Connections,
        restarts: &mut Restarts,
        needs: &Needs,
        pause: Duration,
    ) {
        // The count of the traffic takes the place of the pause.
        let pause = if needs.traffic.is_some() { pause.min(PROBE_EVERY) } else { pause };

        if needs.awaited.is_empty() {
            sleep(pause.min(READ_EVERY)).await;
        } else {
            let returned = self.await_return(connections, restarts, &needs.awaited, pause);
            drop(timeout(READ_EVERY, returned).await);
        }
    }

    /// Waits for the requests to restart, and then for the ports. The other nodes get no load meanwhile.
    async fn await_return(
        &self,
        connections: &Connections,
        restarts: &mut Restarts,
        nodes: &BTreeSet<NodeName>,
        pause: Duration,
    ) {
        if restarts.is_empty() {
            sleep(pause).await;
            if nodes.iter().all(|node| self.sample.answer(node).is_some()) {
                return;
            }
        }

        if !restarts.join().await {
            return;
        }

        for route in nodes.iter().filter_map(|node| self.route(node)) {
            while !connections.access.is_listening(route).await {
                sleep(PROBE_EVERY).await;
            }
        }
    }

    /// Counts the requests of clients, and runs the user's check. Nothing else may ask the nodes meanwhile.
    pub async fn measure(
        &mut self,
        connections: &Connections,
        journal: &RunJournal<LiveStorage>,
        needs: &Needs,
    ) {
        let Some(request) = journal.command() else { return };

        self.traffic.clear();
        if let Some(duration) = needs.traffic {
            let port = request.access.connection.metrics_port;
            let counts = self.sample.routes.iter().map(async |(node, route)| {
                let with_latency = needs.latencies.contains(node);
                let traffic = connections.access.traffic(route, port, duration, with_latency).await;
                (node.clone(), traffic.map_err(|why| why.to_string()))
            });
            self.traffic.extend(join_all(counts).await);
        }

        self.checks.clear();
        let Some(command) = &request.check else { return };
        for (node, route) in &self.sample.routes {
            if needs.checks.contains(node) {
                let check = connections.host(route).run_check(command);
                let result =
                    timeout(request.return_within.unsigned_abs(), check).await.unwrap_or_else(
                        |_| Err("your --check takes longer than --return-within".into()),
                    );
                self.checks.insert(node.clone(), result);
            }
        }
    }

    pub async fn resample(
        &mut self,
        connections: &Connections,
        needs: &Needs,
    ) -> Result<(), Error> {
        let is_brief = !needs.awaited.is_empty();
        self.sample = self.sampler.sample(is_brief).await?;

        // Heartbeats come last, because a proof of life is soon outdated.
        if needs.heartbeats {
            self.add_heartbeats(connections).await;
        } else {
            self.heartbeats.clear();
        }
        Ok(())
    }

    /// Also adds the repairs and the changes of the topology that are under way.
    async fn add_heartbeats(&mut self, connections: &Connections) {
        let reads = self.sample.nodes.iter().enumerate().map(async |(position, (name, node))| {
            let facts = &node.known()?.facts;
            let route = self.route(name)?;
            let reports = position < HEARTBEAT_REPORTERS;

            let result =
                self.sessions.before_move(&connections.access, route, facts, reports).await;
            Some((name.clone(), result, Instant::now()))
        });
        let results = join_all(reads).await;

        for (name, result, read_at) in results.into_iter().flatten() {
            let Some(Part::Known { value: node, age }) = self.sample.nodes.get_mut(&name) else {
                continue;
            };
            let (under_way, heartbeats) = match result {
                Ok(answer) => answer,
                Err(why) => (vec![format!("its repairs cannot be read ({why})")], None),
            };

            node.under_way = under_way;
            node.heartbeats = heartbeats.and_then(|heartbeats| {
                self.heartbeats.entry(name).or_default().add(read_at - self.began, heartbeats)
            });
            *age = read_at.elapsed().try_into().unwrap_or_default();
        }
    }

    pub(super) fn reading(&self, connections: &Connections) -> Servers {
        let mut all = BTreeMap::new();
        for (node, answer) in &self.sample.nodes {
            let host = self.sample.hosts.get(node).copied().map(HostId);
            let server = Server {
                traffic: self.traffic.get(node).cloned(),
                check: self.checks.get(node).cloned(),
                lockout: self.route(node).and_then(|route| connections.host(route).lockout()),
                ..Server::new(host, answer.clone())
            };
            all.insert(node.clone(), server);
        }

        Servers {
            all,
            commands: self.sample.commands.clone(),
            copied: None,
            is_saved: self.saved_at.is_some(),
            is_brief: self.sample.is_brief,
        }
    }
}
