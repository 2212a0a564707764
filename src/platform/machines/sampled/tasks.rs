//! Carries out the writes of `roll` and `upgrade`.

use super::{Channels, Sampled, reading::Reader};
use crate::{
    dialect::scylla::{client::route::Route, findings::ANY_CHANGE, roll::terms::GOSSIP_KEY},
    model::{
        act::Failure,
        journal::{Action, MaintenanceTask as Task, Preparation},
        observe::PodName,
    },
    platform::machines::{file, host::Host},
};
use std::path::Path;
use tokio::time::timeout;

impl<R: Reader> Sampled<R> {
    fn route(&self, node: Option<&PodName>) -> Result<Route, Failure> {
        node.and_then(|it| self.reading.routes.get(it))
            .cloned()
            .ok_or_else(|| Failure::Refused("the node has no address".into()))
    }

    pub(super) async fn carry_out(&mut self, action: &Action) -> Result<(), Failure> {
        let (route, Channels { access, events, .. }) = (&self.route(action.pod())?, &self.channels);
        // The states of the nodes stand for the tasks of a roll.
        if !matches!(action, Action::Maintain { task: Task::Prepare(_) | Task::Restart { .. }, .. })
        {
            events.say(action.to_string());
        }
        match action {
            Action::UpgradeTopology { .. } => access.upgrade_topology(route).await,
            Action::RemoveForcedGossip { .. } => {
                self.host(route).configure(&[(GOSSIP_KEY.into(), None)].into(), None).await
            }
            Action::Maintain { task, .. } => self.maintain(route, task).await,
            other => Err(Failure::Refused(format!("a roll has no way to {other}"))),
        }
    }

    async fn maintain(&mut self, route: &Route, task: &Task) -> Result<(), Failure> {
        let access = &self.channels.access;
        match task {
            Task::RaiseLogins { statement } => access.raise_logins(route, statement).await?,
            Task::RepairLogins => {
                for route in self.reading.routes.values() {
                    access.repair_logins(route).await.map_err(|it| {
                        Failure::Refused(format!(
                            "system_auth is not repaired on {route}, so logins may fail: {}",
                            it.reason()
                        ))
                    })?;
                }
            }
            Task::VersionSchema => access.change_schema(route, ANY_CHANGE).await?,
            Task::SaveSchema { file } if Path::new(file).exists() => {}
            Task::SaveSchema { file } => {
                let text = access.schema(route).await?.join("\n\n") + "\n";
                file::replace(Path::new(file), text.as_bytes()).map_err(Failure::Refused)?;
            }
            Task::Prepare(work) => {
                let Preparation { settings, tag, snapshot, command } = &**work;
                let prepared = async {
                    self.host(route).configure(settings, Some(tag)).await?;
                    if *snapshot {
                        access.snapshot(route, tag).await?;
                    }
                    let Some(command) = command else { return Ok(()) };
                    self.host(route).prepare(command).await
                };
                let limit = self
                    .run()
                    .map(|it| it.request.return_within.unsigned_abs())
                    .unwrap_or_default();
                let slow = |_| {
                    Failure::Refused("its preparation takes longer than --return-within".into())
                };
                timeout(limit, prepared).await.map_err(slow)??;
            }
            Task::Restart { nodes, install } => {
                for (node, precondition) in nodes.clone() {
                    let (access, hooks, route, install) = (
                        access.clone(),
                        self.channels.hooks.clone(),
                        self.route(Some(&node))?,
                        install.clone(),
                    );
                    let restart = async move {
                        Host { access: &access, hooks: &hooks, route: &route }
                            .restart(&precondition, install.as_deref())
                            .await
                    };
                    self.restarts.insert(node, tokio::spawn(restart));
                }
            }
        }
        Ok(())
    }
}
