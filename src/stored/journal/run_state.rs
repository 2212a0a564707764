//! The one state of a roll, an upgrade or a rollout. The steps see no stored format.
//!
//! The journal has the parts that all platforms share. A command keeps the rest in a
//! [`Maintenance`], and an object in [`Logins`](super::Logins) and [`Rollout`].

use super::{
    Comparison, ExpiringSnapshot, Job, Journal, Maintenance, MaintenanceTask, Roll, Rollout, Turn,
    TurnStage,
    canary::{ClientPresence, Tally},
};
use crate::{
    stored::names::{HostId, NodeName},
    stored::request::{Goal, Scope},
};
use k8s_openapi::jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

/// Only a rollout that gives every pod a new snapshot forgets the earlier ones.
const EARLIER_SNAPSHOTS_MAX: usize = 16;

/// All that a run knows, and that no later observation shows.
#[derive(Clone, Debug, Default)]
pub(crate) struct RunState {
    pub started_at: Option<Timestamp>,
    /// The plan that a person has read and approved in this process.
    pub approved_plan: Option<Scope>,
    /// Whether a plan that was approved so, by any process, is unfinished.
    pub is_open: bool,
    pub preflight_passed_at: Option<Timestamp>,
    pub point_of_no_return_at: Option<Timestamp>,

    /// The purpose of the present or the last roll.
    pub job: Option<Job>,
    /// The nodes of that roll. `None` until it begins.
    pub roll: Option<Roll>,
    /// The restarts of the finished rolls of this upgrade.
    pub earlier_restarts: usize,
    /// The restarts that this process has begun, with the second turns of nodes.
    pub own_restarts: usize,

    pub clients: ClientPresence,
    /// The counts from before the first stop, which show the nodes with clients.
    pub probe: Tally,
    /// Whether the user's check has passed once.
    pub has_tried_check: bool,

    pub auth: AuthState,
    pub migration: MigrationState,

    pub has_saved_schema: bool,
    /// The tags of the snapshots that are left to delete.
    pub snapshot_tags: BTreeSet<String>,
    /// Those of them that this run deletes at its end.
    pub expiring_snapshots: BTreeMap<String, ExpiringSnapshot>,
    /// Whether machines have stored packages for a rollback.
    pub has_kept_packages: bool,
    /// A task of a command with its error, which ends the run.
    pub failure: Option<(MaintenanceTask, String)>,
}

/// The work on the replicas of `system_auth`.
#[derive(Clone, Debug, Default)]
pub(crate) struct AuthState {
    /// Whether a replica may be empty until a repair has ended.
    pub owes_repair: bool,
    pub has_repaired: bool,
    pub veto: Option<AuthVeto>,
}

/// Why a run must not add replicas to `system_auth`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum AuthVeto {
    /// The run was approved under a release whose plan lacked that step.
    FormerPlan,
    /// A node has refused the statement, with this error.
    Refused(String),
}

/// The move to Raft.
#[derive(Clone, Debug, Default)]
pub(crate) struct MigrationState {
    /// When each node was last asked to move the topology.
    pub requests: BTreeMap<NodeName, Timestamp>,
    /// When the topology was first seen on its way to Raft. `None` once the cluster has rested.
    pub moving_at: Option<Timestamp>,
    pub resting_since: Option<Timestamp>,
    pub comparison: Option<Comparison>,
    /// Whether an install moves the build status of views, and the result is unchecked.
    pub owes_views: bool,
}

impl RunState {
    pub fn load(journal: &Journal) -> Self {
        let requests = journal
            .nodes
            .iter()
            .filter_map(|(name, node)| Some((name.clone(), node.last_attempt_at?)))
            .collect();
        let mut run = Self {
            started_at: journal.started_at,
            preflight_passed_at: journal.preflight_passed_at,
            point_of_no_return_at: journal.point_of_no_return_at,
            roll: journal.roll.clone(),
            migration: MigrationState {
                requests,
                resting_since: journal.gate_held_since,
                comparison: journal.comparison.clone(),
                ..MigrationState::default()
            },
            ..Self::default()
        };

        if let Some(stored) = &journal.maintenance {
            run.load_command(stored);
            return run;
        }

        run.auth = match &journal.logins {
            Some(stored) => AuthState {
                owes_repair: stored.owes_repair,
                has_repaired: stored.has_repaired,
                veto: stored.refusal.clone().map(AuthVeto::Refused),
            },
            None => AuthState { veto: Some(AuthVeto::FormerPlan), ..AuthState::default() },
        };
        if let Some(stored) = &journal.rollout {
            run.load_rollout(stored);
        }

        run
    }

