//! The names and sentences of a database that platforms and commands need.

use crate::crd::{ClusterRef, Group0UpgradeSpec, RecoveryStatus};

/// The names, limits and sentences that differ between databases.
pub(crate) struct Profile {
    /// The name of the software.
    pub software: &'static str,
    /// Returns the port and the path at which a node says how far its move to Raft is.
    pub progress_route: fn(&ClusterRef) -> (u16, &'static str),
    /// Why `local` cannot run such nodes, if it cannot.
    pub not_local: Option<&'static str>,
    /// Whether a person can override safety checks.
    pub has_guards: bool,
    /// Describes the nodes that are done, before the point of no return and after it.
    pub done_means: [&'static str; 2],
    /// Describes the effect of approving a run.
    pub after_approval: &'static str,
    /// Describes what follows a cancellation, when this many pods have the Raft flag.
    pub after_cancel: fn(usize) -> String,
    /// Whether the plan of this recovery can be approved now.
    pub awaits_approval: fn(&Group0UpgradeSpec, &RecoveryStatus) -> bool,
    /// The task that a person must do before approving a recovery.
    pub before_recovery: Option<&'static str>,
    /// Describes the effect of a plan for lost nodes that keeps group 0.
    pub after_replacement: &'static str,
}
