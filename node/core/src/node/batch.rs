//! The commands that the leader appends together, and their effect on the schema.
//!
//! The leader computes that effect while it builds the batch, because each command is validated
//! against the ones before it. It keeps the result, and so need not merge the rows again when the
//! batch is committed.

use super::{Node, sync::SchemaEffects};
use crate::{
    group0::{Command, History},
    ids::TimeUuid,
    schema::Schema,
};
use bytes::Bytes;
use uuid::Uuid;

/// A schema, and the state id of the last command that has led to it.
pub struct Tip {
    pub schema: Schema,
    pub last: Option<TimeUuid>,
}

impl Tip {
    fn identity(&self) -> (Uuid, Option<TimeUuid>) {
        (self.schema.version(), self.last)
    }
}

/// Consecutive commands of the log.
pub struct Batch {
    /// Identifies the state before the first command.
    start: (Uuid, Option<TimeUuid>),
    tip: Tip,
    /// Each command, with the data of its log entry.
    commands: Vec<(Bytes, Command)>,
    effects: Vec<SchemaEffects>,
    has_merge: bool,
}

impl Batch {
    pub fn after(tip: Tip) -> Self {
        let start = tip.identity();
        Self { start, tip, commands: Vec::new(), effects: Vec::new(), has_merge: false }
    }

    /// The state after the last command.
    pub const fn tip(&self) -> &Tip {
        &self.tip
    }

    /// The tip, if a command that is built on it stays correct when it is sent to another leader.
    ///
    /// A merge of rows may follow any state, so its state id does not identify a schema. A command
    /// that follows it could take effect without the commands before the merge.
    pub const fn base_for_own_change(&self) -> Option<&Tip> {
        if self.has_merge { None } else { Some(&self.tip) }
    }

    pub const fn is_empty(&self) -> bool {
        self.commands.is_empty()
    }

    /// Adds a command. `history` must be that of the state before the batch.
    pub fn push(&mut self, data: Bytes, command: Command, history: &History) {
        if command.applies_to(self.tip.last) && !history.contains(command.state) {
            let merged = self.tip.schema.merge(&command.rows);
            self.effects.extend(SchemaEffects::of(&self.tip.schema, &merged));
            self.tip.last = Some(command.state);
            self.has_merge |= command.previous.is_none();
        }
        self.commands.push((data, command));
    }
}

impl Node {
    /// The state that this node has applied.
    pub(super) fn applied_tip(&self) -> Tip {
        Tip { schema: self.schema.clone(), last: self.history.last() }
    }

    /// If exactly the leader's last batch is committed, and the schema has not changed since it was
    /// built, adopts its schema and returns its commands. Otherwise the caller must merge their rows.
    pub(super) fn adopt_batch<'a>(
        &mut self,
        committed: impl Iterator<Item = &'a Bytes>,
    ) -> Option<Vec<Command>> {
        let batch = self.group0.ordering.batch.take()?;
        let is_whole = committed.eq(batch.commands.iter().map(|(data, _)| data));
        if !is_whole || batch.start != self.applied_tip().identity() {
            return None;
        }

        self.schema = batch.tip.schema;
        for effects in batch.effects {
            self.publish_schema(effects);
        }
        Some(batch.commands.into_iter().map(|(_, command)| command).collect())
    }
}

#[test]
fn the_leader_builds_no_own_command_on_a_merge_of_rows() {
    use crate::{
        group0::PreviousState,
        ids::{HostId, Micros},
        schema::Rows,
    };

    let mut batch = Batch::after(Tip { schema: Schema::default(), last: None });
    let mut offers_base_after = |at, is_merge: bool| {
        let command = Command {
            rows: Rows::default(),
            previous: (!is_merge).then_some(PreviousState(batch.tip().last)),
            state: TimeUuid::new(Micros(at), 0),
            creator: HostId(Uuid::nil()),
            description: String::new(),
        };
        batch.push(Bytes::new(), command, &History::default());
        batch.base_for_own_change().is_some()
    };

    assert!(offers_base_after(1, false));
    assert!(!offers_base_after(2, true));
    assert!(!offers_base_after(3, false));
}
