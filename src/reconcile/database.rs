//! The databases that the operator knows. Each has a folder, which imports no other dialect.
//!
//! A new dialect needs a variant of [`Dialect`]. The compiler then asks for its `Profile`, for its
//! variant of [`Observed`] with an implementation of `Rules`, and for its clients in each platform.

use crate::{crd::Dialect, group0_node, plan::rules::Profile, scylla};

/// The observation of a cluster, with the facts that the nodes of its dialect report.
#[derive(Clone, Debug, PartialEq)]
pub enum Observed {
    /// A cluster of `group0-node`.
    Group0(group0_node::Observation),
    /// A cluster of ScyllaDB.
    Scylla(scylla::Observation),
}

impl From<group0_node::Observation> for Observed {
    fn from(observed: group0_node::Observation) -> Self {
        Self::Group0(observed)
    }
}

impl From<scylla::Observation> for Observed {
    fn from(observed: scylla::Observation) -> Self {
        Self::Scylla(observed)
    }
}

/// Returns what platforms and commands need to know of a dialect.
pub(crate) const fn profile(dialect: Dialect) -> &'static Profile {
    match dialect {
        Dialect::Group0 => &group0_node::PROFILE,
        Dialect::ScyllaDb => &scylla::PROFILE,
    }
}
