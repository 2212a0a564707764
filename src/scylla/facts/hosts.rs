//! Finds the members of a cluster in the answers of one node. The topology on Raft decides who is a
//! member. Before the move, gossip does. `system.peers` is the last resort, because it keeps stale
//! rows.

use super::{
    rows::{Member, Peer, TopologyNode},
    states::Standing,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::{IpAddr, Ipv4Addr},
};
use uuid::Uuid;

/// The hosts that one node knows.
#[derive(Default)]
pub(crate) struct Hosts {
    pub members: Vec<Member>,
    /// The hosts that gossip, but that the topology does not have.
    pub joiners: Vec<Member>,
    pub removed: BTreeSet<Uuid>,
}

pub(crate) fn is_gone(state: &str) -> bool {
    Standing::read(state) == Standing::Gone
}

/// Takes the members from gossip, or from `system.cluster_status`.
pub(crate) fn of_gossip(gossip: Vec<Member>) -> Hosts {
    let (removed, members) =
        gossip.into_iter().partition::<Vec<_>, _>(|entry| is_gone(&entry.status));
    let removed = removed.into_iter().filter_map(|member| member.host_id).collect();
    Hosts { members, joiners: Vec::new(), removed }
}

/// Takes the members from `system.peers`, which says nothing of their state.
pub(crate) fn of_peers(own: Member, peers: &[Peer]) -> Hosts {
    let mut seen = BTreeSet::from([own.host_id]);
    let others = peers.iter().filter(|peer| peer.host_id.is_some() && seen.insert(peer.host_id));
    let others = others.map(|peer| Member {
        peer: peer.peer,
        host_id: peer.host_id,
        status: String::new(),
        up: false,
    });
    Hosts { members: std::iter::once(own).chain(others).collect(), ..Hosts::default() }
}

/// Takes the members and their states from the topology, and the rest from `gossip`, which may be
/// empty.
pub(crate) fn of_topology(
    topology: &[TopologyNode],
    mut gossip: Vec<Member>,
    own: Member,
    peers: &[Peer],
) -> Hosts {
    // Gossip may list a host under a former address, too. The last entry wins, so one that is up.
    gossip.sort_by_key(|member| member.up);
    let mut gossip: BTreeMap<_, _> =
        gossip.into_iter().map(|entry| (entry.host_id, entry)).collect();
    gossip.entry(own.host_id).or_insert(own);
    let addresses: BTreeMap<_, _> = peers.iter().map(|peer| (peer.host_id, peer.peer)).collect();
    let mut hosts = Hosts::default();
    for TopologyNode { host_id, node_state } in topology {
        let Some(host) = host_id else { continue };
        let seen = gossip.remove(host_id);
        if is_gone(node_state) {
            hosts.removed.insert(*host);
            continue;
        }
        let address =
            seen.as_ref().map(|entry| entry.peer).or_else(|| addresses.get(host_id).copied());
        let stopped = seen.as_ref().filter(|entry| entry.standing() == Standing::Shutdown);
        hosts.members.push(Member {
            peer: address.unwrap_or(IpAddr::V4(Ipv4Addr::UNSPECIFIED)),
            host_id: *host_id,
            status: stopped.map_or_else(|| node_state.to_uppercase(), |entry| entry.status.clone()),
            up: seen.is_some_and(|entry| entry.up),
        });
    }
    let outside = of_gossip(gossip.into_values().collect());
    hosts.removed.extend(outside.removed);
    Hosts { joiners: outside.members, ..hosts }
}
