//! Serves CQL clients: connections, sessions, prepared statements and pages of results. A
//! [`Backend`] answers the statements.
//!
//! `group0_core::cql` parses frames and statements. The modules here:
//!
//! * `server` accepts connections
//! * `places` limits the number of connections
//! * `intake` receives frames
//! * `codec` splits the received bytes into frames
//! * `compression` compresses and decompresses their bodies
//! * `connection` passes each request to its session, and writes the answers
//! * `handshake` starts a connection, and checks the password
//! * `session` answers the later requests
//! * `load` limits the requests that the node works on
//! * `answers` limits the memory of the answers
//! * `prepared` stores prepared statements
//! * `roster` lists the open connections
//! * `traces` stores the traces of requests
//! * `client` is a small client for tests and tools

mod answers;
pub mod client;
mod codec;
mod compression;
mod connection;
mod handshake;
mod intake;
mod load;
mod places;
mod prepared;
mod roster;
mod server;
mod session;
mod traces;

pub use server::{Backend, Counts, CqlServer};

/// The maximum number of client connections of a node. Each connection takes a socket and a few
/// kilobytes of memory, and a CQL driver opens a few connections.
///
/// A second limit also applies: clients may use only half of the process's file descriptors. The
/// other half is reserved for the database and for connections to peers and operators.
pub const CONNECTIONS_MAX: usize = 4096;

/// The maximum number of unanswered requests on one connection. At this limit, the node stops
/// reading from the connection until it has sent an answer.
pub const IN_FLIGHT_MAX: usize = 1024;

/// The number of unanswered requests that each connection may have, whatever the others do.
const OWN_REQUESTS: usize = 2;

/// The maximum number of further unanswered requests of all connections. At this limit, the node
/// stops reading from each connection that has [`OWN_REQUESTS`].
const SHARED_REQUESTS_MAX: usize = 4096;

/// The memory of a parsed statement for each token of its text, in bytes.
const TOKEN_BYTES: usize = 128;

/// The memory in bytes of all statements that the node is parsing or answering. Further ones wait.
const STATEMENTS_BYTES_MAX: usize = 32 * 1024 * 1024;

/// The memory in bytes of all parsed schema changes. They may wait a minute for other nodes, so they
/// have a limit of their own, and further ones are refused.
const CHANGES_BYTES_MAX: usize = 64 * 1024 * 1024;

/// The maximum total size in bytes of the large requests that the node is reading or answering.
/// Further large requests wait.
///
/// The limit is several times the size of the largest frame, so that one slow request cannot block
/// all other large ones. For example, a schema change counts towards the limit until a majority of
/// the nodes has stored it, which may take a minute.
const LARGE_BYTES_MAX: usize = 64 * 1024 * 1024;

/// The maximum size in bytes of the body of a medium frame. `CREATE TABLE` with all 1,500 columns
/// fits.
const MEDIUM_FRAME_MAX: usize = 256 * 1024;

/// The same as [`LARGE_BYTES_MAX`] for medium frames, which thus never wait for large ones.
const MEDIUM_BYTES_MAX: usize = 16 * 1024 * 1024;

/// How long a frame waits for its memory. It is then refused as `overloaded`.
const ROOM_WAIT_MAX: std::time::Duration = std::time::Duration::from_secs(10);

/// The maximum size in bytes of the body of a small frame, also after decompression. Small frames
/// never wait for larger ones. A small frame needs
/// no more memory than the task that answers it.
const SMALL_FRAME_MAX: usize = 4 * 1024;

/// The time limit for receiving the body of a large frame.
const BODY_TIME_MAX: std::time::Duration = std::time::Duration::from_secs(30);

/// The maximum number of answers in the write queue of one connection. While the queue is full, a
/// task with a finished answer must wait.
const ANSWERS_QUEUED_MAX: usize = 64;

/// The maximum number of reads in progress on one connection. A read is in progress until its
/// answer is written. Further reads wait before they begin, because an answer may take megabytes.
const READS_MAX: usize = 64;

/// The maximum total size in bytes of the answers that clients have not read yet. A request is
/// refused if its answer would exceed this limit.
///
/// Answers of at most [`SMALL_FRAME_MAX`] bytes are exempt. The connection handshake needs only
/// such small answers, so new clients can connect even when the limit is reached.
const ANSWERS_BYTES_MAX: usize = 2 * group0_core::cql::select::RESULT_BYTES_MAX;

/// The same limit for the answers of one connection. A single answer may be larger.
const CLIENT_ANSWERS_BYTES_MAX: usize = 32 * 1024 * 1024;

/// The time limit for a client to accept the next [`WRITTEN_BYTES`] bytes of an answer. If the
/// client takes longer, the node closes the connection.
const WRITE_MAX: std::time::Duration = std::time::Duration::from_secs(30);

/// See [`WRITE_MAX`].
const WRITTEN_BYTES: usize = 1024 * 1024;

/// The maximum number of prepared statements that a node remembers. Drivers prepare a forgotten
/// statement again.
pub const PREPARED_MAX: usize = 10_000;

/// The memory limit in bytes for all prepared statements that the node caches. 10,000 typical
/// statements take half of this limit.
const PREPARED_BYTES_MAX: usize = 64 * 1024 * 1024;

/// The maximum size in bytes of a request before the handshake is complete, also after
/// decompression. A STARTUP can be this large if the driver reports its configuration in it.
const HANDSHAKE_BODY_MAX: usize = 64 * 1024;

/// The same as [`LARGE_BYTES_MAX`], for all connections whose handshake is not complete. The two
/// limits are separate, so that clients without a password cannot delay the others.
const HANDSHAKE_BYTES_MAX: usize = 4 * 1024 * 1024;

/// The number of requests within which a client must complete the handshake. Drivers need three.
const HANDSHAKE_REQUESTS_MAX: usize = 16;

/// A client must complete the handshake, including its login, within this time after it connected.
/// Otherwise the node closes the connection.
const GREETING_MAX: std::time::Duration = std::time::Duration::from_secs(30);

/// The time limit for the handshake while the node is at its connection limit. It includes the TLS
/// handshake.
const START_MAX: std::time::Duration = std::time::Duration::from_secs(1);

/// How long a new connection waits for the slot of a connection that is being closed.
const PLACE_FREED_MAX: std::time::Duration = std::time::Duration::from_secs(1);

/// The time limit for sending the error to a client that is refused at the connection limit.
const REFUSAL_MAX: std::time::Duration = std::time::Duration::from_secs(2);

/// At its connection limit, the node refuses new clients with an "overloaded" error. This is the
/// maximum number of such errors that it sends concurrently. Further clients are disconnected
/// without an answer.
const REFUSALS_MAX: usize = 256;

/// The time after which the node sends TCP keep-alive probes on an idle connection. If the client's
/// machine answers none of the probes, the connection is closed.
const SILENCE_MAX: std::time::Duration = std::time::Duration::from_mins(2);

/// The time limit for completing pending requests when the node shuts down. Afterwards, the node
/// allows the same time again for writing the last answers.
const DRAIN_MAX: std::time::Duration = std::time::Duration::from_secs(5);
