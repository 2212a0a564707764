//! The answer of one node, or why it gave none.

use super::{node::Facts, states::Mode};
use crate::scylla::release::Behavior;
use serde::{Deserialize, Serialize};
use std::fmt;
use uuid::Uuid;

/// A node of the cluster, and its answer.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Node {
    /// Its address, or the name of its pod.
    pub name: String,
    /// Its host id. If the node did not answer, other nodes may have reported the id.
    pub host_id: Option<Uuid>,
    /// The facts that the node reports, or the reason why there are none.
    pub answer: Result<Facts, ReadFailure>,
    /// Further facts from its REST API.
    pub api: Api,
}

/// Facts from the REST API of a node. All are `None` if the API does not answer.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Api {
    /// The operation mode. `NORMAL` once the node has started.
    pub mode: Option<String>,
    /// The leader of group 0. Nil if the node knows no leader.
    pub leader: Option<Uuid>,
    /// A description of the problem, if the API's answers have one.
    pub complaint: Option<String>,
    /// Whether the API answers only at 127.0.0.1 of the node's machine.
    pub is_local: bool,
}

impl Node {
    /// Whether it gives no answer at all. One that refuses the credentials serves other clients.
    pub(crate) const fn is_unresponsive(&self) -> bool {
        matches!(self.answer, Err(ReadFailure::Other(_) | ReadFailure::NoMember(_)))
    }
}

impl Api {
    pub(crate) fn mode(&self) -> Option<Mode> {
        self.mode.as_deref().map(Mode::read)
    }
}

/// The reason why a node reports no facts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReadFailure {
    /// The role with this name may not read the keyspace `system`.
    NoRights(String),
    /// The role may not write to the keyspace `system`.
    NoWriteRights {
        /// The name of the role.
        user: String,
        /// The server's text.
        message: String,
    },
    /// The node is down or cannot be reached. The text for people says how the attempt ended.
    Other(String),
    /// Starting the node would not help: it refuses the login or the handshake, or its answer
    /// cannot be used. The text for people has the remedy.
    Refused(String),
    /// Another node answers at the address of this member.
    OtherHost {
        /// The host id of the node that answers.
        host: Uuid,
        /// The name of that node's cluster. `None` if it is a member of this one.
        cluster: Option<String>,
    },
    /// The node answers, but belongs to another cluster.
    Stranger {
        /// Its host id.
        host: Uuid,
        /// The name of its cluster.
        cluster: String,
    },
    /// The user gave this address, but it does not answer, and no member is known to have it.
    NoMember(String),
}

impl fmt::Display for ReadFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoRights(user) => write!(
                f,
                "the role {user} may not read the keyspace system; a superuser can permit it in \
                 cqlsh: GRANT SELECT ON KEYSPACE system TO {};",
                quoted(user)
            ),
            Self::NoWriteRights { user, message } => write!(
                f,
                "the role {user} may not write to the keyspace system ({message}); a recovery \
                 needs a superuser. Only before {} is MODIFY on that keyspace enough",
                Behavior::SuperuserWrites.since()
            ),
            Self::Other(why) | Self::Refused(why) | Self::NoMember(why) => f.write_str(why),
            Self::OtherHost { host, cluster: None } => {
                write!(f, "its address leads to another member, host {host}")
            }
            Self::OtherHost { host, cluster: Some(name) } if name.is_empty() => {
                write!(f, "its address leads to host {host} of another cluster")
            }
            Self::OtherHost { host, cluster: Some(name) } => {
                write!(f, "its address leads to host {host} of another cluster, named {name}")
            }
            Self::Stranger { host, cluster } if cluster.is_empty() => {
                write!(f, "it is host {host} of another cluster")
            }
            Self::Stranger { host, cluster } => {
                write!(f, "it is host {host} of another cluster, named {cluster}")
            }
        }
    }
}

/// Returns the name of a role in quotes. CQL then accepts even a reserved word or capital letters.
pub fn quoted(role: &str) -> String {
    format!("\"{}\"", role.replace('"', "\"\""))
}
