//! Completes the first reading with the views that only `nodetool` gives.

use crate::{
    cli::connection::source::ClusterReading,
    client::scylla::ask::Access,
    scylla::facts::answer::Node,
    servers::{
        host::{Host, hooks::Hooks},
        readers::polled::gossip,
    },
    text::printable,
};
use futures::future::join_all;

/// Says why a node gives none.
pub(super) async fn add(access: &Access, hooks: &Hooks, cluster: &mut ClusterReading) {
    if cluster.cluster_facts.nodes.iter().all(|node| node.answer.is_ok()) {
        return;
    }

    let routes = &cluster.found.routes;
    let add = async |Node { name, answer, .. }: &mut Node| {
        let facts = answer.as_mut().ok().filter(|facts| facts.lacks_gossip);
        let Some((facts, route)) = facts.zip(routes.get(name)) else { return };
        match gossip::read(Host { access, hooks, route }, facts.host_id).await {
            Ok(up) => facts.add_view(&up),
            Err(why) => {
                eprintln!("{name} does not say which nodes it sees up: {}.", printable(&why));
            }
        }
    };

    join_all(cluster.cluster_facts.nodes.iter_mut().map(add)).await;
}
