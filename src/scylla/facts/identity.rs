//! Decides which of the nodes that answered form the cluster. Only host ids count: an address or a
//! pod may have gone to a node of another cluster, or to a new node with an empty disk.

use super::{
    answer::{Api, Node, ReadFailure},
    node::Facts,
};
use crate::{observation::HostId, scylla::instance::Traces};
use std::{collections::BTreeSet, net::IpAddr};
use uuid::Uuid;

/// Returns the ids that tie a node to its cluster: of the hosts that it knows, and of its group 0.
fn ties(facts: &Facts) -> BTreeSet<Uuid> {
    let former = facts.in_group().chain(&facts.removed).copied();
    facts.member_ids().chain(former).chain([facts.host_id]).chain(facts.group).collect()
}

/// Whether [`ties`] differ at most in the nodes' own ids.
fn have_same_ties(first: &Facts, second: &Facts) -> bool {
    first.group == second.group
        && first.members == second.members
        && first.voters == second.voters
        && first.non_voters == second.non_voters
        && first.removed == second.removed
}

/// Nodes that know a common host.
struct Cluster {
    ids: BTreeSet<Uuid>,
    /// The length of its longest list of members.
    members: usize,
    nodes: usize,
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
    let mut clusters: Vec<Cluster> = Vec::new();
    let mut previous = None;
    for facts in nodes {
        // Most nodes know just what the previous one does, whose cluster is the last.
        let is_repeated = previous.replace(facts).is_some_and(|other| have_same_ties(facts, other));
        if is_repeated
            && let Some(last) = clusters.last_mut()
            && last.ids.contains(&facts.host_id)
        {
            last.nodes += 1;
            continue;
        }

        let mut cluster = Cluster { ids: ties(facts), members: facts.members.len(), nodes: 1 };

        let related: Vec<_> =
            clusters.extract_if(.., |other| !other.ids.is_disjoint(&cluster.ids)).collect();
        for other in related {
            cluster.ids.extend(other.ids);
            cluster.members = cluster.members.max(other.members);
            cluster.nodes += other.nodes;
        }
        clusters.push(cluster);
    }

    clusters.retain(|cluster| own.is_empty() || !cluster.ids.is_disjoint(own));

    // Of equal ones, the first wins.
    let largest = clusters.into_iter().rev().max_by_key(|cluster| (cluster.members, cluster.nodes));
    largest.map_or_default(|cluster| cluster.ids)
}

/// Whether the node belongs to the cluster that [`main_cluster`] has returned.
pub(crate) fn belongs(facts: &Facts, cluster: &BTreeSet<Uuid>) -> bool {
    cluster.contains(&facts.host_id) || !ties(facts).is_disjoint(cluster)
}

/// Replaces the facts of each node of another cluster by [`ReadFailure::Stranger`].
pub(crate) fn keep_strangers_out(nodes: &mut [Node], own: &BTreeSet<Uuid>) {
    let cluster = main_cluster(nodes.iter().filter_map(|node| node.answer.as_ref().ok()), own);

    for node in nodes {
        if let Ok(facts) = &node.answer
            && !belongs(facts, &cluster)
        {
            let cluster = facts.cluster.clone();
            node.answer = Err(ReadFailure::Stranger { host: facts.host_id, cluster });
            node.host_id = None;
            node.api = Api::default();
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
    let mut silent: BTreeSet<_> =
        members.filter_map(|member| Some((member.host_id?, member.peer))).collect();
    silent.retain(|(host, _)| answers.iter().all(|facts| facts.host_id != *host));

    let rules: [fn(&Traces, Uuid, IpAddr) -> bool; 2] = [
        |traces, host, _| traces.noted == Some(HostId(host)),
        |traces, _, address| traces.addresses.contains(&address),
    ];

    let mut open: Vec<_> = pods.collect();
    let mut found = Vec::new();
    for fits in rules {
        let hosts_of = |traces| -> BTreeSet<Uuid> {
            let fitting = silent.iter().filter(|(host, address)| fits(traces, *host, *address));
            fitting.map(|(host, _)| *host).collect()
        };
        let candidates: Vec<_> = open.iter().map(|(_, traces)| hosts_of(traces)).collect();
        let pods_of = |host| candidates.iter().filter(|hosts| hosts.contains(host)).count();

        // A pair counts only if neither the pod nor the host has another candidate.
        for ((pod, traces), hosts) in std::mem::take(&mut open).into_iter().zip(&candidates) {
            match hosts.first() {
                Some(host) if hosts.len() == 1 && pods_of(host) == 1 => found.push((pod, *host)),
                _ => open.push((pod, traces)),
            }
        }

        silent.retain(|(host, _)| found.iter().all(|(_, paired)| paired != host));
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
        let answers: Vec<_> = nodes.iter().flat_map(|node| &node.answer).collect();
        let down: Vec<_> = answers[0].members.iter().filter(|member| !member.up).collect();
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
