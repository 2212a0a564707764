//! The journal of a run on servers.
//!
//! A local [`mod@file`] gets every change. The servers keep [`copies`] of a [`record`], so that another
//! user can see, continue or undo the run. The [`store`] decides which of both is valid, and
//! [`storage`] does its I/O. [`trust`] keeps stored text from running.
//!
//! The file has one of two formats, which every later release must read: that of a [`roll`], and
//! that of a [`recovery`].

pub(crate) mod copies;
pub(crate) mod file;
pub(crate) mod record;
pub(crate) mod recovery;
pub(crate) mod roll;
pub(crate) mod storage;
pub(crate) mod store;
pub(crate) mod trust;

use crate::{
    client::scylla::poll::focus::Work,
    crd::{Dialect, Recovery},
    plan::{Plan, blocker::Blocker, timing::answer_max_of},
    reconcile::status,
    scylla::request::{PlanRequest, Request},
    stored::journal::{Failure, Journal, Maintenance, RecoveryState, Roll},
};
use recovery::RecoveryJournal;
use roll::{Members, RollJournal};
use std::{collections::BTreeSet, time::Duration};
use store::{JournalStore, Storage};
use uuid::Uuid;

/// The request and the state of the present run, and the place where they are stored.
pub(crate) struct RunJournal<S> {
    pub store: JournalStore<S>,
    request: PlanRequest,
    state: Option<Journal>,
    format: Format,
    /// Whether the last plan waits for audit writes.
    awaits_audit_writes: bool,
}

/// The format of the file, with what this process has written last.
enum Format {
    Recovery {
        written: Option<RecoveryJournal>,
    },
    /// It also has the addresses of the members.
    Roll {
        written: RollJournal,
        members: Members,
    },
}

impl<S: Storage> RunJournal<S> {
    /// Begins or continues `recover`, or `upgrade --only-topology`.
    pub fn of_recovery(store: JournalStore<S>, journal: RecoveryJournal) -> Self {
        let RecoveryJournal { recovery, approved_run_id, state } = journal;
        let request = PlanRequest { approved_run_id, ..PlanRequest::of_options(None, recovery) };

        Self {
            store,
            request,
            state,
            format: Format::Recovery { written: None },
            awaits_audit_writes: false,
        }
    }

    /// Continues the stored run with these options.
    pub fn of_roll(
        store: JournalStore<S>,
        written: RollJournal,
        options: Request,
        members: Members,
    ) -> Self {
        let state = Some(written.resume(&options, store.storage.now()));
        let request = PlanRequest::of_options(Some(options), Recovery::default());

        Self {
            store,
            request,
            state,
            format: Format::Roll { written, members },
            awaits_audit_writes: false,
        }
    }

    /// Sets the time limit of a request to a node, by which an answer also grows old.
    pub fn with_time_limit(mut self, limit: Duration) -> Self {
        self.request.answer_max = answer_max_of(Dialect::ScyllaDb, limit);
        self
    }

    pub const fn is_roll(&self) -> bool {
        matches!(self.format, Format::Roll { .. })
    }

    pub const fn request(&self) -> &PlanRequest {
        &self.request
    }

    /// Returns the options of `roll` or `upgrade`.
    pub const fn command(&self) -> Option<&Request> {
        self.request.command.as_ref()
    }

    /// Returns `None` before the first reconcile of a new recovery.
    pub const fn state(&self) -> Option<&Journal> {
        self.state.as_ref()
    }

    pub fn run(&self) -> Option<&Maintenance> {
        self.state()?.maintenance.as_deref()
    }

    pub fn roll(&self) -> Option<&Roll> {
        self.state()?.roll.as_ref()
    }

    /// Returns the recovery that has begun, and has not ended.
    pub fn recovery(&self) -> Option<RecoveryState> {
        self.state()?.active_recovery_state()
    }

    /// Returns the hosts that the user has declared lost.
    pub fn lost_hosts(&self) -> BTreeSet<Uuid> {
        self.request.recovery.declared_dead().map(|host| host.0).collect()
    }

    /// Returns what decides how the nodes are polled.
    pub fn work(&self) -> Work<'_> {
        Work {
            recovery: &self.request.recovery,
            journal: self.state(),
            may_roll: false,
            is_approved: self.state().is_some_and(|state| self.request.approves(&state.run_id)),
            awaits_audit_writes: self.awaits_audit_writes,
        }
    }

    pub(super) async fn write_plan(&mut self, plan: &Plan) -> Result<(), Failure> {
        self.awaits_audit_writes =
            matches!(plan.report.blockers.first(), Some(Blocker::RecoveryAwaitsAuditWrites { .. }));
        self.write(Some(status::stored_journal(&plan.journal))).await
    }

    /// Changes the run of a `roll` or an `upgrade`, and stores it.
    pub async fn write_run(
        &mut self,
        change: impl FnOnce(&mut Maintenance),
    ) -> Result<(), Failure> {
        let mut state = self.state.clone();
        if let Some(run) = state.as_mut().and_then(|state| state.maintenance.as_mut()) {
            change(run);
        }
        self.write(state).await
    }

    /// Stores the changes that the following methods have made. Otherwise the next reconcile does that.
    pub async fn save(&mut self) -> Result<(), Failure> {
        self.write(self.state.clone()).await
    }

    pub fn update_recovery(&mut self, change: impl FnOnce(&mut RecoveryState)) {
        if let Some(state) = &mut self.state {
            state.update_recovery(change);
        }
    }

    pub fn approve_recovery(&mut self, plan_hash: String) {
        self.request.recovery.approved_plan_hash = Some(plan_hash);
    }

    pub fn approve_topology(&mut self, run_id: String) {
        self.request.approved_run_id = Some(run_id);
    }

    pub fn set_members(&mut self, present: &Members) {
        if let Format::Roll { members, .. } = &mut self.format {
            members.clone_from(present);
        }
    }

    /// Stores this state durably, unless the file has all its decisions. A failure changes nothing.
    async fn write(&mut self, state: Option<Journal>) -> Result<(), Failure> {
        match &mut self.format {
            Format::Recovery { written } => {
                let next = RecoveryJournal {
                    recovery: self.request.recovery.clone(),
                    approved_run_id: self.request.approved_run_id.clone(),
                    state: state.clone(),
                };

                let decisions = Some(next.without_measurements());
                if *written != decisions {
                    self.store.write(&next).await?;
                    *written = decisions;
                }
            }
            Format::Roll { written, members } => {
                if let Some((options, state)) = self.request.command.as_ref().zip(state.as_ref())
                    && let Some(next) = written.after(options, state, members)
                {
                    self.store.write(&next).await?;
                    *written = next;
                }
            }
        }

        self.state = state;
        Ok(())
    }
}