    fn load_command(&mut self, stored: &Maintenance) {
        self.approved_plan.clone_from(&stored.approved);
        self.is_open = stored.is_open;
        self.job.clone_from(&stored.job);
        self.earlier_restarts = stored.earlier_restarts;
        self.own_restarts = stored.own_restarts;

        self.clients = stored.clients.clone();
        self.probe.clone_from(&stored.probe);
        self.has_tried_check = stored.has_tried_check;

        self.auth.owes_repair = stored.owes_repair;
        self.auth.has_repaired = stored.has_repaired;
        self.migration.moving_at = stored.moving_at;
        self.migration.owes_views = stored.owes_views;

        self.has_saved_schema = stored.has_saved_schema;
        self.snapshot_tags.clone_from(&stored.snapshot_tags);
        self.expiring_snapshots.clone_from(&stored.expiring_snapshots);
        self.has_kept_packages = stored.has_kept_packages;
        self.failure.clone_from(&stored.failure);
    }

    fn load_rollout(&mut self, stored: &Rollout) {
        self.job.clone_from(&stored.job);
        if let Some(job) = &mut self.job {
            job.canary.bake_time.clone_from(&stored.bake_time);
        }

        self.clients = ClientPresence::load(stored.clients.as_ref(), &stored.probe);
        self.probe.clone_from(&stored.probe);
        self.migration.owes_views = stored.owes_views;
        self.expiring_snapshots.clone_from(&stored.expiring_snapshots);
        self.snapshot_tags.extend(stored.snapshot_tag.clone());
        self.snapshot_tags.extend(stored.earlier_snapshot_tags.clone());
    }

    /// Writes the state into the formats that this journal has.
    pub fn store(self, journal: &mut Journal) {
        // No `..` here: a new field does not compile until it has a place.
        let Self {
            started_at: _,
            approved_plan: _,
            is_open: _,
            failure: _,
            preflight_passed_at,
            point_of_no_return_at,
            mut job,
            roll,
            earlier_restarts,
            own_restarts,
            clients,
            probe,
            has_tried_check,
            auth: AuthState { owes_repair, has_repaired, veto },
            migration,
            has_saved_schema,
            mut snapshot_tags,
            expiring_snapshots,
            has_kept_packages,
        } = self;
        let MigrationState { requests, moving_at, resting_since, comparison, owes_views } =
            migration;

        journal.preflight_passed_at = preflight_passed_at;
        journal.point_of_no_return_at = point_of_no_return_at;
        journal.roll = roll;
        journal.gate_held_since = resting_since;
        journal.comparison = comparison;
        for (node, at) in requests {
            journal.nodes.entry(node).or_default().last_attempt_at = Some(at);
        }

        if let Some(stored) = &mut journal.maintenance {
            **stored = Maintenance {
                owes_repair,
                has_repaired,
                owes_views,
                moving_at,
                snapshot_tags,
                expiring_snapshots,
                has_kept_packages,
                earlier_restarts,
                own_restarts,
                clients,
                probe,
                has_tried_check,
                job,
                has_saved_schema,
                ..std::mem::take(stored.as_mut())
            };
            return;
        }

        if let Some(stored) = &mut journal.logins {
            stored.owes_repair = owes_repair;
            stored.has_repaired = has_repaired;
            stored.refusal = match veto {
                Some(AuthVeto::Refused(error)) => Some(error),
                Some(AuthVeto::FormerPlan) | None => None,
            };
        }

        if let Some(stored) = &mut journal.rollout {
            // A stored job has no bake time, because each command measures anew.
            stored.bake_time = job.as_mut().and_then(|job| job.canary.bake_time.take());
            stored.job = job;
            stored.clients = clients.stored();
            stored.probe = probe;
            stored.owes_views = owes_views;
            stored.expiring_snapshots = expiring_snapshots;
            stored.snapshot_tag = snapshot_tags.pop_last();
            stored.earlier_snapshot_tags =
                snapshot_tags.into_iter().rev().take(EARLIER_SNAPSHOTS_MAX).collect();
        }
    }

    pub fn turns(&self) -> impl Iterator<Item = &Turn> {
        self.roll.iter().flat_map(|roll| &roll.turns)
    }

    /// Returns the restarts of this upgrade before the roll with this goal.
    pub fn restarts_before(&self, goal: Goal) -> usize {
        if goal == Goal::Restart {
            return 0;
        }

        let follows_another =
            self.job.as_ref().is_some_and(|job| job.goal != goal && job.goal != Goal::Restart);
        if follows_another {
            self.earlier_restarts
                + self.turns().filter(|turn| turn.stage == TurnStage::Done).count()
        } else {
            self.earlier_restarts
        }
    }

