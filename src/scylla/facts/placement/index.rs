//! Finds the ranges of a host without a search, so that a plan can ask about each node in turn.

use super::{AUTH, Location, Placement, Replication, Spread, WHOLE_CLUSTER};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// The replicas of the keyspaces of users, and of `system_auth`.
pub(crate) struct ReplicaIndex {
    layouts: Vec<Layout>,
    /// The positions of each layout and each of its ranges in which a host has a replica.
    by_host: BTreeMap<Uuid, Vec<(usize, usize)>>,
    /// The layouts with a range that has fewer replicas than its keyspace asks for.
    incomplete: Vec<usize>,
}

/// An owned [`Spread`].
pub(crate) struct Layout {
    pub keyspaces: Vec<String>,
    pub replication: Replication,
    /// The data centres that have a replica.
    pub data_centers: BTreeSet<String>,
    ranges: Vec<SharedRange>,
}

/// The replicas that some ranges have in common, and the share of these ranges in all tokens.
pub(crate) struct SharedRange {
    pub replicas: Box<[Uuid]>,
    pub share: f64,
}

impl ReplicaIndex {
    pub fn new(placement: &Placement, members: &BTreeMap<Uuid, Location>) -> Self {
        let mut index =
            Self { layouts: Vec::new(), by_host: BTreeMap::new(), incomplete: Vec::new() };

        for spread in placement.spreads(members, |name| name == AUTH || placement.is_of_users(name))
        {
            let (layout, position) = (Layout::new(&spread, members), index.layouts.len());
            for (number, range) in layout.ranges.iter().enumerate() {
                for host in &range.replicas {
                    index.by_host.entry(*host).or_default().push((position, number));
                }
            }
            if !layout.ranges.iter().all(|range| layout.is_complete(range, members)) {
                index.incomplete.push(position);
            }
            index.layouts.push(layout);
        }

        index
    }

    /// Returns the ranges that may lack a replica while these hosts are away, by their layout.
    pub fn at_risk(&self, is_away: impl Fn(Uuid) -> bool) -> Vec<(&Layout, Vec<&SharedRange>)> {
        let of_away = self.by_host.iter().filter(|(host, _)| is_away(**host));
        let mut positions: Vec<_> = of_away.flat_map(|(_, positions)| positions).copied().collect();
        for &layout in &self.incomplete {
            positions.extend((0..self.layouts[layout].ranges.len()).map(|range| (layout, range)));
        }
        positions.sort_unstable();
        positions.dedup();

        let mut found = Vec::new();
        for group in positions.chunk_by(|first, second| first.0 == second.0) {
            let layout = &self.layouts[group[0].0];
            found.push((layout, group.iter().map(|(_, range)| &layout.ranges[*range]).collect()));
        }
        found
    }
}

fn data_center(members: &BTreeMap<Uuid, Location>, host: Uuid) -> Option<&str> {
    members.get(&host)?.data_center.as_deref()
}

impl Layout {
    fn new(spread: &Spread<'_>, members: &BTreeMap<Uuid, Location>) -> Self {
        // A stop has the same effect on all ranges with the same replicas, so these become one.
        let mut shares = BTreeMap::<Box<[Uuid]>, f64>::new();
        for (_, range, share) in spread.parts() {
            let mut replicas: Box<[Uuid]> = range.replicas.as_slice().into();
            replicas.sort_unstable();
            *shares.entry(replicas).or_default() += share;
        }

        let mut data_centers = BTreeSet::new();
        let mut ranges = Vec::with_capacity(shares.len());
        for (replicas, share) in shares {
            data_centers.extend(replicas.iter().filter_map(|host| data_center(members, *host)));
            ranges.push(SharedRange { replicas, share });
        }

        Self {
            keyspaces: spread.keyspaces.iter().map(ToString::to_string).collect(),
            replication: spread.replication.clone(),
            data_centers: data_centers.into_iter().map(ToString::to_string).collect(),
            ranges,
        }
    }

    /// Whether each client finds as many replicas as the server demands, while all hosts are up.
    fn is_complete(&self, range: &SharedRange, members: &BTreeMap<Uuid, Location>) -> bool {
        let counts = &self.replication.0;
        if range.replicas.is_empty() {
            return false;
        }
        if counts.contains_key(WHOLE_CLUSTER) && (counts.len() > 1 || self.data_centers.len() > 1) {
            return false;
        }

        counts.iter().all(|(place, copies)| {
            let is_there = |host: &&Uuid| {
                data_center(members, **host)
                    .is_some_and(|name| place == WHOLE_CLUSTER || place == name)
            };
            range.replicas.iter().filter(is_there).count() >= *copies
        })
    }
}
