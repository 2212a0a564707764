//! Says whether a ScyllaDB cluster is ready for the move to Raft, or for its next release. The
//! [`verdict`] has the findings that forbid these.
//!
//! `check` prints the verdict. The planner requests the move only if the verdict names it as the next step.

#[cfg(test)]
mod tests;
pub mod verdict;

use super::{
    cluster::view::View,
    facts::cluster::ClusterFacts,
    findings::{
        self, STUCK_AFTER,
        finding::{Finding, Grade},
        releases,
        table::{Ban, Shown, policy},
    },
    release::Rule,
    stop_check::advice,
};
use crate::{
    plan::finding::{Code, FindingSummary, Outcome},
    text::listed,
};
use std::collections::BTreeSet;
use verdict::{Next, Node, ReadFailure, Verdict};

/// Judges the nodes of one cluster by one answer each.
pub fn judge(nodes: &[Node]) -> Verdict {
    let cluster_facts = ClusterFacts::of(nodes.to_vec());
    let view = View::of(&cluster_facts);
    let findings = match &view {
        Some(view) => advice::checked(view, STUCK_AFTER),
        None => findings::of_unread(&cluster_facts),
    };

    of(&cluster_facts, view.as_ref(), &findings)
}

pub(super) fn of(
    cluster_facts: &ClusterFacts,
    view: Option<&View<'_>>,
    all: &[Finding],
) -> Verdict {
    // Two samples may have confirmed what one sample shows.
    let is_repeated = |finding: &Finding| {
        let confirms = |other: &Finding| {
            other.is_certain() && other.code == finding.code && other.nodes == finding.nodes
        };
        finding.grade == Grade::Once && all.iter().any(confirms)
    };
    let (notes, findings): (Vec<_>, Vec<_>) = all
        .iter()
        .filter(|finding| !is_repeated(finding))
        .filter_map(|finding| shown(cluster_facts, finding))
        .partition(|finding| finding.outcome == Outcome::Ready);

    let rule = releases::rule(cluster_facts);
    let best = if rule.is_some() { Outcome::Ready } else { Outcome::Unknown };
    let outcome = findings.iter().map(|finding| finding.outcome).fold(best, Outcome::max);
    let summary = match (outcome, rule) {
        (Outcome::Ready, Some(Rule::Move { verdict, .. })) => verdict,
        (Outcome::Ready, _) => {
            "Nothing is left to do. The nodes run a ScyllaDB release that starts only in clusters \
             that have finished the upgrade to Raft."
        }
        (Outcome::Todo, _) => "Not ready: something is left to do on this release.",
        (Outcome::Unknown, _) => "Readiness cannot be determined.",
    };

    // The move is next if all members await it, and nothing else is wrong.
    let is_member = |node: &&Node| !matches!(node.answer, Err(ReadFailure::NoMember(_)));
    let members = cluster_facts.nodes.iter().filter(is_member).count();
    let is_move_next = match &findings[..] {
        [only] => only.code == Code::TopologyNotOnRaft && only.nodes.len() == members,
        _ => false,
    };

    Verdict {
        outcome,
        summary: summary.into(),
        findings,
        notes,
        next: is_move_next.then_some(Next::UpgradeTopology),
        quorum: view.and_then(View::read_quorum),
    }
}

/// Returns a finding as `check` shows it, if it does.
fn shown(cluster_facts: &ClusterFacts, finding: &Finding) -> Option<FindingSummary> {
    let policy = policy(finding.code);
    let outcome = if finding.is_doubt() || policy.upgrade == Ban::Unknown {
        Outcome::Unknown
    } else if finding.forbids(policy.upgrade, &[]) {
        Outcome::Todo
    } else if policy.shown == Shown::Health {
        return None;
    } else {
        Outcome::Ready
    };

    let code = if let Shown::As(code) = policy.shown { code } else { finding.code };
    let mut message = finding.text();
    if matches!(code, Code::RunOpen | Code::RunHalted) {
        message += " `health` prints the commands that continue.";
    }

    // A verdict has no evidence, which changes with the time. The errors of the connections do not.
    let has_errors_as_evidence = code == Code::NoAnswer
        && finding.code != Code::NodeRestarting
        && (code != finding.code || !finding.evidence.is_empty());
    if has_errors_as_evidence {
        let nodes = cluster_facts.nodes.iter().filter(|node| finding.nodes.contains(&node.name));
        let errors: BTreeSet<_> =
            nodes.filter_map(|node| Some(node.answer.as_ref().err()?.to_string())).collect();
        if !errors.is_empty() {
            message =
                format!("The node cannot be read: {}. {message}", listed(&Vec::from_iter(errors)));
        }
    }

    Some(FindingSummary { code, outcome, nodes: finding.nodes.clone(), message })
}
