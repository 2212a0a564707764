//! The rules that turn the states of the members into findings. A rule that needs two samples stays
//! silent with one.

mod adopted;
mod log;
mod nodes;
pub(super) mod operations;
pub(super) mod voters;

use super::{
    Health,
    finding::ExplainedFinding,
    members::{self, Member, State},
    survey::{Survey, Vitals},
};
use crate::{
    dialect::scylla::readiness::{facts::Facts, verdict::Verdict},
    model::{
        finding::{Code, Severity},
        text::span,
    },
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::cmp::Reverse;
use uuid::Uuid;

/// A cluster of which at least one node answers.
struct Cluster<'a> {
    survey: &'a Survey,
    /// The node whose lists of hosts count.
    reference: &'a Facts,
    members: &'a [Member],
    /// The vitals of the node that is furthest.
    now: &'a Vitals,
    /// The same in the first sample, if there were two.
    before: Option<&'a Vitals>,
    stuck_after: SignedDuration,
}

pub(super) fn apply(survey: &Survey, readiness: Verdict, stuck_after: SignedDuration) -> Health {
    let Some(reference) = members::reference(survey) else {
        let findings = adopted::unread(&readiness);
        return Health { members: vec![], voters: None, operations: vec![], findings, readiness };
    };
    let (members, unread) = (members::of(survey, reference), Vitals::default());
    let (host, now) = survey.furthest().unwrap_or((reference.host_id, &unread));
    let before = survey.earlier.get(&host);
    let cluster = Cluster { survey, reference, members: &members, now, before, stuck_after };
    let (voters, operations) = (cluster.voters(), cluster.operations());
    let mut findings = cluster.adopted(&readiness);
    findings.extend(cluster.of_nodes());
    findings.extend(cluster.of_logs());
    findings.extend(voters.iter().flat_map(|voters| cluster.of_voters(voters)));
    findings.extend(cluster.of_operations(&operations));
    let missing = findings.iter().find(|it| it.code == Code::QuorumLost).map(|it| it.hosts.clone());
    for finding in findings.iter_mut().filter(|it| it.code == Code::Group0Behind) {
        if missing.as_ref().is_some_and(|all| finding.hosts.iter().all(|it| !all.contains(it))) {
            finding.remedy = "No node can catch up without a majority. Restore that first.".into();
            finding.operations.clear();
        }
    }
    if reference.is_group0_node() {
        // The commands are those of ScyllaDB's packages.
        for finding in &mut findings {
            finding.operations.clear();
        }
    }
    Health { members, voters, operations, findings: by_cause(findings), readiness }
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
        Code::Excluded | Code::OtherGroup0 => &[InRecovery],
        _ => &[],
    }
}

/// Sorts by severity, and puts each consequence behind its cause.
fn by_cause(mut findings: Vec<ExplainedFinding>) -> Vec<ExplainedFinding> {
    findings.sort_by_key(|finding| Reverse((finding.severity, finding.is_doubt)));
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

impl Cluster<'_> {
    fn those(&self, holds: impl Fn(&Member) -> bool) -> Vec<&Member> {
        self.members.iter().filter(|member| holds(member)).collect()
    }

    fn in_state(&self, state: State) -> Vec<&Member> {
        self.those(|member| member.state == state)
    }

    /// Returns the name of a host's node, or else its id.
    fn name(&self, host: Uuid) -> String {
        let member = self.members.iter().find(|member| member.host_id == host);
        member.map_or_else(|| host.to_string(), |member| member.node.clone())
    }

    fn age(&self, since: Timestamp) -> SignedDuration {
        self.survey.at.duration_since(since)
    }

    /// Returns the time since then, for people.
    fn ago(&self, since: Timestamp) -> String {
        span(since, self.survey.at)
    }
}

/// Returns a finding about these members, if there are any.
fn about(
    members: &[&Member],
    code: Code,
    severity: Severity,
    message: &str,
) -> Option<ExplainedFinding> {
    (!members.is_empty()).then(|| ExplainedFinding {
        hosts: members.iter().map(|member| member.host_id).collect(),
        nodes: members.iter().map(|member| member.node.clone()).collect(),
        ..ExplainedFinding::new(code, severity, message)
    })
}

/// Returns a text about the first few members. Several are each named.
fn each(members: &[&Member], text: impl Fn(&Member) -> String) -> String {
    const SHOWN_MAX: usize = 3;
    if let [only] = members {
        return text(only);
    }
    let texts = members.iter().take(SHOWN_MAX).map(|it| format!("{}: {}", it.node, text(it)));
    texts.collect::<Vec<_>>().join(". ")
}
