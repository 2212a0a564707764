//! An unfinished run on machines, as other people see it. Records and saved facts have it, so no field may be renamed.

use k8s_openapi::jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use uuid::Uuid;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct OpenRun {
    /// `None` if its record cannot be read.
    pub command: Option<RunCommand>,
    pub is_rollback: bool,
    /// The change, without any value or command: those may have passwords.
    pub what: String,
    pub progress: String,
    /// Why it has halted or stopped.
    pub halt: Option<String>,
    /// The hosts that it has stopped or declared lost. Nobody else may start them.
    pub held: BTreeSet<Uuid>,
    pub can_roll_back: bool,
    /// The options with which it goes on.
    pub options: Vec<String>,
    /// Whether it also needs commands of the user, which are not stored.
    pub has_own_commands: bool,
    /// The user, the computer and the process that have written the record last, and when.
    pub by: String,
    pub at: Option<Timestamp>,
    /// Whether a process holds the lock now.
    pub is_running: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum RunCommand {
    Roll,
    Upgrade,
    Recover,
}

impl RunCommand {
    pub const fn name(self) -> &'static str {
        match self {
            Self::Roll => "roll",
            Self::Upgrade => "upgrade",
            Self::Recover => "recover",
        }
    }
}
