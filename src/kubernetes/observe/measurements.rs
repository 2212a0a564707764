//! Reads between two reconciles what only a rollout or a recovery needs: the requests of clients, and the
//! settings and the space of a server.

use super::{capacity, reader::Reader};
use crate::{
    client::{
        follow::Follow,
        route::Route,
        scylla::{ask::Access, read::copying::METRICS_PORT, sessions::Sessions},
    },
    observation::{NodeName, Part},
    plan::details::Needs,
    scylla::{
        ScyllaNode,
        facts::node::Migration,
        instance::{InEffect, Space},
        inventory::Pods,
    },
    stored::traffic::Traffic,
};
use futures::future::join_all;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};
use tokio::{
    sync::RwLock,
    time::{Instant, sleep, sleep_until},
};

const ASK_EVERY: Duration = Duration::from_millis(100);
/// The time between two attempts to read the metrics, after a success and after a failure.
const PROBE_EVERY: Duration = Duration::from_mins(10);
const PROBE_AGAIN_AFTER: Duration = Duration::from_secs(30);
/// A reading of the space lists all snapshots, so it is repeated only so often, and holds twice as long.
const SPACE_EVERY: Duration = Duration::from_secs(30);

type Spaces = BTreeMap<NodeName, Result<Space, String>>;

/// A node that can be measured.
pub(crate) struct Target<'a> {
    pub name: &'a NodeName,
    pub route: &'a Route,
    pub follow: &'a Follow<ScyllaNode>,
}

#[derive(Default)]
pub(crate) struct Measurements {
    /// Holds the polls back, whose requests would count as those of clients.
    pub quiet: Arc<RwLock<()>>,
    sessions: Sessions,
    traffic: BTreeMap<NodeName, Result<Traffic, String>>,
    settings: BTreeMap<NodeName, Option<InEffect>>,
    space: Option<(Instant, Spaces)>,
    last_probe: Option<(Instant, Result<(), String>)>,
}

impl Measurements {
    /// Takes the measurements that a plan needs.
    pub async fn take(&mut self, access: &Access, nodes: &[Target<'_>], needs: &Needs) {
        if needs.machines.is_empty() {
            self.sessions = Sessions::default();
        }

        for node in nodes {
            if needs.machines.contains(node.name) {
                let settings = self.sessions.in_effect(access, node.route, &BTreeSet::new()).await;
                self.settings.insert(node.name.clone(), settings);
            }
        }

        if needs.space && self.space.as_ref().is_none_or(|(at, _)| at.elapsed() >= SPACE_EVERY) {
            let space = read_space(access, nodes).await;
            self.space = Some((Instant::now(), space));
        }

        if let Some(window) = needs.traffic {
            self.count_requests(access, nodes, window).await;
        }
    }

    /// Returns whether the metrics of a serving node can be read. Tries that only now and then.
    pub async fn probe(
        &mut self,
        access: &Access,
        route: Option<&Route>,
    ) -> Option<Result<(), String>> {
        let is_due = self.last_probe.as_ref().is_none_or(|(at, outcome)| {
            at.elapsed() >= if outcome.is_ok() { PROBE_EVERY } else { PROBE_AGAIN_AFTER }
        });

        if is_due && let Some(route) = route {
            self.last_probe = Some((Instant::now(), access.probe_metrics(route).await));
        }
        self.last_probe.as_ref().map(|(_, outcome)| outcome.clone())
    }

    async fn count_requests(&mut self, access: &Access, nodes: &[Target<'_>], window: Duration) {
        let pause = self.quiet.write().await;
        let start = Instant::now();
        let counts = nodes.iter().map(|node| async move {
            let traffic = access.traffic(node.route, METRICS_PORT, window, false).await;
            (node.name.clone(), traffic.map_err(|error| error.to_string()))
        });
        self.traffic = join_all(counts).await.into_iter().collect();
        drop(pause);
        sleep_until(start + window).await;

        // The answers have grown old meanwhile, and an old answer counts as none.
        let is_stale = |node: &Target<'_>| match node.follow.last() {
            Part::Known { age, .. } => age.unsigned_abs() >= start.elapsed(),
            Part::Unknown(_) => false,
        };
        let end = Instant::now();
        while end.elapsed() < access.limit && nodes.iter().any(is_stale) {
            sleep(ASK_EVERY).await;
        }
    }

    /// Each measurement but that of the space counts for one observation.
    pub fn hand_over(&mut self, reader: &Reader, pods: &mut Pods) {
        let mut traffic = std::mem::take(&mut self.traffic);
        let mut settings = std::mem::take(&mut self.settings);
        self.space.take_if(|(at, _)| at.elapsed() >= 2 * SPACE_EVERY);

        for (name, instance) in &mut pods.instances {
            instance.space = self.space.as_ref().and_then(|(_, all)| all.get(name).cloned());
            if let Some(Ok(space)) = &mut instance.space {
                space.capacities = capacity::of_pod(reader, &name.name);
            }

            instance.traffic = traffic.remove(name);
            instance.inspection.get_or_insert_default().in_effect = settings.remove(name).flatten();
        }
    }
}

async fn read_space(access: &Access, nodes: &[Target<'_>]) -> Spaces {
    let answers: Vec<_> = nodes.iter().map(|node| node.follow.last()).collect();
    let facts: Option<Vec<_>> = answers.iter().map(|it| Some(&it.known()?.facts)).collect();

    // Only the leader of a topology on Raft has these figures, and another release may lack its table.
    let mut free = BTreeMap::new();
    if let (Some(node), Some(all @ [first, ..])) = (nodes.first(), facts.as_deref())
        && all.iter().all(|it| it.topology == Migration::Raft && it.version == first.version)
    {
        free = access.free_space(node.route).await;
    }

    let free = &free;
    let readings = nodes.iter().zip(&answers).map(|(node, answer)| async move {
        let free = answer.known().and_then(|known| free.get(&known.facts.host_id).copied());
        let space = access.space(node.route).await;
        (node.name.clone(), space.map(|space| Space { free, ..space }))
    });
    join_all(readings).await.into_iter().collect()
}
