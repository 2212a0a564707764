//! Carries out each action of a plan: through CQL or REST, by ssh, by the user's hook, or by a person.
//!
//! A recovery chooses a [`method`] for each task, and tries it in a [`preflight`] check.

pub(crate) mod install;
mod manual;
mod method;
pub(crate) mod preflight;
mod prepare;
mod recovery;
mod replace;
mod restart;
mod snapshot;

use super::{
    host::{Connections, Host, inspections::Inspections, restart::Restarts},
    journal::{RunJournal, file, storage::LiveStorage},
    readers::Reader,
};
use crate::{
    client::scylla::write::job::Job,
    observation::NodeName,
    scylla::facts::gossip_key::GossipKey,
    stored::journal::{Action, DatabaseTask, Failure, MaintenanceTask},
};
use install::Installer;
use std::{
    path::PathBuf,
    time::{Duration, Instant},
};

/// While one task goes on, or tables are repaired, the record gets the progress only so often.
const RECORD_EVERY: Duration = Duration::from_mins(1);

/// The state that outlasts one action.
#[derive(Default)]
pub(super) struct Executor {
    pub installer: Installer,
    pub restarts: Restarts,
    /// Why the user's `--replace` has failed.
    pub hook_failure: Option<String>,
    job: Job,
    last_action: Option<Action>,
    /// When the servers have last got the journal before an action.
    recorded_at: Option<Instant>,
}

impl Executor {
    pub fn has_begun(&self, action: &Action) -> bool {
        self.last_action == Some(action.request())
    }
}

/// One action on one node.
pub(super) struct Execution<'a> {
    pub action: &'a Action,
    pub node: &'a NodeName,
    pub host: Host<'a>,
    /// Whether the action only asks how far its task is. A roll has no such actions: it repeats one
    /// to try it again.
    pub is_repeated: bool,

    pub connections: &'a Connections,
    pub journal: &'a mut RunJournal<LiveStorage>,
    pub reader: &'a mut Reader,
    pub inspections: &'a Inspections,
    pub executor: &'a mut Executor,
}

