//! Takes the snapshot of a survivor, by the same route as each other request. Only ssh can load it.

use super::Machines;
use crate::{
    client::scylla::load::Transfer,
    observation::PodName,
    plan::act::Failure,
    scylla::{
        procedure::{
            commands::Commands,
            request::{NodeRequest, Request, snapshot_arguments},
        },
        request::Risk,
    },
    servers::{
        actions::method::{Method, TaskKind},
        host::Host,
        progress::Events,
    },
    stored::journal::{Action, Preparation},
};
use std::sync::Arc;

/// Without a route, it asks the `person`, and fails with [`Failure::Running`] until the node lists
/// the snapshot.
pub(super) async fn take(
    host: Host<'_>,
    work: &Preparation,
    has_rest: bool,
    person: Option<(&Events, &Commands)>,
) -> Result<(), Failure> {
    let Host { access, route, .. } = host;
    let arguments = snapshot_arguments(&work.tag, &work.keyspaces);

    match TaskKind::Request.way(host, has_rest) {
        Method::Rest => {
            // A jump has no way without its snapshots.
            let consent =
                work.release.is_none().then(|| format!("add --accept {}", Risk::NoSnapshot.name()));
            access.take_snapshot(route, work, consent).await
        }
        Method::Hook(_) | Method::BuiltIn => {
            // An interrupted snapshot would keep its tag, and lack tables.
            host.nodetool(&format!("clear{arguments}")).await?;
            host.nodetool(&arguments).await.map(drop)
        }
        Method::Person => {
            if let Some((events, commands)) = person {
                let order = NodeRequest::new(&route.to_string(), Request::Nodetool(arguments));
                let text =
                    format!("To do on {route}. This program continues when it sees that done:");
                events.instruct(text, commands.of(&order, false));
            }

            if access.has_snapshot(route, &work.tag).await? {
                Ok(())
            } else {
                Err(Failure::Running)
            }
        }
    }
}

impl Machines {
    /// Loads the tables that the journal lists under this tag. Without ssh, it asks the person, and
    /// fails with [`Failure::Running`] until the nodes show the load.
    pub(super) async fn load(
        &mut self,
        (node, action): (&PodName, &Action),
        tag: &str,
        is_told: bool,
    ) -> Result<(), Failure> {
        let Some(load) = self.recovery().and_then(|state| state.load_of(tag)) else {
            return Err(Failure::Refused("the journal lists no table to load".into()));
        };
        let lines = self.commands.load(&node.name, &load.snapshot, &load.tables);
        let routes: Vec<_> = self.survivors().into_iter().map(|node| node.route).collect();

        let events = self.events.clone();
        let say = Arc::new(move |text| events.say(text));
        let transfer = Transfer::of_recovery(self.shared.access.clone(), say);

        if routes.iter().all(|route| route.ssh().is_some()) {
            let outcome = self.job.follow(action, transfer.load(routes, load)).await;
            if let Err(Failure::Refused(_)) = &outcome {
                self.events
                    .instruct("The load has failed. This is the load alone:".to_owned(), lines);
            }
            return outcome;
        }

        if !is_told {
            let text = "Only ssh reaches the snapshot. Run this command again with --ssh, or the \
                        one below on a computer that has ssh to all nodes. The repair waits until \
                        the nodes show the load, unless you give these rows up with --accept \
                        no-snapshot:";
            self.events.instruct(text.to_owned(), lines);
        }
        self.job.follow(action, transfer.await_load(routes, load)).await
    }
}
