//! The values that pass between a reconcile and a platform when it acts.

use crate::{crd::Group0Upgrade, stored::journal::RecoveryPlan};

/// Says who requests an action: the upgrade run, and the epoch of the operator. Whenever another
/// operator process takes over, it claims a higher epoch. A node refuses any request with a lower
/// epoch than the highest one it has seen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Order {
    /// The id of the run.
    pub run_id: String,
    /// The epoch of the operator that acts.
    pub epoch: u64,
    /// The plan of the recovery, if there is one.
    pub plan: Option<RecoveryPlan>,
}

/// The `Group0Upgrade` as the API server has stored it, not as a cache has it.
#[derive(Clone, Debug, PartialEq)]
pub struct Stored {
    /// The object, its status included.
    pub object: Group0Upgrade,
    /// The version, which changes with every write by any client.
    pub version: String,
}

/// An event for people who look at the object or at a pod.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// The reason, as one word.
    pub reason: &'static str,
    /// The pod that the event concerns, if any.
    pub pod: Option<String>,
    /// The description of the event and its cause.
    pub message: String,
    /// Whether a person has to act on this event. If so, the event has the type `Warning`, and
    /// `kubectl get events --field-selector type=Warning` lists it.
    pub is_warning: bool,
}
