//! The requests of the clients of one node.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Counts over some time in which this program has sent the node no request.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Traffic {
    /// The length of that time.
    pub millis: u64,
    /// The CQL requests.
    pub requests: u64,
    /// The failed ones, by ScyllaDB's name of the error.
    pub errors: BTreeMap<String, u64>,
    /// The reads and writes that the node has coordinated.
    pub operations: u64,
    /// The sum of their latencies.
    pub latency_micros: u64,
}

impl Traffic {
    /// Combines each count with the same one of `other`.
    pub(crate) fn merged(&self, other: &Self, by: impl Fn(u64, u64) -> u64) -> Self {
        let count = |of: &Self, kind| of.errors.get(kind).copied().unwrap_or_default();
        let kinds = self.errors.keys().chain(other.errors.keys());
        Self {
            millis: by(self.millis, other.millis),
            requests: by(self.requests, other.requests),
            errors: kinds
                .map(|it| (it.clone(), by(count(self, it), count(other, it))))
                .filter(|it| it.1 > 0)
                .collect(),
            operations: by(self.operations, other.operations),
            latency_micros: by(self.latency_micros, other.latency_micros),
        }
    }
}
