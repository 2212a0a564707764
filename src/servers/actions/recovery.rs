//! Carries out the tasks of a recovery, each by the method that its server allows.

use super::{
    Execution, manual,
    method::{Method, TaskKind},
};
use crate::{
    observation::HostId,
    scylla::procedure::commands,
    servers::readers::Reader,
    stored::journal::{DatabaseTask, Failure, Write},
};

impl Execution<'_> {
    /// Fails if a lost host may be alive, and would make this task harmful. ScyllaDB checks the
    /// other tasks itself, or they do no harm.
    pub(super) async fn confirm_loss(&mut self, task: &DatabaseTask) -> Result<(), Failure> {
        let is_needed = match task {
            DatabaseTask::RestartPod { .. }
            | DatabaseTask::Write {
                write: Write::OrderRecovery | Write::ForgetGroup | Write::ForgetMembership,
                ..
            } => true,
            // No restart has confirmed the loss of a minority, and a replacement may wipe its server.
            DatabaseTask::Replace { .. } => !self.is_repeated && self.keeps_group(),
            _ => false,
        };
        if !is_needed {
            return Ok(());
        }

        let Reader::Polled(reader) = self.reader else {
            return Err(Failure::Refused("only a recovery does that".into()));
        };
        reader.confirm_loss(self.connections, &self.journal.lost_hosts()).await?;

        // That may have taken longer than a lease lasts.
        self.journal.store.confirm_lock().await
    }

    pub(super) fn keeps_group(&self) -> bool {
        self.journal.recovery().is_some_and(|state| state.keeps_group())
    }

    pub(super) fn method(&self, kind: TaskKind) -> Result<Method, Failure> {
        Ok(kind.method(self.host, self.reader.polled()?.has_rest(self.node)))
    }

    pub(super) async fn recover(&mut self, task: &DatabaseTask) -> Result<(), Failure> {
        if let DatabaseTask::Load { tag, .. } = task {
            return Box::pin(self.load_snapshot(tag)).await;
        }
        let Some(kind) = TaskKind::of(task) else { return self.request().await };

        match (self.method(kind)?, task) {
            // Only the REST API shows whether the repair of a table still runs, so that waits for it.
            (Method::Rest, _)
            | (Method::Ssh | Method::Manual, DatabaseTask::RepairTable { .. }) => {
                self.request().await
            }
            (Method::Manual, _) => {
                if !self.is_repeated {
                    self.instruct(task)?;
                }
                manual::await_person(task).await
            }
            (Method::Ssh | Method::Hook(_), _) => self.operate(task).await,
        }
    }

    /// Carries out a task by ssh, or by the user's hook.
    async fn operate(&mut self, task: &DatabaseTask) -> Result<(), Failure> {
        let arguments = match task {
            DatabaseTask::Configure { key, value } => {
                return self.host.configure(&[(key.clone(), value.clone())].into(), None).await;
            }
            DatabaseTask::Replace { host, .. } => return self.replace(*host).await,
            DatabaseTask::RestartPod { .. } => return self.restart_survivor().await,
            DatabaseTask::RemoveExcluded { host } => {
                let ignore = self.ignored_hosts(host.0)?.into_iter().map(HostId).collect();
                commands::nodetool(&DatabaseTask::RemoveHost { host: *host, ignore })
            }
            _ => commands::nodetool(task),
        };

        self.host.nodetool(&arguments.unwrap_or_default()).await.map(drop)
    }

    /// Any failure leaves the file to a person, because ssh may not trust the key of a new server.
    pub(super) async fn tidy_settings(
        &self,
        lost: &[String],
        seeds: &[String],
    ) -> Result<(), Failure> {
        let Err(failure) = self.host.tidy(lost, seeds).await else { return Ok(()) };

        let why = failure.reason();
        let route = self.host.route;
        self.connections.events.say(format!("scylla.yaml of {route} is not changed: {why}."));
        Err(Failure::Refused(why.into()))
    }
}
