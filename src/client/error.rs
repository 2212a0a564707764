//! Why a port, the REST API or the CQL server of a node gives no answer.

use crate::scylla::facts::fact::Fact;
use cassandra_protocol::frame::message_error::ErrorType;
use std::time::Duration;

/// A failure outside of CQL, which has [its own](CqlFailure).
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Error {
    /// Nothing was sent.
    #[error("port {port}: {why}")]
    Connect { port: u16, why: String },
    #[error("the HTTP connection failed: {0}")]
    Handshake(String),
    /// The server at the node's REST port has another host id.
    #[error("another server answers at that port")]
    OtherServer,
    /// The session has no connection to the REST API, for this reason.
    #[error("its REST API cannot be reached: {0}")]
    NoRest(Box<Self>),
    /// The connection broke, or the answer exceeds a limit. The request may have taken effect.
    #[error("{path}: the request failed: {why}")]
    Broken { path: String, why: String },
    /// The request may have taken effect, or may still do so.
    #[error("{path}: no answer within {} s (--timeout, or spec.deadlines.rpc)", limit.as_secs_f32())]
    Timeout { path: String, limit: Duration },
    /// The server has refused the request. `message` is its own text.
    #[error("{path}: status {status}")]
    Status { path: String, status: u16, message: Option<String> },
    #[error("{path}: the answer is not JSON")]
    NoJson { path: String },
}

/// Returns the line in which ScyllaDB refuses to exclude or to remove a host that lives. Its REST API
/// and `nodetool` have no code for that.
pub(crate) fn host_alive(answer: &str) -> Option<String> {
    let signs = ["because it's alive", "the node being removed is alive"];
    let line = answer.lines().find(|line| signs.iter().any(|sign| line.contains(sign)))?;
    Some(crate::text::shortened(line.trim(), 300))
}

impl From<Error> for crate::stored::journal::Failure {
    /// Says whether a request that changes something may have taken effect.
    fn from(error: Error) -> Self {
        match error {
            Error::Status { message: Some(message), .. } => {
                host_alive(&message).map_or(Self::Refused(message), Self::HostAlive)
            }
            Error::Broken { .. } | Error::Timeout { .. } | Error::NoJson { .. } => {
                Self::Unknown(error.to_string())
            }
            Error::Connect { .. }
            | Error::Handshake(_)
            | Error::OtherServer
            | Error::NoRest(_)
            | Error::Status { .. } => Self::Refused(error.to_string()),
        }
    }
}

impl From<Error> for crate::scylla::facts::answer::ReadFailure {
    /// The node has answered through CQL before, so starting it would not help.
    fn from(error: Error) -> Self {
        Self::Refused(error.to_string())
    }
}

/// The reason why a node did not return rows.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CqlFailure {
    /// There is no connection, or the answer took too long.
    #[error("{0}")]
    Unreachable(String),
    /// The server closed the connection, or the network did.
    #[error("{0}")]
    Broken(String),
    /// The server refused the login, or requires one that is missing.
    #[error("{0}")]
    Login(String),
    /// The server answered the statement with an error.
    #[error("{message}")]
    Refused {
        /// The error code.
        code: ErrorType,
        /// The server's message.
        message: String,
    },
    /// The server does not speak CQL, or its answer does not fit the request.
    #[error("{0}")]
    Foreign(String),
}

impl CqlFailure {
    /// Whether the node's release lacks the table or the column.
    pub(crate) const fn is_missing(&self) -> bool {
        matches!(self, Self::Refused { code: ErrorType::Invalid, .. })
    }
}

impl<T> From<Result<T, Error>> for Fact<T> {
    fn from(answer: Result<T, Error>) -> Self {
        match answer {
            Ok(value) => Self::Known(value),
            Err(Error::NoRest(_) | Error::Status { status: 404, .. }) => Self::Absent,
            Err(why) => Self::Unread { why: why.to_string() },
        }
    }
}
