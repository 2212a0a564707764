//! Counts the replicas of each tablet or token range that are up during a stop.

use crate::{
    crd::Consistency,
    plan::quorum::Quorum,
    scylla::{
        cluster::members::Member,
        facts::placement::{
            Location, WHOLE_CLUSTER,
            index::{Layout, SharedRange},
        },
    },
};
use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    ops::Range,
};
use uuid::Uuid;

/// The hosts during a stop.
pub(super) struct Outage<'a> {
    hosts: HashMap<Uuid, Host<'a>>,
    /// The data centres that keep a node, and so their clients.
    with_clients: BTreeSet<&'a str>,
}

/// The default is a host that no node knows. It counts as down.
#[derive(Clone, Copy, Default)]
struct Host<'a> {
    data_center: Option<&'a str>,
    is_up: bool,
    /// Whether the stop takes it away.
    is_hit: bool,
}

/// Some ranges of one [`Layout`] during a stop.
pub(super) struct Ranges<'a> {
    outage: &'a Outage<'a>,
    layout: &'a Layout,
    replicas: Vec<Host<'a>>,
    /// The part of `replicas` that each range has, and its share of all tokens.
    parts: Vec<(Range<usize>, f64)>,
}

/// The shares of the tokens for which a level fails.
#[derive(Default)]
pub(super) struct FailingShares {
    /// In the ranges that the stop touches.
    pub by_stop: f64,
    pub already: f64,
}

impl<'a> Outage<'a> {
    pub(super) fn new(
        locations: &'a BTreeMap<Uuid, Location>,
        up: &[&Member],
        hit: &BTreeSet<Uuid>,
        with_clients: BTreeSet<&'a str>,
    ) -> Self {
        let mut hosts = HashMap::<Uuid, Host<'_>>::new();
        for (host, location) in locations {
            hosts.entry(*host).or_default().data_center = location.data_center.as_deref();
        }
        for member in up {
            hosts.entry(member.host_id).or_default().is_up = true;
        }
        for host in hit {
            hosts.entry(*host).or_default().is_hit = true;
        }

        Self { hosts, with_clients }
    }

    fn host(&self, id: Uuid) -> Host<'a> {
        self.hosts.get(&id).copied().unwrap_or_default()
    }

    pub(super) fn is_up(&self, host: Uuid) -> bool {
        self.host(host).is_up
    }

    pub(super) fn is_away(&self, host: Uuid) -> bool {
        let host = self.host(host);
        !host.is_up || host.is_hit
    }

    pub(super) fn has_clients(&self, data_center: &str) -> bool {
        self.with_clients.contains(data_center)
    }

    /// Looks each replica up once, for all levels and data centres: there may be a million tablets.
    pub(super) fn ranges(&'a self, layout: &'a Layout, ranges: &[&SharedRange]) -> Ranges<'a> {
        let mut replicas = Vec::new();
        let mut parts = Vec::with_capacity(ranges.len());
        for range in ranges {
            let start = replicas.len();
            replicas.extend(range.replicas.iter().map(|id| self.host(*id)));
            parts.push((start..replicas.len(), range.share));
        }

        Ranges { outage: self, layout, replicas, parts }
    }
}

impl<'a> Ranges<'a> {
    fn has_replicas(&self, data_center: &str) -> bool {
        let counts = &self.layout.replication.0;
        counts.contains_key(data_center)
            || (counts.contains_key(WHOLE_CLUSTER)
                && self.layout.data_centers.contains(data_center))
    }

    /// Returns each data centre whose clients count their own replicas. `None` stands for all replicas.
    pub(super) fn clients(&self, level: Consistency) -> Vec<Option<&'a str>> {
        let mut local = Vec::new();
        for data_center in &self.outage.with_clients {
            if level.is_local() && self.has_replicas(data_center) {
                local.push(Some(*data_center));
            }
        }

        // If no data centre that stays has the keyspace, every level fails.
        if local.is_empty() { vec![None] } else { local }
    }

    pub(super) fn failing(&self, level: Consistency, client: Option<&str>) -> FailingShares {
        let is_asked = |host: &Host<'_>| client.is_none() || host.data_center == client;

        // The clients of a data centre that stops depend on the others.
        let matters = |host: &Host<'_>| {
            let has_clients = host.data_center.is_some_and(|name| self.outage.has_clients(name));
            host.is_hit && (is_asked(host) || !has_clients)
        };

        // The server demands a majority of the configured replicas, also if fewer exist.
        let mut configured = 0;
        for (place, copies) in &self.layout.replication.0 {
            if place == WHOLE_CLUSTER || client.is_none_or(|name| name == place) {
                configured += copies;
            }
        }

        let mut shares = FailingShares::default();
        for (part, share) in &self.parts {
            let replicas = &self.replicas[part.clone()];
            let existing = replicas.iter().filter(|host| is_asked(host)).count();
            let up = replicas.iter().filter(|host| host.is_up && is_asked(host)).count();
            let quorum = Quorum { up, voters: existing.max(configured) };
            if quorum.meets(level) {
                continue;
            }

            if replicas.iter().any(matters) {
                shares.by_stop += share;
            } else {
                shares.already += share;
            }
        }

        shares
    }
}
