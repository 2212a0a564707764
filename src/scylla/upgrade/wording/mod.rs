//! Turns reasons and rolls into text, after all decisions. [`terminal`] and [`status`] each word
//! every reason. They share the sentences on facts, and the [`audience`] gives the remedies that
//! differ.

mod audience;
mod check_reason;
pub(super) mod client_plan;
mod command_reason;
pub(super) mod commit_reason;
pub(super) mod machine_plan;
pub(super) mod package_plan;
mod pending_reason;
mod pod_reason;
mod remedy;
pub(super) mod roll_plan;
mod server_reason;
mod setting_reason;
pub(super) mod status;
pub(super) mod terminal;
pub(super) mod worded;
