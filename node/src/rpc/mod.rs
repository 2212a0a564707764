//! Connects the node with its peers. Translates between the gRPC messages of [`group0_api`] and the
//! types of [`group0_core::io`].
//!
//! * [`server`] turns requests of peers into inputs of the core.
//! * [`client`] sends the core's calls and messages. Calls use the connections of [`pool`], one-way
//!   messages the streams of [`link`].
//! * [`wire`] checks and converts every message.
//!
//! Small requests and bulk transfers use separate connections, so that the transfer of a schema or
//! a log never delays a small request.

pub mod client;
pub mod link;
pub mod pool;
pub mod server;
pub mod wire;

use group0_core::{group0, raft::MAX_PART_BYTES, schema};
use std::time::Duration;

/// The maximum size of a gRPC message in bytes. The largest gRPC message is a batch of Raft
/// messages. One Raft message contains up to [`MAX_PART_BYTES`] of commands. The limit is twice
/// that size, to leave room for the rest of the batch.
pub const MESSAGE_BYTES: usize = 2 * MAX_PART_BYTES;
/// The maximum size in bytes of a schema pulled from a peer, including the history of group 0. This
/// limit is higher than the limit for clients ([`schema::BYTES_MAX`]). Earlier releases had no
/// limit for clients, so a larger schema may already exist.
pub const SCHEMA_BYTES: usize = 256 << 20;
const _: () = assert!(schema::BYTES_MAX + group0::HISTORY_BYTES_MAX <= SCHEMA_BYTES);
/// The size of a chunk of a schema in bytes.
pub const CHUNK_BYTES: usize = 1 << 20;
/// A connection counts as broken if the peer's kernel has not acknowledged a packet for this time.
/// Unlike a ping, this check costs an idle node nothing, and a peer that is short of processor time
/// passes it.
pub const UNACKNOWLEDGED_MAX: Duration = Duration::from_secs(2);
/// The interval of pings on an idle connection. They keep it open in firewalls, and end it if the
/// peer is gone. A node has connections with each peer, so frequent pings would be most of its work.
pub const PING_EVERY: Duration = Duration::from_mins(2);
/// The HTTP/2 flow-control window of a stream in bytes. It is large enough for a schema chunk and
/// for most batches of Raft messages, so sending them does not wait for a window update.
pub const STREAM_WINDOW: u32 = 2 << 20;
/// The flow-control window of a connection in bytes; see [`STREAM_WINDOW`].
pub const CONNECTION_WINDOW: u32 = 8 << 20;
