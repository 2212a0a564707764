//! `status.nodes`: the state of each node.

use super::cut;
use crate::{
    crd::{Group0UpgradeStatus, NodeRaft, NodeStatus},
    observation::{Diagnostics, NodeName},
    plan::{
        Plan,
        blocker::Blocker,
        report::{ClusterReport, NodeAnswer, NodeReport},
    },
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use std::collections::BTreeMap;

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
    cluster: &ClusterReport,
    before: &Group0UpgradeStatus,
) -> Vec<NodeStatus> {
    let of = |(name, node): (&NodeName, &NodeReport)| {
        let old = before.nodes.iter().find(|node| node.pod_name == name.name);
        one(plan, name, node, old)
    };
    cluster.nodes.iter().map(of).collect()
}

fn one(plan: &Plan, name: &NodeName, node: &NodeReport, old: Option<&NodeStatus>) -> NodeStatus {
    let mut status = old.cloned().unwrap_or_default();
    status.pod_name.clone_from(&name.name);
    status.flag = node.pod.as_ref().map(|pod| pod.flag);
    status.pod_uid = node.pod.as_ref().map(|pod| pod.uid.clone());
    match &node.answer {
        Some(answer) => fill(&mut status, answer),
        // The other nodes may have elected a new leader since.
        None => status.raft.iter_mut().for_each(|raft| raft.leader = false),
    }
    (status.step, status.since) = (node.step.clone(), node.since.map(Time));
    let shown = plan.report.status.pods.get(name);
    status.release = shown.and_then(|pod| pod.release.clone());
    status.ready = shown.and_then(|pod| pod.is_ready);

    let is_named =
        |why: &Blocker| why.finding().is_some_and(|(_, nodes)| nodes.contains(&name.name));
    let blocked = plan.report.blockers.iter().find(|why| why.node() == Some(name) || is_named(why));
    status.blocked_by = blocked.map_or_else(String::new, |why| why.reason().into());
    status.message =
        blocked.map_or_else(String::new, |why| cut(&why.to_string(), MAX_NODE_MESSAGE_CHARS));
    status
}

/// Returns the line of `status.cluster`.
pub(super) fn summary(node: &NodeStatus) -> String {
    let mut parts = vec![node.step.as_str()];
    parts.extend(node.raft.as_ref().map(NodeRaft::role));
    parts.extend((!node.blocked_by.is_empty()).then_some(node.blocked_by.as_str()));

    format!("{}: {}", node.pod_name, parts.join(", "))
}

pub(super) fn add_diagnostics(nodes: &mut [NodeStatus], all: &BTreeMap<String, Diagnostics>) {
    for node in nodes {
        node.diagnostics =
            all.get(&node.pod_name).map_or(Vec::new(), |found| found.lines().to_vec());
    }
}

fn fill(status: &mut NodeStatus, node: &NodeAnswer) {
    let state = |state: &Option<String>| state.as_ref().map(|state| cut(state, MAX_STATE_CHARS));
    status.host_id = Some(node.host.to_string());
    status.boot_id = node.generation.map(|generation| generation.to_string());
    status.upgrade_state = state(&node.upgrade_state);
    status.topology_state = state(&node.topology_state);
    status.schema_version = Some(cut(&node.schema_version, MAX_VERSION_CHARS));
    status.raft.clone_from(&node.raft);
    let more = node.does_not_see.len().saturating_sub(MAX_NOT_SEEN);
    status.does_not_see =
        node.does_not_see.iter().take(MAX_NOT_SEEN).map(ToString::to_string).collect();
    if more > 0 {
        status.does_not_see.push(format!("and {more} more"));
    }
}

/// The pod of the node that reports itself as the leader.
pub(super) fn leader(cluster: &ClusterReport) -> Option<String> {
    let leads =
        |node: &NodeReport| node.answer.iter().flat_map(|it| &it.raft).any(|raft| raft.leader);
    cluster.nodes.iter().find(|(_, node)| leads(node)).map(|(name, _)| name.name.clone())
}
