//! The memory of `spec.rollout`. It outlasts each run, and has no value of a setting.

use super::{
    Job, Maintenance, MaintenanceTask, Roll,
    watch::{Tally, Trial},
};
use crate::model::{observe::PodName, request::Request};
use k8s_openapi::jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_with_macros::skip_serializing_none;
use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{Hash, Hasher},
};
use uuid::Uuid;

/// Which state the pods have, and which one the present run gives them.
#[skip_serializing_none]
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase", default)]
pub struct Rollout {
    pub(crate) work: Work,
    /// The hashes of all templates and files. Another value ends the run, and so its approval.
    pub(crate) wanted: String,
    /// The same when all pods last had them. To return there is a rollback.
    pub(crate) former: String,
    /// Each key of those files, as `KEY=HASH`.
    pub(crate) former_keys: BTreeSet<String>,
    /// The hash of each rack's file in the last reconcile.
    pub(crate) files: Vec<String>,
    pub(crate) loaded: BTreeMap<PodName, Loaded>,
    /// The hosts that the last run has left failed or on trial, until they have a turn in this one.
    pub(crate) suspects: BTreeSet<Uuid>,
    pub(crate) has_checked_settings: bool,
    /// The generation of the spec. A new one gives a halted pod another trial.
    pub(crate) generation: i64,
    pub(crate) ended: Option<Ended>,
    /// The tag of the last snapshots.
    pub(crate) snapshot_tag: Option<String>,

    // The parts of a `Maintenance` that a command keeps in its memory.
    pub(crate) job: Option<Job>,
    pub(crate) trial: Option<Trial>,
    pub(crate) probe: Tally,
    pub(crate) clients: Option<Result<(), String>>,
    pub(crate) owes_views: bool,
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
        (self.work, &self.wanted).hash(state);
    }
}

impl Rollout {
    /// Returns the memory that the steps use during one reconcile.
    pub(crate) fn lend(&self, request: Request) -> Maintenance {
        let Self { mut job, trial, probe, clients, owes_views, .. } = self.clone();
        if let Some(job) = &mut job {
            job.watch.trial = trial;
        }
        Maintenance {
            job,
            probe,
            clients,
            owes_views,
            request,
            has_saved_schema: true,
            ..Maintenance::default()
        }
    }

    pub(crate) fn take_back(&mut self, memory: Maintenance) {
        let Maintenance { mut job, probe, clients, owes_views, mut snapshot_tags, .. } = memory;
        self.trial = job.as_mut().and_then(|it| it.watch.trial.take());
        self.snapshot_tag = snapshot_tags.pop_last().or(self.snapshot_tag.take());
        (self.job, self.probe, self.clients, self.owes_views) = (job, probe, clients, owes_views);
    }

    /// Records the success of a task. The operator repeats one that has failed.
    pub(crate) fn settle(
        &mut self,
        roll: Option<&mut Roll>,
        node: &PodName,
        task: &MaintenanceTask,
    ) {
        let mut memory = self.lend(Request::default());
        memory.settle(roll, node, task, None);
        self.take_back(memory);
    }
}
