//! The platform on which a command reconciles.

use super::{
    actions::{Execution, Executor, install::Installer},
    host::{Connections, inspections::Inspections},
    journal::{RunJournal, storage::LiveStorage, store::Storage},
    readers::Reader,
};
use crate::{
    client::route::Route,
    error::Error,
    observation::{Diagnostics, HostId, NodeName, diagnostics::DIAGNOSED_MAX},
    plan::details::Needs,
    scylla::inventory::Servers,
    stored::journal::{Action, Failure},
};
use futures::future::join_all;
use k8s_openapi::jiff::Timestamp;
use std::{collections::BTreeMap, time::Duration};
use tokio::time::timeout;

/// Why a run cannot continue.
pub(crate) enum RunError {
    /// Another run holds the lock, or has acted.
    Locked(String),
    Error(Error),
}

/// The servers of a cluster. The simulator implements this, too. It has neither ssh nor hooks, and so
/// keeps the default methods.
pub(crate) trait ServerPlatform {
    /// Returns the present time, or that of a saved reading.
    fn now(&self) -> Timestamp;

    async fn observe(&mut self) -> Servers;

    async fn act(&mut self, action: &Action) -> Result<(), Failure>;

    fn journal(&mut self) -> &mut RunJournal<impl Storage>;

    /// Takes the lock on the cluster, or the leases that it has lost.
    async fn lock(&mut self) -> Result<(), RunError>;

    /// Waits for about this time, unless a node changes. Then reads what the next observation needs.
    async fn refresh(&mut self, needs: &Needs, pause: Duration) -> Result<(), RunError>;

    /// Returns the routes on which a failure of ssh matters, unless the reader reports those itself.
    fn failing_routes(&self) -> Vec<&Route> {
        Vec::new()
    }

    /// Whether the survivors list this lost host, and no member that is still joining.
    fn awaits_replacement(&self, _lost: HostId) -> bool {
        false
    }

    /// Returns once why the user's `--replace` has failed. The journal counts it as begun all the same.
    fn take_hook_failure(&mut self) -> Option<String> {
        None
    }

    /// Returns the diagnostics of the nodes that do not answer, except the lost ones.
    async fn diagnose_silent_nodes(&mut self) -> BTreeMap<String, Diagnostics> {
        BTreeMap::new()
    }

    /// Returns ScyllaDB's own error, if it has started and ended on this server since then.
    async fn last_error(&self, _node: &str, _since: Timestamp) -> Option<String> {
        None
    }
}

/// A cluster on real servers.
pub(crate) struct LiveServers {
    connections: Connections,
    journal: RunJournal<LiveStorage>,
    reader: Reader,
    inspections: Inspections,
    executor: Executor,
}

impl LiveServers {
    pub fn new(connections: Connections, journal: RunJournal<LiveStorage>, reader: Reader) -> Self {
        Self {
            connections,
            journal,
            reader,
            inspections: Inspections::default(),
            executor: Executor::default(),
        }
    }

    /// Lets a recovery install a newer release.
    pub fn with_installer(mut self, installer: Installer) -> Self {
        self.executor.installer = installer;
        self
    }
}

impl ServerPlatform for LiveServers {
    fn now(&self) -> Timestamp {
        self.reader.now()
    }

    async fn observe(&mut self) -> Servers {
        let mut servers = Box::pin(self.reader.reading(&self.connections, &self.journal)).await;
        self.inspections.add_to(&mut servers, self.now());
        servers
    }

    async fn act(&mut self, action: &Action) -> Result<(), Failure> {
        let node =
            action.pod().ok_or_else(|| Failure::Refused(format!("a server cannot {action}")))?;

        let route = self.reader.route(node)?;
        let execution = Execution {
            action,
            node,
            host: self.connections.host(&route),
            is_repeated: self.executor.has_begun(action) && !self.journal.is_roll(),
            connections: &self.connections,
            journal: &mut self.journal,
            reader: &mut self.reader,
            inspections: &self.inspections,
            executor: &mut self.executor,
        };
        Box::pin(execution.run()).await?;

        self.inspections.outdate(action);
        Ok(())
    }

    fn journal(&mut self) -> &mut RunJournal<impl Storage> {
        &mut self.journal
    }

    async fn lock(&mut self) -> Result<(), RunError> {
        let copies = self.reader.copies(&self.journal.lost_hosts()).await;
        self.journal.store.hold(copies).await.map_err(RunError::Locked)
    }

    async fn refresh(&mut self, needs: &Needs, pause: Duration) -> Result<(), RunError> {
        match &mut self.reader {
            Reader::Polled(reader) => reader.await_change(pause).await,
            Reader::Sampled(reader) => {
                reader.wait(&self.connections, &mut self.executor.restarts, needs, pause).await;
                Box::pin(reader.measure(&self.connections, &self.journal, needs)).await;
            }
        }

        self.lock().await?;

        let Self { connections, journal, reader, inspections, executor } = self;
        match reader {
            Reader::Polled(reader) => {
                let inspected = reader.inspect(connections, journal, &needs.machines).await;
                inspections.renew(inspected, Timestamp::now());
            }
            Reader::Sampled(reader) => {
                // A process is inspected before the sample that permits its stop, so that a request
                // never hits a later process.
                let inspected =
                    reader.inspect(connections, journal, &mut executor.restarts, needs).await;
                inspections.renew(inspected, Timestamp::now());

                reader.resample(connections, needs).await.map_err(RunError::Error)?;
                journal.set_members(reader.members());
            }
        }

        Ok(())
    }

    fn failing_routes(&self) -> Vec<&Route> {
        match &self.reader {
            Reader::Polled(reader) => reader.failing_routes(&self.journal.lost_hosts()),
            Reader::Sampled(_) => Vec::new(),
        }
    }

    fn awaits_replacement(&self, lost: HostId) -> bool {
        let reader = self.reader.polled();
        reader.is_ok_and(|reader| reader.awaits_replacement(lost.0, &self.journal.lost_hosts()))
    }

    fn take_hook_failure(&mut self) -> Option<String> {
        self.executor.hook_failure.take()
    }

    async fn diagnose_silent_nodes(&mut self) -> BTreeMap<String, Diagnostics> {
        let servers = self.observe().await;
        let lost = self.journal.lost_hosts();
        let silent = servers.all.iter().filter(|(_, server)| {
            server.answer.known().is_none()
                && server.host.is_none_or(|host| !lost.contains(&host.0))
        });

        let diagnose = async |(node, _): (&NodeName, _)| {
            let route = self.reader.route(node).ok()?;
            Some((node.name.clone(), self.connections.host(&route).diagnose().await?))
        };
        join_all(silent.take(DIAGNOSED_MAX).map(diagnose)).await.into_iter().flatten().collect()
    }

    async fn last_error(&self, node: &str, since: Timestamp) -> Option<String> {
        let route = self.reader.route(&NodeName::of_server(node)).ok()?;
        let seconds = Timestamp::now().duration_since(since).as_secs() + 1;

        let read = self.connections.host(&route).last_error(seconds);
        timeout(self.connections.access.limit, read).await.ok()?
    }
}
