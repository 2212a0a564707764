//! Removes permanently lost members from the ring without a recovery, so that new members can start
//! in their places. The operator removes a host only if all of these conditions hold:
//!
//! - Group 0 does not exist yet, or it has a majority without the lost members.
//! - `recovery.mode` is `Automatic`.
//! - Kubernetes proves the loss, or the host was lost while it was joining.

use super::{input::PlanInput, intents::is_free, node::ObservedNode};
use crate::{
    crd::RecoveryMode,
    observation::{KubernetesNode, NodeName, Pod, PodState, UpgradeState},
    plan::{Plan, blocker::Remover, record::unresponsive::still_holds_its_pod},
    stored::journal::Action,
};

/// Removes one lost host from the ring. The request also names all other lost hosts, so that the
/// nodes do not wait for the agreement of those hosts. Later reconciles remove the other hosts, one
/// by one.
pub(super) fn remove(input: &PlanInput<'_>, plan: &mut Plan) {
    let mut proven = input.cluster.removable().filter(|dead| dead.is_proven);
    // Remove nothing while a node is in recovery mode, because a person may be working on that
    // node. If group 0 exists, also remove nothing until every answering node has completed the
    // upgrade. The nodes may still be able to complete it without the lost hosts.
    let is_at_work =
        |node: &ObservedNode| node.evidence.in_recovery || node.evidence.recovery_stored;
    let is_under_way =
        |node: &ObservedNode| input.quorum().is_some() && node.state != Ok(UpgradeState::PostRaft);
    if input.members().any(|(_, node)| is_at_work(node) || is_under_way(node)) {
        return;
    }
    let mut by = input
        .members()
        .filter(|(name, _)| input.healthy(name, &input.observed.nodes[*name]).is_ok());
    if let (Some(lost), Some((node, _)), true) = (proven.next(), by.next(), may_act(input, plan)) {
        let ignore = input
            .cluster
            .removable()
            .map(|dead| dead.host)
            .filter(|host| *host != lost.host)
            .collect();
        plan.actions.push(Action::RemoveHost { node: node.clone(), host: lost.host, ignore });
    }
}

/// Returns whether the operator or a person has to remove the lost hosts.
pub(super) fn remover(input: &PlanInput<'_>) -> Remover {
    let is_automatic = input.spec.recovery.mode == RecoveryMode::Automatic;
    match input.cluster.removable().any(|dead| dead.is_proven) {
        true if is_automatic => Remover::Operator,
        true => Remover::HumanOrOperator,
        false => Remover::Human,
    }
}

/// Deletes the volume claims and pods of removed hosts, once each, so that new members start there.
pub(super) fn replace(input: &PlanInput<'_>, plan: &mut Plan) {
    if !input.spec.recovery.replace_lost_nodes || !may_act(input, plan) {
        return;
    }
    let places = free_places(input)
        .into_iter()
        .filter_map(|node| Some((node, input.pod(node)?.uid.clone())));
    plan.actions.extend(places.map(|(node, uid)| Action::Replace { node: node.clone(), uid }));
}

/// Returns the pods of removed hosts that still have to be replaced. A pod is included only if:
///
/// - The loss of its host is proven.
/// - No host answers from the pod now.
/// - No other host has answered from the pod since the loss.
fn free_places<'a>(input: &PlanInput<'a>) -> Vec<&'a NodeName> {
    let open = input.journal.unresponsive.iter().filter(|(host, record)| {
        input.cluster.removed.contains(*host)
            && !record.replaced
            && still_holds_its_pod(input.journal, **host, record)
    });
    let pods =
        open.filter_map(|(_, record)| record.pod.as_ref()).filter(|pod| is_left_behind(input, pod));
    pods.filter(|pod| {
        input.observed.nodes.get(*pod).is_some_and(|view| input.fresh(&view.node).is_err())
    })
    .collect()
}

/// Whether this pod is left over from a lost host. This is certain in three cases:
///
/// - The host last answered from this very pod (same UID).
/// - The pod's volume or Kubernetes node is lost.
/// - The pod does not run.
///
/// In all other cases the pod may belong to a new member that has not answered yet.
pub(super) fn is_left_behind(input: &PlanInput<'_>, name: &NodeName) -> bool {
    let is_same = |pod: &Pod| input.journal.node(name).host_pod.as_ref() == Some(&pod.uid);
    let is_lost = |pod: &Pod| {
        pod.volume_gone
            || matches!(
                pod.kubernetes_node,
                KubernetesNode::OutOfService | KubernetesNode::VolumeOutOfService
            )
    };
    input
        .pod(name)
        .is_some_and(|pod| is_same(pod) || is_lost(pod) || pod.state != PodState::Running)
}

fn may_act(input: &PlanInput<'_>, plan: &Plan) -> bool {
    let spec = input.spec;
    spec.recovery.mode == RecoveryMode::Automatic
        && !spec.paused
        && !spec.dry_run
        && is_free(input, plan)
}
