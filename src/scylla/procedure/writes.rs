//! The CQL writes of both recovery procedures. People run them from a
//! printed plan, and the operator can run them too.

use crate::{
    scylla::{
        facts::node::{Facts, Migration},
        release::Behavior,
    },
    stored::journal::Write,
    text::cql_string,
};
use uuid::Uuid;

/// The tables that hold group 0 data, each with the key of its only partition. They are emptied
/// with `DELETE`, which affects only the node that receives the statement. ScyllaDB 6.0 would send
/// a `TRUNCATE` to all nodes, including those that have already recovered.
const PARTITIONS: [(&str, &str); 3] =
    [("topology", "topology"), DISCOVERY, ("group0_history", "history")];

const DISCOVERY: (&str, &str) = ("discovery", "peers");

/// With its next start, the node begins the move of the schema anew.
pub(crate) const DELETE_STATE: &str = "DELETE value FROM system.scylla_local WHERE key = \
                                       'group0_upgrade_state' IF value = 'recovery'";

/// The setting that names the survivor which founds the new group 0.
pub(crate) const LEADER_KEY: &str = "recovery_leader";

/// The setting that makes an empty node take the place of a host.
pub(crate) const REPLACE_KEY: &str = "replace_node_first_boot";

/// The setting that names the other lost hosts for a replacement, on a release without exclusions.
pub(crate) const IGNORE_KEY: &str = "ignore_dead_nodes_for_replace";

/// The tables with the snapshots and the log of each Raft group. The log is last, because its absence
/// shows that the others are done.
const LOG_TABLES: [&str; 3] = ["raft_snapshots", "raft_snapshot_config", "raft"];

impl Write {
    /// Returns the CQL statements for a node with these facts, in the order in which they must run.
    /// The id of the group is deleted last, because its absence shows that the other deletions are
    /// done.
    pub fn statements(self, facts: &Facts) -> Vec<String> {
        self.statements_for(facts, facts.group.unwrap_or_default())
    }

    /// The same for a node that may have left the former group 0 `group`.
    pub fn statements_for(self, facts: &Facts, group: Uuid) -> Vec<String> {
        const STATE: &str = "WHERE key = 'group0_upgrade_state'";
        match self {
            Self::OrderRecovery => {
                let seen = match &facts.schema {
                    Migration::Moving(state) => format!(" IF value = {}", cql_string(state)),
                    Migration::NotYet => String::new(),
                    _ => " IF value = 'use_post_raft_procedures'".to_owned(),
                };
                vec![format!("UPDATE system.scylla_local SET value = 'recovery' {STATE}{seen}")]
            }
            Self::ForgetGroup => {
                let exists =
                    |(table, _): &(&str, &str)| *table != "topology" || !facts.is_raft_optional();
                PARTITIONS
                    .into_iter()
                    .filter(exists)
                    .map(delete)
                    .chain(facts.group.map(forget_id))
                    .collect()
            }
            // A node that never had a group 0 has nothing to forget, except the lost hosts among the peers of its search.
            Self::LeaveRecovery => facts
                .has_raft_only_for_schema()
                .then(|| delete(DISCOVERY))
                .into_iter()
                .chain([DELETE_STATE.into()])
                .collect(),
            Self::ForgetMembership => vec!["TRUNCATE system.discovery".into(), forget_id(group)],
            Self::ClearLeader => {
                let nil =
                    facts.has(Behavior::RecoveryLeaderIsUuid).then(|| Uuid::nil().to_string());
                let nil = nil.unwrap_or_default();
                vec![format!(
                    "UPDATE system.config SET value = '{nil}' WHERE name = '{LEADER_KEY}'"
                )]
            }
            Self::DeleteLog => LOG_TABLES
                .map(|table| format!("DELETE FROM system.{table} WHERE group_id = {group}"))
                .into(),
        }
    }

    /// Returns why these writes would do harm on a node with these facts, or `None` if they would
    /// not. `group` is the former group 0, which the recovery replaces.
    pub fn objection(self, facts: &Facts, group: Uuid) -> Option<String> {
        if matches!(self, Self::ClearLeader | Self::DeleteLog) {
            let has_joined = facts.group.is_some_and(|own| own != group);
            return (!has_joined).then(|| "the node is not in the new group 0".into());
        }

        if let Some(other) = facts.group.filter(|other| *other != group) {
            return Some(format!("the node's group 0 is {other}, but the plan is for {group}"));
        }

        let is_in_recovery_mode = is_in_recovery_mode(facts);
        let is_stalled = facts.is_schema_moving() && facts.members.iter().any(|member| !member.up);
        let objection = match self {
            Self::OrderRecovery if facts.group.is_none() && !is_stalled => {
                "the node has no group 0"
            }
            Self::OrderRecovery if facts.has(Behavior::StartConditions) => {
                "a node of this release would never start again"
            }
            Self::ForgetGroup | Self::LeaveRecovery if !is_in_recovery_mode => {
                "the node does not run in recovery mode"
            }
            Self::ForgetMembership if facts.group.is_none() => {
                "the node has forgotten its group 0 already"
            }
            Self::LeaveRecovery if facts.group.is_some() => {
                "the node has not yet deleted its former group 0"
            }
            _ => return None,
        };

        Some(objection.into())
    }
}

/// Whether the node runs in recovery mode. In this mode it does not start group 0, so it reports no
/// voters.
pub fn is_in_recovery_mode(facts: &Facts) -> bool {
    facts.schema == Migration::Recovery && facts.voters.is_empty() && !facts.awaits_restart
}

/// Returns the path of the REST request that removes a lost host from the cluster. `ignore` lists
/// the other lost hosts that are still members.
pub fn removal_path(host: &Uuid, ignore: &[Uuid]) -> String {
    let others: Vec<_> = ignore.iter().map(ToString::to_string).collect();
    format!("/storage_service/remove_node?host_id={host}&ignore_nodes={}", others.join(","))
}

fn delete((table, key): (&str, &str)) -> String {
    format!("DELETE FROM system.{table} WHERE key = '{key}'")
}

fn forget_id(group: Uuid) -> String {
    format!(
        "DELETE value FROM system.scylla_local WHERE key = 'raft_group0_id' IF value = '{group}'"
    )
}

/// Returns the path of the REST request that marks these hosts as permanently down.
pub(crate) fn exclusion_path(hosts: &[Uuid]) -> String {
    let ids: Vec<_> = hosts.iter().map(Uuid::to_string).collect();
    format!("/storage_service/exclude_node?hosts={}", ids.join(","))
}
