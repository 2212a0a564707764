//! Finds the ranges of a host without a search, so that a plan can ask about each node in turn.

use super::{AUTH, Location, Placement, Replication, Spread, WHOLE_CLUSTER};
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use uuid::Uuid;

/// The replicas of the keyspaces of users, and of `system_auth`.
pub(crate) struct ReplicaIndex {
    layouts: Vec<Layout>,
    /// The positions of each layout and each of its ranges in which a host has a replica.
    by_host: HashMap<Uuid, Vec<(usize, usize)>>,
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
            Self { layouts: Vec::new(), by_host: HashMap::new(), incomplete: Vec::new() };
        let places: DataCenters<'_> = members
            .iter()
            .filter_map(|(host, at)| Some((*host, at.data_center.as_deref()?)))
            .collect();

        for spread in placement.spreads(members, |name| name == AUTH || placement.is_of_users(name))
        {
            let (layout, position) = (Layout::new(&spread, &places), index.layouts.len());
            for (number, range) in layout.ranges.iter().enumerate() {
                for host in &range.replicas {
                    index.by_host.entry(*host).or_default().push((position, number));
                }
            }
            if !layout.ranges.iter().all(|range| layout.is_complete(range, &places)) {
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

/// The data centre of each member that has one.
type DataCenters<'a> = HashMap<Uuid, &'a str>;

impl Layout {
    fn new(spread: &Spread<'_>, places: &DataCenters<'_>) -> Self {
        // A stop has the same effect on all ranges with the same replicas, so these become one.
        let mut positions = HashMap::new();
        let mut ranges = Vec::new();
        for (_, range, share) in spread.parts() {
            let mut replicas: Box<[Uuid]> = range.replicas.as_slice().into();
            replicas.sort_unstable();

            let position = *positions.entry(replicas).or_insert_with_key(|replicas| {
                ranges.push(SharedRange { replicas: replicas.clone(), share: 0.0 });
                ranges.len() - 1
            });
            ranges[position].share += share;
        }

        let hosts: HashSet<_> = ranges.iter().flat_map(|range| &range.replicas).collect();
        let data_centers = hosts.into_iter().filter_map(|host| places.get(host));

        Self {
            keyspaces: spread.keyspaces.iter().map(ToString::to_string).collect(),
            replication: spread.replication.clone(),
            data_centers: data_centers.map(ToString::to_string).collect(),
            ranges,
        }
    }

    /// Whether each client finds as many replicas as the server demands, while all hosts are up.
    fn is_complete(&self, range: &SharedRange, places: &DataCenters<'_>) -> bool {
        let counts = &self.replication.0;
        if range.replicas.is_empty() {
            return false;
        }
        if counts.contains_key(WHOLE_CLUSTER) && (counts.len() > 1 || self.data_centers.len() > 1) {
            return false;
        }

        counts.iter().all(|(place, copies)| {
            let is_there = |host: &&Uuid| {
                places.get(*host).is_some_and(|name| place == WHOLE_CLUSTER || place == name)
            };
            range.replicas.iter().filter(is_there).count() >= *copies
        })
    }
}
