//! The step that loads the rows which ScyllaDB has dropped from the survivors. It follows the
//! replacements, because it needs every replica. It precedes the repair, because that lets the
//! tombstones be purged which keep deleted rows of the snapshot from returning.

use super::LeaderRecovery;
use crate::{
    scylla::{
        procedure::request::{NodeRequest, Request},
        recovery::{
            dropped::Ranges,
            steps::{RecoveryStep, StepKind},
            survivors,
        },
    },
    stored::journal::{SnapshotLoad, minority_tag, snapshot_name, snapshot_tag},
};

impl LeaderRecovery<'_> {
    /// Returns the tag of the snapshots that this plan takes.
    pub(super) fn snapshot_tag(&self) -> String {
        match self.journal() {
            _ if !self.keeps_group => snapshot_tag(self.former),
            Some(begun) => begun.snapshot_tag(),
            None => minority_tag(self.situation.lost.iter().copied()),
        }
    }

    /// Returns the tables that lose a last surviving replica. A plan foresees them until its journal
    /// has them.
    pub(super) fn dropped(&self) -> Vec<String> {
        if let Some(begun) = self.journal() {
            return begun.loads().into_iter().flat_map(|load| load.tables).collect();
        }

        let is_untouched = self.all().all(|node| node.facts.group == Some(self.former));
        let Some(placement) = self.placement().filter(|_| is_untouched) else { return Vec::new() };
        let members = survivors::members(self.survivors);
        let ranges = Ranges { placement, members: &members, lost: &self.situation.lost };

        ranges.expected(self.situation.cluster_facts).into_keys().collect()
    }

    /// The step has no order if no table needs it, or if the user does without the snapshots.
    pub(super) fn load(&self) -> RecoveryStep {
        let mut orders = Vec::new();
        if !self.situation.options.skips_snapshots {
            for SnapshotLoad { tag, snapshot, tables, is_done, .. } in self.loads() {
                let request = Request::Load { tag, snapshot, tables };
                orders.push(NodeRequest {
                    done: is_done,
                    ..NodeRequest::new(self.leader.name, request)
                });
            }
        }

        let note = "It needs ssh with sudo on the survivors, or the permission for pods/exec. Let \
                    no other tool repair these tables before it: deleted rows could then return.";
        RecoveryStep::new(
            StepKind::LoadSnapshot,
            "Load the dropped rows from the snapshot",
            note,
            orders,
        )
    }

    fn loads(&self) -> Vec<SnapshotLoad> {
        if let Some(begun) = self.journal() {
            return begun.loads().into_iter().filter(|load| !load.nodes.is_empty()).collect();
        }

        let mut tables = self.dropped();
        tables
            .retain(|table| self.placement().is_some_and(|placement| placement.is_on_disks(table)));
        if tables.is_empty() {
            return Vec::new();
        }

        let tag = self.snapshot_tag();
        vec![SnapshotLoad { snapshot: snapshot_name(&tag), tag, tables, ..SnapshotLoad::default() }]
    }
}
