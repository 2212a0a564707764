//! The drivers of the steps.

pub(super) mod command;
pub(super) mod rollout;
pub(super) mod spec;
