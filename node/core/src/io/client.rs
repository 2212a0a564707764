//! The request of a CQL client. [`crate::cql::reply`] has the answers.

use crate::cql::ast::Statement;

/// One parsed statement of a CQL client. The I/O layer (`group0-node`) keeps the state of the
/// client's connection.
#[derive(Clone, Debug)]
pub struct ClientRequest {
    /// The statement as parsed, with bound values in place.
    pub statement: Statement,
    /// The text of the statement, for the history and for errors.
    pub text: String,
    /// The keyspace that the session uses.
    pub keyspace: Option<String>,
}
