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
    /// Whether the template has a Raft flag or a hold (the setting that holds the upgrade back)
    /// that the operator did not set. The operator removes only settings that it has made itself.
    pub kept: bool,
    /// The hash of its template, without the operator's variables.
    pub template_hash: String,
    /// Instructions for stopping the owner of the StatefulSet, such as scylla-operator, from
    /// replacing nodes by itself. `None` if the owner does not replace nodes.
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
