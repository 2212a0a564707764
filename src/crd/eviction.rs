//! `spec.eviction`.

use crate::scylla::request::Consistency;
use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The needs of the clients of a ScyllaDB cluster, by which the eviction webhook judges a drain.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct EvictionSpec {
    /// The consistency levels that must keep working. If empty, QUORUM and LOCAL_QUORUM.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 4))]
    pub consistency: Vec<ConsistencyLevel>,
    /// Keyspaces that may become unavailable, such as one with a single replica.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100), inner(length(min = 1, max = 192)))]
    pub ignore_keyspaces: Vec<String>,
}

/// A consistency level of CQL.
#[derive(JsonSchema, Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[expect(missing_docs, reason = "these are the names of CQL")]
pub enum ConsistencyLevel {
    Quorum,
    LocalQuorum,
    One,
    LocalOne,
}

impl EvictionSpec {
    pub(crate) fn levels(&self) -> impl Iterator<Item = Consistency> {
        self.consistency.iter().map(|it| match it {
            ConsistencyLevel::Quorum => Consistency::Quorum,
            ConsistencyLevel::LocalQuorum => Consistency::LocalQuorum,
            ConsistencyLevel::One => Consistency::One,
            ConsistencyLevel::LocalOne => Consistency::LocalOne,
        })
    }
}
