//! `status.admission`. The chart's policies in `templates/members/` read these names.

use kube::KubeSchema;
use serde::{Deserialize, Serialize};

/// The condition that is true while an annotation overrules a protection.
pub(crate) const PROTECTION_OVERRIDDEN: &str = "ProtectionOverridden";
/// The annotation with which a person overrules the refusal of one scale-down, or of the deletion of a PVC.
pub(crate) const ALLOW_MEMBER_LOSS: &str = "group0.dev/allow-member-loss";

/// The pods and volumes that no member needs. The API server refuses to remove any others, also while
/// no operator runs.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct Admission {
    /// The StatefulSets of the cluster that the operator has read.
    #[schemars(length(max = 32))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stateful_sets: Vec<ProtectedSet>,
    /// The PersistentVolumes whose PVCs may be deleted.
    #[schemars(length(max = 400), inner(length(max = 253)))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub removable_volumes: Vec<String>,
}

/// One StatefulSet. A request of kubectl scale contains none of these facts.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct ProtectedSet {
    /// Its name.
    #[schemars(length(max = 253))]
    pub name: String,
    /// The names of its PVCs, without their ordinal.
    #[schemars(length(max = 16), inner(length(max = 512)))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pvc_prefixes: Vec<String>,
    /// The ordinals of the pods that a scale-down may remove.
    #[schemars(length(max = 100))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub removable_ordinals: Vec<u32>,
    /// Its ordinals.start, unless that is zero.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_ordinal: Option<u32>,
    /// Whether its retention policy has whenScaled: Delete.
    #[serde(default, rename = "deletesScaledPVCs", skip_serializing_if = "std::ops::Not::not")]
    pub deletes_scaled_pvcs: bool,
    /// Whether it has the annotation group0.dev/allow-member-loss=true.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allows_member_loss: bool,
    /// Whether that annotation has served a request. It then permits no other, and the operator removes it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub override_used: bool,
    /// Its replicas. A lower number in the StatefulSet shows that the annotation has served a request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replicas: Option<u32>,
    /// The container whose image no RollingUpdate may change. Absent unless the operator performs the rollouts.
    #[schemars(length(max = 63))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guarded_container: Option<String>,
    /// Whether scylla-operator manages it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_managed: bool,
}

impl Admission {
    /// Whether no member needs this pod.
    pub fn releases_pod(&self, pod: &str) -> bool {
        self.stateful_sets.iter().any(|set| {
            set.ordinal_of(pod).is_some_and(|ordinal| set.removable_ordinals.contains(&ordinal))
        })
    }
}

impl ProtectedSet {
    /// Returns `None` for a pod of another StatefulSet.
    pub(crate) fn ordinal_of(&self, pod: &str) -> Option<u32> {
        pod.strip_prefix(&self.name)?.strip_prefix('-')?.parse().ok()
    }

    /// The same for a PVC.
    pub(crate) fn ordinal_of_pvc(&self, pvc: &str) -> Option<u32> {
        self.pvc_prefixes.iter().find_map(|prefix| pvc.strip_prefix(prefix)?.parse().ok())
    }
}
