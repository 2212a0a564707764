//! The answers of a cluster's nodes, and the verdict on them.

use super::{
    facts::{Facts, Member},
    release::Behavior,
};
use crate::model::{
    finding::{Finding, Outcome},
    quorum::Quorum,
};
use serde::{Deserialize, Serialize};
use std::fmt;
use uuid::Uuid;

/// The words that mark a [`ReadFailure::NoWriteRights`] in a rehearsal, which keeps only its text.
pub(crate) const MAY_NOT_WRITE: &str = "may not write to the keyspace system";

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
                "the role {user} {MAY_NOT_WRITE} ({message}); a recovery \
                 needs a superuser. Only before {} is MODIFY on that keyspace enough",
                Behavior::SuperuserWrites.since()
            ),
            Self::Other(why) | Self::Refused(why) | Self::NoMember(why) => f.write_str(why),
            Self::OtherHost { host, cluster: None } => {
                write!(f, "its address leads to another member, host {host}")
            }
            Self::OtherHost { host, cluster: Some(name) } => {
                write!(f, "its address leads to host {host} of another cluster, named {name}")
            }
            Self::Stranger { host, cluster } => {
                write!(f, "it is host {host} of another cluster, named {cluster}")
            }
        }
    }
}

/// The next command that the user should run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Next {
    /// The request to upgrade the topology, sent to any one node.
    UpgradeTopology,
}

/// The verdict on a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// Whether the cluster is ready.
    pub outcome: Outcome,
    /// The result as a sentence for people.
    pub summary: String,
    /// The reasons for the result, in the order in which the user should deal with them.
    pub findings: Vec<Finding>,
    /// Remarks that do not change the result.
    pub notes: Vec<Finding>,
    /// The next command, if nothing prevents it.
    pub next: Option<Next>,
    /// The voters of group 0. `None` if no node reports any, or if their majority is not known.
    pub quorum: Option<Quorum>,
}

/// Whether `member` shows that `host` has joined and is up.
pub fn is_up(member: &Member, host: Uuid) -> bool {
    member.host_id == Some(host) && member.up && member.status == "NORMAL"
}

/// Returns the name of a role in quotes. CQL then accepts even a reserved word or capital letters.
pub fn quoted(role: &str) -> String {
    format!("\"{}\"", role.replace('"', "\"\""))
}
