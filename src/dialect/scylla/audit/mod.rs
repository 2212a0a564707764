//! The safety rules for plans on ScyllaDB. They use none of the planner's conclusions.

mod leader;
pub(super) mod recovery;
pub(super) mod roll;
pub(super) mod topology;
