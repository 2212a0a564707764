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
    crd::{Group0Upgrade, Group0UpgradeStatus},
    plan::act::{Failure, Stored},
    scylla::request::Request,
    stored::journal::{Journal, Maintenance, RecoveryState, Roll},
};
use roll::{Members, RollJournal};
use std::collections::BTreeSet;
use store::{JournalStore, Storage};
use uuid::Uuid;

/// The state of the present run, and the place where it is stored.
pub(crate) struct RunJournal<S> {
    pub store: JournalStore<S>,
    object: Group0Upgrade,
    format: Format,
}

enum Format {
    /// `recover` and `upgrade --only-topology` store the whole object.
    Object,
    /// `roll` and `upgrade` store the run, and the addresses of the members.
    Roll { written: RollJournal, members: Members },
}

impl<S: Storage> RunJournal<S> {
    pub const fn of_object(store: JournalStore<S>, object: Group0Upgrade) -> Self {
        Self { store, object, format: Format::Object }
    }

    /// Continues the stored run with this request.
    pub fn of_roll(
        store: JournalStore<S>,
        written: RollJournal,
        request: Request,
        members: Members,
    ) -> Self {
        let object = written.resume(request, store.storage.now());
        Self { store, object, format: Format::Roll { written, members } }
    }

    pub const fn is_roll(&self) -> bool {
        matches!(self.format, Format::Roll { .. })
    }

    pub const fn object(&self) -> &Group0Upgrade {
        &self.object
    }

    /// The lock keeps other writers out, so there is only one version.
    pub fn stored(&self) -> Stored {
        Stored { object: self.object.clone(), version: String::new() }
    }

    /// Returns `None` before the first reconcile of a new recovery.
    pub fn state(&self) -> Option<&Journal> {
        self.object.status.as_ref()?.journal.as_deref()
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
        self.object.spec.recovery.declared_dead().map(|host| host.0).collect()
    }

    /// Stores this state durably. A failure changes nothing.
    pub async fn write(&mut self, status: &Group0UpgradeStatus) -> Result<(), Failure> {
        let object = Group0Upgrade { status: Some(status.clone()), ..self.object.clone() };

        match &mut self.format {
            Format::Object => self.store.write(&object).await?,
            Format::Roll { written, members } => {
                if let Some(next) = written.after(status, members) {
                    self.store.write(&next).await?;
                    *written = next;
                }
            }
        }

        self.object = object;
        Ok(())
    }

    /// Changes the run of a `roll` or an `upgrade`, and stores it.
    pub async fn write_run(
        &mut self,
        change: impl FnOnce(&mut Maintenance),
    ) -> Result<(), Failure> {
        let mut status = self.object.status.clone().unwrap_or_default();
        if let Some(run) = status.journal.as_mut().and_then(|state| state.maintenance.as_mut()) {
            change(run);
        }

        self.write(&status).await
    }

    /// Stores the changes that the following methods have made. Otherwise the next reconcile does that.
    pub async fn save(&mut self) -> Result<(), Failure> {
        self.write(&self.object.status.clone().unwrap_or_default()).await
    }

    pub fn update_recovery(&mut self, change: impl FnOnce(&mut RecoveryState)) {
        if let Some(state) = self.object.status.as_mut().and_then(|status| status.journal.as_mut())
        {
            state.update_recovery(change);
        }
    }

    pub fn approve_recovery(&mut self, plan_hash: String) {
        self.object.spec.recovery.approved_plan_hash = Some(plan_hash);
    }

    pub fn approve_topology(&mut self, run_id: String) {
        self.object.spec.approved_run_id = Some(run_id);
    }

    pub fn set_members(&mut self, present: &Members) {
        if let Format::Roll { members, .. } = &mut self.format {
            members.clone_from(present);
        }
    }
}
