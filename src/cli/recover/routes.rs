//! Makes sure, before a person is asked to confirm, that a command reaches all that it needs.

use super::space;
use crate::{
    cli::connection::source::{Cluster, Source},
    dialect::scylla::{client::ask::Access, cluster::answer::Node, recovery::RecoveryPlan},
    model::{outline::item, request::Target, text::printable},
    platform::machines::{
        host::hooks::Hooks,
        polled::{jump::Installer, preflight, views},
    },
};
use futures::future::join_all;

/// Adds the views that only `nodetool` gives. Says why a node gives none.
pub(super) async fn add_views(access: &Access, hooks: &Hooks, cluster: &mut Cluster) {
    if cluster.survey.nodes.iter().all(|node| node.answer.is_ok()) {
        return;
    }
    let routes = &cluster.found.routes;
    let add = async |Node { name, answer, .. }: &mut Node| {
        let facts = answer.as_mut().ok().filter(|facts| facts.lacks_gossip);
        let Some((facts, route)) = facts.zip(routes.get(name)) else { return };
        match views::read(access, hooks, route, facts.host_id).await {
            Ok(up) => facts.add_view(&up),
            Err(why) => {
                eprintln!("{name} does not say which nodes it sees up: {}.", printable(&why));
            }
        }
    };
    join_all(cluster.survey.nodes.iter_mut().map(add)).await;
}

/// Returns lines that say how a plan is carried out, or why it cannot be.
pub(super) async fn of_recovery(
    source: &Source,
    hooks: &Hooks,
    cluster: &mut Cluster,
    plan: &RecoveryPlan,
    accepts_little_space: bool,
    jump: Option<(Target, &Installer)>,
) -> Result<Vec<String>, Vec<String>> {
    let space = space::of_removals(source, cluster, plan, accepts_little_space).await?;
    let nodes = cluster.survey.nodes.iter();
    let nodes: Vec<_> =
        nodes.filter_map(|it| Some((it, cluster.found.routes.get(&it.name)?))).collect();
    let heading = "The plan needs these routes, which do not work. This run has changed nothing.";
    preflight::try_routes(&source.settings.access, hooks, plan, &nodes, jump)
        .await
        .map(|ways| ways.into_iter().chain(space.iter().map(item)).collect())
        .map_err(|lines| [vec![heading.into()], lines].concat())
}
