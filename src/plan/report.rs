//! The description of a cluster for people. Each database fills it from its own facts. The status is
//! rendered from it and from the plan, and conditions, metrics and the plugin from the status.

use super::remedy::Remedy;
use crate::{
    crd::{DueCommand, NodeRaft, Run},
    observation::{HostId, NodeName, NodeView, Observation, Pod, PodState},
    text::outline::Section,
};
use k8s_openapi::jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

/// The state of a cluster. Where a yes or no is an `Option`, `None` means unknown.
pub struct ClusterReport {
    pub(crate) nodes: BTreeMap<NodeName, NodeReport>,
    /// The permanently removed hosts. Their answers count for nothing.
    pub(crate) removed: BTreeSet<HostId>,
    /// The addresses of the members that run in none of the pods.
    pub(crate) remote: BTreeMap<HostId, String>,
    /// The number of nodes that have done the present part of the upgrade.
    pub(crate) done: usize,
    /// The releases of the nodes, if the database has any.
    pub(crate) release: Option<String>,
    /// The revision with which the user has marked all pods.
    pub(crate) revision: Option<String>,
    pub(crate) has_quorum: Option<bool>,
    pub(crate) has_group: Option<bool>,
    pub(crate) is_schema_on_raft: Option<bool>,
    /// Whether every pod has the Raft flag.
    pub(crate) is_flagged: bool,
    /// Whether a node is down, or does not serve clients.
    pub(crate) is_degraded: bool,
    /// Whether no node would accept a schema change now. `None` if the database does not judge that.
    pub(crate) refuses_schema_changes: Option<bool>,
    /// When the rolling restart should be over.
    pub(crate) eta: Option<Timestamp>,
    /// How long schema changes were refused during the upgrade.
    pub(crate) synchronize_window_millis: Option<i64>,
    /// The page of the manual for the present wait, as its path.
    pub(crate) page: Option<String>,
    /// The present or the last recovery, or one that is refused.
    pub(crate) recovery: Option<RecoveryReport>,
    /// Whether a recovery would be possible. `None` if it needs no preparation.
    pub(crate) preparation: Option<Preparation>,
    /// The remedies that the database knows beside those of the reasons.
    pub(crate) remedies: Vec<Remedy>,
}

/// The state of one node.
pub(crate) struct NodeReport {
    /// The activity of the node, such as `serving` or `down`.
    pub step: String,
    pub since: Option<Timestamp>,
    /// Its pod. The status shows the Raft flag and the UID.
    pub pod: Option<Pod>,
    pub serves: bool,
    /// `None` if the node does not answer.
    pub answer: Option<NodeAnswer>,
}

/// The state that a node reports about itself.
pub(crate) struct NodeAnswer {
    pub host: HostId,
    /// Grows with each start of its process.
    pub generation: Option<u64>,
    /// How far its schema has moved, by the server's name.
    pub upgrade_state: Option<String>,
    /// How far its topology has moved, by the server's name.
    pub topology_state: Option<String>,
    pub schema_version: String,
    pub raft: Option<NodeRaft>,
    /// The peers that it sees down.
    pub does_not_see: Vec<HostId>,
}

/// A recovery.
#[derive(Default)]
pub(crate) struct RecoveryReport {
    /// The name of the present step.
    pub step: String,
    pub sections: Vec<Section>,
    /// The hash that approves the plan. Empty if nobody can approve it.
    pub hash: String,
    pub started_at: Option<Timestamp>,
    /// Its entry in the history, once it has ended.
    pub ended: Option<Run>,
    /// The commands that a person must run now.
    pub due: Vec<DueCommand>,
    /// The tables that have lost rows.
    pub to_restore: Vec<String>,
}

/// Whether the operator could recover the cluster from a loss of its majority.
pub(crate) enum Preparation {
    Prepared,
    /// They are, but the mode `Automatic` would wait for a person, for this reason.
    NeedsPerson(String),
    /// The text says what is missing.
    NotPrepared(String),
    /// The text says which node was not checked, and why.
    NotChecked(String),
}

impl<N> NodeView<N> {
    /// Returns the state of a pod that does not run, as the step of its node.
    pub(crate) fn pod_step(&self) -> Option<&'static str> {
        match self.pod.known()?.state {
            PodState::Down(_) => Some("down"),
            PodState::Broken(_) => Some("broken"),
            PodState::Ending | PodState::Hanging(_) => Some("ending"),
            PodState::Changing => Some("starting"),
            PodState::Running => None,
        }
    }
}

impl<N> Observation<N> {
    /// Whether every node satisfies `holds`. `None` without nodes, or if a node does not answer.
    pub(crate) fn every(&self, holds: impl Fn(&N) -> bool) -> Option<bool> {
        let is_known = !self.nodes.is_empty() && self.answers().count() == self.nodes.len();
        is_known.then(|| self.answers().all(holds))
    }

    /// Whether a pod is down, or its node does not answer or does not serve clients.
    pub(crate) fn is_degraded(&self, serves: impl Fn(&N) -> bool) -> bool {
        let is_down = |pod: &Pod| matches!(pod.state, PodState::Down(_) | PodState::Broken(_));
        let is_degraded = |view: &NodeView<N>| {
            view.pod.known().is_none_or(is_down) || !view.node.known().is_some_and(&serves)
        };
        self.nodes.values().any(is_degraded)
    }
}

/// Returns the id of a recovery in the history.
pub(crate) fn recovery_id(run_id: &str, plan: &str) -> String {
    child_run_id(run_id, &format!("plan-{plan}"))
}

/// Returns the id of work that follows a run: the start of the run's id, and this name.
pub(crate) fn child_run_id(run_id: &str, name: &str) -> String {
    /// With the name, the id stays within the limit of the CRD.
    const RUN_ID_CHARS: usize = 40;
    format!("{}/{name}", run_id.chars().take(RUN_ID_CHARS).collect::<String>())
}
