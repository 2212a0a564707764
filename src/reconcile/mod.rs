//! Runs the control loop for any dialect on any platform.
//!
//! [`reconcile`] is one pass. Its [`decision`]s are pure: they [`plan`], [`audit`] the plan, and
//! render the [`status`]. [`act`] carries the actions out. [`validate`] checks a file as the API
//! server would.

pub mod act;
pub mod audit;
pub mod database;
pub mod decision;
mod events;
pub mod operator;
pub(crate) mod outcomes;
pub mod status;
