//! Simulates ScyllaDB clusters, on which the real code of the operator works: one [`server`] and one
//! [`kubernetes`] make the [`world`], and each [`story`] says what happens in it.
//!
//! Each random seed produces one cluster. `GROUP0_SCYLLA_SEEDS` sets the number of seeds. To show
//! that the operator's safety checks are really exercised, each run counts the traps: moments at
//! which the operator would have done harm without them.

#![allow(clippy::unwrap_used)]

mod kubernetes;
mod observations;
mod recorder;
mod server;
mod shown;
mod story;
mod trace;
mod truth;
mod world;
