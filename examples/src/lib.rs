//! The parts of both demos: a local cluster, a client that changes its schema, and their output.

pub mod cluster;
mod progress;
pub mod screen;
pub mod stage;
pub mod workload;

/// Why a demo failed.
pub type Why = String;
