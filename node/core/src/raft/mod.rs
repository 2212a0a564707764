//! Consensus: a [`Group`] is one member of a Raft group, built on `raft-rs`.
//!
//! This module does no I/O. The caller invokes methods of the group, and then collects all their
//! results as one [`Output`] from [`Group::take`]. The writes in [`Output::persist`] must be
//! durable before any message in [`Output::send`] is sent. These writes must be in the same
//! transaction as the writes that result from applying [`Output::committed`].
//!
//! Nothing outside this folder uses `raft-rs` or protobuf, and protobuf never parses bytes from a
//! peer. Messages are converted field by field (`convert`), and membership changes are decoded with
//! postcard from the `context` field of their log entries (`membership`). `raft-rs` parses entries
//! in one place only: a leader parses proposed membership changes. `admit` refuses membership
//! changes that peers propose, so `raft-rs` parses only those that this member made itself.
//!
//! | file | what |
//! |---|---|
//! | `group` | a member, with the methods that its caller uses |
//! | `settle` | processes what `raft-rs` has ready |
//! | `parts` | splits append messages that are too large for the network |
//! | `membership` | changes of the members, combined and applied |
//! | `admit` | the messages of peers that are accepted |
//! | `convert` | to and from the types of `raft-rs` |
//! | `names` | host ids as the numbers of `raft-rs` |
//! | `log` | the storage that `raft-rs` reads |
//! | `stored` | the state on disk, and the writes that put it there |
//! | `limits` | limits, and the configuration of `raft-rs` |
//! | `output` | the output of the calls |
//! | `types` | the data of Raft as types of this project |

mod admit;
mod convert;
mod group;
mod limits;
mod log;
mod membership;
mod names;
mod output;
mod parts;
mod settle;
mod stored;
#[cfg(test)]
mod tests;
mod types;

pub use group::Group;
pub use limits::{MAX_COMMAND_BYTES, MAX_PART_BYTES};
pub use membership::ChangeId;
pub use output::{Dropped, MemberProgress, Output, RaftError, RaftStatus, RaftWrite, Role};
pub use stored::{Corrupt, HardState, Stored};
pub use types::{
    Configuration, Entry, EntryKind, MAX_MEMBERS, Member, MessageKind, RaftMessage, Snapshot,
};
