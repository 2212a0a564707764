//! A command on its way from the node that made it to the leader of group 0.

use super::Command;
use crate::{
    ids::{Micros, TimeUuid},
    raft::MAX_COMMAND_BYTES,
};
use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// A proposed command, with the statement from which it was made.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proposal {
    /// The command, based on the schema that the proposing node had applied.
    pub command: Command,
    /// The encoding of `command`, followed by that of `source`.
    pub bytes: Bytes,
    command_bytes: usize,
    /// Absent for a merge of rows, for a very long statement, and in proposals of release 0.1.0.
    pub source: Option<Source>,
}

/// The input that the leader needs to rebase a command, that is, to rebuild it on a newer schema.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Source {
    /// The client's statement.
    pub text: String,
    /// The keyspace that the client's session uses.
    pub keyspace: Option<String>,
    /// The applied index of the proposing node. The command can only be at later indexes.
    pub applied: u64,
}

impl Proposal {
    /// Encodes a proposal. Leaves `source` out if the result would be too large for a log entry.
    /// Release 0.1.0 ignores bytes after a command, so nodes of that release accept the proposal too.
    pub fn new(command: Command, mut source: Option<Source>) -> Self {
        let mut bytes = command.encode();
        let command_bytes = bytes.len();

        let encoded = source.as_ref().and_then(|source| postcard::to_vec(source).ok());
        match encoded {
            Some(encoded) if command_bytes + encoded.len() <= MAX_COMMAND_BYTES => {
                bytes.extend(encoded);
            }
            _ => source = None,
        }
        Self { command, bytes: bytes.into(), command_bytes, source }
    }

    /// Decodes a proposal. Returns `None` if the data does not begin with a command.
    pub fn read(bytes: Bytes) -> Option<Self> {
        let (command, rest) = Command::take(&bytes)?;
        let (command_bytes, source) = (bytes.len() - rest.len(), postcard::from_bytes(rest).ok());
        Some(Self { command, bytes, command_bytes, source })
    }

    /// The data of the log entry.
    pub fn encoded_command(&self) -> Bytes {
        self.bytes.slice(..self.command_bytes)
    }
}

/// The random part of a state id. When the leader rebases a command onto a newer schema, the state
/// id gets a later timestamp, but this part stays the same. The proposing node uses it to recognize
/// its command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Mark(u64);

impl Mark {
    /// The mark of a state id.
    pub const fn of(state: TimeUuid) -> Self {
        Self(state.0.as_u64_pair().1)
    }

    /// The state id with this mark and that time.
    pub fn state_at(self, at: Micros) -> TimeUuid {
        TimeUuid::new(at, self.0)
    }
}
