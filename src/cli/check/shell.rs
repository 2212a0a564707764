//! The place where a user runs the commands that are printed.

pub use crate::model::workplace::Shell;
