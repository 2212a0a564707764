//! Defines the journal, which contains what a reconcile must know about earlier reconciles. This
//! module makes no decisions.
//!
//! The journal is stored in `status.journal`, before the first action of a reconcile and again
//! after the last action. Never rename or remove a field, because stored journals would become
//! unreadable or lose data. Add new fields with a default.

mod action;
pub(crate) mod canary;
pub(crate) mod change_key;
mod comparison;
mod completion;
mod database;
mod declaration;
mod failure;
mod hosts;
mod job;
mod maintenance;
mod marks;
mod racks;
mod recovery;
mod recovery_state;
mod roll;
mod rollout;
mod run_state;
mod stall;

pub use action::Action;
pub(crate) use canary::{Canary, ClientPresence};
pub use comparison::Comparison;
pub use completion::Completion;
pub use database::{
    Advance, Contradiction, DatabaseRecovery, DatabaseTask, Exposure, Fate, LastTask, LeaderPlan,
    LostRange, TableLoss, Write,
};
pub use declaration::Declaration;
pub(crate) use declaration::DeclarationState;
pub use failure::Failure;
pub use group0_types::{RecoveryPlan, RecoveryStep};
pub use hosts::{Loss, LossEvidence, RemovalApproval, UnresponsiveHost};
pub(crate) use job::{Former, Job};
pub(crate) use maintenance::{ExpiringSnapshot, snapshot_name};
pub use maintenance::{Install, Logins, Maintenance, MaintenanceTask, Preparation};
pub(crate) use marks::{KeyChange, Mark};
pub(crate) use recovery::for_each_step;
pub use recovery::{
    Donor, MAX_PLAN_BYTES, Recovery, ReplanEvent, ReplanReason, Step, approval_hash, frozen_plan,
    plan_hash,
};
pub(crate) use recovery_state::{
    Milestone, RecoveryOutcome, RecoveryPhase, RecoveryState, SnapshotLoad, loaded_name,
    minority_tag, snapshot_tag,
};
pub use roll::Roll;
pub(crate) use roll::{Turn, TurnStage};
pub(crate) use rollout::{Compared, Ended, RolloutHistory, Work};
pub use rollout::{Rollout, RolloutDefault};
pub(crate) use run_state::{AuthVeto, RunState};
pub use stall::StallClass;

use crate::stored::names::{GroupId, HostId, NodeName};
use k8s_openapi::jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_with_macros::skip_serializing_none;
use std::collections::{BTreeMap, BTreeSet};

/// The times at which stages of the run began, choices that must not change, and actions that are
/// under way.
#[skip_serializing_none]
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase", default)]
pub struct Journal {
    /// The id of the run.
    #[serde(rename = "runID")]
    pub run_id: String,
    /// The epoch that the acting operator has claimed.
    pub epoch: u64,
    /// When the run started.
    pub started_at: Option<Timestamp>,
    /// When all safety checks before the first restart had passed.
    pub preflight_passed_at: Option<Timestamp>,
    /// The hash of each StatefulSet's pod template at the start of the rolling restart, as a
    /// space-separated list. The hashes do not include the variables that the operator itself sets.
    pub template_hash: Option<String>,
    /// The first pod that was restarted with the Raft flag. Cleared when this pod is ready.
    pub canary: Option<NodeName>,
    /// Why the rolling restart was halted.
    pub halted: Option<Halt>,
    /// When the operator last restarted a node.
    pub last_restart_at: Option<Timestamp>,
    /// Since when the health check between two restarts has passed without a break.
    pub gate_held_since: Option<Timestamp>,
    /// When the schemas of all nodes had been backed up.
    pub backed_up_at: Option<Timestamp>,
    /// When the intent to send the first `Proceed` was stored: the point of no return.
    pub point_of_no_return_at: Option<Timestamp>,
    /// When the operator observed that the last node had completed the upgrade.
    pub completed_at: Option<Timestamp>,
    /// When the last pod had been restarted without the Raft flag, after the run was cancelled.
    pub cancelled_at: Option<Timestamp>,
    /// Actions that were begun and whose outcome is unknown.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub intents: Vec<Intent>,
    /// The last action that failed. Absent once the operator no longer plans this action.
    pub failed_action: Option<FailedAction>,
    /// The last restart, until its effect is observed. Until then, no other node is restarted.
    pub last_restart: Option<Intent>,
    /// The journal's record of each node.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub nodes: BTreeMap<NodeName, KnownNode>,
    /// The hosts of `nodes` that have answered as members of the ScyllaDB cluster. They tell it from a
    /// cluster that a node with an empty disk has founded.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub own_hosts: BTreeSet<uuid::Uuid>,
    /// The newest version of each StatefulSet that was observed. A cache with an older version is
    /// outdated.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub sets: BTreeMap<String, u64>,
    /// Since when the upgrade has made no progress.
    pub progress: Option<Progress>,
    /// The safety checks that a person has overridden, each with the reason.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub overridden: Vec<String>,
    /// The highest log index that was ever known to be committed.
    pub commit: Option<Commit>,
    /// Hosts that no peer sees up, and hosts whose loss is proven.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub unresponsive: BTreeMap<HostId, UnresponsiveHost>,
    /// Whether each entry of `spec.recovery.confirmDead` still holds.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub declarations: Vec<Declaration>,
    /// The member of a ScyllaDB cluster that counts as lost without a declaration, because Kubernetes
    /// shows that its volume is gone. It stays after its replacement.
    pub proven_loss: Option<HostId>,
    /// The recovery that is under way, or the last one.
    pub recovery: Option<Recovery>,
    /// The recovery of a ScyllaDB cluster that is under way, or the last one.
    pub database_recovery: Option<DatabaseRecovery>,
    /// The rolling restart of ScyllaDB nodes that is under way, or the last one.
    pub roll: Option<Roll>,
    /// How often each change was made that another writer can revert.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub changes: BTreeMap<String, u32>,
    /// The generation of the spec, and the number of suspended writers, while a change is no longer repeated.
    pub contested: Option<(i64, usize)>,
    /// The work on `system_auth` for `spec.roll`. `None` if the run was approved under a release whose plan lacked it.
    pub logins: Option<Logins>,
    /// Whether the move of the topology has kept the metadata.
    pub comparison: Option<Comparison>,
    /// The memory of `spec.rollout`.
    pub rollout: Option<Box<Rollout>>,
    /// `None` for an object that a release without this default has served first.
    pub rollout_default: Option<RolloutDefault>,
    /// The run of a command on machines. It has a file of its own, so no object can supply it.
    #[serde(skip)]
    pub maintenance: Option<Box<Maintenance>>,
}

