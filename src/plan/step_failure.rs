//! The ways in which a step of a recovery fails, so that waiting does not help.

use group0_types::HostId;
use std::fmt;

/// Why a step cannot end without a person.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StepFailure {
    /// The new node `host` has ended before its tablets were rebuilt. It never starts again.
    ReplacementEnded { host: HostId, node: String },
    /// No node has taken the place of the lost `host`. `error` is that of the server or of a command.
    ReplacementFailed { host: HostId, error: String },
    /// The data of the lost `host` does not fit on the other nodes, or their disks cannot be read.
    NoRoom { host: HostId, why: String },
    /// Several new pods of this name have started without the change of `recovery_leader`.
    SettingIgnored { pod: String },
}

impl fmt::Display for StepFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::ReplacementEnded { host, node } => write!(
                f,
                "The new node {node} is down before its tablets are rebuilt. If its process still \
                 runs, repair the network. Otherwise it never starts again: keep it off, and \
                 declare its host {host} lost, too."
            ),
            Self::ReplacementFailed { host, error } => write!(
                f,
                "The replacement of host {host} has failed: {error}. Remove that cause. The next \
                 attempt needs an empty disk."
            ),
            Self::SettingIgnored { pod } => write!(
                f,
                "{pod} starts without the change of recovery_leader. Stop whatever resets \
                 its ConfigMap, change that as the plan says, and delete the pod."
            ),
            Self::NoRoom { host, why } => {
                write!(f, "Host {host} is not removed. {why} Free disk space, or replace the host.")
            }
        }
    }
}
