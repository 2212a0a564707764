//! Where a pod keeps its files. `--save` writes this, so a field must keep its name.

use k8s_openapi::jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A volume that the server's container can write.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Mount {
    pub volume: String,
    pub path: String,
    /// The folder of the volume that lies at that path. Empty for its root.
    pub sub_path: String,
    pub backing: Backing,
}

/// The storage behind a volume.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase")]
pub(crate) enum Backing {
    /// The PVC with this name.
    #[serde(rename = "claim")]
    Pvc(String),
    /// A folder of the machine. A pinned pod can run on only one machine.
    HostPath { path: String, is_pinned: bool },
    /// A disk or a share that the template names itself, such as one of NFS.
    Network,
    /// It ends with the pod. The text is its type, such as `emptyDir`.
    Scratch(String),
}

/// The objects on which the volumes of one pod depend.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Storage {
    /// Those of the pod's claims that exist, by their names.
    #[serde(rename = "claims")]
    pub pvcs: Result<BTreeMap<String, PvcState>, String>,
    /// When the newest of them was created.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub claimed_at: Option<Timestamp>,
    /// The pod's Kubernetes node, if that is about to be deleted.
    pub going_machine: Option<String>,
    /// Whether the pod's Kubernetes node is cordoned, as it is before a drain.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_cordoned: bool,
    /// Why the PersistentVolumes of these claims could not be read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unread_volumes: Option<String>,
    /// Whether a person vouches that the successor finds the data, whatever the template shows.
    pub is_vouched: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum PvcState {
    Lasting,
    /// Its volume lies on the machine that is about to be deleted.
    OnGoingMachine,
    /// Only the running pod keeps it.
    Deleted,
    /// Its PersistentVolume is being deleted, and no CSI driver attaches such a volume again.
    VolumeDeleted,
    /// The garbage collector deletes it with the pod.
    OwnedByPod,
}
