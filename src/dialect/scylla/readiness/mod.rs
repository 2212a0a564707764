//! Determines whether a ScyllaDB cluster has moved its metadata to Raft, which steps are left, and
//! what blocks those steps. The result depends only on the answers of the nodes.
//!
//! [`questions`] has the statements, and [`facts`] reads their [`rows`] and finds the [`members`].
//! [`release`] has the differences between releases. [`identity`] keeps nodes of other clusters out,
//! [`liveness`] says which hosts live, and [`quorum`] counts the voters.
//! [`judge`] collects the findings of all [`rules`] in a
//! [`verdict`].
//!
//! The command `check` prints the verdict. The planner asks ScyllaDB to move the topology to Raft
//! only if the verdict names this move as the next step.

pub(crate) mod addresses;
pub mod facts;
pub(crate) mod identity;
pub(crate) mod liveness;
mod members;
pub(crate) mod questions;
pub(crate) mod quorum;
pub mod release;
pub(crate) mod rows;
mod rules;
mod safe_reading;
pub mod verdict;

pub use rules::judge;
pub(crate) use rules::{RESET_STATE, recovery_guide};
pub use safe_reading::may_read_cluster_status;

#[cfg(test)]
pub mod recorded;
#[cfg(test)]
mod tests;
