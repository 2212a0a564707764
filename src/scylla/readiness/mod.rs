//! Says whether a ScyllaDB cluster is ready for the move to Raft, or for its next release. The
//! [`verdict`] has the findings that forbid these.
//!
//! `check` prints the verdict. The planner requests the move only if the verdict names it as the next step.

#[cfg(test)]
mod tests;
pub mod verdict;

use super::release::Rule;
use super::{
    cluster::view::View,
    facts::cluster::ClusterFacts,
    findings::{
        self, STUCK_AFTER,
        finding::{ExplainedFinding, Grade},
        releases,
        table::{Ban, Shown, policy},
    },
    stop_check::advice,
};
use crate::{
    plan::finding::{Code, Finding, Outcome},
    text::listed,
};
use std::collections::BTreeSet;
use verdict::{Next, Node, ReadFailure, Verdict};

/// Judges the nodes of one cluster by one answer each.
pub fn judge(nodes: &[Node]) -> Verdict {
    let cluster_facts = ClusterFacts::of(nodes.to_vec());
    let view = View::of(&cluster_facts);
    let all = view
        .as_ref()
        .map_or_else(|| findings::of_unread(&cluster_facts), |it| advice::checked(it, STUCK_AFTER));
    of(&cluster_facts, view.as_ref(), &all)
}

pub(super) fn of(
    cluster_facts: &ClusterFacts,
    view: Option<&View<'_>>,
    all: &[ExplainedFinding],
) -> Verdict {
    let is_outdone = |it: &ExplainedFinding| {
        it.grade == Grade::Once
            && all.iter().any(|other| {
                other.grade == Grade::Certain && (other.code, &other.nodes) == (it.code, &it.nodes)
            })
    };
    let shown = all.iter().filter(|it| !is_outdone(it)).filter_map(|it| shown(cluster_facts, it));
    let (notes, findings): (Vec<_>, Vec<_>) = shown.partition(|it| it.outcome == Outcome::Ready);
    let rule = releases::rule(cluster_facts);
    let least = if rule.is_some() { Outcome::Ready } else { Outcome::Unknown };
    let outcome = findings.iter().map(|finding| finding.outcome).fold(least, Outcome::max);
    let summary = match (outcome, rule) {
        (Outcome::Ready, Some(Rule::Move { verdict, .. })) => verdict,
        (Outcome::Ready, _) => {
            "Nothing is left to do. The nodes run a ScyllaDB release that starts only in clusters \
             that have finished the move to Raft."
        }
        (Outcome::Todo, _) => "Not ready: something is left to do on this release.",
        (Outcome::Unknown, _) => "Readiness cannot be determined.",
    };
    let size = cluster_facts
        .nodes
        .iter()
        .filter(|it| !matches!(it.answer, Err(ReadFailure::NoMember(_))))
        .count();
    let is_next = matches!(&findings[..], [only] if only.code == Code::TopologyNotOnRaft && only.nodes.len() == size);
    Verdict {
        outcome,
        summary: summary.into(),
        findings,
        notes,
        next: is_next.then_some(Next::UpgradeTopology),
        quorum: view.and_then(View::read_quorum),
    }
}

/// Returns a finding as `check` shows it, if it does.
fn shown(cluster_facts: &ClusterFacts, finding: &ExplainedFinding) -> Option<Finding> {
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
        message += " `health` prints the commands that go on.";
    }

    // A verdict has no evidence, which changes with the time. The errors of the connections do not.
    if code == Code::NoAnswer
        && finding.code != Code::NodeRestarting
        && (code != finding.code || !finding.evidence.is_empty())
    {
        let nodes = cluster_facts.nodes.iter().filter(|node| finding.nodes.contains(&node.name));
        let errors: BTreeSet<_> =
            nodes.filter_map(|it| Some(it.answer.as_ref().err()?.to_string())).collect();
        if !errors.is_empty() {
            message =
                format!("The node cannot be read: {}. {message}", listed(&Vec::from_iter(errors)));
        }
    }
    Some(Finding { code, outcome, nodes: finding.nodes.clone(), message })
}
