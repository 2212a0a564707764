//! Chooses the operator's next action in a ScyllaDB cluster, and says why it stalls.

mod absent;
pub(super) mod answers;
mod due;
pub(super) mod hosts;
mod obstacles;
pub(super) mod recovery;
mod roll;
pub(super) mod spec;
pub(super) mod stall;
mod task;
pub(super) mod topology;
