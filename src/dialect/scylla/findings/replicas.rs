//! Findings about keyspaces that the move to Raft reads from all their replicas. The move hangs if
//! some of these replicas cannot exist.

use super::{
    Cluster,
    finding::{Cure, ExplainedFinding},
    named,
};
use crate::{
    dialect::scylla::cluster::facts::{Facts, Migration, Table},
    model::{finding::Code, text::cql_string},
};
use std::collections::{BTreeMap, BTreeSet};

/// The key that `SimpleStrategy` uses instead of a data centre.
const WHOLE_CLUSTER: &str = "replication_factor";
/// The replication factor that is advised where the present one gives no hint.
pub(crate) const USUAL_COPIES: usize = 3;

type Counts<'a> = BTreeMap<&'a str, usize>;

impl Cluster<'_> {
    /// Checks the keyspaces whose content has not moved to Raft yet.
    pub(super) fn replicas(&self) -> Vec<ExplainedFinding> {
        let is_usable = |facts: &&Facts| !facts.unread.contains_key(&Table::Peers);
        let Some(facts) = [self.reference].into_iter().chain(self.facts()).find(is_usable) else {
            return Vec::new();
        };
        let nodes = self.nodes_by_place(facts);
        let all = nodes.get(WHOLE_CLUSTER).copied().unwrap_or_default();
        let mut findings = Vec::new();
        if facts.auth != Migration::Raft {
            let remedy = too_many("system_auth", &facts.auth_copies, &nodes);
            findings.extend(remedy.map(|text| named(Code::TooFewAuthNodes, vec![], text)));
        }
        if facts.service_levels != Migration::Raft || facts.views != Migration::Raft {
            // With one or two nodes, the move reads as many replicas as there are nodes.
            let (keyspace, copies) = ("system_distributed", &facts.distributed_copies);
            let check = if all > 2 { too_many } else { too_few };
            let remedy = check(keyspace, copies, &nodes);
            findings.extend(remedy.map(|text| named(Code::TooFewDistributedNodes, vec![], text)));
        }
        findings.into_iter().map(|it| it.cured_by(Cure::Change)).collect()
    }

    /// Counts the members in each data centre, and in the whole cluster.
    fn nodes_by_place<'a>(&self, facts: &'a Facts) -> Counts<'a> {
        let members: BTreeSet<_> = facts.member_ids().collect();
        let peers = facts.peers.iter().filter_map(|peer| {
            Some((peer.host_id.filter(|it| members.contains(it))?, peer.data_center.as_deref()?))
        });
        let places: BTreeMap<_, _> =
            peers.chain([(facts.host_id, facts.data_center.as_str())]).collect();
        let mut counts = Counts::from([(WHOLE_CLUSTER, members.len().max(self.facts().count()))]);
        for place in places.into_values() {
            *counts.entry(place).or_default() += 1;
        }
        counts
    }
}

/// Returns the replicas that can exist in each place. A place without any is left out, because
/// ScyllaDB refuses the name of a data centre that is gone.
fn possible<'a>(copies: &'a BTreeMap<String, usize>, nodes: &Counts<'_>) -> Counts<'a> {
    let each = copies.iter().map(|(place, copies)| {
        (place.as_str(), nodes.get(place.as_str()).map_or(0, |nodes| *copies.min(nodes)))
    });
    each.filter(|(_, copies)| *copies > 0).collect()
}

/// Returns a usual replication for the data centres that have nodes.
fn usual<'a>(nodes: &Counts<'a>) -> Counts<'a> {
    let places = nodes.iter().filter(|(place, _)| **place != WHOLE_CLUSTER);
    places.map(|(place, nodes)| (*place, USUAL_COPIES.min(*nodes))).collect()
}

fn too_many(
    keyspace: &str,
    copies: &BTreeMap<String, usize>,
    nodes: &Counts<'_>,
) -> Option<String> {
    let possible = possible(copies, nodes);
    let exceeds = |(place, copies): &(&String, &usize)| {
        **copies > possible.get(place.as_str()).copied().unwrap_or_default()
    };
    let (place, count) = copies.iter().find(exceeds)?;
    let fitting = if possible.is_empty() { usual(nodes) } else { possible };
    Some(format!(
        "The keyspace {keyspace} has more replicas ({place}: {count}) than there are nodes, so the \
         move to Raft hangs. Run in cqlsh: {}",
        alter(keyspace, &fitting)
    ))
}

fn too_few(keyspace: &str, copies: &BTreeMap<String, usize>, nodes: &Counts<'_>) -> Option<String> {
    let needed = nodes.get(WHOLE_CLUSTER).copied()?;
    let present: usize = possible(copies, nodes).values().sum();
    (!copies.is_empty() && present < needed).then(|| {
        format!(
            "The move to Raft reads {needed} replicas of the keyspace {keyspace}, but it has \
             {present}, so the move hangs. Run this in cqlsh, then repair the keyspace: {}",
            alter(keyspace, &usual(nodes))
        )
    })
}

pub(crate) fn alter(keyspace: &str, copies: &Counts<'_>) -> String {
    let is_simple = copies.contains_key(WHOLE_CLUSTER);
    let class = if is_simple { "SimpleStrategy" } else { "NetworkTopologyStrategy" };
    let each = copies.iter().map(|(place, copies)| format!("{}: {copies}", cql_string(place)));
    let each = each.collect::<Vec<_>>().join(", ");
    format!("ALTER KEYSPACE {keyspace} WITH replication = {{'class': '{class}', {each}}};")
}
