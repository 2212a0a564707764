//! Lets a person request a recovery by writing to system tables, using only `cqlsh`. All other
//! writes to system tables are refused.

use super::{super::Node, Mode};
use crate::{
    cql::{
        ast::{Modification, Modify, Operator, Relation, Term},
        reply::{ClientReply, CqlError, ResultSet},
    },
    gossip::Endpoint,
    ids::GroupId,
    node::local::key,
    raft::Stored,
    upgrade::UpgradeState,
    value::{CqlType, Value},
};
use uuid::Uuid;

/// The permitted writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ManualWrite {
    EnterRecovery,
    LeaveRecovery,
    ForgetGroupId,
    ForgetDiscovery,
    ForgetHistory,
    /// Do nothing: the table `topology` has no stored rows.
    ForgetNothing,
    /// Delete the Raft rows of this group.
    EraseGroup(GroupId),
}

const ALLOWED: &str = "Only these statements can change system tables: UPDATE system.scylla_local \
                       SET value = 'recovery' WHERE key = 'group0_upgrade_state'; DELETE value \
                       FROM system.scylla_local WHERE key = 'group0_upgrade_state'; DELETE value \
                       FROM system.scylla_local WHERE key = 'raft_group0_id'; TRUNCATE \
                       system.discovery; TRUNCATE system.group0_history; DELETE FROM system.raft \
                       WHERE group_id = <id of an earlier group 0>. The last statement also works \
                       on system.raft_snapshots and system.raft_snapshot_config";

impl Node {
    /// Handles a write to a table of the keyspace `system`.
    pub(in crate::node) fn write_manually(
        &mut self,
        table: &str,
        Modify { change, condition, .. }: &Modify,
    ) -> Result<ClientReply, CqlError> {
        let stored = match (condition.as_slice(), table) {
            ([], _) => None,
            (_, "scylla_local") => Some(self.stored_value(change)),
            _ => {
                return Err(CqlError::Invalid(format!(
                    "system.{table} does not support conditional writes (IF). Nothing was changed"
                )));
            }
        };
        if let Some(stored) = &stored
            && !condition.iter().all(|relation| is_met(relation, stored.as_deref()))
        {
            return Ok(applied(false, stored.as_deref()));
        }
        match manual_write(table, change) {
            Some(ManualWrite::EnterRecovery) => self.enter_recovery(),
            Some(ManualWrite::LeaveRecovery) => self.clear_recovery_manually()?,
            Some(ManualWrite::ForgetGroupId) => self.forget_group_id_manually()?,
            Some(ManualWrite::ForgetDiscovery) => self.forget_discovery(),
            Some(ManualWrite::ForgetHistory) => self.forget_history_manually()?,
            Some(ManualWrite::ForgetNothing) => {}
            Some(ManualWrite::EraseGroup(group)) => self.erase_group(group)?,
            None => {
                return Err(CqlError::Unauthorized(format!(
                    "system.{table} does not accept this write. {ALLOWED}"
                )));
            }
        }
        Ok(stored.map_or(ClientReply::Void, |stored| applied(true, stored.as_deref())))
    }

    /// Returns the value in `system.scylla_local` that this change concerns.
    fn stored_value(&self, change: &Modification) -> Option<String> {
        let (Modification::Update { filter, .. } | Modification::Delete { filter, .. }) = change
        else {
            return None;
        };
        self.local.get(key_of(filter)?).map(str::to_owned)
    }

    /// Clears the stored `recovery` state, as a person has requested. Returns an error if the node
    /// is not in recovery and none was requested, because a person must not clear any other upgrade
    /// state. Also returns an error if the node would be unable to return to its group 0.
    fn clear_recovery_manually(&mut self) -> Result<(), CqlError> {
        if let (Some(stored), Mode::No) = (self.local.get(key::UPGRADE_STATE), self.recovery.mode) {
            return Err(CqlError::Invalid(format!(
                "this node is not in recovery: its group0_upgrade_state is {stored}. Nothing was \
                 changed"
            )));
        }
        self.check_leaving_recovery()
            .map_err(|why| CqlError::Invalid(format!("{why}. Nothing was changed")))?;
        self.clear_recovery_state();
        Ok(())
    }

    /// Deletes the stored id of group 0 at a person's request. Without the id, the node forgets how
    /// it voted and can never return to that group. So the node refuses in these cases:
    ///
    /// * If recovery was requested or has begun on this node: it refuses while another live host
    ///   takes part in the group.
    /// * Otherwise: it refuses while a majority of voters is up, unless `recovery_leader` is set.
    fn forget_group_id_manually(&mut self) -> Result<(), CqlError> {
        let (alive, voters) = self.count_voters();
        let lives = alive * 2 > voters;
        if self.recovery.mode == Mode::No && self.settings.recovery_leader.is_none() && lives {
            return Err(CqlError::Invalid(format!(
                "cannot delete the stored group id while group 0 has a quorum: {alive} of its \
                 {voters} voters are up. Without the id, this node could not return to the group. \
                 Nothing was changed. First put this node into recovery (UPDATE \
                 system.scylla_local SET value = 'recovery' WHERE key = 'group0_upgrade_state'), \
                 or set recovery_leader and restart the node"
            )));
        }
        if self.recovery.mode != Mode::No {
            self.no_other_takes_part()?;
        }
        self.forget_group_id();
        Ok(())
    }

