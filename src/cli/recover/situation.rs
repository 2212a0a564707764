//! Gives the planner the reading of a command, and words its refusals.

use crate::{
    cli::{
        connection::source::ClusterReading,
        options::recover::Lost,
        terminal::{self, WIDTH},
    },
    error::Error,
    plan::finding::RefusalCode,
    scylla::{
        facts::cluster::ClusterFacts,
        instance::command_settings::Shell,
        procedure::commands::Commands,
        recovery::{Situation, refusal::RecoveryReason, snapshot},
        supervisor::{KUBELET, SERVICE_MANAGER},
    },
    text::{outline::Section, printable},
};
use std::{collections::BTreeSet, sync::Arc};
use uuid::Uuid;

pub(in crate::cli) fn of<'a>(cluster: &'a ClusterReading, lost: Option<&Lost>) -> Situation<'a> {
    let cluster_facts = &cluster.cluster_facts;
    let supervisor = match cluster.found.shell {
        Shell::Machine => &SERVICE_MANAGER,
        Shell::Pod { .. } => &KUBELET,
    };

    let mut details = cluster.details.clone();
    if let Some(furthest) = cluster_facts.furthest().and_then(|(host, _)| details.get_mut(&host)) {
        furthest.placement = cluster.placement.clone().ok().map(Arc::new);
    }

    let hosts = match lost {
        Some(Lost(hosts)) => hosts.clone(),
        None => excluded(cluster_facts),
    };
    Situation {
        none_lost: lost.is_some_and(|Lost(hosts)| hosts.is_empty()),
        obstacles: cluster.found.obstacles.clone(),
        ..Situation::new(cluster_facts, details, hosts, supervisor)
    }
}

/// In the middle of a recovery, the cluster itself says which hosts are lost.
fn excluded(cluster_facts: &ClusterFacts) -> BTreeSet<Uuid> {
    let mut hosts = BTreeSet::new();
    for facts in cluster_facts.nodes.iter().flat_map(|node| &node.answer) {
        hosts.extend(
            facts.excluded.iter().filter(|host| facts.in_group().all(|member| member != *host)),
        );
    }

    hosts
}

/// Returns the hosts of an option, if all of them are lost.
pub(in crate::cli) fn among_lost(
    option: &str,
    hosts: &[Uuid],
    lost: &BTreeSet<Uuid>,
) -> Result<BTreeSet<Uuid>, Error> {
    match hosts.iter().find(|host| !lost.contains(host)) {
        Some(host) => {
            Err(Error::mistake(format!("{option} {host}: this host is not among --lost")))
        }
        None => Ok(hosts.iter().copied().collect()),
    }
}

pub(in crate::cli) fn is_needless(objections: &[RecoveryReason]) -> bool {
    objections.iter().all(|objection| objection.code == RefusalCode::NotNeeded)
}

/// Each reason stays on one line, because some contain commands that people copy.
pub(in crate::cli) fn refusal_text(objections: &[RecoveryReason], commands: &Commands) -> String {
    let heading =
        if is_needless(objections) { "No recovery is needed.\n" } else { "There is no plan:\n" };
    let mut text = heading.to_owned();

    for RecoveryReason { nodes, message, .. } in objections {
        let subject = if nodes.is_empty() { "the cluster".into() } else { nodes.join(", ") };
        text += &(printable(&format!("- {subject}: {message}")) + "\n");
    }

    let next_step = snapshot::next_step(objections, commands);
    if !next_step.is_empty() {
        text += &terminal::plan(&Section::lines(&next_step), "", WIDTH);
    }

    text
}
