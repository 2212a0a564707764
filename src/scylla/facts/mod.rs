//! What ScyllaDB's nodes have answered, as types. Nothing here says whether that is good or bad.
//!
//! [`questions`] has the statements, and [`node`] reads their [`rows`] into the [`answer`] of one node.
//! [`cluster`] holds the answers of all nodes. `--save` writes them, so no field may lose its stored name.

pub(crate) mod addresses;
pub(crate) mod answer;
pub mod cluster;
pub mod copy_on_write;
pub(crate) mod details;
pub(crate) mod disks;
pub(crate) mod fact;
pub(crate) mod former_addresses;
pub(crate) mod gossip_key;
pub mod heartbeats;
pub(crate) mod hosts;
pub(crate) mod identity;
pub mod node;
pub(crate) mod options;
pub mod placement;
pub(crate) mod pod;
pub(crate) mod questions;
pub(crate) mod quorum;
#[cfg(test)]
pub mod recorded;
pub(crate) mod rehearsal;
pub(crate) mod rows;
pub mod safe_reading;
pub(crate) mod states;
