//! The upgrade procedure. Before it, schema changes spread by gossip. After it, they go through
//! group 0. The procedure normally runs only once, but each recovery repeats it.
//!
//! [`machine`] is the procedure as a state machine without time, random ids or side effects.
//! [`crate::node`] carries out its actions. The model checker explores the same state machine with
//! a simulated Raft log.
//!
//! [`feature`] decides when the procedure may begin. All status reports about the upgrade use the
//! types [`UpgradeState`], [`UpgradeStep`] and [`WaitingOn`].

pub mod feature;
pub mod machine;
mod view;

pub use group0_types::{UpgradeState, UpgradeStep};
pub use view::View;

use crate::ids::{GroupId, HostId};
use group0_types::{Wait, WaitKind};
use std::fmt;

/// One thing that the upgrade waits for. All texts about it, in logs and in the status, are made
/// from this type.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum WaitingOn {
    /// The reply of a host to a verb.
    Answer {
        /// The host.
        host: HostId,
        /// The verb.
        verb: &'static str,
    },
    /// `system.peers` must list this host, which gossip knows.
    UnknownToPeersTable(HostId),
    /// This host must appear in the configuration of group 0.
    Membership(HostId),
    /// Group 0 must leave its joint configuration.
    JointConfiguration,
    /// This member must enter `synchronize`.
    Synchronize(HostId),
    /// A read barrier of group 0 must pass.
    ReadBarrier,
    /// The schema of this host must become equal to ours.
    SchemaAgreement(HostId),
    /// Discovery must find a group 0, or the host that founds it.
    Discovery,
    /// This group must add the node and send its snapshot.
    GroupMembership(GroupId),
    /// The back-off after this failure must end.
    Retry(String),
    /// Group 0 must commit the rows that it lacks.
    MissingRows,
}

impl From<WaitingOn> for Wait {
    fn from(waiting: WaitingOn) -> Self {
        let text = waiting.to_string();
        let (kind, host) = match waiting {
            WaitingOn::Answer { host, .. } => (WaitKind::Answer, Some(host)),
            WaitingOn::UnknownToPeersTable(host) => (WaitKind::UnknownToPeersTable, Some(host)),
            WaitingOn::Membership(host) => (WaitKind::Membership, Some(host)),
            WaitingOn::JointConfiguration => (WaitKind::JointConfiguration, None),
            WaitingOn::Synchronize(host) => (WaitKind::Synchronize, Some(host)),
            WaitingOn::ReadBarrier => (WaitKind::ReadBarrier, None),
            WaitingOn::SchemaAgreement(host) => (WaitKind::SchemaAgreement, Some(host)),
            WaitingOn::Discovery => (WaitKind::Discovery, None),
            WaitingOn::GroupMembership(_) => (WaitKind::TakenIn, None),
            WaitingOn::Retry(_) => (WaitKind::Retry, None),
            WaitingOn::MissingRows => (WaitKind::Surplus, None),
        };
        Self { kind, host, text }
    }
}

impl fmt::Display for WaitingOn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Answer { host, verb } => write!(f, "answer of {host} to {verb}"),
            Self::UnknownToPeersTable(host) => {
                write!(f, "host {host}, known from gossip, to appear in system.peers")
            }
            Self::Membership(host) => write!(f, "{host} to join group 0"),
            Self::JointConfiguration => f.write_str("group 0 to leave its joint configuration"),
            Self::Synchronize(host) => write!(f, "{host} to enter synchronize"),
            Self::ReadBarrier => f.write_str("a read barrier of group 0"),
            Self::SchemaAgreement(host) => {
                write!(f, "the schema of {host} to become equal to that of this node")
            }
            Self::Discovery => f.write_str("the search for group 0, or for a host to create it"),
            Self::GroupMembership(group) => {
                write!(f, "group 0 {group} to add this host and send it a snapshot")
            }
            Self::Retry(cause) => {
                write!(f, "the next attempt, because the last one failed: {cause}")
            }
            Self::MissingRows => {
                f.write_str("group 0 to commit the schema rows that only this node has")
            }
        }
    }
}
