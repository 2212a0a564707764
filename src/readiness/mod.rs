//! Determines whether a ScyllaDB cluster has moved its metadata to Raft, which steps are left, and
//! what blocks those steps. The result depends only on the answers of the nodes.
//!
//! The command `check` prints the [`verdict`]. The planner asks ScyllaDB to move the topology to
//! Raft only if the verdict names this move as the next step. [`facts`] reads the rows of a node's
//! tables, and [`release`] has the requirements of each ScyllaDB release.

pub mod facts;
pub mod release;
pub mod verdict;

#[cfg(test)]
pub mod recorded;
#[cfg(test)]
mod tests;