/// A committed log index.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[serde(rename_all = "camelCase")]
pub struct Commit {
    /// The group whose log it is in.
    pub group: GroupId,
    /// The index.
    pub index: u64,
}

/// An action that was begun.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase")]
pub struct Intent {
    /// The action.
    pub action: Action,
    /// The epoch of the operator that began it.
    pub epoch: u64,
    /// When it was begun.
    pub at: Timestamp,
}

/// An action that failed. It explains the next attempt, and decides only how soon that follows.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase")]
pub struct FailedAction {
    /// The action, without the versions that it was planned for ([`Action::request`]).
    pub action: Action,
    /// The answer, or why there was none.
    pub error: String,
    /// Whether it is a long task that goes on.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_running: bool,
}

/// The journal's record of one node.
#[skip_serializing_none]
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase", default)]
pub struct KnownNode {
    /// Its host id.
    pub host: Option<HostId>,
    /// The newest version of its pod that was observed. A cache with an older version is outdated.
    pub pod_version: u64,
    /// The number of the newest status that was received from the node.
    pub sequence: u64,
    /// The UID of the pod in which `host` answered last.
    #[serde(rename = "hostPodUID")]
    pub host_pod: Option<String>,
    /// Whether its schema was backed up in this run.
    pub backed_up: bool,
    /// How often its upgrade procedure was retried.
    pub retries: u32,
    /// How often it was restarted to end a stall.
    pub restarts: u32,
    /// When it was last retried or restarted.
    pub last_attempt_at: Option<Timestamp>,
}

/// Why the rolling restart was halted.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase")]
pub struct Halt {
    /// The node that did not become ready with the Raft flag.
    pub node: NodeName,
    /// The reason why the node did not become ready.
    pub why: String,
    /// The generation of spec when the restarts were halted. They begin again once spec has
    /// changed.
    pub generation: i64,
}

/// Since when the upgrade has made no progress.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase")]
pub struct Progress {
    /// A hash of all values that change when the upgrade makes progress.
    pub marker: String,
    /// Since when the hash is the same.
    pub since: Timestamp,
}

impl Journal {
    /// The first run, starting now.
    pub fn begin(run_id: String, now: Timestamp) -> Self {
        Self { run_id, started_at: Some(now), ..Self::default() }
    }

    /// Returns the journal for the next run of the upgrade. It keeps only:
    ///
    /// * the epoch, the last recovery and the highest committed log index
    /// * the result of the last move, and the memory and the default of `spec.rollout`
    /// * the records of StatefulSets, of unresponsive hosts and of declared losses
    /// * which host runs in which pod, with each node's counts of retries and restarts reset
    /// * the record of the last restart, because the operator may not have observed its effect yet
    #[must_use]
    pub fn next(self, run_id: String, now: Timestamp) -> Self {
        let known = |node: KnownNode| KnownNode {
            backed_up: false,
            retries: 0,
            restarts: 0,
            last_attempt_at: None,
            ..node
        };
        Self {
            epoch: self.epoch,
            last_restart: self.last_restart,
            nodes: self.nodes.into_iter().map(|(name, node)| (name, known(node))).collect(),
            sets: self.sets,
            commit: self.commit,
            unresponsive: self.unresponsive,
            declarations: self.declarations,
            proven_loss: self.proven_loss,
            recovery: self.recovery,
            database_recovery: self.database_recovery,
            own_hosts: self.own_hosts,
            comparison: self.comparison.filter(|it| *it != Comparison::Due),
            rollout: self.rollout,
            rollout_default: self.rollout_default,
            ..Self::begin(run_id, now)
        }
    }

