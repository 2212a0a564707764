//! The output of the calls to a group.

use super::{
    membership::ChangeId,
    stored::{Corrupt, HardState},
    types::{Configuration, Entry, RaftMessage, Snapshot},
};
use crate::ids::HostId;
use bytes::Bytes;
use std::collections::{BTreeMap, BTreeSet};

/// The combined effects of all calls to a Raft member since the last [`super::Group::take`].
///
/// If there is a `snapshot`, it must be applied before the commands in `committed`.
#[must_use]
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Output {
    /// Messages that may be sent to peers before `persist` is durable. The writes of all earlier
    /// outputs must be durable first. The leader uses these messages to send its log entries and
    /// its commit index early.
    pub ahead: Vec<RaftMessage>,
    /// The writes to the disk, in order. They must be durable before any message in `send` leaves.
    /// The caller must store the results of applying `committed` in the same transaction.
    pub persist: Vec<RaftWrite>,
    /// Whether `persist` changes the entries of the log, the term or the vote.
    pub changes_log: bool,
    /// Messages to peers.
    pub send: Vec<RaftMessage>,
    /// Committed commands, in order: index, term and data. All of them must be applied in the same
    /// turn.
    pub committed: Vec<(u64, u64, Bytes)>,
    /// The new configuration, if it has changed.
    pub configuration: Option<Configuration>,
    /// Hosts that have ceased to be members.
    pub gone: BTreeSet<HostId>,
    /// Membership changes that were applied, whichever leader proposed them.
    pub changed: Vec<ChangeId>,
    /// A snapshot of the leader. The state that was pulled for it replaces the state of this node.
    pub snapshot: Option<Snapshot>,
    /// The answers to read requests. Each answer has the context of its request, and the index up
    /// to which the log must be applied before the read. The same answer may come twice.
    pub reads: Vec<(u64, u64)>,
    /// Term, leader and own role, if one of them has changed.
    pub role: Option<Role>,
    /// Whether this member has lost leadership since the last output. Commands that it proposed may
    /// then be lost. The field is true even if the member has become leader again.
    pub lost_leadership: bool,
    /// Whether a heartbeat from the leader proves that this member has lost acknowledged log
    /// entries. The member may also have lost its stored vote, so it must stop taking part in the
    /// group.
    pub lost_acknowledged: bool,
}

/// The leader, as far as this member knows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Role {
    /// The current term.
    pub term: u64,
    /// The leader, if one is known.
    pub leader: Option<HostId>,
    /// Whether this member is the leader.
    pub is_leader: bool,
}

/// One write to the stored state of a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RaftWrite {
    /// Remove all entries from this index on. [`RaftWrite::Append`] follows.
    Truncate {
        /// The index of the first entry to remove.
        from: u64,
    },
    /// Append these entries to the log.
    Append(Vec<Entry>),
    /// Replace the hard state.
    Hard(HardState),
    /// Replace the log with this snapshot. The next entry follows it.
    Snapshot(Snapshot),
    /// Set the applied index.
    Applied {
        /// The applied index.
        index: u64,
        /// The configuration at that index, if it has changed.
        configuration: Option<Configuration>,
    },
    /// Remove the entries up to this position, where the log starts from now on.
    Compact {
        /// The new start of the log.
        start: Snapshot,
    },
}

/// Why a call was refused. It has changed neither the log nor the members of the group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Dropped {
    /// No leader is known.
    #[error("no leader of the Raft group is known; try again after an election")]
    NoLeader,
    /// Only the leader can do this.
    #[error("this member does not lead the Raft group; ask the leader")]
    NotLeader,
    /// A limit is reached: for uncommitted entries, or for waiting changes.
    #[error("too many Raft log entries or membership changes are pending; try again later")]
    Busy,
    /// The command is larger than [`super::MAX_COMMAND_BYTES`].
    #[error("the command is too large for the Raft log; make it smaller")]
    TooLarge,
    /// Leadership is being transferred, because of this change or another call.
    #[error("leadership of the Raft group is being transferred; ask the new leader")]
    Transferring,
    /// The new configuration would have no voter, too many members, or two hosts with the same Raft
    /// id.
    #[error(
        "the membership change would leave the Raft group with no voter, too many members, or a \
         duplicate Raft id. If no voter would remain, add a voter first. Otherwise, remove a \
         member first"
    )]
    Impossible,
}

/// Why a group cannot start.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RaftError {
    /// See [`Corrupt`].
    #[error(transparent)]
    Corrupt(#[from] Corrupt),
    /// `raft-rs` refuses the stored state.
    #[error("the Raft state of group 0 cannot be used: {0}. Nothing was changed")]
    Refused(String),
}

/// The state of a group, as far as this member knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RaftStatus<'a> {
    /// The term.
    pub term: u64,
    /// The leader, if one is known.
    pub leader: Option<HostId>,
    /// Whether this member is the leader.
    pub is_leader: bool,
    /// The host that this member voted for in this term.
    pub vote: Option<HostId>,
    /// The commit index.
    pub commit: u64,
    /// The applied index.
    pub applied: u64,
    /// The index of the last entry.
    pub last_index: u64,
    /// The term of the last entry.
    pub last_term: u64,
    /// The number of entries in the log.
    pub log_length: u64,
    /// The configuration at the applied index.
    pub configuration: &'a Configuration,
    /// The progress of each member. Empty unless this member is the leader.
    pub members: BTreeMap<HostId, MemberProgress>,
}

/// The progress of a member, as the leader knows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MemberProgress {
    /// The last index at which the member's log matches the leader's.
    pub matched: u64,
    /// Whether it has answered within the last election timeout.
    pub active: bool,
    /// Whether the member needs a snapshot and has not confirmed it yet.
    pub in_snapshot: bool,
}
