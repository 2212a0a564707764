//! Counts the replicas of each tablet or token range that are up during a stop.

use super::answer::Consistency;
use crate::{
    plan::quorum::Quorum,
    scylla::facts::placement::{Location, Replication, Spread, WHOLE_CLUSTER},
};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// The hosts during a stop.
pub(super) struct Outage<'a> {
    hosts: BTreeMap<Uuid, Host<'a>>,
    /// The data centres that keep a node, and so their clients.
    used: BTreeSet<&'a str>,
}

/// The default is a host that no node knows. It counts as down.
#[derive(Clone, Copy, Default)]
struct Host<'a> {
    data_center: Option<&'a str>,
    is_up: bool,
    /// Whether the stop takes it away.
    is_hit: bool,
}

/// The ranges of one [`Spread`] during a stop.
pub(super) struct Ranges<'a> {
    outage: &'a Outage<'a>,
    replication: &'a Replication,
    /// The replicas of each range, and its share of all tokens.
    parts: Vec<(Vec<Host<'a>>, f64)>,
}

impl<'a> Outage<'a> {
    pub(super) fn new(
        locations: &'a BTreeMap<Uuid, Location>,
        up: impl Iterator<Item = Uuid>,
        hit: &BTreeSet<Uuid>,
        used: BTreeSet<&'a str>,
    ) -> Self {
        let mut hosts = BTreeMap::<Uuid, Host<'_>>::new();
        for (host, location) in locations {
            hosts.entry(*host).or_default().data_center = location.data_center.as_deref();
        }
        for host in up {
            hosts.entry(host).or_default().is_up = true;
        }
        for host in hit {
            hosts.entry(*host).or_default().is_hit = true;
        }

        Self { hosts, used }
    }

    fn host(&self, id: Uuid) -> Host<'a> {
        self.hosts.get(&id).copied().unwrap_or_default()
    }

    pub(super) fn is_up(&self, host: Uuid) -> bool {
        self.host(host).is_up
    }

    pub(super) fn has_clients(&self, data_center: &str) -> bool {
        self.used.contains(data_center)
    }

    /// Looks each replica up once, for all levels and data centres: there may be a million tablets.
    pub(super) fn ranges(&'a self, spread: &Spread<'a>) -> Ranges<'a> {
        let mut parts = Vec::with_capacity(spread.ranges.len());
        for (_, range, share) in spread.parts() {
            let replicas = range.replicas.iter().map(|id| self.host(*id)).collect();
            parts.push((replicas, share));
        }

        Ranges { outage: self, replication: spread.replication, parts }
    }
}

impl<'a> Ranges<'a> {
    fn has_replicas(&self, data_center: &str) -> bool {
        let counts = &self.replication.0;
        if counts.contains_key(data_center) {
            return true;
        }

        let mut replicas = self.parts.iter().flat_map(|(replicas, _)| replicas);
        counts.contains_key(WHOLE_CLUSTER) && replicas.any(|it| it.data_center == Some(data_center))
    }

    /// Returns each data centre whose clients count their own replicas. `None` stands for all replicas.
    pub(super) fn clients(&self, level: Consistency) -> Vec<Option<&'a str>> {
        let used = self.outage.used.iter().copied();
        let local: Vec<_> =
            used.filter(|it| level.is_local() && self.has_replicas(it)).map(Some).collect();

        // If no data centre that stays has the keyspace, every level fails.
        if local.is_empty() { vec![None] } else { local }
    }

    /// Returns the shares of the tokens for which this level fails: those that the stop touches, and the others.
    pub(super) fn failing(&self, level: Consistency, client: Option<&str>) -> [f64; 2] {
        let is_there = |host: &Host<'_>| client.is_none() || host.data_center == client;
        // The clients of a data centre that stops depend on the others.
        let matters = |host: &Host<'_>| {
            let has_clients = host.data_center.is_some_and(|it| self.outage.has_clients(it));
            host.is_hit && (is_there(host) || !has_clients)
        };

        // The server demands a majority of the configured replicas, also if fewer exist.
        let counts = self
            .replication
            .0
            .iter()
            .filter(|(own, _)| *own == WHOLE_CLUSTER || client.is_none_or(|it| it == *own));
        let configured: usize = counts.map(|(_, count)| count).sum();

        let (mut caused, mut earlier) = (0.0, 0.0);
        for (replicas, share) in &self.parts {
            let (mut existing, mut up) = (0, 0);
            for host in replicas.iter().filter(|it| is_there(it)) {
                existing += 1;
                up += usize::from(host.is_up);
            }
            if level.is_met(Quorum { up, voters: configured.max(existing) }) {
                continue;
            }

            if replicas.iter().any(matters) {
                caused += share;
            } else {
                earlier += share;
            }
        }
        [caused, earlier]
    }
}
