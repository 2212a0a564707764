//! The requests that change a ScyllaDB node. Each may be repeated.

mod decommission;
pub(crate) mod job;
pub(crate) mod maintenance;
pub mod recovery;
pub(crate) mod repair;
