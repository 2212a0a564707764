//! The messages between nodes, as the core uses them. `peer.proto` defines how they are encoded. A
//! message that cannot be decoded is refused before it reaches the core.

use crate::{
    discovery::{DiscoveryPeer, ExchangeReply},
    gossip::Endpoint,
    ids::{GroupId, HostId, Incarnation, Micros},
    raft::{Member, RaftMessage},
    schema::{Digests, Rows},
    status::Path,
};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::net::SocketAddr;

/// The sender and the receiver. Every message between nodes carries this header.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Header {
    /// `cluster_name`
    pub cluster: String,
    /// The sender.
    pub from: HostId,
    /// The address at which the sender listens.
    pub from_address: SocketAddr,
    /// The host that the sender wants to reach. Absent while the sender knows only an address.
    pub to: Option<HostId>,
    /// The incarnation of the sender's current or last group 0: a number that grows with each
    /// recovery. It is 0 if the sender never had a group.
    pub incarnation: Incarnation,
    /// The causal chain that led to the message.
    pub path: Path,
}

/// One-way messages.
#[derive(Clone, Debug)]
pub enum Message {
    /// A datagram for [`crate::gossip`].
    Gossip(Bytes),
    /// A message for the Raft group with that id.
    Raft(GroupId, RaftMessage),
}

/// The verbs that nodes call on each other.
#[derive(Clone, Debug)]
pub enum PeerRequest {
    /// Asks for the upgrade state.
    GetGroup0UpgradeState,
    /// Asks for the upgrade state now and after every change. Gets many replies.
    WatchGroup0UpgradeState,
    /// Discovery: exchanges lists of known peers.
    Group0PeerExchange {
        /// The peers that the caller knows, itself included.
        peers: Vec<DiscoveryPeer>,
        /// Whether the caller has completed its first boot.
        bootstrapped: bool,
    },
    /// Asks for a change of the group's members.
    Group0ModifyConfig {
        /// The group. A member of another group refuses.
        group: GroupId,
        /// Members to add, and whether each may vote.
        add: Vec<(Member, bool)>,
        /// Members to remove.
        remove: Vec<HostId>,
    },
    /// Asks for the schema version.
    SchemaCheck,
    /// Asks for the schema rows.
    MigrationRequest {
        /// The Raft group whose snapshot the caller needs. If set, the reply contains the history
        /// of group 0 in addition to the schema. It also contains the Raft index, term and
        /// configuration of the snapshot. All parts of the reply are read at the same moment.
        snapshot_of: Option<GroupId>,
        /// The digests of the caller's schema. If set, the reply may omit rows that the caller has.
        known: Option<Digests>,
    },
    /// Sends schema rows that have changed.
    DefinitionsUpdate(Rows),
    /// A new host asks for approval to join the ring.
    JoinRing {
        /// The new host.
        endpoint: Endpoint,
        /// The host that it replaces, if any.
        replaces: Option<Replacement>,
    },
    /// Removes a host without going through group 0, for example before the upgrade. Every live
    /// host first agrees to the removal, and then records it.
    RemoveHost {
        /// The host to remove.
        host: HostId,
        /// If false, the receiver only answers whether it agrees to the removal. If true, the
        /// receiver permanently removes the host. The sender sets the field to true after all live
        /// hosts have agreed, or if the sender is itself the host that leaves the cluster.
        agreed: bool,
    },
}

impl PeerRequest {
    /// The name of the verb in logs and metrics, as in `peer.proto`.
    pub const fn verb(&self) -> &'static str {
        match self {
            Self::GetGroup0UpgradeState => "GetGroup0UpgradeState",
            Self::WatchGroup0UpgradeState => "WatchGroup0UpgradeState",
            Self::Group0PeerExchange { .. } => "Group0PeerExchange",
            Self::Group0ModifyConfig { .. } => "Group0ModifyConfig",
            Self::SchemaCheck => "SchemaCheck",
            Self::MigrationRequest { .. } => "MigrationRequest",
            Self::DefinitionsUpdate(_) => "DefinitionsUpdate",
            Self::JoinRing { .. } => "JoinRing",
            Self::RemoveHost { .. } => "RemoveHost",
        }
    }
}

/// A host that is down and whose place a new host takes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Replacement {
    /// The host to replace.
    pub host: HostId,
    /// Other hosts that are down and whose agreement is not needed. Only used before the upgrade.
    pub ignore: Vec<HostId>,
}

/// The upgrade state of a node, with the group that it belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct StateReply {
    /// The upgrade state.
    pub upgrade_state: crate::upgrade::UpgradeState,
    /// The host that replies.
    pub host: HostId,
    /// The group of that host, if it has one.
    pub group: Option<GroupId>,
    /// The incarnation of that group.
    pub incarnation: Incarnation,
}

