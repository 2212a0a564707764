//! The dialect of ScyllaDB. Its nodes keep running while their topology moves to Raft, and they
//! hold user data, so the operator repairs nothing without a person's approval.
//!
//! [`readiness`] judges whether a cluster can move, and [`health`] whether its group 0 works.
//! [`recovery`] plans its way back from a lost majority. The commands and the planner use the same
//! rules. Only [`client`] does I/O.

mod audit;
pub mod client;
pub(crate) mod health;
mod heartbeats;
mod node;
pub mod placement;
mod plan;
mod profile;
pub mod readiness;
pub mod recovery;
mod report;
mod rules;
pub(crate) mod settings;

pub use health::survey::Samples;
pub use heartbeats::{Heartbeat, HeartbeatLog, HeartbeatPair, Heartbeats, MIN_READING_DISTANCE};
pub use node::{NodeView, Observation, ScyllaNode};
pub(crate) use profile::CONTAINER;
pub(super) use profile::PROFILE;
