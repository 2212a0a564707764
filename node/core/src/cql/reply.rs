//! The answers to a statement: rows, a schema change, or an error.

use super::paging::Position;
use crate::value::{CqlType, Value};

/// The answer to a CQL client.
#[derive(Clone, Debug, PartialEq)]
pub enum ClientReply {
    /// Success without a result.
    Void,
    /// The session uses this keyspace from now on.
    SetKeyspace(String),
    /// A result set. For a `SELECT`, it contains only the requested page.
    Rows(ResultSet),
    /// The schema was changed.
    SchemaChange(SchemaEvent),
    /// The statement failed.
    Error(CqlError),
}

/// Rows with the types of their columns.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ResultSet {
    /// The keyspace of the columns.
    pub keyspace: String,
    /// The table of the columns.
    pub table: String,
    /// Name and type of each column.
    pub columns: Vec<(String, CqlType)>,
    /// Ordered by primary key unless the statement asks for another order.
    pub rows: Vec<Vec<Option<Value>>>,
    /// The position at which the next page begins, if there is one.
    pub next: Option<Position>,
}

impl ResultSet {
    /// The memory that the rows take, in bytes.
    pub fn bytes(&self) -> usize {
        let cells = self.rows.iter().flatten();
        cells.map(|cell| cell.as_ref().map_or(size_of::<Value>(), Value::bytes)).sum()
    }
}

/// A change of the schema, as the node reports it to CQL clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SchemaEvent {
    /// The kind of change.
    pub change: SchemaChange,
    /// The kind of element that changed.
    pub target: SchemaTarget,
    /// The keyspace.
    pub keyspace: String,
    /// The name of the table or type. Empty for a keyspace.
    pub name: String,
}

/// The kind of change to an element of the schema.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SchemaChange {
    /// CREATED
    Created,
    /// UPDATED
    Updated,
    /// DROPPED
    Dropped,
}

/// The kind of an element of the schema.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SchemaTarget {
    /// KEYSPACE
    Keyspace,
    /// TABLE. Events report views and indexes as tables, too.
    Table,
    /// TYPE
    Type,
}

/// Errors of the native protocol.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CqlError {
    /// 0x0000
    #[error("{0}")]
    Server(String),
    /// 0x1000: group 0 has no quorum, or similar.
    #[error("{message}")]
    Unavailable {
        /// The error text, which names the failure and the remedy.
        message: String,
        /// The number of voters that are needed.
        required: i32,
        /// The number of voters that are alive.
        alive: i32,
    },
    /// 0x1001: a limit of this node is reached. Nothing was executed. CQL drivers try another node.
    #[error("{0}")]
    Overloaded(String),
    /// The CQL error with code 0x1100: it is unknown whether the schema change will take effect.
    /// CQL drivers do not retry automatically after this code, as they do after 0x0000 (server
    /// error) and 0x1000 (unavailable).
    #[error("{0}")]
    Unknown(String),
    /// 0x2000
    #[error("{0}")]
    Syntax(String),
    /// 0x2100
    #[error("{0}")]
    Unauthorized(String),
    /// 0x2200
    #[error("{0}")]
    Invalid(String),
    /// 0x2300
    #[error("{0}")]
    Config(String),
    /// 0x2400
    #[error("{message}")]
    AlreadyExists {
        /// The text of the error.
        message: String,
        /// The existing keyspace, or that of the existing table.
        keyspace: String,
        /// The existing table. Empty if it is a keyspace that exists.
        table: String,
    },
}
