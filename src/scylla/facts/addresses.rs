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
