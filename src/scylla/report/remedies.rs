//! Chooses the findings whose remedies a person needs now.

use crate::{
    plan::{
        Report,
        blocker::Blocker,
        finding::{Code, FindingSummary, Severity},
        remedy::Remedy,
    },
    scylla::findings::finding::Finding,
};

pub(in crate::scylla) fn add(findings: &[Finding], report: &mut Report) {
    for finding in findings {
        let evidence = finding.hosts.iter().filter_map(|host| Some((*host, finding.loss?)));
        report.status.losses.extend(evidence);
    }

    let blocking = match report.blockers.first() {
        Some(Blocker::ClusterNotReady { finding }) => Some(finding),
        _ => None,
    };
    let matters = |finding: &&Finding| {
        // Nobody must be told to start a node that is declared lost.
        if report.handles_loss() {
            return finding.severity != Severity::Note
                && Code::DELAYING_A_RECOVERY.contains(&finding.code);
        }
        finding.severity == Severity::Problem
            || finding.code == Code::AccessRefused
            || blocking.is_some_and(|blocking| blocking.code == finding.code)
    };

    let mut remedies: Vec<_> =
        findings.iter().filter(matters).filter_map(Finding::next_step).collect();
    if remedies.is_empty() {
        remedies.extend(blocking.map(of_summary));
    }
    report.status.finding_remedies = remedies;
}

/// Returns the remedy of a finding that only the check for the upgrade to Raft has.
fn of_summary(finding: &FindingSummary) -> Remedy {
    if finding.code.is_transient() || matches!(finding.code, Code::NoAnswer | Code::NotSeenUp) {
        Remedy::wait("nothing: this wait usually ends by itself")
    } else {
        Remedy::look("do what the reason says. To see more").plugin("check")
    }
}
