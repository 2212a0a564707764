//! The memory of `spec.rollout`. It outlasts each run, and has no secret of a setting.

use super::{
    Job,
    watch::{Tally, Trial},
};
use crate::model::{observe::PodName, request::Target};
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
    /// The release of this run, if changed pods have reported it, and no image names it.
    pub reported: Option<Target>,
    /// The settings of one server of each rack before this run, as `KEY=HASH`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub baselines: BTreeMap<PodName, BTreeSet<String>>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub compared: BTreeMap<Uuid, Compared>,
    /// The keys in which a restarted server differs from its baseline.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub other_keys: BTreeSet<String>,
    /// The change of this run, in the words of `status.change`.
    pub change: Option<String>,
    /// Why no client tests this change, once a pod has passed with it.
    pub unwatched: Option<String>,
    /// The number of features that the cluster had enabled when it last ran each patch level of its
    /// series.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub features: BTreeMap<String, usize>,
}

/// The comparison of one restarted server with the settings that it should have.
#[skip_serializing_none]
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
pub(crate) struct Compared {
    /// The start of its process.
    pub process: Timestamp,
    /// Says which setting it lacks. The text quotes only numbers and switches.
    pub miss: Option<String>,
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
    /// Whether that is a guess, which still needs a look at `system.config`.
    #[serde(default, rename = "isUnchecked", skip_serializing_if = "std::ops::Not::not")]
    pub is_unchecked: bool,
    /// If its file is unknown: the hash of one that it is known to lack.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lacks: Option<String>,
    /// The release that the node has last reported, unless it may have started with another since.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub release: Option<String>,
}

impl Loaded {
    /// Records whether the server has the numbers and switches of the file with this hash. A match
    /// makes no unknown file known, because its other values may differ.
    pub fn record_check(&mut self, hash: &str, is_match: bool) {
        self.is_unchecked = false;

        match &mut self.file {
            _ if is_match => {}
            Some(file) => *file = Ledger::OTHER_FILE.into(),
            None => self.lacks = Some(hash.into()),
        }
    }
}

/// The last rollout that has reached all pods.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Ended {
    pub run_id: String,
    pub started_at: Timestamp,
    pub at: Timestamp,
    pub is_rollback: bool,
    /// Why no client has tested its change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unwatched: Option<String>,
}

impl Hash for Rollout {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.ledger.work, &self.ledger.wanted).hash(state);
    }
}

impl Ledger {
    /// The stored hash of a file that comes from no ConfigMap that we can read.
    pub const UNSEEN_FILE: &str = "";
    /// The same of a file of which we know only that it differs from the present one.
    pub const OTHER_FILE: &str = "other";

    pub fn baseline(&self, rack: usize) -> Option<&BTreeSet<String>> {
        self.baselines.iter().find(|(pod, _)| pod.rack == rack).map(|(_, keys)| keys)
    }

    pub fn comparison(&self, host: Uuid, process: Timestamp) -> Option<&Compared> {
        self.compared.get(&host).filter(|compared| compared.process == process)
    }

    /// Drops all that holds for one run only.
    pub fn forget_run(&mut self) {
        self.reported = None;
        self.baselines.clear();
        self.compared.clear();
        self.other_keys.clear();
        self.change = None;
        self.unwatched = None;
    }

    /// Whether the file of a pod that is new to us needs a check. The first reconcile has seen no pod
    /// start. Between two runs, a commit and its revert can both fall between two reconciles.
    pub fn guesses_files(&self) -> bool {
        self.files.is_empty() || self.work == Work::Nothing
    }

    /// Whether the server of this pod has read the present file, or one that is unknown.
    pub fn may_have_file(&self, name: &PodName) -> bool {
        let Some(loaded) = self.loaded.get(name) else {
            return false;
        };

        let present = self.files.get(name.rack);
        match &loaded.file {
            Some(file) => Some(file) == present,
            None => loaded.lacks.as_ref() != present,
        }
    }

    /// Records the server of a pod, while its rack has the file with this hash.
    pub fn record_server(
        &mut self,
        name: &PodName,
        uid: &str,
        process: Option<Timestamp>,
        hash: &str,
    ) -> &mut Loaded {
        let is_unchecked = self.guesses_files();
        let is_steady = self.files.get(name.rack).is_none_or(|last| last == hash);
        let loaded = self.loaded.entry(name.clone()).or_default();

        // The same holds for a file that we find only now, as after an upgrade of the operator.
        if loaded.file.as_deref() == Some(Self::UNSEEN_FILE) {
            loaded.file = Some(hash.into());
        }

        if loaded.pod != uid {
            // A new pod has the file that was there before and after its creation.
            *loaded = Loaded {
                pod: uid.into(),
                process,
                file: is_steady.then(|| hash.into()),
                is_unchecked: is_unchecked || !is_steady,
                lacks: None,
                release: loaded.release.take(),
            };
        } else if process.is_some() && loaded.process != process {
            // A server that starts again in its pod may read either file, depending on the mount.
            loaded.process = process;
            if loaded.file.as_deref() != Some(hash) {
                loaded.file = None;
                loaded.is_unchecked = true;
                loaded.lacks = None;
            }
        } else if !is_steady && loaded.process.is_some() && loaded.file.is_none() {
            // The server is older than this file.
            loaded.lacks = Some(hash.into());
        }

        loaded
    }
}
