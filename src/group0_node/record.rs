//! Records in the journal how far the log is committed, and says what counts as progress.

use super::{
    intents,
    node::{Observation, ObservedNode},
};
use crate::{
    observation::{HostId, Procedure, UpgradeState},
    stored::journal::{Commit, Journal},
};
use std::{
    collections::BTreeSet,
    hash::{DefaultHasher, Hash as _},
};

/// Updates the commit index, and forgets the last restart once its effect is observed.
pub(super) fn update(observed: &Observation, removed: &BTreeSet<HostId>, journal: &mut Journal) {
    journal.commit = commit(observed, removed, journal.commit);
    journal.last_restart.take_if(|restart| intents::is_over(observed, restart));
}

/// Returns the highest log index that is known to be committed in the current group 0. The journal
/// supplies the previously recorded group id and commit index (`before`). The recorded group still
/// counts as current if a member reports that group, or if no member reports any group.
fn commit(
    observed: &Observation,
    removed: &BTreeSet<HostId>,
    before: Option<Commit>,
) -> Option<Commit> {
    let nodes = observed
        .nodes
        .values()
        .filter_map(|view| view.node.known())
        .filter(|node| !removed.contains(&node.host));
    let reported: Vec<_> = nodes
        .filter_map(|node| {
            Some(Commit { group: node.evidence.group?, index: node.evidence.commit })
        })
        .collect();
    let of = |group| reported.iter().filter(move |commit| commit.group == group).max().copied();
    match before {
        Some(before) if reported.is_empty() || of(before.group).is_some() => {
            Some(of(before.group).map_or(before, |it| it.max(before)))
        }
        _ => reported.iter().max().copied(),
    }
}

/// Hashes the facts of the nodes that change when the upgrade makes progress.
pub(super) fn hash_progress(observed: &Observation, hasher: &mut DefaultHasher) {
    observed.answers().for_each(|node| hash_node(hasher, node));
    hash_what_clients_cannot_change(hasher, observed);
}

/// Adds each node's commit index and schema version to the hash that is used to detect progress.
/// Does so only while clients cannot change these values. Otherwise schema changes by clients would
/// look like progress and hide a stall.
fn hash_what_clients_cannot_change(hasher: &mut DefaultHasher, observed: &Observation) {
    let nodes = || observed.nodes.values().filter_map(|view| view.node.known());
    if nodes().any(|node| node.state == Ok(UpgradeState::PostRaft)) {
        return;
    }
    let changes_are_refused = nodes().any(|node| node.state == Ok(UpgradeState::Synchronize));
    for node in nodes() {
        let commit = node.group.as_ref().map(|group| group.commit);
        (commit, changes_are_refused.then_some(&node.schema_version)).hash(hasher);
    }
}

fn hash_node(hasher: &mut DefaultHasher, node: &ObservedNode) {
    let step = match &node.procedure {
        Procedure::Running { step, .. } | Procedure::Failed { step, .. } => Some(step),
        Procedure::Idle | Procedure::Done => None,
    };
    let voters = node.group.as_ref().map(|group| group.voters.len());
    (node.generation, &node.state, matches!(node.procedure, Procedure::Done), step, voters)
        .hash(hasher);
    (node.ready.is_ok(), node.bootstrapped.is_ok(), node.feature_enabled).hash(hasher);
    node.evidence
        .plan
        .as_ref()
        .map(|stored| (stored.plan.number, stored.state, stored.rolled_forward))
        .hash(hasher);
}
