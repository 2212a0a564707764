//! Records the hosts that all peers consider down, and the hosts whose loss is proven.
//!
//! The record keeps the proof of a [`Loss`], because the operator cannot observe it after the pod is
//! deleted.
//!
//! Records are kept per host, not per pod, because a pod name can be reused. The StatefulSet may
//! start a new host under that name before the operator has dealt with the loss of the old host.

use crate::stored::names::NodeName;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use serde_with_macros::skip_serializing_none;

/// A known host that no peer sees up, or whose loss is proven.
#[skip_serializing_none]
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase", default)]
pub struct UnresponsiveHost {
    /// The pod in which it ran, if known.
    pub pod: Option<NodeName>,
    /// Since when all peers have considered the host down. `None` while any peer still considers
    /// the host up. Peers may take some time to notice that a host is gone.
    pub since: Option<Timestamp>,
    /// The proof that the host cannot come back.
    pub evidence: Option<LossEvidence>,
    /// Whether its claims and pod were deleted, so that a new host starts there.
    pub replaced: bool,
    /// A person's approval of its removal from a cluster of `group0-node`.
    pub approval: Option<RemovalApproval>,
}

impl UnresponsiveHost {
    /// Returns from when the host counts as lost without a person's word. That needs proof, and this
    /// much time without a sign of life.
    pub fn proven_at(&self, dead_after: SignedDuration) -> Option<Timestamp> {
        let (since, evidence) = (self.since?, self.evidence.as_ref()?);

        // A Kubernetes node that is created again gets the same time to register.
        let start = if evidence.loss == Loss::NodeDeleted { since.max(evidence.at) } else { since };
        start.checked_add(dead_after).ok()
    }
}

/// The approved plan that removes a host without a new group 0.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase")]
pub struct RemovalApproval {
    /// The hash of the plan.
    pub plan_hash: String,
    /// Whether the plan deletes the PVCs and the pod of the host.
    pub replaces: bool,
}

/// Proof from Kubernetes that a host is permanently lost. A pod that is not ready is no such proof.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase")]
pub struct LossEvidence {
    /// The resource that was lost.
    pub loss: Loss,
    /// The UID of the pod that showed it.
    #[serde(rename = "podUID")]
    pub pod_uid: String,
    /// When it was first observed.
    pub at: Timestamp,
}

/// The resource that a host has lost.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Loss {
    /// The host's Kubernetes node has the `out-of-service` taint, and the host has no volume that
    /// another Kubernetes node could use.
    Machine,
    /// Its volume is gone, and its pod with it.
    Volume,
    /// Its volume is local to a Kubernetes node that no longer exists, and is not retained. The machine
    /// could still run, so this proof never permits a new group 0 without a person.
    NodeDeleted,
}