/// The replies to [`PeerRequest`].
#[derive(Clone, Debug)]
pub enum PeerReply {
    /// To `GetGroup0UpgradeState` and its watch.
    State(StateReply),
    /// To `Group0PeerExchange`.
    Exchange {
        /// The answer.
        reply: ExchangeReply,
        /// The incarnation of the replying host's current or last group 0. This number grows with
        /// each recovery: the founder of a group picks a higher incarnation than any it has seen.
        incarnation: Incarnation,
    },
    /// To `Group0ModifyConfig`, once the change is applied.
    Modified,
    /// To `SchemaCheck`.
    Schema {
        /// The schema version.
        version: uuid::Uuid,
        /// The upgrade state and the group of the replying host.
        state: StateReply,
    },
    /// To `MigrationRequest`.
    Migration(Box<Migration>),
    /// To `DefinitionsUpdate`, once the rows are merged and durable.
    Merged {
        /// The schema version after the merge.
        version: uuid::Uuid,
    },
    /// To `JoinRing`.
    JoinRing(JoinReply),
    /// To `RemoveHost`: the host agrees, or it has durably recorded the removal.
    Removed,
}

/// The schema of a host, with the additional parts of a snapshot if one was requested.
#[derive(Clone, Debug)]
pub struct Migration {
    /// The rows of the schema.
    pub rows: Rows,
    /// The digests of the whole schema, if `rows` omits rows that the caller has.
    pub digests: Option<Digests>,
    /// The replier's upgrade state and group.
    pub state: StateReply,
    /// The version of the whole schema.
    pub version: uuid::Uuid,
    /// A write timestamp up to which the replier has had every cell. Any such cell that it lacks
    /// was dropped. `None` if the replier does not know one.
    pub purge_horizon: Option<Micros>,
    /// The position in the log. `None` unless a snapshot was requested.
    pub snapshot: Option<crate::raft::Snapshot>,
    /// The history, newest row last. Empty unless a snapshot was requested.
    pub history: Vec<crate::group0::HistoryRow>,
}

/// The answer of a host to a new host that wants to join the ring.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum JoinReply {
    /// Approved: the new host joins through gossip. It is recorded as joining.
    Approved,
    /// The cluster is upgrading: the new host must wait.
    Upgrading,
    /// The upgrade is complete. The new host joins through a member of this group that has
    /// completed the upgrade.
    Final {
        /// The group.
        group: GroupId,
        /// The incarnation of that group.
        incarnation: Incarnation,
    },
    /// The replying host is in no ring and knows of none.
    NotInRing,
    /// Refused, for this reason.
    Refused(String),
}

/// The reason why a call got no reply.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// This node aborted the call.
    #[error("aborted")]
    Aborted {
        /// Whether the peer may have carried out the request.
        sent: bool,
    },
    /// The time limit has passed.
    #[error("timed out")]
    TimedOut {
        /// Whether the peer may have carried out the request.
        sent: bool,
    },
    /// There is no connection, or it broke. The peer may have carried out the request.
    #[error("connection closed: {0}")]
    Closed(String),
    /// The peer refused the request.
    #[error("refused: {0}")]
    Refused(Refusal),
}

impl CallError {
    /// Whether the peer refused the call because `host` was removed from the cluster.
    pub fn is_removal_of(&self, host: HostId) -> bool {
        matches!(self, Self::Refused(Refusal::RemovedHost(removed)) if *removed == host)
    }
}

/// The reason why a node refuses a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// The message names another cluster.
    #[error(
        "the receiving node belongs to cluster '{ours}', but the sending node belongs to cluster \
         '{theirs}'. Correct cluster_name or seeds on the node that is misconfigured"
    )]
    ForeignCluster {
        /// The cluster of the receiver.
        ours: String,
        /// The cluster of the sender.
        theirs: String,
    },
    /// The message is for another host. The address may have been reused.
    #[error("the message is for host {meant}, but this address now belongs to host {ours}")]
    WrongDestination {
        /// The host that received the message.
        ours: HostId,
        /// The host that the sender wants to reach.
        meant: HostId,
    },
    /// The sender was permanently removed from the cluster.
    #[error("host {0} was permanently removed from this cluster")]
    RemovedHost(HostId),
    /// The request concerns another group.
    #[error("Group0Id mismatch: this node is in {}, the request is for group 0 {theirs}", named(*.ours))]
    OtherGroup {
        /// The group of the receiver.
        ours: Option<GroupId>,
        /// The group that the request names.
        theirs: GroupId,
    },
    /// Impossible at present. The caller may try again.
    #[error("{0}")]
    NotNow(String),
    /// Impossible. A retry does not help.
    #[error("{0}")]
    Never(String),
    /// The sender is a member of the group with this incarnation, but has sent a lower one.
    #[error(
        "the sending host is a member of group 0 (incarnation {0}), but its message does not show \
         that. Either the message was delayed, or the workdir of that host is an outdated copy"
    )]
    ForgottenMembership(Incarnation),
}

fn named(group: Option<GroupId>) -> String {
    group.map_or_else(|| "no group 0".into(), |group| format!("group 0 {group}"))
}
