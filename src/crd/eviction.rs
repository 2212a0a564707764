//! `spec.eviction`.

use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The annotation with which a person overrules the refusal to evict a pod. It ends with that pod.
pub(crate) const ALLOW_EVICTION: &str = "group0.dev/allow-eviction";

/// The needs of the clients of a ScyllaDB cluster. They apply to every stop: drains, rollouts, the upgrade to
/// Raft, and kubectl group0 ok-to-stop.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct EvictionSpec {
    /// The consistency levels that must keep working. If empty, QUORUM and LOCAL_QUORUM.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 4))]
    pub consistency: Vec<Consistency>,
    /// Keyspaces that may become unavailable, such as one with a single replica.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100), inner(length(min = 1, max = 192)))]
    pub ignore_keyspaces: Vec<String>,
    /// Let the only node of a cluster stop, although the cluster serves nobody meanwhile. It has no effect once
    /// the cluster has further nodes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allow_downtime: bool,
}

/// A consistency level of CQL.
#[derive(
    JsonSchema, Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord,
)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[expect(missing_docs, reason = "these are the names of CQL")]
pub enum Consistency {
    Quorum,
    LocalQuorum,
    One,
    LocalOne,
}

impl Consistency {
    pub(crate) const ALL: [Self; 4] = [Self::Quorum, Self::LocalQuorum, Self::One, Self::LocalOne];

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Quorum => "QUORUM",
            Self::LocalQuorum => "LOCAL_QUORUM",
            Self::One => "ONE",
            Self::LocalOne => "LOCAL_ONE",
        }
    }

    /// The levels that count unless the user names others.
    pub(crate) const USUAL: [Self; 2] = [Self::Quorum, Self::LocalQuorum];

    pub(crate) const fn is_local(self) -> bool {
        matches!(self, Self::LocalQuorum | Self::LocalOne)
    }
}
