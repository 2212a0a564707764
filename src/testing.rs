//! The items that the tests and the demos in this repository use, under their paths in the crate.
//!
//! This is no interface: every item may change. The compiler finds no dead code among the items
//! that are named here, so name only those that a test needs.

#[cfg(any(test, fuzzing))]
pub mod fuzzed;

/// The command line, and what a terminal shows.
pub mod cli {
    #[cfg(feature = "simulation")]
    pub use crate::cli::simulation;
    pub use crate::cli::{args, generated, terminal};

    /// The plugin.
    pub mod kubectl {
        pub use crate::cli::kubectl::{args, screen, view};
    }

    /// The command `local`.
    pub mod local {
        pub use crate::cli::local::progress;
    }
}

/// The types of `Group0Upgrade`.
pub mod crd {
    pub use crate::crd::*;
}

/// The facts and the rules of `group0-node`.
pub mod group0_node {
    pub use crate::group0_node::*;
}

/// The observed state of a cluster.
pub mod observation {
    pub use crate::observation::*;
}

/// The clients of both databases.
pub mod client {
    pub use crate::client::{cql, group0_node, route, scylla};
}

/// The requests to Kubernetes.
pub mod kubernetes {
    pub use crate::kubernetes::{FIELD_MANAGER, observe::stateful_set::OWNED_BY};

    /// Those that change an object.
    pub mod actions {
        pub use crate::kubernetes::actions::{replacement, requests};
    }
}

/// A cluster on this machine.
pub mod local {
    pub use crate::local::validate;
}

/// The result of a planner.
pub mod plan {
    pub use crate::plan::{Plan, act, blocker, node_runbook};
}

/// One reconcile, and its parts.
pub mod reconcile {
    pub use crate::reconcile::{act, audit, database, decision, operator, status};
}

/// ScyllaDB.
pub mod scylla {
    pub use crate::scylla::{
        NodeView, Observation, ScyllaNode, facts, instance, inventory, readiness,
    };

    /// The requests to a node.
    pub mod procedure {
        pub use crate::scylla::procedure::writes;
    }

    /// The facts from which a recovery is planned.
    pub mod recovery {
        pub use crate::scylla::recovery::{losses, rehearsal, survivors};
    }
}

/// The stored formats.
pub mod stored {
    pub use crate::stored::{journal, names, traffic};
}
