//! The operator, which moves a live cluster from gossip to Raft (group 0) and recovers it.
//!
//! It joins a *dialect* (the software of the nodes) with a *platform* (where they run): `group0-node`
//! in Kubernetes or on this machine, and ScyllaDB in Kubernetes or on machines.
//! Each module imports only those above it:
//!
//! | module | job |
//! |---|---|
//! | [`model`] | the values and rules that all dialects share |
//! | [`dialect`] | for each database: its facts, its planner, its audit and its client |
//! | [`engine`] | one reconcile: observe, plan, audit, act, report |
//! | [`platform`] | pods in Kubernetes, or processes on this machine |
//! | [`cli`] | the commands, and all text for a terminal |
//!
//! The crate is no library. It exports [`main`], and [`testing`] for the tests in this repository.

mod cli;
mod dialect;
mod engine;
mod model;
mod platform;
pub mod testing;

pub use cli::program::main;
