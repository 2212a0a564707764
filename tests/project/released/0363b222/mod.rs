//! Three small programs that were written against this release. Never change them.

pub mod admin;
pub mod crd;
pub mod planner;
