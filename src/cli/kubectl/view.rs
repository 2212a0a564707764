//! Summarizes an upgrade for a person: the present action, the state of each node, the reason for a
//! wait, and advice. [`super::screen`] shows it as text, and programs read it as JSON or YAML.

use super::{change::lacks_quorum, explain, rollout::Rollout};
use crate::{
    crd::{
        Diagnostic, Dialect, FindingStatus, Group0Upgrade, Group0UpgradeStatus, NextStep, NodeRaft,
        NodeStatus, PROTECTION_OVERRIDDEN, Phase, Protection, RemedyKind,
    },
    reconcile::{database::profile, status::waiting_for},
    text::kubectl,
};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt as _;
use serde::Serialize;

/// An upgrade at one moment.
#[derive(Serialize, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct View {
    /// The namespace of the object.
    pub namespace: String,
    /// The name of the object.
    pub name: String,
    /// The software that the nodes run.
    pub dialect: Dialect,
    /// The StatefulSets of the cluster.
    pub stateful_sets: Vec<String>,
    /// Whether the cluster is healthy, as one word.
    pub health: Option<String>,
    /// The phase.
    pub phase: Phase,
    /// Since when nothing has changed.
    pub since: Option<Timestamp>,
    /// How many nodes are done. Absent until the operator has counted them.
    pub progress: Option<NodesDone>,
    /// When the rolling restart should be over, if that can be estimated.
    pub eta: Option<Timestamp>,
    /// Whether a majority of the voters of group 0 does not answer.
    pub lacks_quorum: bool,
    /// The present action. Empty while the upgrade only waits.
    pub doing: String,
    /// The first reason why the upgrade waits.
    pub waits_for: Option<Wait>,
    /// The problems of a ScyllaDB cluster besides that reason.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub findings: Vec<FindingStatus>,
    /// The class of the stall, if the upgrade is stalled.
    pub stall: Option<String>,
    /// The observation that shows the stall.
    pub evidence: Option<String>,
    /// When the lack of progress becomes a stall.
    pub stalls_at: Option<Timestamp>,
    /// The result, if there is nothing left to do.
    pub result: Option<String>,
    /// Advice for the person, the most important first.
    pub advice: Vec<NextStep>,
    /// Why this status may be out of date.
    pub doubts: Vec<String>,
    /// Whether no operator is known to run, so that all of this may be out of date.
    pub lacks_operator: bool,
    /// The nodes.
    pub nodes: Vec<Node>,
    /// The protections of a ScyllaDB cluster, and their gaps.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub protection: Vec<Protection>,
    /// The change and the pods of a rollout.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) rollout: Option<Rollout>,
}

/// How many nodes are done.
#[derive(Serialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct NodesDone {
    /// The nodes that are done.
    pub done: usize,
    /// All nodes.
    pub total: usize,
    /// Describes a node that is done, as a part of a sentence.
    pub means: &'static str,
}

/// The reason why an upgrade waits.
#[derive(Serialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct Wait {
    /// The reason, as one word.
    pub reason: String,
    /// The reason as a sentence.
    pub message: String,
    /// The node that the reason concerns, if it concerns one.
    pub node: Option<String>,
}

/// One node.
#[derive(Serialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct Node {
    /// The pod.
    pub pod: String,
    /// The host id.
    #[serde(rename = "hostID")]
    pub host_id: Option<String>,
    /// The present step of the node.
    pub step: String,
    /// Since when.
    pub since: Option<Timestamp>,
    /// The upgrade state.
    pub state: Option<String>,
    /// How far the topology of a ScyllaDB node has moved.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub topology: Option<String>,
    /// The role in group 0: leader, voter or learner. Absent without a group.
    pub role: Option<&'static str>,
    /// The reason why the node waits.
    pub waits_for: Option<String>,
    /// What Kubernetes and the log say about a node that does not serve.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub diagnostics: Vec<Diagnostic>,
}

impl View {
    /// The upgrade at this moment.
    pub fn new(object: &Group0Upgrade, now: Timestamp) -> Self {
        let status = object.status.clone().unwrap_or_default();
        let cluster = &object.spec.cluster_ref;
        let (waits_for, result) = (wait(&status), result(&status));
        let is_only_waiting = status.step == waiting_for(status.reason());
        Self {
            namespace: object.namespace().unwrap_or_default(),
            name: object.name_any(),
            dialect: cluster.dialect,
            stateful_sets: cluster.stateful_sets.clone(),
            health: status.verdict.clone(),
            phase: status.phase,
            since: since(&status),
            progress: progress(&status, cluster.dialect),
            eta: status.eta.as_ref().map(|eta| eta.0).filter(|eta| *eta > now),
            lacks_quorum: lacks_quorum(&status),
            doing: if is_only_waiting { String::new() } else { status.step.clone() },
            waits_for,
            findings: status
                .findings
                .iter()
                .skip(status.blocking_finding().iter().len())
                .cloned()
                .collect(),
            stall: status.stall.as_ref().map(|stall| stall.class.clone()),
            evidence: status.stall.as_ref().map(|stall| stall.evidence.clone()),
            stalls_at: stalls_at(&status).filter(|at| *at > now),
            result,
            advice: advice(object),
            lacks_operator: false,
            doubts: doubts(object, &status),
            nodes: status.nodes.iter().map(node).collect(),
            protection: status.protection.clone(),
            rollout: Rollout::of(&status),
        }
    }
}

