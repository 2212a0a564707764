//! Says whether group 0 works, and what blocks it. The result depends only on a survey, so commands,
//! saved files and the operator come to the same one.

use super::{
    cluster::{members::Member, operations::Operation, view::View, voters::VoterCount},
    facts::{cluster::ClusterFacts, placement::Placement},
    findings::{
        self,
        finding::{ExplainedFinding, Grade},
        table::{Shown, policy},
    },
    readiness::{self, verdict::Verdict},
    stop_check::advice,
};
use crate::{
    crd::{HealthFinding, HealthStatus},
    plan::finding::{Code, Severity},
    text::{listed, printable, shortened},
};
use k8s_openapi::jiff::SignedDuration;
use serde::Serialize;
use std::cmp::Reverse;

/// The verdict on the health of a cluster. The greatest of several decides.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Status {
    Healthy,
    /// No problem was found, but facts are missing.
    Unknown,
    Unhealthy,
}

impl Status {
    pub fn name(self) -> String {
        format!("{self:?}").to_lowercase()
    }

    pub fn of<'a>(findings: impl Iterator<Item = &'a ExplainedFinding>) -> Self {
        let of = |finding: &ExplainedFinding| match finding.severity {
            Severity::Problem => Self::Unhealthy,
            _ if finding.is_doubt() => Self::Unknown,
            _ => Self::Healthy,
        };
        findings.map(of).max().unwrap_or(Self::Healthy)
    }
}

/// The health of one cluster.
pub(crate) struct Health {
    /// Empty if no node can be read.
    pub members: Vec<Member>,
    /// `None` without a group 0.
    pub voters: Option<VoterCount>,
    pub operations: Vec<Operation>,
    /// The most severe first, and each cause before its consequences.
    pub findings: Vec<ExplainedFinding>,
    /// Whether the cluster is ready for its next release. With a problem it never is.
    pub readiness: Verdict,
    /// The same for a move to Raft, which needs no start with that release.
    pub readiness_to_move: Verdict,
}

/// Judges a cluster. An operation that stands still for `stuck_after` is a problem. With `placement`,
/// advice says exactly what it costs.
pub(crate) fn assess(
    cluster_facts: &ClusterFacts,
    placement: Option<&Placement>,
    stuck_after: SignedDuration,
) -> Health {
    let view = View::of(cluster_facts)
        .map(|view| View { placement: placement.map_or(view.placement, Ok), ..view });
    let mut all = view
        .as_ref()
        .map_or_else(|| findings::of_unread(cluster_facts), |it| advice::checked(it, stuck_after));

    let readiness_to_move = readiness::of(cluster_facts, view.as_ref(), &all);
    all.extend(view.iter().flat_map(findings::of_next_release));

    Health {
        readiness: readiness::of(cluster_facts, view.as_ref(), &all),
        readiness_to_move,
        findings: by_cause(all.into_iter().filter_map(shown).collect()),
        voters: view.as_ref().and_then(View::voters),
        operations: view.iter().flat_map(View::operations).collect(),
        members: view.map(|it| it.members).unwrap_or_default(),
    }
}

/// Returns a finding as `health` shows it, if it does.
fn shown(mut finding: ExplainedFinding) -> Option<ExplainedFinding> {
    if matches!(finding.code, Code::TopologyNotOnRaft | Code::TopologyMoving) {
        (finding.hosts, finding.nodes) = (Vec::new(), Vec::new());
    }
    if finding.code == Code::TopologyNotOnRaft {
        finding.message = "The topology is on gossip, which works up to release 2026.1. \
                           `group0-operator upgrade` or a Group0Upgrade moves it to Raft."
            .into();
    }
    (policy(finding.code).shown != Shown::Check
        && !matches!(finding.grade, Grade::Once | Grade::Past))
    .then_some(finding)
}

/// Returns the findings that can explain this one, the most likely first.
const fn causes(code: Code) -> &'static [Code] {
    use Code::{
        GhostInGroup0, Group0Behind, Group0Halted, InRecovery, NodeDown, NodeFrozen, OtherHost,
        QuorumLost, TooFewAuthNodes, TooFewDistributedNodes,
    };
    match code {
        QuorumLost | Code::OperationBlocked => {
            &[InRecovery, NodeDown, NodeFrozen, OtherHost, Group0Halted, Group0Behind]
        }
        Code::TopologyMoving => {
            &[GhostInGroup0, TooFewAuthNodes, TooFewDistributedNodes, NodeDown, NodeFrozen]
        }
        Code::SchemaMoving => &[NodeDown, NodeFrozen],
        Code::Excluded | Code::OtherGroup0 => &[InRecovery],
        _ => &[],
    }
}

/// Sorts by severity, and puts each consequence behind its cause.
fn by_cause(mut findings: Vec<ExplainedFinding>) -> Vec<ExplainedFinding> {
    findings.sort_by_key(|finding| Reverse((finding.severity, finding.is_doubt())));
    let is_problem = |it: &&ExplainedFinding| it.severity == Severity::Problem;
    let problems: Vec<_> = findings.iter().filter(is_problem).map(|it| it.code).collect();
    for finding in &mut findings {
        finding.caused_by = causes(finding.code).iter().copied().find(|it| problems.contains(it));
    }
    let (roots, mut others): (Vec<_>, Vec<_>) =
        findings.into_iter().partition(|finding| finding.caused_by.is_none());
    let mut sorted = Vec::new();
    for root in roots {
        let code = Some(root.code);
        sorted.push(root);
        sorted.extend(others.extract_if(.., |finding| finding.caused_by == code));
    }
    sorted
}

impl Health {
    /// Returns the health for the status of a `Group0Upgrade`. It has no measurement, so that an
    /// unchanged cluster costs no write.
    pub fn status(&self) -> HealthStatus {
        /// The limits of the CRD.
        const FINDINGS_MAX: usize = 16;
        const HOSTS_MAX: usize = 16;
        const MESSAGE_CHARS_MAX: usize = 1000;
        let shown = |it: &ExplainedFinding| {
            let about = if it.nodes.is_empty() { String::new() } else { listed(&it.nodes) + ": " };
            HealthFinding {
                code: it.code.name().into(),
                cause: None,
                severity: it.severity.name().into(),
                hosts: it.hosts.iter().take(HOSTS_MAX).map(ToString::to_string).collect(),
                message: shortened(&printable(&(about + &it.text())), MESSAGE_CHARS_MAX),
            }
        };
        HealthStatus {
            status: Status::of(self.findings.iter()).name(),
            voters_may_fail: self.voters.as_ref().and_then(|it| it.may_fail?.try_into().ok()),
            findings: self.findings.iter().take(FINDINGS_MAX).map(shown).collect(),
        }
    }
}
