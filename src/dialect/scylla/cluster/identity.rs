//! Decides which of the nodes that answered form the cluster. Only host ids count: an address or a
//! pod may have gone to a node of another cluster, or to a new node with an empty disk.

use super::{
    answer::{Api, Node, ReadFailure},
    facts::Facts,
};
use std::collections::BTreeSet;
use uuid::Uuid;

/// Returns the ids that tie a node to its cluster: of the hosts that it knows, and of its group 0.
fn ties(facts: &Facts) -> BTreeSet<Uuid> {
    let former = facts.in_group().chain(&facts.removed).copied();
    facts.member_ids().chain(former).chain([facts.host_id]).chain(facts.group).collect()
}

/// Returns the host ids of the cluster that these nodes stand for, and the id of its group 0. Nodes
/// that know a common host belong together. If they form several clusters, the one with the most
/// members is chosen.
pub(crate) fn main_cluster<'a>(nodes: impl Iterator<Item = &'a Facts>) -> BTreeSet<Uuid> {
    // For each cluster: its ids, its largest list of members, and the number of its nodes.
    let mut clusters: Vec<(BTreeSet<Uuid>, (usize, usize))> = Vec::new();
    for facts in nodes {
        let (mut ids, mut size) = (ties(facts), (facts.members.len(), 1));
        let related: Vec<_> = clusters.extract_if(.., |(it, _)| !it.is_disjoint(&ids)).collect();
        for (mut others, (members, count)) in related {
            ids.append(&mut others);
            size = (size.0.max(members), size.1 + count);
        }
        clusters.push((ids, size));
    }
    clusters.into_iter().rev().max_by_key(|(_, size)| *size).unwrap_or_default().0
}

/// Whether the node belongs to the cluster that [`main_cluster`] has returned.
pub(crate) fn belongs(facts: &Facts, cluster: &BTreeSet<Uuid>) -> bool {
    cluster.contains(&facts.host_id) || !ties(facts).is_disjoint(cluster)
}

/// Replaces the facts of each node of another cluster by [`ReadFailure::Stranger`].
pub(crate) fn keep_strangers_out(nodes: &mut [Node]) {
    let cluster = main_cluster(nodes.iter().filter_map(|node| node.answer.as_ref().ok()));
    for node in nodes {
        if let Some(facts) = node.answer.as_ref().ok().filter(|it| !belongs(it, &cluster)) {
            let why = ReadFailure::Stranger { host: facts.host_id, cluster: facts.cluster.clone() };
            (node.host_id, node.answer, node.api) = (None, Err(why), Api::default());
        }
    }
}

/// Returns the members that a node lists, but that are none of `nodes`.
pub(crate) fn unlisted(nodes: &[Node]) -> BTreeSet<Uuid> {
    let listed: BTreeSet<_> = nodes.iter().filter_map(|node| node.host_id).collect();
    let facts = nodes.iter().filter_map(|node| node.answer.as_ref().ok());
    facts.flat_map(Facts::member_ids).filter(|host| !listed.contains(host)).collect()
}

/// Adds the members without a pod to the nodes of the pods.
///
/// A pod that does not answer may run one of these members. So one member that does not answer is
/// left out for each such pod whose host id is unknown.
pub(crate) fn add_remote(pods: &mut Vec<Node>, remote: Vec<Node>) {
    let is_anonymous = |node: &&Node| {
        node.host_id.is_none() && !matches!(node.answer, Err(ReadFailure::Stranger { .. }))
    };
    let anonymous = pods.iter().filter(is_anonymous).count();
    let (answering, silent): (Vec<_>, Vec<_>) =
        remote.into_iter().partition(|node| node.answer.is_ok());
    pods.extend(answering);
    pods.extend(silent.into_iter().skip(anonymous));
}
