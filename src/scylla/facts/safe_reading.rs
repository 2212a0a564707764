//! Decides whether a table that can abort a node may be read.

use super::{
    node::{Migration, is_recovery_state, stored_topology},
    questions::{Answers, Table, Unread, version},
};
use crate::scylla::release::Behavior;

/// Whether to ask the node with these answers for `system.cluster_status`.
///
/// From 2025.1 on, this table raises an internal error if the topology is on Raft and a new node
/// gossips. With `abort_on_internal_error` the node then dies. So these releases are asked only if
/// their REST API has not reported gossip, and if their tables prove that the topology is on gossip.
pub fn may_read_cluster_status(answers: &Answers, unread: &Unread) -> bool {
    if version(answers).and_then(|version| Behavior::ClusterStatusCanAbort.of(version))
        == Some(false)
    {
        return true;
    }
    let proofs = [Table::ScyllaLocal, Table::TopologyState, Table::TopologyNodes, Table::RaftState];
    let is_empty = |table| answers.get(&table).is_none_or(Vec::is_empty);
    let never_moved =
        is_empty(Table::TopologyNodes) && matches!(stored_topology(answers), Ok(Migration::NotYet));
    let is_in_recovery_mode = is_recovery_state(answers) && is_empty(Table::RaftState);
    version(answers).and_then(|version| Behavior::StartConditions.of(version)) == Some(false)
        && !answers.contains_key(&Table::Gossip)
        && proofs.iter().all(|table| !unread.contains_key(table))
        && (never_moved || is_in_recovery_mode)
}
