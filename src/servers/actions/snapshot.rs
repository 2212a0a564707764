//! Takes and loads the safety snapshot of a recovery.

use super::{
    Execution,
    method::{Method, TaskKind},
    prepare::accept_option,
};
use crate::{
    client::scylla::load::Transfer,
    scylla::procedure::request::{NodeRequest, Request, snapshot_arguments},
    servers::host::Host,
    stored::{
        journal::{Failure, Preparation},
        request::Risk,
    },
};
use std::sync::Arc;

impl Execution<'_> {
    /// If a person must take the snapshot, this fails with [`Failure::Running`] until the node lists it.
    pub(super) async fn take_snapshot(&self, work: &Preparation) -> Result<(), Failure> {
        let Host { access, route, .. } = self.host;
        let arguments = snapshot_arguments(&work.tag, &work.keyspaces);

        match self.method(TaskKind::Request)? {
            Method::Rest => {
                // A version upgrade cannot do without its snapshots.
                let consent = work.release.is_none().then(|| accept_option(Risk::NoSnapshot));
                access.take_snapshot(route, work, consent).await
            }
            Method::Hook(_) | Method::Ssh => {
                // An interrupted snapshot would keep its tag, and lack tables.
                self.host.nodetool(&format!("clear{arguments}")).await?;
                self.host.nodetool(&arguments).await.map(drop)
            }
            Method::Manual => {
                if !self.is_repeated {
                    let order = NodeRequest::new(&route.to_string(), Request::Nodetool(arguments));
                    self.connections.events.instruct(
                        format!("To do on {route}. This program continues when it sees that done:"),
                        self.reader.polled()?.commands.of(&order, false),
                    );
                }

                let is_taken = access.has_snapshot(route, &work.tag).await?;
                if is_taken { Ok(()) } else { Err(Failure::Running) }
            }
        }
    }

    /// It asks no person, because the last message of the command names a snapshot that has stayed.
    pub(super) async fn delete_snapshot(&self, tag: &str) -> Result<(), Failure> {
        let Host { access, route, .. } = self.host;

        match access.delete_snapshot(route, tag).await {
            Err(_)
                if matches!(self.method(TaskKind::Request), Ok(Method::Hook(_) | Method::Ssh)) =>
            {
                self.host
                    .nodetool(&format!("clear{}", snapshot_arguments(tag, &[])))
                    .await
                    .map(drop)
            }
            outcome => outcome,
        }
    }

    /// Loads the tables that the journal lists under this tag. Without ssh, it asks the person, and
    /// fails with [`Failure::Running`] until the nodes show the load.
    pub(super) async fn load_snapshot(&mut self, tag: &str) -> Result<(), Failure> {
        let Some(load) = self.journal.recovery().and_then(|state| state.load_of(tag)) else {
            return Err(Failure::Refused("the journal lists no table to load".into()));
        };

        let reader = self.reader.polled()?;
        let lines = reader.commands.load(&self.node.name, &load.snapshot, &load.tables);
        let survivors = reader.survivors(&self.journal.lost_hosts());
        let routes: Vec<_> = survivors.into_iter().map(|survivor| survivor.route).collect();

        let events = &self.connections.events;
        let progress = events.clone();
        let say = Arc::new(move |text| progress.say(text));
        let transfer = Transfer::of_recovery(self.connections.access.clone(), say);

        if routes.iter().all(|route| route.ssh().is_some()) {
            let outcome = self.executor.job.follow(self.action, transfer.load(routes, load)).await;
            if let Err(Failure::Refused(_)) = &outcome {
                events.instruct("The load has failed. This is the load alone:", lines);
            }
            return outcome;
        }

        if !self.is_repeated {
            let text = "Only ssh reaches the snapshot. Run this command again with --ssh, or the \
                        one below on a computer that has ssh to all nodes. The repair waits until \
                        the nodes show the load, unless you accept the loss of these rows with \
                        --accept no-snapshot:";
            events.instruct(text, lines);
        }
        self.executor.job.follow(self.action, transfer.await_load(routes, load)).await
    }
}
