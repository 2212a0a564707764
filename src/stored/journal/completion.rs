//! Records the work that makes a ScyllaDB cluster whole after a recovery with the state `recovery`.

use crate::stored::names::Pvc;
use k8s_openapi::jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_with_macros::skip_serializing_none;
use std::collections::BTreeMap;

/// The approved work that follows once the survivors have a new group 0.
#[skip_serializing_none]
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, Hash)]
#[serde(default, rename_all = "camelCase")]
pub struct Completion {
    /// Whether the topology returns to Raft.
    pub(crate) moves_topology: bool,
    pub(crate) repairs: bool,
    /// The pods that get a new node, each with the claims that are deleted for that.
    pub(crate) pods: BTreeMap<String, Vec<Pvc>>,
    /// On machines, the number of nodes that each data centre must have again.
    pub(crate) nodes: BTreeMap<String, usize>,
    /// Whether the new group 0 was seen to work. No earlier step is taken afterwards.
    pub(crate) has_begun: bool,
    /// When the move of the topology was last requested.
    pub(crate) requested_at: Option<Timestamp>,
    /// Since when every node has its topology on Raft.
    pub(crate) moved_at: Option<Timestamp>,
    /// How often the repair of the present table was repeated after a failure.
    pub(crate) repeats: u32,
    /// The error with which the repair was given up.
    pub(crate) repair_error: Option<String>,
}

impl Completion {
    pub(crate) fn adds_nodes(&self) -> bool {
        !self.pods.is_empty() || !self.nodes.is_empty()
    }
}
