//! The dialect of ScyllaDB. Its nodes keep running while their topology moves to Raft, and they
//! hold user data, so the operator repairs nothing without a person's approval.
//!
//! [`cluster`] makes one view from the answers of the nodes, and [`findings`] says what is wrong in it.
//! [`readiness`], [`health`], the [`gate`] and [`recovery`] each ask these two. [`procedure`] runs and words
//! their steps. A [`roll`] restarts nodes through the gate, and an [`upgrade`] joins rolls and the move.
//! Only [`client`] does I/O.

mod audit;
pub mod client;
pub(crate) mod cluster;
mod configuration;
pub(crate) mod container;
pub(crate) mod eviction;
pub(crate) mod findings;
pub(crate) mod gate;
pub(crate) mod health;
mod heartbeats;
pub(crate) mod log;
mod node;
pub(crate) mod observation;
pub(crate) mod procedure;
mod profile;
pub(crate) mod protection;
pub mod readiness;
pub mod recovery;
mod report;
pub(crate) mod roll;
mod rules;
pub(crate) mod settings;
mod upgrade;
mod watch;

pub use cluster::{placement, survey::Samples};
pub use heartbeats::{Heartbeat, HeartbeatLog, HeartbeatPair, Heartbeats};
pub use node::{NodeView, Observation, ScyllaNode};
pub(super) use profile::PROFILE;