    /// Makes this roll the present one.
    pub fn set_roll(&mut self, job: Job, roll: Roll) {
        self.earlier_restarts = self.restarts_before(job.goal);
        self.job = Some(job);
        self.roll = Some(roll);
    }

    /// Records that the move is unfinished, so that the minute of rest is still to come.
    pub fn record_moving(&mut self, now: Timestamp) {
        self.point_of_no_return_at.get_or_insert(now);
        self.migration.moving_at.get_or_insert(now);
        self.migration.resting_since = None;
    }

    /// Each node is asked once, because a snapshot that stays only takes space, and `health` lists it.
    fn record_deletion(&mut self, host: Option<HostId>, tag: &str, has_failed: bool) {
        let Some(snapshot) = self.expiring_snapshots.get_mut(tag) else { return };

        // If the host is unknown, no further deletion could be recorded either.
        if !host.is_some_and(|host| snapshot.hosts.remove(&host.0)) {
            snapshot.hosts.clear();
            snapshot.is_left = true;
        }
        snapshot.is_left |= has_failed;

        if snapshot.hosts.is_empty() {
            if !snapshot.is_left {
                self.snapshot_tags.remove(tag);
            }
            self.expiring_snapshots.remove(tag);
        }
    }

    fn record_success(&mut self, node: &NodeName, task: &MaintenanceTask) {
        match task {
            MaintenanceTask::Prepare(preparation) => {
                let Some(turn) = self.roll.as_mut().and_then(|roll| roll.turn_of(node)) else {
                    return;
                };

                turn.has_prepared();
                if preparation.snapshot
                    && let Some(job) = &mut self.job
                {
                    job.snapshots.insert(turn.host);
                    let snapshot =
                        self.expiring_snapshots.entry(preparation.tag.clone()).or_default();
                    snapshot.hosts.insert(turn.host);
                }

                // After a rollback, a person may need the snapshots to see what the release has done.
                if self.job.as_ref().is_some_and(|job| job.undoes.is_some()) {
                    self.expiring_snapshots.clear();
                }
            }
            MaintenanceTask::RaiseLogins { .. } => self.auth.veto = None,
            MaintenanceTask::RepairLogins => {
                self.auth.owes_repair = false;
                self.auth.has_repaired = true;
            }
            MaintenanceTask::CompareViews => self.migration.owes_views = false,
            MaintenanceTask::SaveSchema { .. } => self.has_saved_schema = true,
            MaintenanceTask::CompareMetadata
            | MaintenanceTask::VersionSchema
            | MaintenanceTask::ReadKeyspaces
            | MaintenanceTask::TidySettings { .. }
            | MaintenanceTask::CheckSuperuser { .. }
            | MaintenanceTask::MovePeer { .. }
            | MaintenanceTask::DeleteSnapshot { .. }
            | MaintenanceTask::Restart { .. }
            | MaintenanceTask::Admit { .. } => {}
        }
    }
}

impl Journal {
    /// Records the end of a task. A failure ends the run of a command. The operator repeats the
    /// task, unless it is a refused statement.
    pub(crate) fn settle_task(
        &mut self,
        node: &NodeName,
        task: &MaintenanceTask,
        outcome: &Result<(), super::Failure>,
    ) {
        if let Some(mut recovery) = self.active_recovery_state()
            && recovery.owns(task)
        {
            recovery.settle(&node.name, task, outcome);
            self.store_recovery(recovery);
            return;
        }

        let mut run = RunState::load(self);

        if *task == MaintenanceTask::CompareMetadata {
            run.migration.comparison = Some(Comparison::of(outcome));
        } else if let MaintenanceTask::DeleteSnapshot { tag } = task {
            let of_turn =
                run.turns().find(|turn| turn.node == node.name).map(|turn| HostId(turn.host));
            run.record_deletion(self.node(node).host.or(of_turn), tag, outcome.is_err());
        } else if let Err(failure) = outcome {
            if let Some(command) = &mut self.maintenance {
                let turn = run.roll.as_mut().and_then(|roll| roll.turn_of(node));
                command.record_failure(turn, task, failure.reason());
            } else if let MaintenanceTask::RaiseLogins { .. } = task {
                run.auth.veto = Some(AuthVeto::Refused(failure.reason().into()));
            }
        } else {
            run.record_success(node, task);
        }

        run.store(self);
    }
}
