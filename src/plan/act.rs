//! The values that pass between the engine and a platform when it acts.

use crate::{crd::Group0Upgrade, stored::journal::RecoveryPlan};
use std::fmt;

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

/// The error of an action. It says whether the action may have taken effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Failure {
    /// The action was refused, for example because its precondition does not hold. It has had no
    /// effect.
    Refused(String),
    /// The outcome is unknown, for example because there was no answer. The action may have taken
    /// effect, or may still do so.
    Unknown(String),
    /// The database refused the action, because a host that is declared lost is alive. Only a person
    /// lets the action be repeated.
    HostAlive(String),
    /// A long task goes on. The same action asks how far it is.
    Running,
}

impl Failure {
    /// Returns the text without its class.
    pub(crate) fn reason(&self) -> &str {
        match self {
            Self::Refused(why) | Self::Unknown(why) | Self::HostAlive(why) => why,
            Self::Running => "it is still running",
        }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Refused(why) | Self::HostAlive(why) => write!(f, "refused: {why}"),
            Self::Unknown(_) | Self::Running => {
                write!(f, "the outcome is unknown: {}", self.reason())
            }
        }
    }
}

impl std::error::Error for Failure {}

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
