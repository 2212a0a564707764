//! Runs real nodes as processes on a free subnet of 127.0.0.0/8.
//!
//! Instead of sleeping, tests wait until the status of a node shows the expected state. When a
//! [`Cluster`] is dropped, its processes end and its folder is removed. [`Node`] offers the status
//! and the schema of a node. [`workload`] changes the schema continuously and records the
//! acknowledged changes.

#![allow(dead_code, unused_imports, reason = "each test target takes the part that it needs")]
#![expect(clippy::panic, reason = "a test fails by a panic that says what it saw")]

pub mod binary;
mod cluster;
mod encryption;
pub mod members;
mod node;
mod status;
pub mod subnet;
pub mod workload;

pub use cluster::{Cluster, FINAL, same_schema};
pub use node::{Node, Start};
pub use status::brief;

use std::time::Duration;

/// The longest time that a test waits for a node to reach a state. It is generous because
/// elections, restarts and back-offs take seconds, and several test clusters may share two CPU
/// cores.
pub const WAIT_MAX: Duration = Duration::from_mins(2);
