//! The values and rules that all dialects and platforms share. Nothing here does I/O.
//!
//! A user writes the [`crd`]. A platform [`observe`]s the cluster. A dialect makes a [`plan`] from
//! that and the [`journal`], and describes the cluster in a [`report`]. A plan that waits names a
//! [`blocker`], which may be a [`finding`]. The trait in `rules` lists what a dialect must supply.

pub mod act;
mod approval;
pub mod blocker;
pub(crate) mod command_settings;
pub(crate) mod consent;
pub(crate) mod coverage;
pub mod crd;
pub mod error;
pub(crate) mod estimate;
pub mod finding;
pub(crate) mod hosts;
pub(crate) mod input;
pub mod journal;
pub mod manual;
pub(crate) mod members;
pub mod observe;
pub(crate) mod open_run;
pub(crate) mod outline;
pub(crate) mod ownership;
pub(crate) mod patch;
pub mod plan;
pub(crate) mod progress;
pub mod quorum;
pub(crate) mod report;
pub(crate) mod report_details;
pub(crate) mod request;
mod rollout_default;
pub(crate) mod rules;
pub(crate) mod runbook;
pub mod setback;
pub(crate) mod short_plan;
pub(crate) mod table_name;
pub(crate) mod text;
pub(crate) mod timing;
pub mod unique;
pub(crate) mod window;
pub(crate) mod writers;
pub(crate) mod yaml;
