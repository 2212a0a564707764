//! Turns reasons and rolls into text, after all decisions. [`terminal`] and [`status`] each word
//! every reason. They share the sentences on facts, and the [`audience`] gives the remedies that
//! differ.

mod audience;
pub(super) mod client_plan;
mod command_obstacle;
pub(super) mod commit_fault;
mod hazard;
mod machine_fault;
pub(super) mod machine_plan;
mod obstacle;
pub(super) mod package_plan;
mod pending;
mod pod_obstacle;
pub(super) mod roll_plan;
pub(super) mod status;
pub(super) mod terminal;
pub(super) mod worded;
