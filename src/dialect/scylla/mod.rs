//! The dialect of ScyllaDB. Its nodes keep running while their topology moves to Raft, and they
//! hold user data, so the operator repairs nothing without a person's approval.
//!
//! [`readiness`] judges a cluster, for `check` and for the planner alike. [`recovery`] plans its way
//! back from a lost majority, for `recovery-plan` and for the planner alike. Only [`client`] does
//! I/O.

mod audit;
pub mod client;
mod node;
mod plan;
mod profile;
pub mod readiness;
pub mod recovery;
mod report;
mod rules;

pub use node::{
    Heartbeat, HeartbeatLog, HeartbeatPair, Heartbeats, MIN_READING_DISTANCE, NodeView,
    Observation, ScyllaNode,
};
pub(crate) use profile::CONTAINER;
pub(super) use profile::PROFILE;
