//! The metadata node without I/O.
//!
//! The function [`node::Node::step`] takes an input and the time, and returns effects. All other
//! modules are parts of the node. Nothing in this crate reads a clock, a file, the network or the
//! randomness of the operating system. Therefore, the same random seed and inputs give the same
//! effects, byte for byte, in a real node and in a simulator.

pub mod cql;
pub mod discovery;
#[cfg(any(test, fuzzing))]
pub mod fuzzed;
pub mod gossip;
pub mod group0;
pub mod ids;
pub mod io;
pub mod names;
pub mod node;
pub mod raft;
pub mod random;
pub mod recovery;
pub mod schema;
pub mod status;
pub mod store;
pub mod system;
pub mod upgrade;
pub mod value;
