//! The limits of a group, each with its reason.

use crate::random::Random;
use raft::{Config, ReadOnlyOption};

/// The maximum size of a command. An append with one command stays well below the largest message
/// of the network.
pub const MAX_COMMAND_BYTES: usize = 1 << 20;

/// A voter starts an election after 10 to 20 ticks without a leader.
const ELECTION_TICKS: usize = 10;

/// The number of ticks between two heartbeats of the leader. The leader sends a heartbeat in every
/// tick, so a lost heartbeat is made up for one tick later.
const HEARTBEAT_TICKS: usize = 1;

/// The maximum number of missed ticks that a member replays after its process was paused. The limit
/// is below the election timeout, so that the replay alone cannot start an election. The member
/// first gets to read its queued messages.
pub const MAX_TICKS_AT_ONCE: u32 = 5;

/// The maximum size of the entries that are read from the log for one message.
const MAX_APPEND_BYTES: u64 = 1 << 20;

/// The maximum size in bytes of the commands in one Raft message. If there are more commands to
/// append, they are sent in several messages. The network accepts messages of twice this size.
pub const MAX_PART_BYTES: usize = 8 << 20;

/// The maximum number of unanswered appends to a member. Enough to fill a fast link with a long
/// delay.
const MAX_APPENDS_IN_FLIGHT: usize = 64;

/// The maximum size of a leader's uncommitted commands.
const MAX_UNDECIDED_BYTES: u64 = 8 << 20;

/// The maximum number of changes that wait for the pending one: one for each member.
pub const MAX_WAITING_CHANGES: usize = super::MAX_MEMBERS;

/// The maximum number of read requests that wait at the leader for its next round of heartbeats.
/// The leader drops further requests, and their callers repeat them.
pub const MAX_WAITING_READS: usize = 1_000;

/// The number of ticks after which a leader repeats a snapshot offer that was not confirmed. The
/// value is twice the longest election timeout, and far more than a receiver needs to fetch a
/// snapshot, even one with 10,000 tables. So after this time, the leader can assume that the offer
/// or the confirmation was lost.
pub const SNAPSHOT_TICKS: u32 = 40;

/// The size of a read context: the Raft id, the session and the request, 8 bytes each.
pub const READ_CONTEXT_BYTES: usize = 24;

/// The configuration of `raft-rs`.
pub fn config(id: u64, applied: u64) -> Config {
    Config {
        id,
        applied,
        election_tick: ELECTION_TICKS,
        heartbeat_tick: HEARTBEAT_TICKS,
        min_election_tick: ELECTION_TICKS,
        // `keep_timeout` replaces each random election timeout of `raft-rs` with its own value.
        // `raft-rs` panics unless that value is below this maximum.
        max_election_tick: 2 * ELECTION_TICKS,
        max_size_per_msg: MAX_APPEND_BYTES,
        max_inflight_msgs: MAX_APPENDS_IN_FLIGHT,
        max_uncommitted_size: MAX_UNDECIDED_BYTES,
        check_quorum: true,
        pre_vote: true,
        read_only_option: ReadOnlyOption::Safe,
        batch_append: true,
        ..Config::default()
    }
}

/// The number of ticks without a leader after which this member starts an election.
pub fn election_timeout(random: &mut Random) -> usize {
    let range = ELECTION_TICKS as u64..2 * ELECTION_TICKS as u64;
    usize::try_from(random.within(range)).unwrap_or(ELECTION_TICKS)
}
