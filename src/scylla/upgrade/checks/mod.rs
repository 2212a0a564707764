//! The safety checks of all platforms. [`stop`] runs those before a node changes, and [`progress`]
//! those after its restart. [`preconditions`] has those of a move to Raft.
//!
//! A check that a platform can lack first asks the table in [`coverage`](crate::scylla::coverage).

pub(super) mod bake_time;
pub(super) mod clients;
pub(super) mod crashes;
pub(super) mod earlier;
pub(super) mod effect;
mod halts;
pub(super) mod inspections;
pub(super) mod limits;
pub(super) mod logins;
pub(super) mod packages;
pub(super) mod preconditions;
pub(super) mod preflight;
pub(super) mod progress;
pub(super) mod readiness;
pub(super) mod space;
pub(super) mod stop;
