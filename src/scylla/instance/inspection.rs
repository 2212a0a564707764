//! The facts about a node that its machine or its ConfigMap has: above all, how it would start next.

use k8s_openapi::jiff::{SignedDuration, Timestamp};
use serde_json::{Map, Value};
use std::{collections::BTreeMap, fmt, sync::Arc};

/// One look at the place of a node. A field is `None` if the platform has no way to read it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Inspection {
    /// Zero if it belongs to this very observation.
    pub age: SignedDuration,
    /// Why the machine cannot be operated now.
    pub fault: Option<String>,
    /// The state of the server, by its service manager.
    pub service: Option<Service>,
    /// The `scylla.yaml` of the next start, or why it cannot be read now.
    pub configuration: Option<Result<Arc<Configuration>, String>>,
    /// The values in the running server, of the keys that a roll changes.
    pub in_effect: Option<InEffect>,
    /// The release of the next start.
    pub release: Option<String>,
    /// The answer of the package manager, from before the plan.
    pub packages: Option<Arc<super::Packages>>,
    /// The flags of x86-64-v3 that its processor lacks.
    pub missing_flags: Option<String>,
    /// The free space for data.
    pub free_bytes: Option<u64>,
    /// The size of the data, without snapshots.
    pub data_bytes: Option<u64>,
    /// The precondition of a restart in any state. `None` while a stop or a command of a roll runs.
    pub process_token: Option<String>,
    /// The last crash, or else the last failure of a restart.
    pub start_failure: Option<StartFailure>,
    /// Every crash since this time would be a mishap here. A reboot erases the earlier ones.
    pub shows_crashes_since: Option<Timestamp>,
    /// The last stop of the server and the start after it. A reboot erases them.
    pub downtime: Option<(Timestamp, Timestamp)>,
    /// The last error in the log of a pod that has failed in a roll.
    pub last_error: Option<String>,
    /// Changes while an install or a start advances.
    pub advance: Option<String>,
}

/// Something that went wrong with a server, even if it runs again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StartFailure {
    /// It happened at this time of our clock, or a moment later.
    pub at: Timestamp,
    /// Whether the server has ended without a request.
    pub is_crash: bool,
    /// The first line says what happened. Further lines are from a log.
    pub text: String,
}

/// The state of a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Service {
    /// It runs. The text is the precondition of a restart: it changes with the process, and with its file.
    Runs(String),
    /// It stops or starts, or a command of a roll runs.
    Busy,
    /// Nothing will start it. The text is its error.
    Ended(String),
}

/// A `scylla.yaml`.
#[derive(Clone, PartialEq, Eq)]
pub struct Configuration {
    /// Its path, or the name of its ConfigMap.
    pub(crate) place: String,
    pub(crate) bytes: Vec<u8>,
    pub(crate) keys: Map<String, Value>,
    pub(crate) is_writable: bool,
    /// Whether its ConfigMap lacks it, although the pods need it.
    pub(crate) is_missing: bool,
    /// Its ConfigMap, if another tool writes that.
    pub(crate) shared: Option<crate::observation::Shared>,
    /// The line at which it stops being YAML.
    pub(crate) invalid_line: Option<u64>,
    /// The file of the snitch, which belongs to the same start.
    pub(crate) snitch: super::SnitchFile,
}

/// The content may have passwords.
impl fmt::Debug for Configuration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.place)
    }
}

/// Rows of `system.config`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InEffect {
    /// The start of the process that has returned them.
    pub started: Timestamp,
    /// The columns `source`, `type` and `value` of each key.
    pub rows: BTreeMap<String, [String; 3]>,
}

impl Inspection {
    pub(crate) fn file(&self) -> Option<&Configuration> {
        self.configuration.as_ref()?.as_deref().ok()
    }

    /// Says why the file cannot be read, although the platform has a way to it.
    pub(crate) fn unread(&self) -> Option<&String> {
        self.configuration.as_ref()?.as_ref().err()
    }
}
