//! Checks whether a history of schema changes through group 0 is linearizable. A history consists
//! of the clients' operations, the answers to them, and the log of group 0.
//!
//! A correct history has these properties:
//!
//! * A change takes effect at one moment between its request and its answer. The position of the
//!   change in the log shows this moment.
//! * The answers "there was nothing to do" and "the statement is invalid" are also true at one
//!   moment between request and answer.
//! * A `SELECT` reads one node and may return an old state, but that state is always the complete
//!   schema at one position of the log. The state is never older than the result of an earlier read
//!   of the same node. It never contains a change that was requested after the read ended.
//!
//! `names` models the effect of changes, and `check` compares the answers with the log. For `n`
//! operations, the check takes time in proportion to `n log n`.

mod check;
mod names;

pub use check::{Anomaly, check};
pub use names::{Names, Statement, columns, query};

use group0_core::{cql::reply::CqlError, group0::HistoryRow, ids::TimeUuid};
use std::{collections::BTreeSet, time::Duration};

/// The answer to a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reply {
    /// The statement changed something.
    Changed,
    /// There was nothing to do.
    Nothing,
    /// The statement is invalid in the current state.
    Refused,
    /// The statement was not carried out, for a reason unrelated to the schema.
    NotDone,
    /// The outcome is unknown.
    Unknown,
}

impl Reply {
    /// Classifies an error.
    pub fn of(error: &CqlError) -> Self {
        match error {
            CqlError::Invalid(_) | CqlError::Config(_) | CqlError::AlreadyExists { .. } => {
                Self::Refused
            }
            CqlError::Unknown(_) => Self::Unknown,
            CqlError::Server(message) if message.contains("it is unknown whether") => Self::Unknown,
            _ => Self::NotDone,
        }
    }
}

/// An operation of a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OperationKind {
    /// A change whose effect `names` does not model, and its answer.
    Other(Reply),
    /// This change, and its answer. The history must also contain all other changes to the same
    /// names.
    Change(Statement, Reply),
    /// A read of all columns, and its result.
    Columns(BTreeSet<String>),
}

/// One operation, with its times.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Operation {
    /// A unique tag.
    pub tag: String,
    /// The index of the node that received the request.
    pub node: usize,
    /// When the client sent the request.
    pub requested_at: Duration,
    /// When the client received the answer or gave up.
    pub answered_at: Duration,
    /// The operation.
    pub kind: OperationKind,
    /// Whether the node had completed the upgrade when it received the request. Only then are its
    /// changes in the log.
    pub was_final: bool,
}

/// A row of the order, that is of group 0's history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    /// Its state id.
    pub state: TimeUuid,
    /// The tag of the change; `None` if no client requested it.
    pub tag: Option<String>,
}

const BEFORE_TAG: &str = "/* change ";
const AFTER_TAG: &str = " */";

/// Adds the tag to a statement as a comment, which the history preserves.
pub fn tagged(text: &str, tag: &str) -> String {
    format!("{text} {BEFORE_TAG}{tag}{AFTER_TAG}")
}

impl Row {
    /// Converts a row of `system.group0_history`.
    pub fn of(row: &HistoryRow) -> Self {
        let tag =
            row.description.split_once(BEFORE_TAG).and_then(|(_, rest)| rest.split_once(AFTER_TAG));
        Self { state: row.state, tag: tag.map(|(tag, _)| tag.to_owned()) }
    }

    /// Whether this row belongs to the operation.
    pub fn is(&self, operation: &Operation) -> bool {
        self.tag.as_ref() == Some(&operation.tag)
    }
}

impl Operation {
    /// The answer, if the operation is a change.
    fn reply(&self) -> Option<Reply> {
        match self.kind {
            OperationKind::Other(reply) | OperationKind::Change(_, reply) => Some(reply),
            OperationKind::Columns(_) => None,
        }
    }

    /// Whether the answer only describes a state, without a row of its own in the order.
    fn is_about_state(&self) -> bool {
        match self.kind {
            OperationKind::Change(_, Reply::Nothing | Reply::Refused) => self.was_final,
            OperationKind::Columns(_) => true,
            OperationKind::Other(_) | OperationKind::Change(..) => false,
        }
    }

    /// Whether the client received the answer before the other operation was sent.
    pub fn is_before(&self, other: &Self) -> bool {
        self.reply() != Some(Reply::Unknown) && self.answered_at < other.requested_at
    }
}
