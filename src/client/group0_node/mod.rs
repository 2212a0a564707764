//! Speaks to a node through its Admin service.

pub mod admin;
pub mod status;
pub(crate) mod stream;
mod tls_mismatch;
