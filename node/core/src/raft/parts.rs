//! Splits an append message into parts that are small enough for the network. This is needed
//! because `raft-rs` may combine all in-flight appends into one message, even if each already has
//! the maximum size (see [`super::limits`]).

use super::{limits::MAX_PART_BYTES, types::RaftMessage};
use std::mem;

/// Splits an append message into as many messages as needed. The entries and their order stay the
/// same, and each message starts where the previous one ends. If one of them is lost, the follower
/// refuses the later ones. The leader then continues after the last entry that the follower has.
pub fn in_parts(mut message: RaftMessage) -> Vec<RaftMessage> {
    let mut parts = Vec::new();
    while let Some(count) = first_part(&message) {
        let rest = message.entries.split_off(count);
        let Some(last) = message.entries.last() else { break };
        let next = RaftMessage {
            index: last.index,
            log_term: last.term,
            entries: rest,
            ..message.clone()
        };
        parts.push(mem::replace(&mut message, next));
    }
    parts.push(message);
    parts
}

/// How many entries fit into the first part. `None` if all of them do. One entry always fits.
fn first_part(message: &RaftMessage) -> Option<usize> {
    let sizes = message.entries.iter().map(|entry| entry.data.len() + entry.context.len());
    let through = sizes.scan(0, |bytes, size| {
        *bytes += size;
        Some(*bytes)
    });
    through.skip(1).position(|bytes| bytes > MAX_PART_BYTES).map(|before| before + 1)
}
