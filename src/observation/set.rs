//! The observed state of a StatefulSet.

/// A StatefulSet. Without Kubernetes, a local file takes its place.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Set {
    /// Its name.
    pub name: String,
    /// Grows with every change of the StatefulSet, by any client.
    pub version: u64,
    /// The number of pods that it should have.
    pub replicas: u32,
    /// Whether its template sets the Raft flag (`consistent_cluster_management`).
    pub flag: bool,
    /// Whether its template has the setting that holds the upgrade back.
    pub hold: bool,
    /// Whether somebody other than the operator has set the Raft flag or the hold in the pod
    /// template. The hold is the setting that keeps a node from starting the upgrade. The operator
    /// removes only its own settings.
    pub kept: bool,
    /// The hash of its template, without the operator's variables.
    pub template_hash: String,
    /// Instructions for stopping the program that manages the StatefulSet, such as scylla-operator,
    /// from replacing nodes automatically. `None` if no such program replaces nodes.
    pub replaces_nodes: Option<String>,
    /// Whether its update strategy is `OnDelete`: pods are recreated only when they are deleted.
    pub on_delete: bool,
    /// Whether `podManagementPolicy` is `Parallel`.
    pub parallel: bool,
    /// Whether its controller has seen the present template.
    pub settled: bool,
    /// The upgrade that is recorded as its owner.
    pub owner: Option<Owner>,
}

/// The owner of a StatefulSet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Owner {
    /// The UID of the `Group0Upgrade`.
    pub uid: String,
    /// Whether that object exists.
    pub exists: bool,
}
