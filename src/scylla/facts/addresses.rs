//! Finds the addresses at which the members of a cluster may serve clients.

use super::node::Facts;
use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
};
use uuid::Uuid;

/// The most addresses at which one member is sought.
pub(crate) const ADDRESSES_MAX: usize = 6;

/// Returns the addresses at which each member may serve clients, the most likely first. Gossip has
/// the present address of a member, so a row of `system.peers` with another one comes last.
pub(crate) fn addresses(facts: &Facts) -> BTreeMap<Uuid, Vec<IpAddr>> {
    let mut known: BTreeMap<Uuid, (IpAddr, Vec<IpAddr>)> = BTreeMap::new();
    for member in &facts.members {
        let Some(host) = member.host_id else { continue };
        known.entry(host).or_insert((member.peer, Vec::new())).1.push(member.peer);
    }
    for peer in &facts.peers {
        let Some((present, all)) = peer.host_id.and_then(|host| known.get_mut(&host)) else {
            continue;
        };
        if peer.peer == *present {
            all.splice(0..0, peer.rpc_address);
        } else {
            all.extend(peer.rpc_address.into_iter().chain([peer.peer]));
        }
    }
    let usable = |(host, (present, all)): (Uuid, (IpAddr, Vec<IpAddr>))| {
        let mut seen = BTreeSet::new();
        let all =
            all.into_iter().filter(|address| is_usable(*address, present) && seen.insert(*address));
        (host, all.take(ADDRESSES_MAX).collect())
    };
    known.into_iter().map(usable).collect()
}

/// Returns the addresses of the members that one of these nodes sees up, except for the `local` hosts. Kubernetes
/// gives the address of a deleted pod to other pods, and the peers see the node of that pod up for some more time.
pub(crate) fn in_use<'a>(
    nodes: impl IntoIterator<Item = &'a Facts>,
    local: &BTreeSet<Uuid>,
) -> BTreeSet<IpAddr> {
    let mut used = BTreeSet::new();

    for facts in nodes {
        let mut known = addresses(facts);
        for member in facts.members.iter().filter(|member| member.up) {
            let host = member.host_id.filter(|host| !local.contains(host));
            let Some(mut all) = host.and_then(|host| known.remove(&host)) else { continue };

            // A row of `system.peers` with another address than that of gossip is outdated.
            let mut present = facts.peers.iter().filter(|peer| peer.peer == member.peer);
            let for_clients = present.find_map(|peer| peer.rpc_address);
            all.retain(|address| *address == member.peer || Some(*address) == for_clients);
            used.extend(all);
        }
    }

    used
}

/// Whether a login may be sent to an address that a server has named for a member. A node on another
/// machine that announces a loopback address to clients does not mean this machine.
fn is_usable(address: IpAddr, of_gossip: IpAddr) -> bool {
    let is_link_local = match address {
        IpAddr::V4(address) => address.is_link_local(),
        IpAddr::V6(address) => address.is_unicast_link_local(),
    };
    let is_other_loopback = address.is_loopback() && !of_gossip.is_loopback();
    !(address.is_unspecified() || address.is_multicast() || is_link_local || is_other_loopback)
}
