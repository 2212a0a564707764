//! Checks that schema changes through group 0 are linearizable: the replies to clients must agree
//! with the order of the changes in the log.

use super::{Invariant, Turn, Verdict, applied_once::MISSING_ROWS};
use crate::{events::Events, process::Pid};
use group0_core::{
    group0::History,
    ids::GroupId,
    schema::Rows,
    store::{Point, Table, Write},
    upgrade::UpgradeState,
};
use group0_testkit::history::{self, Operation, OperationKind, Reply, Row};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

#[derive(Default)]
pub struct Linear {
    /// The history of each group, which consists of the rows of `system.group0_history`. Each row
    /// is taken from the first node that stored it. Another invariant checks that the other nodes
    /// store the same rows.
    orders: BTreeMap<GroupId, BTreeMap<Vec<u8>, Vec<u8>>>,
    /// The groups that have a history, and whether each of them began with an empty schema.
    groups: Vec<(GroupId, bool)>,
    /// Whether a recovery has founded a new group. The new group begins with the schema of the
    /// survivors. Parts of this schema may not appear in the history of any group.
    has_recovered: bool,
    /// The operations of all clients, each with the group that the answering node was in at the
    /// time.
    operations: Vec<(Option<GroupId>, Operation)>,
    group_of: BTreeMap<Pid, GroupId>,
    /// The nodes that have completed the upgrade, and since when.
    is_final: BTreeMap<Pid, Duration>,
}

impl Linear {
    /// Returns the client operations that belong to a group. An operation belongs to it if the
    /// answering node was in the group at the time, or if the group's history contains the change.
    fn of(&self, group: GroupId, order: &[Row]) -> Vec<Operation> {
        let tags: BTreeSet<_> = order.iter().filter_map(|row| row.tag.as_deref()).collect();
        let is_of_it = |(at, operation): &&(Option<GroupId>, Operation)| {
            *at == Some(group) || tags.contains(operation.tag.as_str())
        };
        self.operations.iter().filter(is_of_it).map(|(_, operation)| operation.clone()).collect()
    }

    /// Checks the replies to clients against the history of one group. A group that was founded by
    /// a recovery inherits a schema, and its history does not show how this schema was created. For
    /// such a group, replies that depend on the inherited schema are not checked. The same holds if
    /// a node in recovery mode took a change, which reached the group later as rows without a tag.
    fn judge(&self, group: GroupId, begins_with_nothing: bool) -> Verdict {
        let rows = self
            .orders
            .get(&group)
            .into_iter()
            .flatten()
            .map(|(key, row)| (key.as_slice(), row.as_slice()));
        let history = History::load(rows).ok_or("a row of the history cannot be read")?;
        let order: Vec<_> = history.rows().map(Row::of).collect();
        let mut operations = self.of(group, &order);
        let is_bypassing = |(_, operation): &(_, Operation)| {
            matches!(operation.kind, OperationKind::Change(_, Reply::Changed | Reply::Unknown))
                && !operation.was_final
                && !order.iter().any(|row| row.is(operation))
        };
        let has_merged = history.rows().any(|row| row.description.contains(MISSING_ROWS));
        if !begins_with_nothing || has_merged && self.operations.iter().any(is_bypassing) {
            operations.retain(|operation| !matches!(operation.kind, OperationKind::Columns(_)));
            for operation in &mut operations {
                if let OperationKind::Change(_, reply) = operation.kind {
                    operation.kind = OperationKind::Other(reply);
                }
            }
        }
        history::check(&order, &operations).map_err(|(_, flaw)| format!("{group}: {flaw}"))
    }
}

impl Invariant for Linear {
    fn name(&self) -> &'static str {
        "replies to clients agree with the order of the log"
    }

    fn on_turn(&mut self, turn: &Turn, _: &mut Events) -> Verdict {
        self.has_recovered |= turn.resets();
        if turn.passes(Point::GroupForgotten) {
            self.group_of.remove(&turn.pid);
        }
        if turn.upgrade_state == UpgradeState::PostRaft {
            self.is_final.entry(turn.pid).or_insert(turn.now);
        } else {
            self.is_final.remove(&turn.pid);
        }
        let Some(group) = &turn.group else { return Ok(()) };
        self.group_of.insert(turn.pid, group.id);
        for write in &turn.persist.writes {
            // Each row is first stored by itself, with its number as the key.
            if let Write::Put(Table::History, key, row) = write
                && key.len() == size_of::<u64>()
            {
                let order = self.orders.entry(group.id).or_insert_with(|| {
                    self.groups.push((group.id, self.groups.is_empty() && !self.has_recovered));
                    BTreeMap::new()
                });
                order.entry(key.clone()).or_insert_with(|| row.clone());
            }
        }
        Ok(())
    }

    fn on_operation(&mut self, operation: &Operation, events: &mut Events) {
        match operation.kind {
            OperationKind::Columns(_) => events.count("concurrent read"),
            OperationKind::Change(_, Reply::Changed) => events.count("concurrent change"),
            OperationKind::Change(_, Reply::Nothing) => {
                events.count("concurrent change with nothing to do");
            }
            OperationKind::Change(_, Reply::Refused) => events.count("concurrent change refused"),
            OperationKind::Change(..) | OperationKind::Other(_) => {}
        }
        let was_final = self
            .is_final
            .get(&operation.node)
            .is_some_and(|since| *since <= operation.requested_at);
        let group = self.group_of.get(&operation.node).copied();
        self.operations.push((group, Operation { was_final, ..operation.clone() }));
    }

    fn at_end(&mut self, _: &[(String, Rows)], events: &mut Events) -> Verdict {
        for (group, begins_with_nothing) in &self.groups {
            self.judge(*group, *begins_with_nothing)?;
        }
        events.count("history judged");
        if self.groups.len() > 1 {
            events.count("histories of several groups judged");
        }
        Ok(())
    }
}
