//! Plans the recovery of group 0 in a ScyllaDB cluster that has permanently lost the majority of its
//! voters. A plan follows from the answers of the nodes, and from the hosts that a person has declared
//! lost. Making one changes nothing. It can be made anew at any point, and marks the steps that are done.
//!
//! The *former group 0* is the one that has lost its majority. A survivor *forgets* this group by
//! deleting the group's id and data. Only then can the survivor join the new group 0.
//!
//! - A [`situation`] has all facts, and the supervisor of its platform. [`survivors`] reads the progress of each node.
//! - [`planner`] is the one place that plans. [`safety`] finds each [`refusal`], and [`procedure`] chooses one of two.
//! - [`steps`] and [`leader`] list the steps of these two. A [`version_upgrade`] adds a newer release.
//! - A lost [`minority`] gets only the last steps of the latter, and group 0 stays.
//! - [`losses`] and [`exposure`] say which data is gone.
//! - Each survivor gets a [`safety_snapshot`]. [`dropped`] finds the rows that need it, the [`forecast`] names them,
//!   and a step of the [`leader`] loads them.
//! - [`snapshot`] is the next step where no procedure fits, and [`remaining`] lists the work after a recovery.
//! - [`text`] writes a plan for people, and [`run`] carries it out.

mod completion;
mod dropped;
pub(crate) mod exposure;
mod fitness;
pub(crate) mod forecast;
pub(crate) mod leader;
pub mod losses;
mod minority;
mod pairing;
mod plan;
mod planner;
mod procedure;
pub mod refusal;
pub mod rehearsal;
pub(crate) mod remaining;
pub(super) mod run;
mod safety;
mod situation;
pub(crate) mod snapshot;
pub mod steps;
pub mod survivors;
pub(crate) mod text;

pub(crate) mod safety_snapshot;
#[cfg(test)]
mod tests;
mod untested;
pub(crate) mod version_upgrade;

pub use plan::{Procedure, RecoveryPlan};
pub(crate) use situation::Situation;
