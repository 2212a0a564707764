//! Records how far the operator has carried out the recovery of a ScyllaDB cluster.

use crate::model::observe::{GroupId, HostId, PodName};
use k8s_openapi::jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// A task in the recovery of a ScyllaDB cluster, on one survivor.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[serde(rename_all = "camelCase")]
pub enum DatabaseTask {
    /// Write to the system tables of the node.
    Write {
        /// The writes.
        write: Write,
        /// The group 0 that has lost its majority. The writes fail on a node that is in another
        /// group.
        group: GroupId,
    },
    /// Remove a lost host from the cluster, by a request to this node.
    RemoveHost {
        /// The lost host.
        host: HostId,
        /// The other lost hosts that are still members.
        ignore: Vec<HostId>,
    },
    /// Delete the pod and keep its volume claim, so that the node restarts.
    RestartPod {
        /// The UID that the pod must still have.
        uid: String,
    },
}

/// The recovery of a ScyllaDB cluster after the permanent loss of the majority of its voters.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase")]
pub struct DatabaseRecovery {
    /// The hash of the plan that a person has approved.
    pub plan_hash: String,
    /// The group 0 that the recovery replaces.
    pub group: GroupId,
    /// The lost hosts that the recovery removes.
    pub lost: BTreeSet<HostId>,
    /// When the operator began.
    pub began_at: Timestamp,
    /// Whether the operator has begun a step that cannot be undone. Then the recovery must be
    /// finished.
    #[serde(default)]
    pub is_irreversible: bool,
    /// The UIDs of the pods that the operator has restarted so that their nodes join the new group
    /// 0.
    #[serde(default)]
    pub restarted: BTreeMap<PodName, String>,
    /// The last task that was begun, and when.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last: Option<LastTask>,
    /// When every survivor was in the new group 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended_at: Option<Timestamp>,
}

/// A task that was begun.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase")]
pub struct LastTask {
    /// The node.
    pub node: PodName,
    /// The task.
    pub task: DatabaseTask,
    /// When it was begun.
    pub at: Timestamp,
}

/// Writes to the system tables of one survivor that belong together.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Write {
    /// Stores the state `recovery`. The node enters recovery mode with its next start.
    OrderRecovery,
    /// Deletes what the node has stored about its former group 0.
    ForgetGroup,
    /// Deletes the state `recovery`. With its next start, the node joins the new group 0.
    LeaveRecovery,
}
