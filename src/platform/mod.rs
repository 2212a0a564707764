//! The places where clusters run. Each implements [`Platform`](crate::engine::act::Platform).

pub mod kubernetes;
pub mod local;
pub(crate) mod machines;
