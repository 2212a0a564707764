//! Chooses the nodes to diagnose, and gives the diagnostics of each to the finding about its outage.

use super::finding::{Finding, NodeDiagnostic};
use crate::{
    observation::diagnostics::DIAGNOSED_MAX,
    plan::finding::Code,
    scylla::{
        cluster::{members::State, view::View},
        facts::cluster::ClusterFacts,
    },
};

/// Returns the nodes that do not answer, and then those that answer but fail their peers.
pub(crate) fn wanted(cluster_facts: &ClusterFacts) -> Vec<String> {
    let unresponsive = cluster_facts.nodes.iter().filter(|node| node.is_unresponsive());
    let mut names: Vec<_> = unresponsive.map(|node| node.name.clone()).collect();

    let view = View::of(cluster_facts);
    for member in view.iter().flat_map(|view| &view.members) {
        let is_failing = member.state.is_dead()
            || matches!(member.state, State::Behind | State::Halted)
            || !member.unseen_by.is_empty();
        if is_failing && !names.contains(&member.node) {
            names.push(member.node.clone());
        }
    }

    names.truncate(DIAGNOSED_MAX);
    names
}

const fn is_of_outage(code: Code) -> bool {
    matches!(
        code,
        Code::NodeDown
            | Code::NodeFrozen
            | Code::NodeRestarting
            | Code::NodeJoining
            | Code::JoinFailed
            | Code::CqlClosed
            | Code::Excluded
            | Code::NoAnswer
            | Code::UnusedAddress
            | Code::NotSeenUp
            | Code::Group0Behind
            | Code::Group0Halted
    )
}

pub(super) fn attach(cluster_facts: &ClusterFacts, findings: &mut [Finding]) {
    let mut outages: Vec<_> =
        findings.iter_mut().filter(|finding| is_of_outage(finding.code)).collect();

    for (node, diagnostics) in &cluster_facts.diagnostics {
        // A member that is known only by its address may belong to any pod that no finding names.
        let is_pod = !cluster_facts.pods.is_empty();
        let own = outages.iter().position(|finding| finding.nodes.contains(node));
        let Some(finding) = own.or(is_pod.then_some(0)).and_then(|at| outages.get_mut(at)) else {
            continue;
        };

        for line in diagnostics.lines() {
            finding.diagnostics.push(NodeDiagnostic { node: node.clone(), line: line.clone() });
        }
    }
}
