//! Says whether group 0 works, and what blocks it. The result depends only on the facts, so commands,
//! saved files and the operator come to the same one.

use super::{
    cluster::{members::Member, operations::Operation, view::View, voters::VoterCount},
    facts::{cluster::ClusterFacts, placement::Placement},
    findings::{
        self,
        finding::{Finding, Grade},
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

/// The limits of the CRD.
const FINDINGS_MAX: usize = 16;
const HOSTS_MAX: usize = 16;
const MESSAGE_CHARS_MAX: usize = 1000;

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

    pub fn of<'a>(findings: impl Iterator<Item = &'a Finding>) -> Self {
        let of = |finding: &Finding| match finding.severity {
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
    pub findings: Vec<Finding>,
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
    let placement = placement.ok_or("they were not read");
    let view = View::of(cluster_facts).map(|view| view.with_placement(placement));
    let view = view.as_ref();

    let mut findings = match view {
        Some(view) => advice::checked(view, stuck_after),
        None => findings::of_unread(cluster_facts),
    };
    let readiness_to_move = readiness::of(cluster_facts, view, &findings);
    if let Some(view) = view {
        findings.extend(findings::of_next_release(view));
    }

    Health {
        readiness: readiness::of(cluster_facts, view, &findings),
        readiness_to_move,
        findings: by_cause(findings.into_iter().filter_map(shown).collect()),
        voters: view.and_then(View::voters),
        operations: view.map_or_else(Vec::new, View::operations),
        members: view.map_or_else(Vec::new, |view| view.members.clone()),
    }
}

/// Returns a finding as `health` shows it, if it does.
fn shown(mut finding: Finding) -> Option<Finding> {
    if policy(finding.code).shown == Shown::Check
        || matches!(finding.grade, Grade::Once | Grade::Past)
    {
        return None;
    }

    // The state of the topology is no fault of any node.
    if matches!(finding.code, Code::TopologyNotOnRaft | Code::TopologyMoving) {
        finding.hosts.clear();
        finding.nodes.clear();
    }
    if finding.code == Code::TopologyNotOnRaft {
        finding.message =
            "The topology is on gossip, which works up to release 2026.1. Upgrade it \
                           with `group0-operator upgrade` or a Group0Upgrade."
                .into();
    }

    Some(finding)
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
fn by_cause(mut findings: Vec<Finding>) -> Vec<Finding> {
    findings.sort_by_key(|finding| Reverse((finding.severity, finding.is_doubt())));

    let problems = findings.iter().filter(|finding| finding.severity == Severity::Problem);
    let problems: Vec<_> = problems.map(|finding| finding.code).collect();
    for finding in &mut findings {
        finding.caused_by =
            causes(finding.code).iter().copied().find(|cause| problems.contains(cause));
    }

    let (roots, mut consequences): (Vec<_>, Vec<_>) =
        findings.into_iter().partition(|finding| finding.caused_by.is_none());
    let mut sorted = Vec::new();
    for root in roots {
        let code = Some(root.code);
        sorted.push(root);
        sorted.extend(consequences.extract_if(.., |finding| finding.caused_by == code));
    }

    sorted
}

impl Health {
    /// Returns the health for the status of a `Group0Upgrade`. It has no measurement, so that an
    /// unchanged cluster costs no write.
    pub fn status(&self) -> HealthStatus {
        let may_fail = self.voters.as_ref().and_then(|voters| voters.may_fail);

        HealthStatus {
            status: Status::of(self.findings.iter()).name(),
            voters_may_fail: may_fail.and_then(|count| count.try_into().ok()),
            findings: self.findings.iter().take(FINDINGS_MAX).map(in_status).collect(),
        }
    }
}

fn in_status(finding: &Finding) -> HealthFinding {
    let mut message = finding.text();
    if !finding.nodes.is_empty() {
        message = format!("{}: {message}", listed(&finding.nodes));
    }

    HealthFinding {
        code: finding.code.name().into(),
        cause: None,
        severity: finding.severity.name().into(),
        hosts: finding.hosts.iter().take(HOSTS_MAX).map(ToString::to_string).collect(),
        message: shortened(&printable(&message), MESSAGE_CHARS_MAX),
    }
}
