//! The commands in the log of group 0.

use crate::{
    ids::{HostId, TimeUuid},
    schema::Rows,
};
use serde::{Deserialize, Serialize};

/// One change of the schema, totally ordered by the log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Command {
    /// The changed rows.
    pub rows: Rows,
    /// The id of the schema state on which the command is based (see `system.group0_history`). The
    /// command takes effect only if that state is still the latest one when the command is applied.
    /// The exception is a command that only merges schema rows: it has `None` here and takes effect
    /// on any schema state.
    pub previous: Option<PreviousState>,
    /// The state id after the command.
    pub state: TimeUuid,
    /// The host that made the command.
    pub creator: HostId,
    /// The text for the history, e.g. `CQL DDL statement: "…"`.
    pub description: String,
}

impl Command {
    /// Whether the command may follow the state `last`. A merge of rows may follow any state.
    pub fn applies_to(&self, last: Option<TimeUuid>) -> bool {
        self.previous.is_none_or(|PreviousState(state)| state == last)
    }

    /// Encodes the command as the data of a log entry.
    pub fn encode(&self) -> Vec<u8> {
        let Self { rows, previous, state, creator, description } = self;
        let rest = postcard::to_vec(&(previous, state, creator, description));
        let rest = rest.unwrap_or_default();
        let mut bytes = Vec::with_capacity(rows.encoded_size_max() + rest.len());
        rows.encode_into(&mut bytes);
        bytes.extend(rest);
        bytes
    }

    /// Decodes the data of a log entry. `None` if it holds no command.
    pub fn read(data: &[u8]) -> Option<Self> {
        Self::take(data).map(|(command, _)| command)
    }

    /// Like [`Self::read`], and returns the bytes after the command.
    pub(super) fn take(data: &[u8]) -> Option<(Self, &[u8])> {
        let (rows, rest) = Rows::take(data)?;
        let ((previous, state, creator, description), rest) =
            postcard::take_from_bytes(rest).ok()?;
        Some((Self { rows, previous, state, creator, description }, rest))
    }
}

/// The state id that a command is based on. `None` inside if the history was empty.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PreviousState(pub Option<TimeUuid>);

/// A row of `system.group0_history`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HistoryRow {
    /// The state id after the command.
    pub state: TimeUuid,
    /// The description of the command.
    pub description: String,
}
