//! Decides which of the nodes that answered form the cluster. Only host ids count: an address or a
//! pod may have gone to a node of another cluster, or to a new node with an empty disk.

use super::{
    answer::{Api, Node, ReadFailure},
    node::Facts,
};
use crate::observation::{HostId, Traces};
use std::{collections::BTreeSet, net::IpAddr};
use uuid::Uuid;

/// Returns the ids that tie a node to its cluster: of the hosts that it knows, and of its group 0.
fn ties(facts: &Facts) -> BTreeSet<Uuid> {
    let former = facts.in_group().chain(&facts.removed).copied();
    facts.member_ids().chain(former).chain([facts.host_id]).chain(facts.group).collect()
}

/// Returns the host ids of the cluster that these nodes stand for, and the id of its group 0. Nodes
/// that know a common host belong together.
///
/// `own` has the hosts that a journal knows to be ours. If it has any, only a cluster with one of them
/// counts, even if that leaves none. Of several clusters, the one with the most members is chosen.
/// That is a guess, so no advice may cost the data of another.
pub(crate) fn main_cluster<'a>(
    nodes: impl Iterator<Item = &'a Facts>,
    own: &BTreeSet<Uuid>,
) -> BTreeSet<Uuid> {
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
    clusters.retain(|(ids, _)| own.is_empty() || !ids.is_disjoint(own));
    clusters.into_iter().rev().max_by_key(|(_, size)| *size).unwrap_or_default().0
}

/// Whether the node belongs to the cluster that [`main_cluster`] has returned.
pub(crate) fn belongs(facts: &Facts, cluster: &BTreeSet<Uuid>) -> bool {
    cluster.contains(&facts.host_id) || !ties(facts).is_disjoint(cluster)
}

/// Replaces the facts of each node of another cluster by [`ReadFailure::Stranger`].
pub(crate) fn keep_strangers_out(nodes: &mut [Node], own: &BTreeSet<Uuid>) {
    let cluster = main_cluster(nodes.iter().filter_map(|node| node.answer.as_ref().ok()), own);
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

/// Returns the member that belongs to each of these silent pods, where their traces show it. The host that
/// was noted for a pod wins over an address, which may have gone to another pod.
///
/// `answers` are those of the pods. A member that answers only at its address may run in a silent pod.
pub(crate) fn traced<'a, P: Copy>(
    answers: &[&Facts],
    pods: impl Iterator<Item = (P, &'a Traces)>,
) -> Vec<(P, Uuid)> {
    let members = answers.iter().flat_map(|facts| &facts.members);
    let mut silent: BTreeSet<_> = members.filter_map(|it| Some((it.host_id?, it.peer))).collect();
    silent.retain(|(host, _)| answers.iter().all(|it| it.host_id != *host));
    let is_noted: fn(&Traces, &(Uuid, IpAddr)) -> bool =
        |it, (host, _)| it.noted == Some(HostId(*host));
    let (mut open, mut found) = (pods.collect::<Vec<_>>(), Vec::new());
    for fits in [is_noted, |it, (_, address)| it.addresses.contains(address)] {
        let hosts = |traces| -> BTreeSet<_> {
            silent.iter().filter(|it| fits(traces, it)).map(|it| it.0).collect()
        };
        let all: Vec<_> = open.iter().map(|(_, traces)| hosts(traces)).collect();
        let is_unique = |host: &&Uuid| all.iter().filter(|it| it.contains(host)).count() == 1;
        let mut matches =
            all.iter().map(|it| it.first().filter(|_| it.len() == 1).filter(is_unique));
        open.retain(|(pod, _)| {
            let host = matches.next().flatten();
            found.extend(host.map(|host| (*pod, *host)));
            host.is_none()
        });
        silent.retain(|(host, _)| found.iter().all(|it| it.1 != *host));
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scylla::facts::recorded::recorded;

    #[test]
    fn only_unambiguous_traces_match_a_pod() {
        let nodes = recorded("r0-majority-lost");
        let answers: Vec<_> = nodes.iter().flat_map(|it| &it.answer).collect();
        let down: Vec<_> = answers[0].members.iter().filter(|it| !it.up).collect();
        let (first, second) = (down[0].host_id.unwrap(), down[1].host_id.unwrap());
        let pod = |noted: Option<Uuid>, of: usize| Traces {
            noted: noted.map(HostId),
            addresses: vec![down[of].peer],
        };
        let found = |pods: [Traces; 2]| traced(&answers, pods.iter().enumerate());
        assert_eq!(found([pod(None, 1), pod(None, 0)]), [(0, second), (1, first)]);
        assert_eq!(found([pod(None, 0), pod(Some(first), 1)]), [(1, first)]);
        assert_eq!(found([pod(None, 0), pod(None, 0)]), []);
        for no_silent_member in [Uuid::max(), answers[0].host_id] {
            assert_eq!(found([pod(Some(no_silent_member), 1), Traces::default()]), [(0, second)]);
        }
    }
}
