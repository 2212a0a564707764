//! A finding on a cluster, with its remedy.

use super::table::{Ban, policy};
use crate::{
    crd::{Diagnostic, Level, RemedyKind},
    plan::{
        finding::{Code, Severity},
        remedy::{Evidence, Remedy},
    },
    scylla::cluster::members::Member,
    text::listed,
};
use serde::Serialize;
use std::net::IpAddr;
use uuid::Uuid;

/// Something that is wrong in a cluster, or worth a note. Only `evidence` and `diagnostics` change while the cluster stays as it is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Finding {
    pub code: Code,
    pub severity: Severity,
    /// The hosts at fault.
    pub hosts: Vec<Uuid>,
    /// The names of their nodes.
    pub nodes: Vec<String>,
    pub message: String,
    /// The measurements that show it.
    pub evidence: String,
    /// What the platform and the log say about its nodes that do not serve.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub diagnostics: Vec<NodeDiagnostic>,
    /// The next step, and its cost.
    pub remedy: String,
    pub remedy_kind: RemedyKind,
    /// The evidence that its hosts are permanently lost, if there is any.
    #[serde(skip)]
    pub loss: Option<Evidence>,
    /// The operations that carry the remedy out, each with the name of its node.
    #[serde(skip)]
    pub operations: Vec<(String, NodeTask)>,
    /// The finding that explains this one.
    pub caused_by: Option<Code>,
    #[serde(skip)]
    pub grade: Grade,
    #[serde(skip)]
    pub fix: Fix,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct NodeDiagnostic {
    pub node: String,
    #[serde(flatten)]
    pub line: Diagnostic,
}

/// How sure a finding is. With the table, this gives its severity and what it forbids.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Grade {
    Certain,
    /// It may have a harmless cause, so it is a risk.
    Suspected,
    /// It stands for missing facts, so the cluster cannot be called healthy.
    Doubt,
    /// It is normal for now, so it is a note.
    Early,
    /// One sample shows it. That holds an upgrade back, but is too little for `health`.
    Once,
    /// It is over, and forbids nothing.
    Past,
}

impl Grade {
    pub(super) const fn certain_if(holds: bool) -> Self {
        if holds { Self::Certain } else { Self::Early }
    }
}

/// What the remedy of a finding needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fix {
    Other,
    /// A stop of its nodes, which `--allow` permits.
    Stop,
    /// The same in spite of the operations that run, because these wait for the node.
    Interrupt,
    /// A change of the schema or the topology, and so a majority of the voters.
    Change,
}