    /// Deletes the history of group 0, as a person has requested. Returns an error while this node
    /// or another live host takes part in the group, because a member needs the history to decide
    /// which commands take effect.
    fn forget_history_manually(&mut self) -> Result<(), CqlError> {
        if self.group0.raft.is_some() {
            return Err(CqlError::Invalid(
                "cannot truncate system.group0_history while this node takes part in group 0. \
                 Nothing was changed. First put this node into recovery (UPDATE \
                 system.scylla_local SET value = 'recovery' WHERE key = 'group0_upgrade_state') \
                 and restart it"
                    .into(),
            ));
        }
        self.no_other_takes_part()?;
        if let Some(group) = self.local.get(key::GROUP_ID).map(String::from) {
            self.local.set(&mut self.effects.persist, key::HISTORY_TRUNCATED, group);
        }
        self.forget_history();
        Ok(())
    }

    /// Returns an error if another live host still takes part in this node's stored group 0.
    ///
    /// Hosts that are still joining the ring are an exception. A person cannot put them into
    /// recovery, because they do not serve CQL yet, so they must not block the recovery. They find
    /// the new group 0 by themselves afterwards.
    fn no_other_takes_part(&self) -> Result<(), CqlError> {
        let Some(ours) = self.local.get(key::GROUP_ID) else { return Ok(()) };
        let is_in = |it: &Endpoint| {
            it.status.is_member() && it.group.is_some_and(|id| id.to_string() == ours)
        };
        let other =
            self.cluster.live().find(|host| self.cluster.endpoints().get(host).is_some_and(is_in));
        other.map_or(Ok(()), |host| {
            Err(CqlError::Invalid(format!(
                "host {host} still takes part in group 0, and this statement would prevent this \
                 node from returning to that group. Nothing was changed. To found a new group 0, \
                 first put every live node into recovery (UPDATE system.scylla_local SET value = \
                 'recovery' WHERE key = 'group0_upgrade_state') and restart each one. To keep the \
                 present group, clear the stored recovery state of this node (DELETE value FROM \
                 system.scylla_local WHERE key = 'group0_upgrade_state') and restart the node"
            )))
        })
    }

    /// Deletes the stored Raft state of a former group 0. Returns an error if `group` is this
    /// node's current group, because a member that forgets its vote could vote twice in the same
    /// term.
    fn erase_group(&mut self, group: GroupId) -> Result<(), CqlError> {
        if self.local.get(key::GROUP_ID) == Some(&group.to_string())
            || self.group0.raft.as_ref().is_some_and(|(id, _)| *id == group)
        {
            return Err(CqlError::Invalid(format!(
                "{group} is the current group 0 of this node, and the node must not forget its \
                 vote in that group. Nothing was changed. Only rows of earlier groups can be \
                 deleted"
            )));
        }
        self.effects.persist.writes.extend(Stored::erase(group));
        Ok(())
    }
}

/// Whether the stored value satisfies a condition on the column `value`.
fn is_met(condition: &Relation, stored: Option<&str>) -> bool {
    match only(std::slice::from_ref(condition), "value") {
        Some(Term::Null) => stored.is_none(),
        Some(term) => stored.is_some() && text(term) == stored,
        None => false,
    }
}

/// Returns the answer to a conditional write: whether it was applied, and the value before.
fn applied(is_applied: bool, before: Option<&str>) -> ClientReply {
    ClientReply::Rows(ResultSet {
        keyspace: "system".into(),
        table: "scylla_local".into(),
        columns: vec![("[applied]".into(), CqlType::Boolean), ("value".into(), CqlType::Text)],
        rows: vec![vec![Some(Value::Boolean(is_applied)), before.map(Value::text)]],
        next: None,
    })
}

/// Whether the table accepts any write by hand.
pub fn accepts_manual_writes(table: &str, keyspace: &str) -> bool {
    let open = [
        "scylla_local",
        "discovery",
        "group0_history",
        "topology",
        "raft",
        "raft_snapshots",
        "raft_snapshot_config",
    ];
    keyspace == "system" && open.contains(&table)
}

fn manual_write(table: &str, change: &Modification) -> Option<ManualWrite> {
    match (table, change) {
        ("scylla_local", change) => of_local(change),
        ("discovery", Modification::Truncate) => Some(ManualWrite::ForgetDiscovery),
        ("group0_history", Modification::Truncate) => Some(ManualWrite::ForgetHistory),
        ("topology", Modification::Truncate) => Some(ManualWrite::ForgetNothing),
        (
            "raft" | "raft_snapshots" | "raft_snapshot_config",
            Modification::Delete { columns, filter },
        ) if columns.is_empty() => Some(ManualWrite::EraseGroup(group_id(filter)?)),
        _ => None,
    }
}

