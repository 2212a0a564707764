//! Decides about a ScyllaDB cluster, without I/O. Its nodes hold user data, so nothing is repaired
//! without a person's approval.
//!
//! The [`planner`] takes a [`request`], an [`inventory`] and a [`state`]. [`cluster`] makes one view from
//! the [`facts`] of the nodes, and [`findings`] says what is wrong in it. [`readiness`], [`health`] and
//! the [`stop_check`] each ask these two. [`upgrade`] and [`recovery`] have the steps, [`procedure`] has
//! their requests to a node, and the [`audit`] checks each action again.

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
