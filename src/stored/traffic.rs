//! The requests of the clients of one node.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Counts over some time in which this program has sent the node no request.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Traffic {
    /// The length of that time.
    pub millis: u64,
    /// The CQL requests, with the heartbeats of drivers.
    pub requests: u64,
    /// The queries, executions and batches among them. Releases before 5.4 do not count these.
    #[serde(skip)]
    pub statements: Option<u64>,
    /// The failed ones, by ScyllaDB's name of the error.
    pub errors: BTreeMap<String, u64>,
    /// The reads and writes that the node has coordinated since its start, or 0 if they were not read.
    pub operations: u64,
    /// The sum of their latencies.
    pub latency_micros: u64,
}

impl Traffic {
    pub(crate) fn add(&mut self, more: &Self) {
        *self = more.merged(self, u64::saturating_add);
    }

    /// Combines each count with the same one of `other`.
    pub(crate) fn merged(&self, other: &Self, by: impl Fn(u64, u64) -> u64) -> Self {
        let count = |of: &Self, kind| of.errors.get(kind).copied().unwrap_or_default();
        let kinds = self.errors.keys().chain(other.errors.keys());
        Self {
            millis: by(self.millis, other.millis),
            requests: by(self.requests, other.requests),
            statements: self.statements.map(|it| by(it, other.statements.unwrap_or_default())),
            errors: kinds
                .map(|it| (it.clone(), by(count(self, it), count(other, it))))
                .filter(|it| it.1 > 0)
                .collect(),
            operations: by(self.operations, other.operations),
            latency_micros: by(self.latency_micros, other.latency_micros),
        }
    }
}
