//! The memory of `spec.rollout`. It outlasts each run, and has no secret of a setting.

use super::{
    ExpiringSnapshot, Job,
    canary::{BakeTime, Tally},
};
use crate::{stored::names::NodeName, stored::request::Target};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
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
    pub(crate) history: RolloutHistory,

    // Only `RunState` reads and writes these.
    pub(super) snapshot_tag: Option<String>,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) earlier_snapshot_tags: BTreeSet<String>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) expiring_snapshots: BTreeMap<String, ExpiringSnapshot>,
    pub(super) job: Option<Job>,
    #[serde(rename = "trial")]
    pub(super) bake_time: Option<BakeTime>,
    pub(super) probe: Tally,
    pub(super) clients: Option<Result<(), String>>,
    pub(super) owes_views: bool,
}

/// Which state the pods have, and which one the present run gives them.
#[skip_serializing_none]
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct RolloutHistory {
    pub work: Work,
    /// The hashes of all templates and files. Another value ends the run, and so its approval.
    pub wanted: String,
    /// The same when all pods last had them. To return there is a rollback.
    pub former: String,
    /// Each key of those files, as `KEY=HASH`.
    pub former_keys: BTreeSet<String>,
    /// The hash of each rack's file in the last reconcile.
    pub files: Vec<String>,
    pub loaded: BTreeMap<NodeName, Loaded>,
    /// The hosts that the last run has left failed or in their bake time, until they have a turn in this one.
    pub suspects: BTreeSet<Uuid>,
    pub has_checked_settings: bool,
    /// The generation of the spec. A new one gives a halted pod another bake time.
    pub generation: i64,
    pub ended: Option<Ended>,
    /// When the present rollout of `group0-node` began. Its rollouts follow one run.
    pub started_at: Option<Timestamp>,
    /// The release of this run, if changed pods have reported it, and no image names it.
    pub reported: Option<Target>,
    /// The settings of one server of each rack before this run, as `KEY=HASH`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub baselines: BTreeMap<NodeName, BTreeSet<String>>,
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
    /// The keys, as `KEY=HASH`, in which a server has differed from its file before and after a restart.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub ineffective: BTreeSet<String>,
    /// Since when the run waits only for its window or for clients. After some time, a drain may then bring the
    /// change to a pod.
    pub idle_since: Option<Timestamp>,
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

impl RolloutHistory {
    /// Whether the run has waited for so long that it must no longer hold drains up.
    pub fn yields_to_drains(&self, now: Timestamp) -> bool {
        self.idle_since
            .is_some_and(|since| now.duration_since(since) >= SignedDuration::from_mins(10))
    }
}

/// What the default of `spec.rollout` does for a new object.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum RolloutDefault {
    /// Kubernetes or scylla-operator spreads each change by itself. The status says so.
    Bypassed,
    /// The operator performs or holds the rollouts.
    Active,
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
    /// The result of the last look at `system.config`, unless that was a match.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub differs: Option<Difference>,
}

/// The numbers and switches in which a server differs from a file.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
pub(crate) struct Difference {
    /// The hash of that file.
    pub file: String,
    /// Each as `KEY=HASH`.
    pub keys: BTreeSet<String>,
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
        (self.history.work, &self.history.wanted).hash(state);
    }
}

impl RolloutHistory {
    /// The stored hash of a file that comes from no ConfigMap that we can read.
    pub const UNSEEN_FILE: &str = "";
    /// The same of a file of which we know only that it differs from the present one.
    pub const OTHER_FILE: &str = "other";

    /// Records in which keys the server of a pod differs from the file with this hash. A match makes
    /// no unknown file known, because its other values may differ.
    pub fn record_check(&mut self, name: &NodeName, hash: &str, mut keys: BTreeSet<String>) {
        let Some(loaded) = self.loaded.get_mut(name) else { return };
        loaded.is_unchecked = false;

        // The predecessor of this pod had the same difference, so no further restart would end it.
        let before = loaded.differs.take().filter(|before| before.file == hash);
        if let Some(before) = before.filter(|_| loaded.file.as_deref() == Some(hash)) {
            self.ineffective.extend(&before.keys & &keys);
            keys.retain(|key| !before.keys.contains(key));
        }

        if !keys.is_empty() {
            match &mut loaded.file {
                Some(file) => *file = Self::OTHER_FILE.into(),
                None => loaded.lacks = Some(hash.into()),
            }
            loaded.differs = Some(Difference { file: hash.into(), keys });
        }

        for other in
            self.loaded.values_mut().filter(|it| it.file.as_deref() == Some(Self::OTHER_FILE))
        {
            if let Some(harmless) = other.differs.take_if(|it| it.keys.is_subset(&self.ineffective))
            {
                other.file = Some(harmless.file);
            }
        }
    }

    /// Returns the keys in which a server is known to differ from the present file.
    pub fn differing_keys(&self) -> BTreeSet<&str> {
        let all = self.loaded.iter().filter_map(|(name, loaded)| {
            loaded.differs.as_ref().filter(|it| self.files.get(name.rack) == Some(&it.file))
        });
        all.flat_map(|it| &it.keys).filter_map(|hashed| Some(hashed.rsplit_once('=')?.0)).collect()
    }

    /// Lets the servers of the last file count as those of a file with this hash, and the same effect.
    pub fn rename_file(&mut self, hash: &str) {
        for loaded in self.loaded.values_mut().filter(|it| it.file.as_ref() == self.files.first()) {
            loaded.file = Some(hash.into());
        }
        self.files.fill(hash.into());
    }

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
    pub fn may_have_file(&self, name: &NodeName) -> bool {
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
        name: &NodeName,
        uid: &str,
        process: Option<Timestamp>,
        hash: &str,
    ) -> &mut Loaded {
        let is_unchecked = self.guesses_files() || !self.loaded.contains_key(name);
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
                is_unchecked: is_unchecked || !is_steady || loaded.differs.is_some(),
                lacks: None,
                release: loaded.release.take(),
                differs: loaded.differs.take(),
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

#[test]
fn a_difference_that_outlasts_one_restart_spares_the_other_pods() {
    let pods = [0, 1].map(|ordinal| NodeName::new(0, "db", ordinal));
    let keys = || BTreeSet::from(["key=1".to_owned()]);

    for outlasts in [true, false] {
        let mut history = RolloutHistory::default();
        for pod in &pods {
            history.record_server(pod, "first", None, "file");
            history.record_check(pod, "file", keys());
        }
        (history.files, history.work) = (vec!["file".into()], Work::Change);
        assert_eq!(history.differing_keys(), ["key"].into());

        assert!(history.record_server(&pods[0], "second", None, "file").is_unchecked);
        history.record_check(&pods[0], "file", if outlasts { keys() } else { BTreeSet::new() });

        assert_eq!(pods.each_ref().map(|pod| history.may_have_file(pod)), [true, outlasts]);
    }
}
