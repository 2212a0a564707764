//! The gRPC services of a node: `Peer` between nodes, and `Admin` for the operator. The files in
//! `proto/` define them.
//!
//! Messages, clients and servers are generated into [`v1`] at build time. If a `.proto` file marks
//! an rpc as cancellable, the client has a second method for it, whose name ends in `_with_abort`.
//! The other modules:
//!
//! * [`call`]: deadlines and aborts of calls, and their errors
//! * [`refusal`]: how a gRPC status carries a typed refusal
//! * [`tls`]: mutual TLS
//! * [`acceptor`]: accepts TCP connections
//! * [`http`]: serves REST and metrics
//! * [`file`](mod@file): reads files up to a limit
//! * [`untyped`]: reads YAML of any shape
//! * [`log_limit`]: logs repeated problems once a minute
//! * [`convert`]: converts messages of the Admin service to and from the shared types
//!
//! This crate does not depend on the core.

// Test targets of other packages include source files of this crate. These files refer to this
// crate as `group0_api`, so this name must also work in the tests of the crate itself.
#[cfg(test)]
extern crate self as group0_api;

pub mod acceptor;
pub mod call;
pub mod convert;
mod displace;
pub mod file;
pub mod http;
pub mod log_limit;
pub mod refusal;
pub mod tls;
pub mod untyped;

pub use call::{Answers, Call, CallError};

/// Messages, clients and servers of `group0.v1`.
#[allow(
    missing_docs,
    clippy::all,
    clippy::pedantic,
    reason = "generated; the .proto has the documentation"
)]
pub mod v1 {
    tonic::include_proto!("group0.v1");
    include!(concat!(env!("OUT_DIR"), "/cancellable.rs"));
}
