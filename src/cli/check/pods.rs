//! The public paths of the clusters in a Kubernetes namespace.

pub use crate::cli::connection::pods::{Found, Namespace};
