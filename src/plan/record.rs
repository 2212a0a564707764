//! Updates the journal in each reconcile. Records:
//!
//! - which host runs in which pod
//! - the newest observed version of each pod, StatefulSet and node status
//! - which hosts are unresponsive
//! - when the upgrade last made progress

use super::{
    Action, Blocker, Commit, Journal, Plan, Progress,
    cluster::{self, Liveness},
    input::PlanInput,
    intents,
};
use crate::observe::{
    HostId, NodeView, Observation, Part, PodName, PodState, Procedure, UpgradeState,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{DefaultHasher, Hash as _, Hasher as _},
    mem::discriminant,
};

/// Returns the journal, updated with what was observed now.
pub(super) fn update(liveness: &Liveness<'_>) -> Journal {
    let (observed, now) = (liveness.observed, liveness.now);
    let mut journal = liveness.journal.clone();
    journal.begin_timers_by(now);
    journal.nodes.retain(|name, _| observed.nodes.contains_key(name));
    for set in observed.sets.iter().filter_map(Part::known) {
        let newest = journal.sets.entry(set.name.clone()).or_default();
        *newest = set.version.max(*newest);
    }
    let moved: BTreeMap<_, _> = observed
        .nodes
        .iter()
        .filter_map(|(name, view)| Some((update_node(&mut journal, name, view)?, name.clone())))
        .collect();
    cluster::update(liveness, &mut journal, &moved);
    journal.commit = commit(observed, liveness.removed, journal.commit);
    journal.last_restart =
        journal.last_restart.filter(|restart| !intents::is_over(observed, restart));
    journal
}

/// Records the time of the upgrade's last progress. Progress is any change in the state of a node,
/// a pod or a pod template, or in the planned actions. The start or end of a deliberate wait, such
/// as a pause, also counts as progress.
pub(super) fn progress(input: &PlanInput<'_>, plan: &mut Plan) {
    let hash = hash(input.observed, plan);
    let before = input.journal.progress.clone().filter(|progress| progress.marker == hash);
    plan.journal.progress = Some(before.unwrap_or(Progress { marker: hash, since: input.now }));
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

/// Updates the journal's record of the node in this pod. If the pod now answers with a different
/// host id, returns the previous host id.
fn update_node(journal: &mut Journal, name: &PodName, view: &NodeView) -> Option<HostId> {
    let node = journal.nodes.entry(name.clone()).or_default();
    let pod = view.pod.known();
    node.pod_version = pod.map_or(node.pod_version, |pod| node.pod_version.max(pod.version));
    let status = view.node.known()?;
    let former = node.host.replace(status.host).filter(|former| *former != status.host);
    // Another host numbers its statuses anew.
    node.sequence =
        if former.is_some() { status.sequence } else { node.sequence.max(status.sequence) };
    node.host_pod = pod.map(|pod| pod.uid.clone()).or(node.host_pod.take());
    former
}

/// Returns a hash of all values that change when the upgrade makes progress.
fn hash(observed: &Observation, plan: &Plan) -> String {
    let mut hasher = DefaultHasher::new();
    for (name, view) in &observed.nodes {
        hash_node(&mut hasher, name, view);
    }
    hash_what_clients_cannot_change(&mut hasher, observed);
    for set in observed.sets.iter().filter_map(Part::known) {
        (&set.name, set.flag, set.hold, &set.template_hash).hash(&mut hasher);
    }
    // Neither a retried procedure nor a repeated request is progress.
    for action in
        plan.actions.iter().filter(|action| !matches!(action, Action::RetryUpgrade { .. }))
    {
        action.request().hash(&mut hasher);
    }
    if let Some(recovery) = &plan.journal.recovery {
        (recovery.plan.number, recovery.step).hash(&mut hasher);
    }
    for blocker in &plan.report.blockers {
        match blocker {
            Blocker::IntentOpen { action } => action.request().hash(&mut hasher),
            blocker if blocker.is_intended() => blocker.code().hash(&mut hasher),
            _ => {}
        }
    }
    format!("{:016x}", hasher.finish())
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

fn hash_node(hasher: &mut DefaultHasher, name: &PodName, view: &NodeView) {
    if let Some(pod) = view.pod.known() {
        (name, &pod.uid, discriminant::<PodState>(&pod.state)).hash(hasher);
    }
    if let Some(node) = view.node.known() {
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
}
