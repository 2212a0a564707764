//! The checks before a stop, and after a restart.

pub(super) mod clients;
pub(super) mod crashes;
pub(super) mod effect;
pub(super) mod packages;
pub(super) mod permission;
pub(super) mod preflight;
pub(super) mod readiness;
pub(super) mod rollback;
pub(super) mod trial;
