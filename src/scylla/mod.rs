//! The dialect of ScyllaDB. Its nodes keep running while their topology moves to Raft, and they
//! hold user data, so the operator repairs nothing without a person's approval.
//!
//! [`cluster`] makes one view from the answers of the nodes, and [`findings`] says what is wrong in it.
//! [`readiness`], [`health`], the [`gate`] and [`recovery`] each ask these two. [`procedure`] runs and words
//! their steps. A [`roll`] restarts nodes through the gate, and an [`upgrade`] joins rolls and the move.
//! Only [`client`] does I/O.

pub(crate) mod audit;
mod canary;
pub(crate) mod cluster;
mod configuration;
pub(crate) mod consent;
pub(crate) mod container;
pub(crate) mod coverage;
pub(crate) mod eviction;
pub mod facts;
pub(crate) mod findings;
pub(crate) mod health;
pub(crate) mod input;
pub mod instance;
pub mod inventory;
pub(crate) mod log;
pub(crate) mod node;
pub(crate) mod observation;
pub(crate) mod planner;
pub mod procedure;
mod profile;
pub(crate) mod protection;
pub mod readiness;
pub mod recovery;
pub mod release;
pub(crate) mod report;
pub(crate) mod request;
pub(crate) mod settings;
pub(crate) mod state;
pub(crate) mod stop_check;
pub(crate) mod supervisor;
pub(crate) mod upgrade;

pub use node::{NodeView, Observation, ScyllaNode};
pub(crate) use profile::PROFILE;
