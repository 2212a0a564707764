//! The memory of `spec.rollout`. It outlasts each run, and has no value of a setting.

use super::{
    Job,
    watch::{Tally, Trial},
};
use crate::model::observe::PodName;
use k8s_openapi::jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_with_macros::skip_serializing_none;
use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{Hash, Hasher},
};
use uuid::Uuid;

/// The stored form of a rollout.
#[skip_serializing_none]
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase", default)]
pub struct Rollout {
    #[serde(flatten)]
    pub(crate) ledger: Ledger,

    // Only `RunState` reads and writes these.
    pub(super) snapshot_tag: Option<String>,
    pub(super) job: Option<Job>,
    pub(super) trial: Option<Trial>,
    pub(super) probe: Tally,
    pub(super) clients: Option<Result<(), String>>,
    pub(super) owes_views: bool,
}

/// Which state the pods have, and which one the present run gives them.
#[skip_serializing_none]
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct Ledger {
    pub work: Work,
    /// The hashes of all templates and files. Another value ends the run, and so its approval.
    pub wanted: String,
    /// The same when all pods last had them. To return there is a rollback.
    pub former: String,
    /// Each key of those files, as `KEY=HASH`.
    pub former_keys: BTreeSet<String>,
    /// The hash of each rack's file in the last reconcile.
    pub files: Vec<String>,
    pub loaded: BTreeMap<PodName, Loaded>,
    /// The hosts that the last run has left failed or on trial, until they have a turn in this one.
    pub suspects: BTreeSet<Uuid>,
    pub has_checked_settings: bool,
    /// The generation of the spec. A new one gives a halted pod another trial.
    pub generation: i64,
    pub ended: Option<Ended>,
}

/// The subject of a run.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) enum Work {
    #[default]
    Nothing,
    Move,
    Change,
}

/// The `scylla.yaml` that the server of one pod has read. No node shows that.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Loaded {
    /// The UID.
    pub pod: String,
    pub process: Option<Timestamp>,
    /// Its hash. `None` if the file has changed around that start.
    pub file: Option<String>,
}

/// The last rollout that has reached all pods.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Ended {
    pub run_id: String,
    pub started_at: Timestamp,
    pub at: Timestamp,
    pub is_rollback: bool,
}

impl Hash for Rollout {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.ledger.work, &self.ledger.wanted).hash(state);
    }
}

impl Ledger {
    /// Records the server of a pod, while its rack has the file with this hash. Returns the hash of
    /// the file that the server has read, if that is known.
    pub fn record_server(
        &mut self,
        name: &PodName,
        uid: &str,
        process: Option<Timestamp>,
        hash: &str,
    ) -> Option<&String> {
        // In the first reconcile, the pods are taken to run with the present file.
        let is_steady = self.files.get(name.rack).is_none_or(|last| last == hash);
        let loaded = self.loaded.entry(name.clone()).or_default();

        if loaded.pod != uid {
            // A new pod has the file that was there before and after its creation.
            *loaded = Loaded { pod: uid.into(), process, file: is_steady.then(|| hash.into()) };
        } else if process.is_some() && loaded.process != process {
            // A server that starts again in its pod may read either file, depending on the mount.
            loaded.process = process;
            if loaded.file.as_deref() != Some(hash) {
                loaded.file = None;
            }
        }

        loaded.file.as_ref()
    }
}
