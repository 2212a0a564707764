//! The two ways to read the nodes.

pub(crate) mod polled;
pub(crate) mod sampled;
