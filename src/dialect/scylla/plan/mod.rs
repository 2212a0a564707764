//! Reads the observation of a ScyllaDB cluster, chooses the next action of its recovery, and says why it stalls.

mod absent;
pub(super) mod addresses;
pub(super) mod answers;
mod completion;
pub(super) mod due;
pub(super) mod hosts;
mod obstacles;
pub(super) mod recovery;
mod rescue;
mod seeds;
pub(super) mod spec;
pub(super) mod stall;
mod task;
pub(super) mod writers;
