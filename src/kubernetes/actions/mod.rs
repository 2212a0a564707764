//! Changes Kubernetes objects. Each request is idempotent, and names the version that it means.

pub(crate) mod backup;
pub(crate) mod event;
pub(crate) mod preconditions;
#[doc(hidden)]
pub mod replacement;
pub mod requests;
pub(crate) mod shared_file;
