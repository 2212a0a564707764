//! `spec.rollout`.

use kube::KubeSchema;
use serde::{Deserialize, Serialize};

/// The pattern of `RISK@RUN`.
pub(crate) const CONSENT: &str = "^[a-z-]+@.+$";

/// How the operator brings a new pod template or scylla.yaml to the pods.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct RolloutSpec {
    /// Restart each outdated pod, one at a time, and halt at the first that fails. The StatefulSets
    /// need the updateStrategy OnDelete. Under scylla-operator, hold its rollout by the readiness
    /// gate group0.dev/rollout. This includes roll.enabled. If absent, a new object does so as soon as
    /// it finds OnDelete or that readiness gate, and an object from before this default does not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub enabled: Option<bool>,
    /// The first changed pod must work for this time before a second one stops. ScyllaDB is also
    /// judged by its clients meanwhile. The default is 15, and 0 skips this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(max = 86400))]
    pub watch_seconds: Option<u32>,
    /// For ScyllaDB clusters only: stop no second pod before clients have tested the change. Without clients, the run waits
    /// for them, or for the entry unwatched@RUN in accept. If absent, it is true for a new object,
    /// unless watchSeconds is 0, and false for an object from before this default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub require_clients: Option<bool>,
    /// Wait until each pod template has this value in its annotation group0.dev/revision. Change
    /// both with each commit, so that Helm and kstatus do not take an earlier status for the result.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub revision: Option<String>,
    /// For ScyllaDB clusters only: leave your own tables out of the snapshot before a new release.
    #[serde(default)]
    pub snapshot_only_system: bool,
    /// For ScyllaDB clusters only: the risks that a refusal or a halt has named, each as RISK@RUN. An entry holds for that run only.
    /// urgent@RUN drops the window, the pauses and the counts of clients, and keeps the quorums.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32), inner(length(max = 100), regex(pattern = CONSENT)))]
    pub accept: Vec<String>,
}
