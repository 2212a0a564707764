//! Gives the diagnostics of each node to the finding that reports its outage.

use super::finding::{Finding, NodeDiagnostic};
use crate::{plan::finding::Code, scylla::facts::cluster::ClusterFacts};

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
    )
}

pub(super) fn attach(cluster_facts: &ClusterFacts, findings: &mut [Finding]) {
    let mut outages: Vec<_> =
        findings.iter_mut().filter(|finding| is_of_outage(finding.code)).collect();

    for (node, diagnostics) in &cluster_facts.diagnostics {
        // A member that is known only by its address may belong to any pod that no finding names.
        let own = outages.iter().position(|finding| finding.nodes.contains(node));
        let Some(finding) = outages.get_mut(own.unwrap_or(0)) else { return };

        for line in diagnostics.lines() {
            finding.diagnostics.push(NodeDiagnostic { node: node.clone(), line: line.clone() });
        }
    }
}
