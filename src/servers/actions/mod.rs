//! The writes of a command.

pub(crate) mod install;
pub(crate) mod method;
pub(crate) mod preflight;
