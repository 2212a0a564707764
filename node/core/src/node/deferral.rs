//! Decides whether a step of the node may send its replies before its writes are durable: see
//! [`crate::store::Persist::is_deferred`].
//!
//! Only the steps that process a schema change may reply early. That is safe because a committed
//! command is already durable in the logs of a majority, even if the applied rows are not.
//!
//! The deferred writes become durable at the next Raft tick at the latest. They also become durable
//! before a read is answered, so that no client sees a schema that a power failure could undo.

use crate::{
    io::{AdminReply, Apply, Effects, Input, Reply, Send},
    store::{Point, Table, Write},
};

/// Whether the input can be part of a schema change through group 0.
pub fn permits_input(input: &Input) -> bool {
    match input {
        Input::Message { .. } => true,
        Input::Client { request, .. } => request.statement.is_schema_change(),
        _ => false,
    }
}

/// Whether the effects do nothing but apply commands from the Raft log and report the results. The
/// return value is meaningful only after this node has completed the upgrade, because only then do
/// all schema rows come from the log.
pub fn permits_effects(Effects { persist, send, apply, reply, .. }: &Effects) -> bool {
    let follows_from_log = |write: &Write| {
        let (Write::Put(table, ..) | Write::Delete(table, _) | Write::DeleteRange(table, ..)) =
            write;
        matches!(table, Table::Schema | Table::History | Table::RaftState | Table::RaftLog)
    };
    let is_report = |reply: &Reply| {
        matches!(reply, Reply::Client { .. } | Reply::Admin { reply: AdminReply::Status(_), .. })
    };
    !persist.changes_log
        && persist.points.iter().all(|point| *point == Point::Command)
        && persist.writes.iter().all(follows_from_log)
        && send.iter().all(|send| matches!(send, Send::Message { .. }))
        && apply.iter().all(|apply| matches!(apply, Apply::SchemaChanged(_)))
        && reply.iter().all(is_report)
}
