//! Reconciles a `Group0Upgrade`, for any [`database`] on any platform.
//!
//! [`operator`] runs one pass. Its [`decision`]s are pure: they plan, [`audit`] the plan, and render the
//! [`status`]. [`act`] carries the actions out, and [`outcomes`] records their results.

pub mod act;
pub mod audit;
pub mod database;
pub mod decision;
mod events;
pub mod operator;
pub(crate) mod outcomes;
pub mod status;
