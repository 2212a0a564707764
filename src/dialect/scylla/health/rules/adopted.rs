//! Takes over the findings of the readiness check that concern health, each with a severity.

use super::Cluster;
use crate::{
    dialect::scylla::{
        health::{
            finding::{ExplainedFinding, Remedy},
            members::State,
        },
        readiness::{
            facts::Migration,
            verdict::{ReadFailure, Verdict},
        },
    },
    model::finding::{self as readiness, Code, Outcome, Severity},
};
use k8s_openapi::jiff::SignedDuration;
use uuid::Uuid;

/// Group 0 may list a host that has left for this time after the last change.
const LEAVES_GROUP_WITHIN: SignedDuration = SignedDuration::from_mins(1);

fn convert(finding: &readiness::Finding, severity: Severity) -> ExplainedFinding {
    ExplainedFinding {
        nodes: finding.nodes.clone(),
        is_doubt: finding.outcome == Outcome::Unknown,
        ..ExplainedFinding::new(finding.code, severity, &finding.message)
    }
}

/// Returns the findings about a cluster of which no node can be read.
pub(super) fn unread(verdict: &Verdict) -> Vec<ExplainedFinding> {
    let nothing = ExplainedFinding::new(Code::NoAnswer, Severity::Risk, "The cluster has no node.");
    let all = verdict.findings.iter().map(|finding| convert(finding, Severity::Risk));
    let all = all.chain(verdict.findings.is_empty().then_some(nothing));
    all.map(|finding| ExplainedFinding { is_doubt: true, ..finding }).collect()
}

impl Cluster<'_> {
    pub(super) fn adopted(&self, verdict: &Verdict) -> Vec<ExplainedFinding> {
        let all = verdict.findings.iter().chain(&verdict.notes);
        let adopted = all.filter_map(|it| Some(convert(it, self.severity(it, verdict)?)));
        adopted.map(|finding| self.complete(finding)).collect()
    }

    /// Returns `None` for a finding that a rule with two samples decides, or that is no matter of
    /// health.
    fn severity(&self, finding: &readiness::Finding, verdict: &Verdict) -> Option<Severity> {
        let is_old = |limit| self.now.changed().is_none_or(|at| self.age(at) >= limit);
        let answers = |name: &String| {
            self.survey.nodes.iter().any(|node| node.name == *name && node.answer.is_ok())
        };
        let problem_if = |holds| if holds { Severity::Problem } else { Severity::Note };
        Some(match finding.code {
            Code::OtherHost if finding.outcome == Outcome::Unknown => Severity::Risk,
            // A node that is decommissioned serves clients for a moment after it has left.
            Code::Removed => {
                problem_if(finding.nodes.iter().any(answers) && is_old(LEAVES_GROUP_WITHIN))
            }
            Code::GhostInGroup0 => problem_if(
                self.reference.stored_topology != Migration::Raft
                    || (self.now.transition.is_none() && is_old(LEAVES_GROUP_WITHIN)),
            ),
            Code::TopologyMoving => {
                let hangs =
                    [Code::GhostInGroup0, Code::TooFewAuthNodes, Code::TooFewDistributedNodes];
                let hangs = verdict.findings.iter().any(|it| hangs.contains(&it.code));
                let waits = self.members.iter().any(|member| member.state.is_dead());
                problem_if(
                    hangs || waits || (self.now.history.is_some() && is_old(self.stuck_after)),
                )
            }
            Code::InRecovery
            | Code::NoGroup0
            | Code::OtherGroup0
            | Code::OtherHost
            | Code::Stranger
            | Code::LeftOutOfTopology
            | Code::TooFewAuthNodes
            | Code::TooFewDistributedNodes => Severity::Problem,
            Code::AccessRefused
            | Code::MissingRights
            | Code::TableUnreadable
            | Code::UnknownRelease
            | Code::MarkerMissing => Severity::Risk,
            Code::SchemaNotOnRaft
            | Code::TopologyNotOnRaft
            | Code::GossipForced
            | Code::MixedReleases
            | Code::AuthNotOnRaft
            | Code::ViewsNotOnRaft
            | Code::NoSchemaVersion
            | Code::UntestedRelease
            | Code::UnusedAddress => Severity::Note,
            _ => return None,
        })
    }

    /// Adds the hosts of a finding, and the command that its message asks for.
    fn complete(&self, mut finding: ExplainedFinding) -> ExplainedFinding {
        for name in &finding.nodes {
            let node = self.survey.nodes.iter().find(|node| node.name == *name);
            let member = self.members.iter().find(|member| member.node == *name);
            let own = node.and_then(|it| it.host_id).or(member.map(|it| it.host_id));
            finding.hosts.extend(own.or_else(|| name.parse::<Uuid>().ok()));
            if let Some(Err(
                ReadFailure::OtherHost { host, cluster: Some(_) }
                | ReadFailure::Stranger { host, .. },
            )) = node.map(|node| &node.answer)
            {
                finding.hosts.push(*host);
            }
        }
        let first_up = self.in_state(State::Up).first().map(|member| member.node.clone());
        let remove =
            |host: &Uuid| Some((first_up.clone()?, Remedy::Nodetool(format!("removenode {host}"))));
        match finding.code {
            Code::TopologyNotOnRaft => ExplainedFinding {
                message: "The topology is on gossip, which works up to release 2026.1. \
                          `group0-operator check` shows how to move it to Raft."
                    .into(),
                ..ExplainedFinding::new(finding.code, finding.severity, "")
            },
            Code::TopologyMoving => ExplainedFinding { hosts: vec![], nodes: vec![], ..finding },
            Code::OtherHost | Code::Removed if finding.severity == Severity::Problem => {
                finding.on_each(&Remedy::Stop)
            }
            Code::GhostInGroup0 if self.reference.stored_topology == Migration::NotYet => {
                ExplainedFinding {
                    operations: finding.hosts.iter().filter_map(remove).collect(),
                    ..finding
                }
            }
            _ => finding,
        }
    }
}