/// Returns the next steps that the operator has stored, and then the page of the manual.
pub(super) fn advice(object: &Group0Upgrade) -> Vec<NextStep> {
    let Some(status) = &object.status else { return Vec::new() };
    let step =
        |kind, text: &str, command| NextStep { kind, text: text.into(), command, until: None };

    let mut steps = status.next_steps.clone();
    if !steps.is_empty() && Some(status.observed_generation) < object.metadata.generation {
        let text = "wait until the operator has reconciled the last change of spec";
        steps = vec![step(RemedyKind::Wait, text, None)];
    }

    // A finding says more than the class of the stall that it causes.
    let stall = status.stall.as_ref().filter(|_| status.blocking_finding().is_none());
    let topic = stall.map_or(status.reason(), |stall| &stall.class);
    if !topic.is_empty() {
        let command = explain::command(topic, object.spec.cluster_ref.dialect);
        steps.push(step(RemedyKind::Look, "see the manual", Some(command)));
    }

    for step in &mut steps {
        step.text = kubectl::completed(&step.text);
        step.command = step.command.as_deref().map(kubectl::completed);
    }
    steps
}

/// A halt counts as a stall at once.
fn stalls_at(status: &Group0UpgradeStatus) -> Option<Timestamp> {
    let is_stalled =
        status.conditions.iter().any(|it| it.type_ == "Stalled" && it.status == "True");
    status.deadline_at.as_ref().map(|at| at.0).filter(|_| !is_stalled)
}

fn wait(status: &Group0UpgradeStatus) -> Option<Wait> {
    let reason = Some(status.reason()).filter(|reason| !reason.is_empty())?;
    let node = status.nodes.iter().find(|node| node.blocked_by == reason);
    Some(Wait {
        reason: reason.to_owned(),
        message: kubectl::completed(&status.message),
        node: node.map(|node| node.pod_name.clone()),
    })
}

/// The message of an upgrade that has nothing left to do.
fn result(status: &Group0UpgradeStatus) -> Option<String> {
    let is_over = status.phase == Phase::Complete && status.blocked_by.is_empty();
    let recovered = status.history.last().filter(|it| it.result == "Recovered");
    let recovered =
        recovered.map(|it| format!("a recovery of group 0 has ended at {:.0}; ", it.ended_at.0));
    is_over.then(|| recovered.unwrap_or_default() + &status.message)
}

/// Since when nothing has changed. The end of a run or a recovery is the last change, even if a node restarts
/// later.
fn since(status: &Group0UpgradeStatus) -> Option<Timestamp> {
    let ended = match status.phase {
        Phase::Complete if status.blocked_by.is_empty() => &status.completed_at,
        Phase::Cancelled => &status.cancelled_at,
        _ => &None,
    };
    let stalled = status.stall.as_ref().map(|stall| &stall.since);
    ended
        .as_ref()
        .or(stalled)
        .or(status.last_progress_at.as_ref())
        .max(status.history.last().map(|it| &it.ended_at))
        .map(|at| at.0)
}

fn progress(status: &Group0UpgradeStatus, dialect: Dialect) -> Option<NodesDone> {
    let (done, total) = status.progress.split_once('/')?;
    let is_final = status.point_of_no_return_at.is_some() || status.phase == Phase::Complete;
    let means = if status.journal.as_ref().is_some_and(|it| it.rolls_out()) {
        "have passed with the change"
    } else {
        profile(dialect).done_means[usize::from(is_final)]
    };
    Some(NodesDone { done: done.parse().ok()?, total: total.parse().ok()?, means })
}

fn doubts(object: &Group0Upgrade, status: &Group0UpgradeStatus) -> Vec<String> {
    let generation = object.metadata.generation.unwrap_or_default();
    if status.observed_generation < 1 {
        return vec![
            "no operator has reconciled this upgrade yet: check that group0-operator runs and \
             watches this namespace"
                .into(),
        ];
    }
    let is_behind = status.observed_generation < generation;
    let text = "the operator has not reconciled the last change of spec yet";
    let fields = status
        .conditions
        .iter()
        .filter(|it| ["FieldsWithoutEffect", PROTECTION_OVERRIDDEN].contains(&it.type_.as_str()));
    is_behind
        .then(|| text.to_owned())
        .into_iter()
        .chain(fields.map(|it| it.message.clone()))
        .collect()
}

fn node(node: &NodeStatus) -> Node {
    Node {
        pod: node.pod_name.clone(),
        host_id: node.host_id.clone(),
        step: node.step.clone(),
        since: node.since.as_ref().map(|since| since.0),
        state: node.upgrade_state.clone(),
        topology: node.topology_state.clone(),
        role: node.raft.as_ref().map(NodeRaft::role),
        diagnostics: node.diagnostics.clone(),
        waits_for: Some(node.blocked_by.clone()).filter(|reason| !reason.is_empty()),
    }
}