    /// Corrects the timers after the clock was set back. If a timer's start time is in the future,
    /// sets it to `now`. Otherwise that timer would not advance until the clock caught up. Times of
    /// past events stay as they are.
    pub fn begin_timers_by(&mut self, now: Timestamp) {
        for host in self.unresponsive.values_mut() {
            host.since = host.since.map(|at| at.min(now));
            if let Some(proof) = &mut host.evidence
                && proof.loss == Loss::NodeDeleted
            {
                proof.at = proof.at.min(now);
            }
        }
        self.recovery
            .iter_mut()
            .for_each(|recovery| recovery.step_since = recovery.step_since.min(now));
        let last = self.database_recovery.iter_mut().filter_map(|recovery| recovery.last.as_mut());
        last.for_each(|last| last.at = last.at.min(now));
        let of_nodes = self.nodes.values_mut().map(|node| &mut node.last_attempt_at);
        for timer in of_nodes.chain([&mut self.last_restart_at, &mut self.gate_held_since]) {
            *timer = timer.map(|at| at.min(now));
        }
        let progress = self.progress.iter_mut().map(|progress| &mut progress.since);
        for timer in progress.chain(self.last_restart.iter_mut().map(|restart| &mut restart.at)) {
            *timer = (*timer).min(now);
        }
    }

    /// Lets [`Self::count_change`] count this action from now on.
    pub(crate) fn open_count(&mut self, action: &Action) {
        if let Some(key) = change_key::of(action) {
            self.changes.entry(key).or_default();
        }
    }

    /// Counts a success of this action, if its count is open.
    pub(crate) fn count_change(&mut self, action: &Action) {
        if let Some(key) = change_key::of(action) {
            self.changes.entry(key).and_modify(|count| *count += 1);
        }
    }

    /// Whether this change was reverted so often that a further one would only fight another writer.
    pub(crate) fn is_contested(&self, action: &Action) -> bool {
        change_key::count(&self.changes, action) >= change_key::CHANGES_MAX
    }

    /// Whether the present run gives pods a new template or file.
    pub(crate) fn rolls_out(&self) -> bool {
        self.rollout.as_ref().is_some_and(|rollout| rollout.history.work == Work::Change)
    }

    /// Returns the record of this node, or an empty record if there is none.
    pub fn node(&self, name: &NodeName) -> KnownNode {
        self.nodes.get(name).cloned().unwrap_or_default()
    }

    /// The pod in which this host answered last, unless another host has answered there since.
    pub fn pod_of(&self, host: HostId) -> Option<&NodeName> {
        self.nodes.iter().find(|(_, node)| node.host == Some(host)).map(|(name, _)| name)
    }

    /// Since when no peer has seen this host up. `None` if a peer sees it up.
    pub fn unresponsive_since(&self, host: HostId) -> Option<Timestamp> {
        self.unresponsive.get(&host)?.since
    }

    /// Returns the recovery, unless it has ended and nothing is left to do for it.
    pub fn active_recovery(&self) -> Option<&Recovery> {
        self.recovery.as_ref().filter(|recovery| recovery.is_active())
    }

    /// The recovery of a ScyllaDB cluster that is under way.
    pub fn active_database_recovery(&self) -> Option<&DatabaseRecovery> {
        self.database_recovery.as_ref().filter(|recovery| recovery.ended_at.is_none())
    }

    /// Returns the journal without its measurements, such as the versions of observed objects.
    /// These values change even if the operator decides nothing. If a journal differs from the
    /// stored one only in such values, it need not be stored at once.
    #[must_use]
    pub fn without_measurements(&self) -> Self {
        let mut journal = self.clone();
        journal.progress = None;
        journal.commit = None;
        journal.sets.clear();
        for host in journal.unresponsive.values_mut() {
            host.since = host.since.map(|_| Timestamp::UNIX_EPOCH);
        }
        for node in journal.nodes.values_mut() {
            (node.pod_version, node.sequence) = (0, 0);
        }
        journal
    }

    /// Whether another host has answered in the pod in which this host ran last.
    pub fn has_lost_its_pod(&self, host: HostId, record: &UnresponsiveHost) -> bool {
        let now_there = record.pod.as_ref().and_then(|pod| self.node(pod).host);
        now_there.is_some_and(|other| other != host)
    }
}
