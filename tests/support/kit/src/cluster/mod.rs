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

pub use crate::running::WAIT_MAX;
use crate::{binary, subnet};
pub use node::{Node, PASSWORD, Start, USERNAME};
pub use nodes::{Cluster, FINAL, same_schema};
pub use status::brief;
