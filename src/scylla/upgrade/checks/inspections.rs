//! Says which machines an observation must have inspected. Each inspection costs a session.

use crate::{
    observation::NodeName,
    plan::blocker::Blocker,
    scylla::{
        input::PlanInput,
        instance::Service,
        upgrade::{
            context::Context,
            reason::{CheckReason, server::ServerReason, wait::Wait},
            roll::Batch,
        },
    },
    stored::{
        journal::{Job, Roll, TurnStage},
        request::Goal,
    },
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeSet;

/// The time between two inspections of a machine for which a run waits. Each leaves a line in its
/// log.
pub(crate) const INSPECT_EVERY: SignedDuration = SignedDuration::from_secs(5);

/// The pause before a reading of `system.config` in a pod.
pub(crate) const READ_AFTER: SignedDuration = SignedDuration::from_secs(1);

/// Fails unless this very observation has inspected these machines.
pub(crate) fn require(context: Context<'_>, nodes: BTreeSet<NodeName>) -> Result<(), Wait> {
    if nodes.iter().any(|node| context.inventory().is_outdated(node, SignedDuration::ZERO)) {
        return Err(Wait::inspecting(nodes));
    }

    Ok(())
}

/// Also fails if the `scylla.yaml` of one of them cannot be read.
pub(crate) fn require_files(context: Context<'_>, nodes: BTreeSet<NodeName>) -> Result<(), Wait> {
    require(context, nodes.clone())?;

    let reasons: Vec<_> = nodes.iter().filter_map(|node| silence(context, node)).collect();
    if !reasons.is_empty() {
        let obstacle = CheckReason::Servers { reasons, cluster_size: context.cluster_size() };
        return Err(Wait::held(obstacle).needing(nodes).lasting(INSPECT_EVERY));
    }

    reread(context.input, nodes)
}

/// Returns the fault of a machine that cannot be reached, if its node does not answer either.
fn silence(context: Context<'_>, node: &NodeName) -> Option<(String, ServerReason)> {
    let error = context.inventory().inspection(node)?.fault.clone()?;
    let answers = context.facts().any(|facts| context.node(facts.host_id) == Some(node));

    let mut members = context.view.iter().flat_map(|view| &view.members);
    let is_seen_down =
        members.any(|member| member.node == node.name && context.is_seen_down(member.host_id));

    (!answers).then(|| (node.name.clone(), ServerReason::Silent { error, is_seen_down }))
}

/// Fails unless this very observation has the configuration of these nodes, as far as the platform
/// can read one.
pub(crate) fn reread(input: &PlanInput<'_>, nodes: BTreeSet<NodeName>) -> Result<(), Wait> {
    let inventory = input.inventory;
    if nodes.iter().any(|node| inventory.is_outdated(node, SignedDuration::ZERO)) {
        return Err(Wait::inspecting(nodes));
    }

    let unread = nodes.iter().filter_map(|node| {
        let why = inventory.inspection(node)?.unread()?.clone();
        Some(Blocker::ConfigurationUnread { node: node.clone(), why })
    });
    Wait::on_all(unread).needing(nodes).into_result()
}

/// Returns the machines that are read right before these hosts stop.
pub(crate) fn before_stop(
    context: Context<'_>,
    job: &Job,
    roll: &Roll,
    batch: &Batch,
) -> BTreeSet<NodeName> {
    let is_irreversible = job.goal != Goal::Restart && roll.ends_with(batch);
    if is_irreversible {
        return context.all_nodes();
    }

    let mut machines = context.nodes(batch.iter().copied());
    machines.extend(busy(context).cloned());

    // Two finished nodes show another writer early.
    if !job.changes.settings.is_empty() {
        let first = roll.in_stage(TurnStage::Done).min_by_key(|turn| turn.requested_at);
        let last = roll.in_stage(TurnStage::Done).max_by_key(|turn| turn.requested_at);
        machines.extend(context.nodes(first.into_iter().chain(last).map(|turn| turn.host)));
    }

    machines
}

/// Returns the nodes that answer, although their machine was last seen in a stop or a start.
pub(crate) fn busy(context: Context<'_>) -> impl Iterator<Item = &NodeName> {
    context.answering().map(|(name, _)| name).filter(move |name| {
        let inspection = context.inventory().inspection(name);
        inspection.is_some_and(|inspection| inspection.service == Some(Service::Busy))
    })
}
