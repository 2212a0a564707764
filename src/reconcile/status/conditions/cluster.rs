//! The conditions about the state of the nodes.

use super::{Facts, State};
use crate::{crd::Phase, plan::report::NodeReport, text::listed};

pub(super) fn flag(facts: Facts<'_>) -> State {
    if facts.plan.report.phase == Phase::Complete || facts.cluster.is_flagged {
        return State::yes("AllPodsConfigured", "no pod needs a restart for the upgrade to Raft");
    }
    State::no("RollNotComplete", "the operator has not given every pod the Raft flag")
}

pub(super) fn group(facts: Facts<'_>) -> State {
    match facts.cluster.has_group {
        Some(true) => State::yes("AllNodesInGroup", "every node is in a Raft group"),
        Some(false) => State::no("NodesWithoutGroup", "not every node is in a Raft group yet"),
        None => unknown(facts, "whether every node is in a Raft group"),
    }
}

pub(super) fn schema(facts: Facts<'_>) -> State {
    match facts.cluster.is_schema_on_raft {
        Some(true) => State::yes("SchemaOnRaft", "every node changes the schema through Raft"),
        Some(false) => State::no("SchemaNotOnRaft", "not every node uses Raft for the schema yet"),
        None => unknown(facts, "whether every node uses Raft for the schema"),
    }
}

pub(super) fn quorum(facts: Facts<'_>) -> State {
    let lost = "no majority of group 0's voters takes part, so schema changes through Raft fail";

    match (facts.cluster.has_quorum, pods(facts, is_unavailable)) {
        (Some(true), _) => State::yes("MajorityAnswers", "a majority of group 0's voters answers"),
        (Some(false), Some(pods)) => State::no("QuorumLost", format!("{lost}. Check {pods}")),
        (Some(false), None) => State::no("QuorumLost", lost),
        (None, _) => State::new(None, "NoGroupSeen", "the operator sees no voters of a group 0"),
    }
}

pub(super) fn degraded(facts: Facts<'_>) -> State {
    if !facts.cluster.is_degraded {
        return State::no("NoNodeDown", "no pod is down, and each node serves clients");
    }

    let message = match pods(facts, is_unavailable) {
        Some(pods) => format!("no node serves clients in {pods}"),
        None => "a node does not serve clients: see status.nodes".into(),
    };
    State::yes("NodeUnavailable", message)
}

fn unknown(facts: Facts<'_>, question: &str) -> State {
    let pods = pods(facts, |node| node.answer.is_none()).unwrap_or("any pod".into());
    State::new(None, "NoAnswer", format!("without an answer from {pods}, it is unknown {question}"))
}

const fn is_unavailable(node: &NodeReport) -> bool {
    node.answer.is_none() || !node.serves
}

/// Lists the pods whose nodes satisfy `is_meant`, if there are any.
fn pods(facts: Facts<'_>, is_meant: fn(&NodeReport) -> bool) -> Option<String> {
    let nodes = facts.cluster.nodes.iter().filter(|(_, node)| is_meant(node));
    let names: Vec<_> = nodes.map(|(pod, _)| &pod.name).collect();

    (!names.is_empty()).then(|| listed(&names))
}