/// An operation on one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum NodeTask {
    Start,
    Stop,
    Restart,
    /// Restarts a node that would not stop in order.
    Kill,
    /// The same after the node has told its peers. Otherwise they would send it writes during its
    /// start, which it drops.
    AnnouncedKill,
    Remove(Uuid),
    Exclude(Vec<Uuid>),
    /// Removes an address from its gossip.
    Forget(IpAddr),
    Nodetool(&'static str),
    Cql(&'static str),
    /// Shows the end of its log.
    Log,
    /// A request to the REST API: its method and its path.
    Rest(&'static str, &'static str),
    /// Loads tables from a snapshot that it and other nodes have.
    Load {
        snapshot: String,
        tables: Vec<String>,
    },
}

impl Finding {
    pub(super) fn new(code: Code, message: impl Into<String>) -> Self {
        Self {
            code,
            severity: policy(code).severity,
            hosts: Vec::new(),
            nodes: Vec::new(),
            message: message.into(),
            evidence: String::new(),
            diagnostics: Vec::new(),
            remedy: String::new(),
            remedy_kind: RemedyKind::Unknown,
            loss: None,
            operations: Vec::new(),
            caused_by: None,
            grade: Grade::Certain,
            fix: Fix::Other,
        }
    }

    pub(super) fn of_nodes(code: Code, nodes: Vec<String>, message: impl Into<String>) -> Self {
        Self { nodes, ..Self::new(code, message) }
    }

    /// Returns `None` if there are no such members.
    pub(super) fn of_members(
        code: Code,
        members: &[&Member],
        message: impl Into<String>,
    ) -> Option<Self> {
        (!members.is_empty()).then(|| Self::new(code, message).about(members))
    }

    /// Returns a finding that stands for missing facts.
    pub(super) fn doubt(code: Code, message: impl Into<String>) -> Self {
        Self::new(code, message).graded(Grade::Doubt)
    }

    pub(super) fn about(self, members: &[&Member]) -> Self {
        Self {
            hosts: members.iter().map(|member| member.host_id).collect(),
            nodes: members.iter().map(|member| member.node.clone()).collect(),
            ..self
        }
    }

    /// Returns the finding unless it names no node.
    pub(super) fn unless_empty(self) -> Option<Self> {
        (!self.nodes.is_empty()).then_some(self)
    }

    pub(super) fn graded(self, grade: Grade) -> Self {
        let severity = match grade {
            Grade::Certain => policy(self.code).severity,
            Grade::Suspected | Grade::Doubt => Severity::Risk,
            Grade::Early | Grade::Once | Grade::Past => Severity::Note,
        };
        Self { severity, grade, ..self }
    }

    pub(super) fn fixed_by(self, fix: Fix) -> Self {
        Self { fix, ..self }
    }

    pub(super) fn shown_by(self, evidence: impl Into<String>) -> Self {
        Self { evidence: evidence.into(), ..self }
    }

    /// Sets a remedy that can be undone.
    pub(super) fn remedy(self, remedy: impl Into<String>) -> Self {
        self.remedy_of(RemedyKind::Change, remedy)
    }

    pub(super) fn look(self, remedy: impl Into<String>) -> Self {
        self.remedy_of(RemedyKind::Look, remedy)
    }

    pub(super) fn wait(self, remedy: impl Into<String>) -> Self {
        self.remedy_of(RemedyKind::Wait, remedy)
    }

    pub(super) fn irreversibly(self, remedy: impl Into<String>) -> Self {
        self.remedy_of(RemedyKind::Irreversible, remedy)
    }

    pub(super) fn remedy_of(self, remedy_kind: RemedyKind, remedy: impl Into<String>) -> Self {
        Self { remedy: remedy.into(), remedy_kind, ..self }
    }

    /// Records the evidence that lets the remedy give its hosts up.
    pub(super) fn lost(self, evidence: Evidence) -> Self {
        Self { loss: Some(evidence), remedy_kind: RemedyKind::Irreversible, ..self }
    }

    /// Returns the remedy for the status of a `Group0Upgrade`. A node that is down has its
    /// remedy there from [`Self::loss`], or from the diagnostics of its pod.
    pub fn next_step(&self) -> Option<Remedy> {
        if self.loss.is_some() || self.caused_by.is_some() {
            return None;
        }
        if self.code == Code::NodeDown
            && matches!(self.remedy_kind, RemedyKind::Look | RemedyKind::Unknown)
        {
            let text = format!(
                "no remedy is known for {}, which is down. To see the evidence",
                self.nodes.first()?
            );
            return Some(Remedy::new(RemedyKind::Unknown, text).plugin("health"));
        }

        // Some messages end with their remedy.
        let (kind, text) = match self.remedy.as_str() {
            "" => (RemedyKind::Look, self.message.as_str()),
            // The further sentences are for a permanent loss, of which there is no evidence.
            remedy if self.code == Code::NodeDown => {
                (self.remedy_kind, remedy.split_once(". ").map_or(remedy, |(first, _)| first))
            }
            remedy => (self.remedy_kind, remedy),
        };
        let subject = format!("{} {}", self.code, listed(&self.nodes));
        let text = format!("{}: {}", subject.trim_end(), text.trim_end_matches('.'));

        Some(if self.operations.is_empty() {
            Remedy::new(kind, text)
        } else {
            Remedy::new(kind, text + ". To see the commands").plugin("health")
        })
    }

    /// Adds this operation on each node that the finding names.
    pub(super) fn on_each(mut self, operation: &NodeTask) -> Self {
        self.operations.extend(self.nodes.iter().map(|node| (node.clone(), operation.clone())));
        self
    }

    /// Adds this operation on each of these members.
    pub(super) fn on(mut self, members: &[&Member], operation: &NodeTask) -> Self {
        for member in members {
            self.operations.push((member.node.clone(), operation.clone()));
        }
        self
    }

    pub fn is_certain(&self) -> bool {
        self.grade == Grade::Certain
    }

    pub fn is_doubt(&self) -> bool {
        self.grade == Grade::Doubt
    }

    /// Whether this column of the table forbids its act on these members.
    pub fn forbids(&self, ban: Ban, members: &[&Member]) -> bool {
        if self.grade == Grade::Past {
            return false;
        }

        let is_named = |member: &&Member| self.hosts.contains(&member.host_id);
        match ban {
            Ban::No => false,
            Ban::Own | Ban::Harmful => self.is_certain() && members.iter().any(is_named),
            Ban::Lasting => self.is_certain(),
            Ban::Living => members.iter().any(|member| !member.state.is_dead()),
            Ban::Unknown | Ban::Yes => true,
        }
    }

    /// Whether it forbids the move to Raft, and the next release.
    pub fn forbids_upgrade(&self) -> bool {
        self.is_doubt() || self.forbids(policy(self.code).upgrade, &[])
    }

    /// Returns its text after its code and its nodes.
    pub fn described(&self) -> String {
        let title = format!("{} {}", self.code, listed(&self.nodes));
        format!("{}: {}", title.trim_end(), self.text())
    }

    /// Returns the message, the worst diagnostic and the remedy as one text.
    pub fn text(&self) -> String {
        let worst = self.diagnostics.iter().min_by_key(|quote| quote.line.level);
        let quote = match worst.filter(|quote| quote.line.level != Level::Info) {
            Some(NodeDiagnostic { node, line }) => format!(" ({node}, {line})"),
            None => String::new(),
        };

        format!("{}{quote} {}", self.message, self.remedy).trim_end().to_owned()
    }
}
