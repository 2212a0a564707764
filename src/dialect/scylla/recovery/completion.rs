//! Chooses and describes the work after the procedure with the state `recovery`, which by itself leaves a smaller,
//! unrepaired cluster with its topology on gossip.
//!
//! The topology returns to Raft first, so that new nodes join through group 0. The repair is last, because a new
//! node may copy each range from a single replica.

use super::{
    RecoveryInput,
    survivors::{self, Survivor},
};
use crate::{
    dialect::scylla::cluster::{answer::ReadFailure, facts::Migration},
    model::{journal::Completion, observe::Claim, text::counted},
};
use std::collections::BTreeMap;

/// A join by repair takes its data only from the node's own data centre, and fails if that has no node.
pub(crate) const FIRST_NODE: &str =
    "The first node of an empty data centre joins only with enable_repair_based_node_ops: false.";

/// Returns `None` for a plan that a person follows, and for one that release 0.2 has begun.
pub(super) fn of(input: &RecoveryInput, survivors: &[Survivor<'_>]) -> Option<Completion> {
    let begun = input.begun.as_ref();
    if let Some(same) = begun.filter(|it| it.lost.iter().map(|it| &it.0).eq(&input.lost)) {
        return same.completion.clone();
    }
    // After a further loss, only the former plan knows the cluster as it was.
    let mut work = begun.and_then(|it| it.completion.clone()).unwrap_or_default();
    // Both need the REST API, without which the command would wait for a person. `group0-node` stores no rows.
    if survivors.iter().all(|it| it.mode.is_some() && !it.facts.is_group0_node()) {
        work.repairs = true;
        work.moves_topology |=
            survivors.iter().any(|it| it.facts.stored_topology == Migration::Raft);
    }
    if input.adds_nodes && input.is_in_pods {
        work.pods = vacant_pods(input, survivors);
    } else if input.adds_nodes && work.nodes.is_empty() {
        work.nodes = nodes(survivors);
    }
    input.is_carried_out.then_some(work)
}

/// Returns the work without the parts that the user has withdrawn.
pub(crate) fn wanted(approved: Option<&Completion>, input: &RecoveryInput) -> Completion {
    let mut work = approved.cloned().unwrap_or_default();
    work.repairs &= !input.skips_repair && work.repair_error.is_none();
    if !input.adds_nodes {
        work.pods.clear();
        work.nodes.clear();
    }
    work
}

/// Counts the members of each data centre.
pub(crate) fn nodes(survivors: &[Survivor<'_>]) -> BTreeMap<String, usize> {
    let mut counts = BTreeMap::new();
    for place in survivors::members(survivors).into_values().filter_map(|it| it.data_center) {
        *counts.entry(place).or_default() += 1;
    }
    counts
}

/// A plan exists only if each member is a survivor or lost. If more pods are left than lost hosts, some never belonged
/// to this cluster, and only those count that are known to have had a lost host.
fn vacant_pods(input: &RecoveryInput, survivors: &[Survivor<'_>]) -> BTreeMap<String, Vec<Claim>> {
    let mut pods = input.pods.clone();
    pods.retain(|pod, _| survivors.iter().all(|it| it.name != pod));
    if pods.len() > input.lost.len() {
        let lost = || {
            input.nodes.iter().filter(|it| it.host_id.is_some_and(|it| input.lost.contains(&it)))
        };
        pods.retain(|pod, _| lost().any(|it| it.name == *pod));
    }
    pods
}

/// Names the other choice, as long as the user has it.
pub(super) fn offer(input: &RecoveryInput) -> Option<String> {
    let field = if input.is_in_pods { ", or set spec.recovery.addNodes" } else { "" };
    (input.is_carried_out && !input.adds_nodes && input.begun.is_none()).then(|| format!(
        "This plan gives the lost nodes up. For one that ends with new nodes, do not approve it: \
         run `recover` with --add-nodes{field}."
    ))
}

pub(crate) fn titles(work: &Completion, input: &RecoveryInput) -> Vec<String> {
    let moves = "Move the topology back to Raft, and change no member for one more minute";
    let mut titles = Vec::from_iter(work.moves_topology.then(|| moves.to_owned()));
    for (pod, claims) in &work.pods {
        let mut parts = vec![format!("Start a new node in {pod}")];
        parts.extend(claims.iter().map(|it| format!("Its PVC {} is deleted", it.name)));
        let is_stranger = input
            .nodes
            .iter()
            .any(|it| it.name == *pod && matches!(it.answer, Err(ReadFailure::Stranger { .. })));
        parts.extend(is_stranger.then(|| {
            "A node of ANOTHER CLUSTER runs there now: first save the rows that you need of it"
                .into()
        }));
        titles.push(parts.join(". "));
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
    titles.extend(work.repairs.then(|| "Repair the data".into()));
    titles
}
