//! The requests that change a ScyllaDB node. Each may be repeated.

pub(crate) mod job;
pub(crate) mod maintenance;
pub mod recovery;
pub(crate) mod repair;
