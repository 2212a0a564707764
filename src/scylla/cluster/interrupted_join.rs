//! A node that has ended while it joined a group 0, as a survivor does in a recovery with
//! `recovery_leader`.
//!
//! Before 2026.2, that start stores the state `synchronize`, passes a read barrier, and stores the
//! final state (`setup_group0` in `service/raft/raft_group0.cc`). After a crash in between, the
//! next start takes the state for a move of the schema, which waits for every lost peer. The node
//! serves and follows its group, but refuses changes of the schema and the topology.

use crate::scylla::{
    facts::node::{Facts, Migration},
    release::Behavior,
};

/// The write that the interrupted start has left out. A server reads the state only at its start.
pub(crate) const FINISH_JOIN: &str = "UPDATE system.scylla_local SET value = \
                                      'use_post_raft_procedures' WHERE key = \
                                      'group0_upgrade_state' IF value = 'synchronize'";

impl Facts {
    /// A real move of the schema precedes that of the topology, also in the other recovery.
    pub(crate) fn has_interrupted_join(&self) -> bool {
        matches!(&self.schema, Migration::Moving(state) if state == "synchronize")
            && self.stored_topology == Migration::Raft
            && self.has(Behavior::RecoveryLeader)
            && !self.has(Behavior::StartConditions)
    }

    /// Whether the node has received the configuration of its group 0, and has the schema of the
    /// members whose join is complete. That stands in for the read barrier before [`FINISH_JOIN`].
    pub(crate) fn has_caught_up<'a>(&self, nodes: impl Iterator<Item = &'a Self>) -> bool {
        let mut members =
            nodes.filter(|node| node.group == self.group && !node.has_interrupted_join());
        self.in_group().any(|host| *host == self.host_id)
            && self.schema_version.is_some()
            && members.all(|member| member.schema_version == self.schema_version)
    }
}
