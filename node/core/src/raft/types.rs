//! This project's own types for Raft data. Peers, the disk and the rest of the core use these
//! types, so that nothing else depends on `raft-rs` and protobuf 2.

use crate::ids::HostId;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
};

/// The maximum number of members in a group. With this many members, the leader can still send each
/// one a heartbeat in every tick, and one configuration change can add all of them.
pub const MAX_MEMBERS: usize = 100;

/// A member of a group. The address is only a hint: it dates from the change that added the member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Member {
    /// The host id of the member.
    pub host: HostId,
    /// The address of the member at that time.
    pub address: SocketAddr,
}

/// The members of a group at some index.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Configuration {
    /// Hosts whose votes count.
    pub voters: BTreeSet<HostId>,
    /// Hosts that replicate the log without a vote.
    pub learners: BTreeSet<HostId>,
    /// Voters of the outgoing half of a joint configuration; empty if it is not joint.
    pub outgoing: BTreeSet<HostId>,
    /// Voters of the outgoing half that become learners when the joint configuration ends.
    pub learners_next: BTreeSet<HostId>,
    /// Whether the joint configuration ends automatically.
    pub auto_leave: bool,
    /// The last known addresses of all members.
    pub addresses: BTreeMap<HostId, SocketAddr>,
}

impl Configuration {
    /// Whether the configuration is joint, so that decisions need two majorities.
    pub fn is_joint(&self) -> bool {
        !self.outgoing.is_empty()
    }

    /// Whether a group can have this configuration. `raft-rs` panics on an invalid one.
    pub fn is_valid(&self) -> bool {
        let learners_apart =
            self.learners.is_disjoint(&self.voters) && self.learners.is_disjoint(&self.outgoing);
        let next_staged = self.learners_next.is_subset(&self.outgoing)
            && self.learners_next.is_disjoint(&self.voters);
        let leaves = self.is_joint() || !self.auto_leave;
        let bounded = self.voters.len() + self.learners.len() <= MAX_MEMBERS
            && self.outgoing.len() <= MAX_MEMBERS;
        !self.voters.is_empty() && learners_apart && next_staged && leaves && bounded
    }

    /// All members, with or without a vote.
    pub fn members(&self) -> BTreeSet<HostId> {
        self.sets().into_iter().flatten().copied().collect()
    }

    /// Whether the host is a member.
    pub fn contains(&self, host: &HostId) -> bool {
        self.sets().into_iter().any(|set| set.contains(host))
    }

    /// Whether the hosts that satisfy the given predicate are a majority of the voters. In a joint
    /// configuration, they must be a majority of both the old and the new voters.
    pub fn is_majority(&self, holds: impl Fn(&HostId) -> bool) -> bool {
        let in_half = |voters: &BTreeSet<HostId>| {
            voters.iter().filter(|host| holds(host)).count() * 2 > voters.len()
        };
        in_half(&self.voters) && (!self.is_joint() || in_half(&self.outgoing))
    }

    const fn sets(&self) -> [&BTreeSet<HostId>; 4] {
        [&self.voters, &self.learners, &self.outgoing, &self.learners_next]
    }
}

/// An entry of the log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// The index of the entry.
    pub index: u64,
    /// The term of the leader that made it.
    pub term: u64,
    /// The kind of the entry.
    pub kind: EntryKind,
    /// The command, or the encoded membership change.
    pub data: Bytes,
    /// The context of a membership change, which identifies it.
    pub context: Bytes,
}

/// The kinds of entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EntryKind {
    /// A command, or an empty entry.
    Normal,
    /// A change of one member.
    ConfChange,
    /// A change of any number of members.
    ConfChangeV2,
}

/// The position of a snapshot. The state itself is transferred separately.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Snapshot {
    /// The last index that it contains.
    pub index: u64,
    /// The term of that index.
    pub term: u64,
    /// The configuration at that index.
    pub configuration: Configuration,
}

/// A message of the Raft protocol.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RaftMessage {
    /// The kind of the message.
    pub kind: MessageKind,
    /// The sender.
    pub from: HostId,
    /// The receiver.
    pub to: HostId,
    /// The sender's term.
    pub term: u64,
    /// The term of an entry. Which one depends on the kind of message, as in the Raft paper.
    pub log_term: u64,
    /// The index of that entry.
    pub index: u64,
    /// The entries to append.
    pub entries: Vec<Entry>,
    /// The sender's commit index.
    pub commit: u64,
    /// The term of the commit index.
    pub commit_term: u64,
    /// A snapshot, sent instead of entries.
    pub snapshot: Option<Snapshot>,
    /// The index at which a follower requests a snapshot. Always 0: our followers do not request
    /// any.
    pub request_snapshot: u64,
    /// Whether the sender rejects the request.
    pub reject: bool,
    /// An index at which the two logs may match. Set with a rejected append.
    pub reject_hint: u64,
    /// The context of a read request, a leadership transfer or a vote.
    pub context: Bytes,
    /// The priority of a candidate.
    pub priority: i64,
}

/// The kind of a message: its number in `raft-rs` (`eraftpb::MessageType`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MessageKind(pub u8);
