//! Updates the journal in each reconcile. Records:
//!
//! - which host runs in which pod
//! - the newest observed version of each pod, StatefulSet and node status
//! - which hosts are unresponsive
//! - when the upgrade last made progress

use crate::{
    crd::Dialect,
    observation::{HostId, NodeFacts, NodeView, Observation, Part, PodName, PodState},
    plan::{
        Plan,
        blocker::Blocker,
        hosts::{self, Liveness},
        input::PlanInput,
        rules::Rules,
        writers,
    },
    stored::journal::{Action, Journal, Progress},
};
use std::{
    collections::BTreeMap,
    hash::{DefaultHasher, Hash as _, Hasher as _},
    mem::discriminant,
};

/// Returns the journal, updated with what was observed now.
pub(super) fn update<N: Rules>(liveness: &Liveness<'_, N>) -> Journal {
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
    writers::note_reaction(observed, &mut journal);
    // An approval that comes after this has seen the plan of this release.
    let (spec, is_in_pods) = (liveness.spec, !observed.reach.hosting.is_on_machines);
    if is_in_pods
        && spec.cluster_ref.dialect == Dialect::ScyllaDb
        && spec.approved_run_id.as_ref() != Some(&journal.run_id)
    {
        journal.logins.get_or_insert_default().refusal = None;
    }
    hosts::update(liveness, &mut journal, &moved);
    N::record(observed, liveness.removed, &mut journal);
    journal
}

/// Records the time of the upgrade's last progress. Progress is any change in the state of a node,
/// a pod or a pod template, or in the planned actions. The start or end of a deliberate wait, such
/// as a pause, also counts as progress.
pub(super) fn progress<N: Rules>(input: &PlanInput<'_, N>, plan: &mut Plan) {
    let hash = hash(input.observed, plan);
    let before = input.journal.progress.clone().filter(|progress| progress.marker == hash);
    plan.journal.progress = Some(before.unwrap_or(Progress { marker: hash, since: input.now }));
}

/// Updates the journal's record of the node in this pod. If the pod now answers with a different
/// host id, returns the previous host id.
fn update_node(
    journal: &mut Journal,
    name: &PodName,
    view: &NodeView<impl NodeFacts>,
) -> Option<HostId> {
    let node = journal.nodes.entry(name.clone()).or_default();
    let pod = view.pod.known();
    node.pod_version = pod.map_or(node.pod_version, |pod| node.pod_version.max(pod.version));
    let status = view.node.known()?;
    let former = node.host.replace(status.host()).filter(|former| *former != status.host());
    // Another host numbers its statuses anew.
    node.sequence =
        if former.is_some() { status.sequence() } else { node.sequence.max(status.sequence()) };
    node.host_pod = pod.map(|pod| pod.uid.clone()).or(node.host_pod.take());
    former
}

/// Returns a hash of all values that change when the upgrade makes progress.
fn hash<N: Rules>(observed: &Observation<N>, plan: &Plan) -> String {
    let mut hasher = DefaultHasher::new();
    for (name, view) in &observed.nodes {
        if let Some(pod) = view.pod.known() {
            (name, &pod.uid, discriminant::<PodState>(&pod.state)).hash(&mut hasher);
        }
    }
    N::hash_progress(observed, &mut hasher);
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
