//! Fits the replication of a keyspace to the nodes that exist.

use crate::{scylla::facts::placement::WHOLE_CLUSTER, text::cql_string};
use std::collections::BTreeMap;

/// The replication factor that is advised where the present one gives no hint.
pub(crate) const USUAL_COPIES: usize = 3;

/// A number for each data centre, or for [`WHOLE_CLUSTER`].
pub(crate) type Counts<'a> = BTreeMap<&'a str, usize>;

/// Returns the replicas that can exist in each place. A place without any is left out, because
/// ScyllaDB refuses the name of a data centre that is gone.
pub(crate) fn possible<'a>(copies: &'a BTreeMap<String, usize>, nodes: &Counts<'_>) -> Counts<'a> {
    let each = copies.iter().map(|(place, copies)| {
        (place.as_str(), nodes.get(place.as_str()).map_or(0, |nodes| *copies.min(nodes)))
    });
    each.filter(|(_, copies)| *copies > 0).collect()
}

/// Returns a usual replication for the data centres that have nodes.
pub(crate) fn usual<'a>(nodes: &Counts<'a>) -> Counts<'a> {
    let places = nodes.iter().filter(|(place, _)| **place != WHOLE_CLUSTER);
    places.map(|(place, nodes)| (*place, USUAL_COPIES.min(*nodes))).collect()
}

pub(crate) fn alter(keyspace: &str, copies: &Counts<'_>) -> String {
    let is_simple = copies.contains_key(WHOLE_CLUSTER);
    let class = if is_simple { "SimpleStrategy" } else { "NetworkTopologyStrategy" };
    let each = copies.iter().map(|(place, copies)| format!("{}: {copies}", cql_string(place)));
    let each = each.collect::<Vec<_>>().join(", ");
    format!("ALTER KEYSPACE {keyspace} WITH replication = {{'class': '{class}', {each}}};")
}
