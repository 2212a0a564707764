//! Finds the nodes of a cluster from one of them.

use crate::{
    args::Host,
    readiness::verdict::Node,
    scylla::{ask::Access, route::Route},
};
use futures::{StreamExt as _, stream};
use std::{collections::BTreeMap, net::IpAddr};
use uuid::Uuid;

/// The number of nodes that are queried at the same time.
pub const AT_ONCE: usize = 32;

/// Finds and queries all nodes of a cluster. Begins with the first of `hosts` that answers, and
/// continues with every node that a queried node knows. All nodes must use the same port. If none
/// of the given hosts answers, returns each of them with its error.
pub async fn from_hosts(access: &mut Access, hosts: &[Host]) -> Vec<Node> {
    let (mut silent, port) = (Vec::new(), access.cql_port);
    for host in hosts {
        access.cql_port = host.port.unwrap_or(port);
        let node = access.ask(&Route::Direct(host.name.clone())).await;
        if node.answer.is_ok() {
            return from_node(access, node).await;
        }
        silent.push(node);
    }
    silent
}

async fn from_node(access: &Access, first: Node) -> Vec<Node> {
    let mut nodes = vec![first];
    loop {
        let new = unasked(&nodes);
        if new.is_empty() {
            nodes.sort_by_key(|node| (node.name.parse::<IpAddr>().ok(), node.name.clone()));
            return nodes;
        }
        let asked = new.into_iter().map(|(host, address)| async move {
            let node = access.ask(&Route::Direct(address.to_string())).await;
            Node { host_id: node.host_id.or(Some(host)), ..node }
        });
        nodes.extend(stream::iter(asked).buffer_unordered(AT_ONCE).collect::<Vec<_>>().await);
    }
}

/// Returns the nodes that have not been queried yet, but that a queried node lists as members. The
/// result maps the host id of each such node to its CQL address.
pub fn unasked(nodes: &[Node]) -> BTreeMap<Uuid, IpAddr> {
    let mut known = BTreeMap::new();
    for facts in nodes.iter().filter_map(|node| node.answer.as_ref().ok()) {
        known
            .extend(facts.members.iter().filter_map(|member| Some((member.host_id?, member.peer))));
        known.extend(facts.peers.iter().filter_map(|peer| {
            let address =
                peer.rpc_address.filter(|address| !address.is_unspecified()).unwrap_or(peer.peer);
            Some((peer.host_id?, address))
        }));
    }
    known.retain(|host, _| nodes.iter().all(|node| node.host_id != Some(*host)));
    known
}
