//! The public paths of the search for nodes.

pub use crate::cli::connection::find::{AT_ONCE, unasked};
