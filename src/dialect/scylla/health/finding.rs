//! A finding on the health of a cluster, with its remedy.

use crate::model::finding::{Code, Severity};
use serde::Serialize;
use uuid::Uuid;

/// A finding. Only `evidence` changes while the cluster stays as it is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ExplainedFinding {
    pub code: Code,
    pub severity: Severity,
    /// The hosts at fault.
    pub hosts: Vec<Uuid>,
    /// The names of their nodes.
    pub nodes: Vec<String>,
    pub message: String,
    /// The measurements that show it.
    pub evidence: String,
    /// The next step, and its cost.
    pub remedy: String,
    /// The operations that carry the remedy out, each with the name of its node.
    #[serde(skip)]
    pub operations: Vec<(String, Remedy)>,
    /// The finding that explains this one.
    pub caused_by: Option<Code>,
    /// Whether it stands for missing facts, so that the cluster cannot be called healthy.
    #[serde(skip)]
    pub is_doubt: bool,
}

/// An operation on one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Remedy {
    Start,
    Stop,
    Restart,
    /// Restarts a node that would not stop in order.
    Kill,
    Nodetool(String),
    /// A request to the REST API: its method and its path.
    Rest(&'static str, &'static str),
}

impl ExplainedFinding {
    pub(super) fn new(code: Code, severity: Severity, message: impl Into<String>) -> Self {
        Self {
            code,
            severity,
            hosts: Vec::new(),
            nodes: Vec::new(),
            message: message.into(),
            evidence: String::new(),
            remedy: String::new(),
            operations: Vec::new(),
            caused_by: None,
            is_doubt: false,
        }
    }

    pub(super) fn shown_by(self, evidence: impl Into<String>) -> Self {
        Self { evidence: evidence.into(), ..self }
    }

    pub(super) fn remedy(self, remedy: impl Into<String>) -> Self {
        Self { remedy: remedy.into(), ..self }
    }

    /// Adds this operation on each node that the finding names.
    pub(super) fn on_each(mut self, operation: &Remedy) -> Self {
        self.operations.extend(self.nodes.iter().map(|node| (node.clone(), operation.clone())));
        self
    }

    /// Returns the message and the remedy as one text.
    pub fn text(&self) -> String {
        format!("{} {}", self.message, self.remedy).trim_end().to_owned()
    }
}
