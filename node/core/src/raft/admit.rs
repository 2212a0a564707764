//! Decides which Raft messages from peers are accepted.
//!
//! Some messages make `raft-rs` panic. A correct member never sends them, but a member that lost
//! its data and returned with its old id does. Such messages are dropped before `raft-rs` sees
//! them, so that one faulty member cannot stop the others.

use super::{
    limits::{MAX_COMMAND_BYTES, READ_CONTEXT_BYTES},
    names::collide,
    types::{EntryKind, RaftMessage, Snapshot},
};
use protobuf::ProtobufEnum;
use raft::eraftpb::MessageType;

/// The limit for terms and indexes in Raft messages. The sum of two values below this limit cannot
/// overflow. Correct members never reach the limit: at one increment per nanosecond, that would
/// take 292 years.
const MAX_COUNT: u64 = u64::MAX / 2;

/// Returns the kind of the message, or `None` if the message must be dropped. Only the kinds that
/// members send to each other are accepted. A message is also dropped if its content could make
/// `raft-rs` panic.
pub fn admitted(message: &RaftMessage, last_index: u64) -> Option<MessageType> {
    let kind = MessageType::from_i32(message.kind.0.into())?;
    let has_term = (1..MAX_COUNT).contains(&message.term);
    let fine = match kind {
        MessageType::MsgPropose => message.term == 0 && is_proposal(message),
        MessageType::MsgReadIndex => message.term == 0 && is_read(message),
        MessageType::MsgReadIndexResp => has_term && is_read(message),
        MessageType::MsgAppend => has_term && is_contiguous(message),
        MessageType::MsgAppendResponse => has_term && is_within(message, last_index),
        MessageType::MsgHeartbeat => has_term && message.commit <= last_index,
        MessageType::MsgSnapshot => {
            has_term
                && message
                    .snapshot
                    .as_ref()
                    .is_some_and(|snapshot| is_sound(snapshot, message.term))
        }
        MessageType::MsgHeartbeatResponse
        | MessageType::MsgRequestVote
        | MessageType::MsgRequestVoteResponse
        | MessageType::MsgRequestPreVote
        | MessageType::MsgRequestPreVoteResponse
        | MessageType::MsgTimeoutNow => has_term,
        MessageType::MsgHup
        | MessageType::MsgBeat
        | MessageType::MsgUnreachable
        | MessageType::MsgSnapStatus
        | MessageType::MsgCheckQuorum
        | MessageType::MsgTransferLeader => false,
    };
    fine.then_some(kind)
}

/// Whether a heartbeat proves that this member has lost log entries. The commit index in a
/// heartbeat never exceeds the last index that this member has acknowledged. So if this member's
/// log ends before that commit index, entries were lost, for example because a backup was restored.
pub fn shows_loss(message: &RaftMessage, term: u64, last_index: u64) -> bool {
    let is_heartbeat =
        MessageType::from_i32(message.kind.0.into()) == Some(MessageType::MsgHeartbeat);
    is_heartbeat
        && (term..MAX_COUNT).contains(&message.term)
        && (last_index + 1..MAX_COUNT).contains(&message.commit)
}

/// Whether a proposal from a peer contains only commands. Membership changes from peers are
/// refused, because `raft-rs` would parse their bytes with protobuf 2, whose stack overflows on
/// hostile input. No correct member sends them: only the leader itself proposes membership changes.
fn is_proposal(message: &RaftMessage) -> bool {
    let fits = |data: &[u8]| data.len() <= MAX_COMMAND_BYTES;
    !message.entries.is_empty()
        && message.entries.iter().all(|entry| entry.kind == EntryKind::Normal && fits(&entry.data))
}

fn is_read(message: &RaftMessage) -> bool {
    matches!(message.entries.as_slice(), [entry] if entry.data.len() == READ_CONTEXT_BYTES)
}

/// Whether the entries of an append message have consecutive indexes and valid terms:
/// - The indexes continue from `message.index`, the index of the preceding log entry.
/// - Each entry's term is at least 1 and at most the message's term.
/// - The preceding entry's term (`message.log_term`) is 0 if and only if its index is 0, because
///   `raft-rs` uses term 0 to mean "no such entry".
fn is_contiguous(message: &RaftMessage) -> bool {
    let indexes = message.index.saturating_add(1)..MAX_COUNT;
    let mut follow = message.entries.iter().zip(indexes);
    let placed = message.index < MAX_COUNT && (message.index == 0) == (message.log_term == 0);
    placed
        && follow
            .all(|(entry, index)| entry.index == index && (1..=message.term).contains(&entry.term))
}

/// Whether the follower claims no more entries than the leader has.
fn is_within(message: &RaftMessage, last_index: u64) -> bool {
    let ours = message.index <= last_index || message.reject;
    ours && message.reject_hint <= last_index && message.request_snapshot == 0
}

fn is_sound(snapshot: &Snapshot, term: u64) -> bool {
    let placed = snapshot.index > 0
        && snapshot.index < MAX_COUNT
        && snapshot.term > 0
        && snapshot.term <= term;
    placed && snapshot.configuration.is_valid() && !collide(&snapshot.configuration.members())
}