fn of_local(change: &Modification) -> Option<ManualWrite> {
    match change {
        Modification::Update { set, filter } if key_of(filter) == Some(key::UPGRADE_STATE) => {
            match set.as_slice() {
                [(column, value)] if column == "value" && is_recovery(value) => {
                    Some(ManualWrite::EnterRecovery)
                }
                _ => None,
            }
        }
        Modification::Insert(values) => match values.as_slice() {
            [(a, x), (b, y)]
                if (a.as_str(), b.as_str()) == ("key", "value")
                    && is_state(x)
                    && is_recovery(y) =>
            {
                Some(ManualWrite::EnterRecovery)
            }
            _ => None,
        },
        Modification::Delete { columns, filter }
            if columns.iter().all(|column| column == "value") =>
        {
            match key_of(filter) {
                Some(key::UPGRADE_STATE) => Some(ManualWrite::LeaveRecovery),
                Some(key::GROUP_ID) => Some(ManualWrite::ForgetGroupId),
                _ => None,
            }
        }
        Modification::Update { .. } | Modification::Delete { .. } | Modification::Truncate => None,
    }
}

/// The value of a filter that only says `column = value`.
fn only<'a>(filter: &'a [Relation], column: &str) -> Option<&'a Term> {
    match filter {
        [Relation { columns, of_token: false, operator: Operator::Equal, terms }]
            if columns.as_slice() == [column] =>
        {
            match terms.as_slice() {
                [term] => Some(term),
                _ => None,
            }
        }
        _ => None,
    }
}

fn key_of(filter: &[Relation]) -> Option<&str> {
    text(only(filter, "key")?)
}

fn group_id(filter: &[Relation]) -> Option<GroupId> {
    match only(filter, "group_id")? {
        Term::Uuid(id) => Some(GroupId(*id)),
        Term::Bound(bytes) => Uuid::from_slice(bytes).ok().map(GroupId),
        _ => None,
    }
}

fn is_state(term: &Term) -> bool {
    text(term) == Some(key::UPGRADE_STATE)
}

fn is_recovery(term: &Term) -> bool {
    text(term) == Some(UpgradeState::Recovery.name())
}

/// The text of a literal, or the value that is bound to a prepared statement.
fn text(term: &Term) -> Option<&str> {
    match term {
        Term::Text(text) => Some(text),
        Term::Bound(bytes) => std::str::from_utf8(bytes).ok(),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cql::{
        ast::{Modify, Statement},
        parse::parse,
    };

    fn read(text: &str) -> Option<ManualWrite> {
        match parse(text).unwrap() {
            Statement::Modify(Modify { table, change, .. }) => manual_write(&table.name, &change),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn the_documented_manual_writes_are_accepted() {
        let group = GroupId(Uuid::from_u128(7));
        let erase = format!("DELETE FROM system.raft WHERE group_id = {group}");
        let cases = [
            (
                "UPDATE system.scylla_local SET value='recovery' WHERE key='group0_upgrade_state';",
                ManualWrite::EnterRecovery,
            ),
            (
                "update system.scylla_local set value = 'recovery' where key = \
                 'group0_upgrade_state'",
                ManualWrite::EnterRecovery,
            ),
            (
                "INSERT INTO system.scylla_local (key, value) VALUES ('group0_upgrade_state', \
                 'recovery')",
                ManualWrite::EnterRecovery,
            ),
            (
                "DELETE value FROM system.scylla_local WHERE key='group0_upgrade_state';",
                ManualWrite::LeaveRecovery,
            ),
            (
                "DELETE FROM system.scylla_local WHERE key = 'group0_upgrade_state'",
                ManualWrite::LeaveRecovery,
            ),
            (
                "DELETE value FROM system.scylla_local WHERE key='raft_group0_id'",
                ManualWrite::ForgetGroupId,
            ),
            ("TRUNCATE system.discovery", ManualWrite::ForgetDiscovery),
            ("TRUNCATE TABLE system.group0_history;", ManualWrite::ForgetHistory),
            ("TRUNCATE system.topology", ManualWrite::ForgetNothing),
            (erase.as_str(), ManualWrite::EraseGroup(group)),
        ];
        for (statement, meant) in cases {
            assert_eq!(read(statement), Some(meant), "{statement}");
        }
    }

    #[test]
    fn other_writes_to_system_tables_are_refused() {
        let other = [
            "UPDATE system.scylla_local SET value='use_post_raft_procedures' WHERE \
             key='group0_upgrade_state'",
            "UPDATE system.scylla_local SET value='recovery' WHERE key='raft_group0_id'",
            "UPDATE system.scylla_local SET value='recovery' WHERE key IN ('group0_upgrade_state')",
            "UPDATE system.scylla_local SET value=null WHERE key='group0_upgrade_state'",
            "DELETE value FROM system.scylla_local WHERE key='enabled_features'",
            "DELETE key FROM system.scylla_local WHERE key='group0_upgrade_state'",
            "TRUNCATE system.scylla_local",
            "TRUNCATE system.raft",
            "DELETE FROM system.discovery WHERE key = 'peers'",
            "DELETE FROM system.raft WHERE group_id = 'text'",
        ];
        assert!(other.into_iter().all(|text| read(text).is_none()));
    }
}
