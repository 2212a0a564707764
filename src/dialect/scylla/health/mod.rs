//! Judges whether group 0 works, what blocks it, and which nodes may stop. The result depends only
//! on a [`survey`], so commands, saved files and the operator come to the same one.
//!
//! [`members`] decides the state of each node, and [`rules`] turns states into findings. [`gate`]
//! answers `ok-to-stop` and `ok-to-remove`.

pub(crate) mod finding;
pub(crate) mod gate;
pub(crate) mod members;
mod rules;
pub(crate) mod survey;

use super::readiness::{judge, verdict::Verdict};
use crate::model::{
    crd::{HealthFinding, HealthStatus},
    finding::{self as readiness, Code, Outcome, Severity},
    text::{listed, printable, shortened},
};
use finding::ExplainedFinding;
use k8s_openapi::jiff::SignedDuration;
use members::Member;
pub(crate) use rules::{operations::Operation, voters::VoterCount};
use serde::Serialize;
use survey::Survey;

/// A move that stands still for this time is a problem, unless the user gives another time. A
/// tablet has about 5 GB, so this allows for 3 MB/s.
pub(crate) const STUCK_AFTER: SignedDuration = SignedDuration::from_mins(30);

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
            _ if finding.is_doubt => Self::Unknown,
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
}

/// Judges a cluster. A move that stands still for `stuck_after` is a problem.
pub(crate) fn assess(survey: &Survey, stuck_after: SignedDuration) -> Health {
    let mut health = rules::apply(survey, judge(&survey.nodes), stuck_after);
    let Health { findings, readiness, .. } = &mut health;
    // The rules of readiness have their own finding for a node that cannot be read.
    let has_silent = survey.nodes.iter().any(|it| it.host_id.is_some() && it.answer.is_err());
    let is_known = |code| {
        matches!(code, Code::NodeDown | Code::NodeFrozen | Code::Excluded | Code::OperationBlocked)
            || (code == Code::QuorumLost && has_silent)
            || readiness.findings.iter().any(|known| known.code == code)
    };
    let new = findings.iter().filter(|it| it.severity == Severity::Problem && !is_known(it.code));
    let new: Vec<_> = new
        .map(|it| readiness::Finding {
            code: it.code,
            outcome: Outcome::Todo,
            nodes: it.nodes.clone(),
            message: it.text(),
        })
        .collect();
    if !new.is_empty() {
        readiness.findings.splice(0..0, new);
        readiness.summary = "Not ready: group 0 is not healthy.".into();
        (readiness.outcome, readiness.next) = (Outcome::Todo, None);
    }
    health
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
