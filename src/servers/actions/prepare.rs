//! Prepares a node while it still serves, so that its stop is short and can be undone.

use super::Execution;
use crate::{
    servers::host::script::Script,
    stored::{
        journal::{Failure, Preparation},
        request::{Changes, Risk},
    },
};
use std::time::Duration;
use tokio::time::timeout;

/// Returns the option that accepts a risk, for the text of a refusal.
pub(super) fn accept_option(risk: Risk) -> String {
    format!("add --accept {}", risk.name())
}

/// Fails with this text if the work takes too long.
async fn within(
    limit: Duration,
    work: impl Future<Output = Result<(), Failure>>,
    when_late: &str,
) -> Result<(), Failure> {
    timeout(limit, work).await.unwrap_or_else(|_| Err(Failure::Refused(when_late.into())))
}

impl Execution<'_> {
    /// Returns the changes of the present rolling restart.
    pub(super) fn changes(&self) -> Changes {
        match self.journal.run().and_then(|run| run.job.as_ref()) {
            Some(job) => job.changes.clone(),
            None => Changes::default(),
        }
    }

    pub(super) async fn prepare_restart(&self, work: &Preparation) -> Result<(), Failure> {
        let Some(request) = self.journal.command() else {
            return Err(Failure::Refused("the journal has no rolling restart".into()));
        };
        let limit = request.return_within.unsigned_abs();
        let access = self.host.access;
        let route = self.host.route;

        let configure = self.host.configure(&work.settings, Some((&work.tag, &work.replaced)));
        let when_late = "the change of its scylla.yaml takes longer than --return-within";
        within(limit, configure, when_late).await?;

        self.run_scripts(work, limit).await?;

        let snapshot = access.take_snapshot(route, work, Some(accept_option(Risk::NoSnapshot)));
        let when_late = "its snapshot takes longer than --return-within. Raise that, or add \
                         --accept no-snapshot to continue without snapshots";
        within(limit, snapshot, when_late).await?;

        if !work.hinted.is_empty() {
            self.connections.events.say(format!("wait until {route} has delivered its hints"));
            let when_late = "it has not delivered its hints within --return-within. To continue \
                             without them, add --accept lost-hints, and repair all data afterwards";
            within(limit, access.await_hints(route, work, accept_option), when_late).await?;
        }

        Ok(())
    }

    /// Keeps the present packages for a rollback, runs `--prepare`, and gets the install ready.
    async fn run_scripts(&self, work: &Preparation, limit: Duration) -> Result<(), Failure> {
        let changes = &self.changes();
        let run = async |name: &str, arguments: &str| {
            let command = Script { name, changes }.run(work.release.as_deref(), arguments);
            self.host.prepare(&command, limit).await
        };

        if let Some(name) = changes.package_manager()
            && work.keeps_packages
        {
            run(name, "keep").await?;
        }
        if let Some(name) = &work.command {
            run(name, "").await?;
        }

        let Some(name) = &changes.install else { return Ok(()) };
        if changes.installs_packages() {
            return run(name, "download").await;
        }
        let check =
            async { self.host.check(Script { name, changes }).await.map_err(Failure::Refused) };
        within(limit, check, "the check of --install takes longer than --return-within").await
    }

    pub(super) async fn prepare_recovery(&self, work: &Preparation) -> Result<(), Failure> {
        if let Some(release) = &work.release {
            self.executor.installer.download(self.host, release).await?;
        }

        self.take_snapshot(work).await
    }
}
