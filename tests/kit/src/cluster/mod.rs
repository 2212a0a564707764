//! Runs real nodes as processes on a free subnet of 127.0.0.0/8.
//!
//! Instead of sleeping, tests wait until the status of a node shows the expected state. When a
//! [`Cluster`] is dropped, its processes end and its folder is removed. [`Node`] offers the status
//! and the schema of a node. [`workload`] changes the schema continuously and records the
//! acknowledged changes.

mod encryption;
pub mod members;
mod node;
mod nodes;
mod status;
pub mod workload;

use crate::{binary, subnet};
pub use node::{Node, Start};
pub use nodes::{Cluster, FINAL, same_schema};
pub use status::brief;

use std::time::Duration;

/// The longest time that a test waits for a node to reach a state. It is generous because
/// elections, restarts and back-offs take seconds, and several test clusters may share two CPU
/// cores.
pub const WAIT_MAX: Duration = Duration::from_mins(2);
