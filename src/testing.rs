//! The items that the tests and the demos in this repository use, under their paths in the crate.
//!
//! This is no interface: every item may change. The compiler finds no dead code among the items
//! that are named here, so name only those that a test needs.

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

/// The facts and the clients of both databases.
pub mod dialect {
    pub use crate::dialect::{Observed, group0};

    /// ScyllaDB.
    pub mod scylla {
        pub use crate::dialect::scylla::{
            Heartbeat, HeartbeatLog, HeartbeatPair, Heartbeats, NodeView, Observation, Samples,
            ScyllaNode, client, placement, readiness,
        };

        /// The facts from which a recovery is planned.
        pub mod recovery {
            pub use crate::dialect::scylla::recovery::{losses, rehearsal, survivors, writes};
        }
    }
}

/// One reconcile, and its parts.
pub mod engine {
    pub use crate::engine::{act, audit, decision, plan, reconcile, status, validate};
}

/// The values that all dialects share.
pub mod model {
    pub use crate::model::{act, blocker, crd, journal, observe, plan};
}

/// The requests to the platforms.
pub mod platform {
    /// Kubernetes.
    pub mod kubernetes {
        pub use crate::platform::kubernetes::{FIELD_MANAGER, replacement, requests};
    }
}
