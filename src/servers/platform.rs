//! The contract between a platform and a command that drives the engine from a terminal.

use crate::{
    client::route::Route, crd::Group0Upgrade, error::Error, observation::HostId,
    plan::details::Needs, reconcile::act::Platform,
};
use k8s_openapi::jiff::Timestamp;
use std::time::Duration;

/// Why a site cannot go on.
pub(crate) enum RunError {
    /// Another run holds the lock, or has acted.
    Locked(String),
    Error(Error),
}

pub(crate) trait ServerPlatform: Platform {
    /// Returns the object, in which the person's answers are noted.
    fn object(&mut self) -> &mut Group0Upgrade;

    /// Takes the lock on the cluster, or makes it whole again.
    async fn lock(&mut self) -> Result<(), RunError>;

    /// Waits for about this time, unless there is news. Then reads what the next observation needs.
    async fn refresh(&mut self, needs: &Needs, pause: Duration) -> Result<(), RunError>;

    /// Records the last state of the run, and why it has stopped.
    async fn close(&mut self, reason: Option<String>);

    /// Returns the routes on which a failure of ssh matters, unless the reader reports those itself.
    fn failing_routes(&self) -> Vec<&Route> {
        Vec::new()
    }
}

/// The signs of a replacement that no node shows.
pub(crate) trait Replacements {
    /// Whether the survivors list this lost host, and no member that is still joining.
    fn awaits_replacement(&self, host: HostId) -> bool;

    /// Returns once why the user's `--replace` has failed. The journal counts it as begun all the same.
    fn failed_hook(&mut self) -> Option<String>;

    /// Returns ScyllaDB's own error, if a server has started and ended on this machine since then.
    async fn last_error(&self, node: &str, since: Timestamp) -> Option<String>;
}
