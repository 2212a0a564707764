//! Chooses and describes the work after the procedure with the state `recovery`, which by itself leaves a smaller,
//! unrepaired cluster with its topology on gossip.
//!
//! The topology returns to Raft first, so that new nodes join through group 0. The repair is last, because a new
//! node may copy each range from a single replica.

use super::{
    Situation,
    survivors::{self, Survivor},
};
use crate::{
    scylla::facts::{
        answer::{Node, ReadFailure},
        node::Migration,
    },
    stored::{journal::Completion, names::Pvc},
    text::counted,
};
use std::collections::BTreeMap;

/// A join by repair takes its data only from the node's own data centre, and fails if that has no node.
pub(super) const FIRST_NODE: &str =
    "The first node of an empty data centre joins only with enable_repair_based_node_ops: false.";

/// Returns `None` for a plan that a person follows, and for one that release 0.2 has begun.
pub(super) fn of(situation: &Situation<'_>, survivors: &[Survivor<'_>]) -> Option<Completion> {
    let begun = situation.begun.as_ref();
    if let Some(begun) = begun
        && begun.lost.iter().map(|host| &host.0).eq(&situation.lost)
    {
        return begun.completion.clone();
    }
    if !situation.options.is_carried_out {
        return None;
    }

    // After a further loss, only the former plan knows the cluster as it was.
    let mut work = begun.and_then(|begun| begun.completion.clone()).unwrap_or_default();

    // Both need the REST API, without which the command would wait for a person. `group0-node` stores no rows.
    if survivors.iter().all(|node| node.mode.is_some() && !node.facts.is_group0_node()) {
        work.repairs = true;
        work.moves_topology |=
            survivors.iter().any(|node| node.facts.stored_topology == Migration::Raft);
    }

    if situation.options.adds_nodes {
        if situation.supervisor.keeps_places {
            work.pods = vacant_pods(situation, survivors);
        } else if work.nodes.is_empty() {
            work.nodes = wanted_nodes(situation, survivors);
        }
    }

    Some(work)
}

/// Returns the work without the parts that the user has withdrawn.
pub(super) fn wanted(approved: Option<&Completion>, situation: &Situation<'_>) -> Completion {
    let mut work = approved.cloned().unwrap_or_default();

    work.repairs &= !situation.options.skips_repair && work.repair_error.is_none();
    if !situation.options.adds_nodes {
        work.pods.clear();
        work.nodes.clear();
    }

    work
}

/// Counts the members of each data centre.
pub(super) fn nodes(survivors: &[Survivor<'_>]) -> BTreeMap<String, usize> {
    let mut counts = BTreeMap::new();
    for place in survivors::members(survivors).into_values().filter_map(|member| member.data_center)
    {
        *counts.entry(place).or_default() += 1;
    }

    counts
}

/// Counts the members of each data centre without the hosts that are only removed. Empty if no host is replaced.
fn wanted_nodes(situation: &Situation<'_>, survivors: &[Survivor<'_>]) -> BTreeMap<String, usize> {
    let to_replace = &situation.options.to_replace;
    if to_replace.is_empty() {
        return BTreeMap::new();
    }

    let members = survivors::members(survivors);
    let mut counts = nodes(survivors);
    for removed in situation.lost.difference(to_replace).filter_map(|host| members.get(host)) {
        if let Some(count) = removed.data_center.as_ref().and_then(|place| counts.get_mut(place)) {
            *count -= 1;
        }
    }

    counts.retain(|_, count| *count > 0);
    counts
}

/// A plan exists only if each member is a survivor or lost. If more pods are left than lost hosts, some never belonged
/// to this cluster, and only those count that are known to have had a lost host.
fn vacant_pods(
    situation: &Situation<'_>,
    survivors: &[Survivor<'_>],
) -> BTreeMap<String, Vec<Pvc>> {
    let mut pods = situation.pods.clone();
    pods.retain(|pod, _| survivors.iter().all(|node| node.name != pod));

    if pods.len() > situation.lost.len() {
        let is_lost = |node: &Node| node.host_id.is_some_and(|host| situation.lost.contains(&host));
        pods.retain(|pod, _| situation.nodes.iter().any(|node| node.name == *pod && is_lost(node)));
    }

    pods
}

/// Names the other choice, as long as the user has it.
pub(super) fn offer(situation: &Situation<'_>) -> Option<String> {
    let options = &situation.options;
    if !options.is_carried_out || options.adds_nodes || situation.begun.is_some() {
        return None;
    }

    Some(format!(
        "This plan removes the lost nodes without replacing them. For one that ends with new \
         nodes, do not approve it, and {}.",
        situation.supervisor.wording.add_nodes
    ))
}

pub(super) fn titles(work: &Completion, situation: &Situation<'_>) -> Vec<String> {
    let mut titles = Vec::new();
    if work.moves_topology {
        titles.push(
            "Upgrade the topology to Raft again, and change no member for one more minute".into(),
        );
    }

    for (pod, pvcs) in &work.pods {
        let mut sentences = vec![format!("Start a new node in {pod}")];
        sentences.extend(pvcs.iter().map(|pvc| format!("Its PVC {} is deleted", pvc.name)));

        let is_stranger = |node: &Node| {
            node.name == *pod && matches!(node.answer, Err(ReadFailure::Stranger { .. }))
        };
        if situation.nodes.iter().any(is_stranger) {
            sentences.push(
                "A node of ANOTHER CLUSTER runs there now: first save the rows that you need of it"
                    .into(),
            );
        }
        titles.push(sentences.join(". "));
    }

    if !work.nodes.is_empty() {
        let places = work
            .nodes
            .iter()
            .map(|(place, count)| format!("{place} has {}", counted(*count, "node")));
        titles.push(format!(
            "You start new nodes when you are asked, until {}. Reads from them can miss rows \
             until the repair",
            places.collect::<Vec<_>>().join(", and ")
        ));
    }

    if work.repairs {
        titles.push("Repair the data".into());
    }
    titles
}
