//! Findings about the markers without which a node of release 2026.2 refuses to start.

use super::{
    Cluster,
    finding::{Finding, Fix, Grade},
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

const fn is_missing(marker: &Migration) -> bool {
    !matches!(marker, Migration::Raft | Migration::Recovery | Migration::Unknown)
}

/// A running node of 2026.2 had all markers in its start.
fn has_lost(node: &Facts, marker: &Migration) -> bool {
    node.has(Behavior::StartConditions) && is_missing(marker)
}

/// On any release, a node with hosts in its topology had the marker of the topology.
fn has_lost_topology_marker(node: &Facts) -> bool {
    has_lost(node, &node.topology)
        || (node.schema == Migration::Raft
            && node.topology == Migration::NotYet
            && !node.in_topology.is_empty())
}

impl Cluster<'_> {
    pub(super) fn lost_markers(&self) -> Vec<Finding> {
        let mut findings = Vec::new();
        let mut check = |marker: &str, is_lost: fn(&Facts) -> bool| {
            let message = format!(
                "The node lacks {marker}, although the cluster was upgraded to Raft. Without this \
                 marker, a node of release 2026.2 refuses to start. Do not restart or upgrade the \
                 node, and ask ScyllaDB's support."
            );
            findings.extend(self.if_any(Code::MarkerMissing, is_lost, &message));
        };

        check("group0_upgrade_state in system.scylla_local", |node| has_lost(node, &node.schema));
        check("upgrade_state = done in system.topology", has_lost_topology_marker);
        check("auth_version = 2 in system.scylla_local", |node| has_lost(node, &node.auth));
        check("view_builder_version = 20 in system.scylla_local", |node| {
            has_lost(node, &node.views)
        });

        findings
    }

    /// Returns a finding about the nodes whose schema has no version from group 0. A cluster that
    /// is older than 6.0 gets one with its next schema change. `is_needed` chooses the nodes whose
    /// own release does not start without it.
    pub(super) fn without_schema_version(&self, is_needed: bool) -> Option<Finding> {
        let lacks_version = |node: &Facts| {
            node.topology == Migration::Raft
                && node.group0_versioning == Migration::NotYet
                && node.has(Behavior::StartConditions) == is_needed
        };

        let is_old = self.facts().any(|node| !node.has(Behavior::StoresSchemaVersion));
        let patch = if is_old && !is_needed {
            let since = Behavior::StoresSchemaVersion.since();
            format!(" So does a start on {since} or a later 2026.1.")
        } else {
            String::new()
        };
        let message = format!(
            "The node lacks group0_schema_version in system.scylla_local. Without it, a node of \
             release 2026.2 refuses to start. Any schema change stores it.{patch} Run in cqlsh: \
             {ANY_CHANGE}"
        );

        let finding = self.if_any(Code::NoSchemaVersion, lacks_version, &message)?;
        Some(finding.graded(Grade::certain_if(is_needed)).fixed_by(Fix::Change))
    }
}
