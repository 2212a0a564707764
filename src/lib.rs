//! The operator, which upgrades a live cluster from gossip to Raft (group 0) and recovers it.
//!
//! It joins a database (`group0-node` or ScyllaDB) with a platform (Kubernetes, servers or local
//! processes). `ARCHITECTURE.md` has the map of these modules.
//!
//! The crate is no library. It exports [`main`], and [`testing`] for the tests in this repository.

mod cli;
mod client;
mod crd;
mod error;
mod group0_node;
mod kubernetes;
mod local;
mod members;
mod observation;
mod plan;
mod reconcile;
mod scylla;
mod servers;
mod signals;
mod stored;
pub mod testing;
mod text;
mod unique;

pub use cli::program::main;
