//! Findings about the markers without which a node of release 2026.2 refuses to start.

use super::{
    Cluster,
    finding::{ExplainedFinding, Fix, Grade},
    named,
};
use crate::{
    plan::finding::Code,
    scylla::{
        facts::node::{Facts, Migration},
        release::Behavior,
    },
};

/// A schema change that leaves nothing behind.
pub(crate) const ANY_CHANGE: &str = "ALTER KEYSPACE system_traces WITH durable_writes = true;";

impl Cluster<'_> {
    /// Returns a finding about each marker that a node has lost, although it had it. A running node
    /// of 2026.2 had all of them. A node with hosts in its topology had the topology's marker.
    pub(super) fn markers(&self) -> Vec<ExplainedFinding> {
        let finding = |marker: &str, had: fn(&Facts) -> bool, state: fn(&Facts) -> &Migration| {
            let message = format!(
                "The node lacks {marker}, although the cluster has moved to Raft. Without this \
                 marker, a node of release 2026.2 refuses to start. Do not restart or upgrade the \
                 node, and ask ScyllaDB's support."
            );
            let is_there = |node: &Facts| {
                matches!(state(node), Migration::Raft | Migration::Recovery | Migration::Unknown)
            };
            self.if_any(Code::MarkerMissing, |node| had(node) && !is_there(node), &message)
        };
        let had_all = |node: &Facts| node.has(Behavior::StartConditions);
        let had_topology = |node: &Facts| {
            node.has(Behavior::StartConditions)
                || (node.schema == Migration::Raft
                    && node.topology == Migration::NotYet
                    && !node.in_topology.is_empty())
        };
        let findings = [
            finding("group0_upgrade_state in system.scylla_local", had_all, |it| &it.schema),
            finding("upgrade_state = done in system.topology", had_topology, |it| &it.topology),
            finding("auth_version = 2 in system.scylla_local", had_all, |it| &it.auth),
            finding("view_builder_version = 20 in system.scylla_local", had_all, |it| &it.views),
        ];
        findings.into_iter().flatten().collect()
    }

    /// Returns a finding about the nodes whose schema has no version from group 0. A cluster that
    /// is older than 6.0 gets one with its next schema change. `is_needed` chooses the nodes whose
    /// own release does not start without it.
    pub(super) fn schema_version(&self, is_needed: bool) -> Option<ExplainedFinding> {
        let lacks = |node: &Facts| {
            node.topology == Migration::Raft
                && node.group0_versioning == Migration::NotYet
                && node.has(Behavior::StartConditions) == is_needed
        };
        let nodes = self.names(lacks);
        let since = Behavior::StoresSchemaVersion.since();
        let is_old = self.facts().any(|node| !node.has(Behavior::StoresSchemaVersion));
        let patch = if is_old && !is_needed {
            format!(" So does a start on {since} or a later 2026.1.")
        } else {
            String::new()
        };
        let message = format!(
            "The node lacks group0_schema_version in system.scylla_local. Without it, a node of \
             release 2026.2 refuses to start. Any schema change stores it.{patch} Run in cqlsh: \
             {ANY_CHANGE}"
        );
        (!nodes.is_empty()).then(|| {
            named(Code::NoSchemaVersion, nodes, message)
                .graded(Grade::certain_if(is_needed))
                .fixed_by(Fix::Change)
        })
    }
}
