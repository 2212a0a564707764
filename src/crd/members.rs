//! `status.members`.

use kube::KubeSchema;
use serde::{Deserialize, Serialize};

/// A member of the cluster, and the place in which it last answered.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct MemberStatus {
    /// Its host id.
    #[serde(rename = "hostID")]
    #[schemars(length(max = 36))]
    pub host_id: String,
    /// Its pod, which may be gone. Absent if it has never answered in a pod of the StatefulSets.
    #[schemars(length(max = 253))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pod_name: Option<String>,
    /// Whether it answers in that pod now.
    pub answers: bool,
    /// The PersistentVolumes that the pod had then.
    #[schemars(length(max = 4))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub volumes: Vec<MemberVolume>,
}

/// A PersistentVolume of one member.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct MemberVolume {
    /// Its name.
    #[schemars(length(max = 253))]
    pub name: String,
    /// Its UID.
    #[schemars(length(max = 64))]
    pub uid: String,
    /// The name of its PersistentVolumeClaim.
    #[schemars(length(max = 253))]
    #[serde(rename = "claim")]
    pub pvc: String,
    /// Whether its reclaim policy keeps the data. The deletion of such a volume proves no loss.
    pub retained: bool,
}