impl Execution<'_> {
    pub async fn run(mut self) -> Result<(), Failure> {
        if self.journal.store.is_dry_run() {
            return Err(Failure::Refused("this is a dry run".into()));
        }

        self.confirm_record().await?;
        if let Action::RecoverDatabase { task, .. } = self.action {
            self.confirm_loss(task).await?;
        }

        self.executor.last_action = Some(self.action.request());
        self.announce();

        // `upgrade --only-topology` promises to change no file.
        let may_configure = self.journal.is_roll();
        match self.action {
            Action::RemoveForcedGossip { .. } if may_configure => {
                self.host.configure(&GossipKey::Topology.settings(), None).await
            }
            Action::EnableRaftSchema { .. } if may_configure => {
                self.host.configure(&GossipKey::Schema.settings(), None).await
            }
            Action::Maintain { task, .. } => self.maintain(task).await,
            Action::RecoverDatabase { task, .. } => Box::pin(self.recover(task)).await,
            _ => self.request().await,
        }
    }

    async fn maintain(&mut self, task: &MaintenanceTask) -> Result<(), Failure> {
        let access = &self.connections.access;
        let is_roll = self.journal.is_roll();

        match task {
            MaintenanceTask::RepairLogins if is_roll => self.repair_auth().await,
            MaintenanceTask::CompareViews if is_roll => {
                access.compare_views(&self.reader.routes()).await
            }
            MaintenanceTask::CompareMetadata if is_roll => {
                access.compare_metadata(&self.reader.routes()).await
            }
            MaintenanceTask::CompareMetadata => {
                let routes = self.reader.routes();
                self.executor.job.compare_metadata(access.clone(), routes, self.action).await
            }
            MaintenanceTask::SaveSchema { file } => self.save_schema(file).await,
            MaintenanceTask::DeleteSnapshot { tag } => self.delete_snapshot(tag).await,
            MaintenanceTask::TidySettings { lost, seeds } => self.tidy_settings(lost, seeds).await,
            MaintenanceTask::Prepare(work) if is_roll => {
                let outcome = Box::pin(self.prepare_restart(work)).await;
                outcome.map_err(|failure| self.host.unless_locked_out(failure))
            }
            MaintenanceTask::Prepare(work) => Box::pin(self.prepare_recovery(work)).await,
            MaintenanceTask::Restart { nodes, install, needs_clean_stop } if is_roll => {
                self.begin_restarts(nodes, install.as_deref(), *needs_clean_stop)
            }
            MaintenanceTask::RaiseLogins { .. }
            | MaintenanceTask::VersionSchema
            | MaintenanceTask::ReadKeyspaces
            | MaintenanceTask::CheckSuperuser { .. }
            | MaintenanceTask::MovePeer { .. } => self.request().await,
            MaintenanceTask::RepairLogins
            | MaintenanceTask::CompareViews
            | MaintenanceTask::Restart { .. }
            | MaintenanceTask::Admit { .. } => {
                Err(Failure::Refused(format!("this command has no way to {}", self.action)))
            }
        }
    }

    /// Sends the action to its node through CQL or REST, as the operator does in Kubernetes.
    async fn request(&mut self) -> Result<(), Failure> {
        self.executor.job.perform(&self.connections.access, self.host.route, self.action).await
    }

    /// Whether the action is only progress within one step.
    const fn is_routine(&self) -> bool {
        self.is_repeated
            || matches!(
                self.action,
                Action::RecoverDatabase { task: DatabaseTask::RepairTable { .. }, .. }
            )
    }

    /// Fails unless the servers have the journal, and this run has the lock.
    async fn confirm_record(&mut self) -> Result<(), Failure> {
        let is_recent = self.executor.recorded_at.is_some_and(|at| at.elapsed() < RECORD_EVERY);
        if self.is_routine() && is_recent {
            return self.journal.store.confirm_lock().await;
        }

        self.journal.store.confirm().await?;
        self.executor.recorded_at = Some(Instant::now());
        Ok(())
    }

    fn announce(&self) {
        let events = &self.connections.events;

        match self.action {
            Action::Maintain { task: MaintenanceTask::SaveSchema { file }, .. }
                if !self.journal.is_roll() =>
            {
                events.say(format!("save the schema in {}", self.schema_path(file).display()));
            }
            // The states of the nodes stand for the tasks of a roll.
            Action::Maintain {
                task: MaintenanceTask::Prepare(_) | MaintenanceTask::Restart { .. },
                ..
            } if self.journal.is_roll() => {}
            _ if self.is_routine() => {}
            action => events.say(action.to_string()),
        }
    }

    async fn repair_auth(&self) -> Result<(), Failure> {
        for route in self.reader.routes() {
            if let Err(failure) = self.host.access.repair_logins(&route).await {
                return Err(Failure::Refused(format!(
                    "system_auth is not repaired on {route}, so logins may fail: {}",
                    failure.reason()
                )));
            }
        }

        Ok(())
    }

    /// The plan of a roll names a path. That of a recovery names a suffix for the path of the journal.
    fn schema_path(&self, name: &str) -> PathBuf {
        match self.journal.store.path() {
            Some(journal) if !self.journal.is_roll() => file::beside(journal, name),
            _ => name.into(),
        }
    }

    /// Keeps a file that exists, because the schema may have changed since.
    async fn save_schema(&self, name: &str) -> Result<(), Failure> {
        let path = self.schema_path(name);
        if path.exists() {
            return Ok(());
        }

        let outcome = self.host.access.schema(self.host.route).await.and_then(|statements| {
            let text = statements.join("\n\n") + "\n";
            file::replace(&path, text.as_bytes()).map_err(Failure::Refused)
        });

        // A recovery may go on without the file, so no plan would show this.
        if let Err(failure) = &outcome
            && !self.journal.is_roll()
        {
            self.connections.events.say(format!("The schema is not saved: {}.", failure.reason()));
        }
        outcome
    }
}
