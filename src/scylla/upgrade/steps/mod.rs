//! The steps of a run. Each says from the present observation whether it is done, so a [`list`] of
//! them also fits after a kill, a recovery, a revert or a step by hand. The first open step acts.

pub(super) mod auth;
pub(super) mod comparison;
pub(super) mod gossip_key;
pub(super) mod group0;
pub(super) mod list;
mod restarts;
pub(super) mod schema;
pub(super) mod snapshots;
pub(super) mod step;
pub(super) mod topology;
pub(super) mod verify;
pub(super) mod views;
