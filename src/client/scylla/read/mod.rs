//! The questions to a ScyllaDB node beyond its basic facts, one topic a file. None changes the node.

pub(crate) mod activity;
pub(crate) mod copying;
pub(crate) mod keyspaces;
pub(crate) mod login_audit;
pub(crate) mod metadata;
pub(crate) mod metrics;
pub(crate) mod parameters;
pub(crate) mod placement;
pub(crate) mod probe;
pub(crate) mod space;
pub(crate) mod superuser;
pub(crate) mod tombstones;
pub(crate) mod vitals;
pub(crate) mod volume;
