//! `status.nodes`: the state of each node.

use super::cut;
use crate::{
    crd::{Group0UpgradeStatus, NodeRaft, NodeStatus},
    observe::{Group, NodeView, Observation, ObservedNode, PodName, PodState, Procedure},
    plan::{Action, Plan},
};
use k8s_openapi::{apimachinery::pkg::apis::meta::v1::Time, jiff::Timestamp};

/// The maximum number of host ids in `doesNotSee`. Further hosts are only counted.
const MAX_NOT_SEEN: usize = 10;
/// The maximum number of characters of a node's message in the status. A hundred nodes may have a
/// message each, and the API server limits the size of the object. `status.message` shows the most
/// important message in full.
const MAX_NODE_MESSAGE_CHARS: usize = 256;
/// The maximum number of characters of a node's upgrade state, as in the CRD. Longer text from a
/// node is truncated. Otherwise the API server would refuse the whole status, and the operator
/// could not continue.
const MAX_STATE_CHARS: usize = 64;
/// The maximum number of characters of a schema version, as in the CRD.
const MAX_VERSION_CHARS: usize = 36;

/// The state of each node. For a node that does not answer now, keeps what the node has reported
/// last.
pub(super) fn all(
    plan: &Plan,
    observed: &Observation,
    before: &Group0UpgradeStatus,
) -> Vec<NodeStatus> {
    let of = |(name, view): (&PodName, &NodeView)| {
        let old = before.nodes.iter().find(|node| node.pod_name == name.name);
        one(plan, name, view, old)
    };
    observed.nodes.iter().map(of).collect()
}

fn one(plan: &Plan, name: &PodName, view: &NodeView, old: Option<&NodeStatus>) -> NodeStatus {
    let mut status = old.cloned().unwrap_or_default();
    status.pod_name.clone_from(&name.name);
    status.flag = view.pod.known().map(|pod| pod.flag);
    status.pod_uid = view.pod.known().map(|pod| pod.uid.clone());
    if let Some(node) = view.node.known() {
        fill(&mut status, node);
    }
    (status.step, status.since) = step(plan, name, view);
    let blocked = plan.report.blockers.iter().find(|why| why.node() == Some(name));
    status.blocked_by = blocked.map_or_else(String::new, |why| why.code().into());
    status.message =
        blocked.map_or_else(String::new, |why| cut(&why.to_string(), MAX_NODE_MESSAGE_CHARS));
    status
}

fn fill(status: &mut NodeStatus, node: &ObservedNode) {
    status.host_id = Some(node.host.to_string());
    status.boot_id = Some(node.generation.to_string());
    status.upgrade_state = Some(cut(
        node.state.as_ref().map_or_else(String::as_str, |state| state.name()),
        MAX_STATE_CHARS,
    ));
    status.schema_version = Some(cut(&node.schema_version, MAX_VERSION_CHARS));
    status.raft = node.group.as_ref().map(|group| raft(node, group));
    let down: Vec<_> =
        node.peers.iter().filter(|(_, peer)| !peer.up).map(|(host, _)| host.to_string()).collect();
    let more = down.len().saturating_sub(MAX_NOT_SEEN);
    status.does_not_see = down.into_iter().take(MAX_NOT_SEEN).collect();
    if more > 0 {
        status.does_not_see.push(format!("and {more} more"));
    }
}

fn raft(node: &ObservedNode, group: &Group) -> NodeRaft {
    NodeRaft {
        group_id: group.id.to_string(),
        voter: group.voters.contains(&node.host),
        leader: group.leader == Some(node.host),
    }
}

fn step(plan: &Plan, name: &PodName, view: &NodeView) -> (String, Option<Time>) {
    let is_taken = |action: &Action| action.disrupts() == Some(name);
    if plan.actions.iter().any(is_taken) {
        return ("restarting".into(), None);
    }
    match (view.pod.known().map(|pod| &pod.state), view.node.known()) {
        (Some(PodState::Down(_)), _) => ("down".into(), None),
        (Some(PodState::Broken(_)), _) => ("broken".into(), None),
        (Some(PodState::Ending | PodState::Hanging(_)), _) => ("ending".into(), None),
        (Some(PodState::Changing) | None, _) | (_, None) => ("starting".into(), None),
        (Some(PodState::Running), Some(node)) => node_step(node),
    }
}

fn node_step(node: &ObservedNode) -> (String, Option<Time>) {
    match &node.procedure {
        _ if node.bootstrapped.is_err() => ("joining".into(), None),
        Procedure::Idle if node.held && !node.proceed => ("held".into(), None),
        Procedure::Idle => ("serving".into(), None),
        Procedure::Running { step, since, .. } => {
            (step.name().into(), Timestamp::from_microsecond(since.0).ok().map(Time))
        }
        Procedure::Failed { step, .. } => (format!("failed in {}", step.name()), None),
        Procedure::Done => ("final".into(), None),
    }
}

/// The pod of the node that reports itself as the leader.
pub(super) fn leader(observed: &Observation) -> Option<String> {
    let leads = |node: &ObservedNode| {
        node.group.as_ref().is_some_and(|group| group.leader == Some(node.host))
    };
    observed
        .nodes
        .iter()
        .find(|(_, view)| view.node.known().is_some_and(leads))
        .map(|(name, _)| name.name.clone())
}
