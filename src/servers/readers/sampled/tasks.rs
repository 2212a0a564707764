//! Carries out the writes of `roll` and `upgrade`.

use super::{Channels, Sampled, sample::Reader};
use crate::{
    client::route::Route,
    observation::PodName,
    plan::act::Failure,
    scylla::{
        facts::gossip_key::GossipKey,
        findings::ANY_CHANGE,
        request::{Changes, Risk},
    },
    servers::{
        host::{Host, Restart, script::Script},
        journal::file,
    },
    stored::journal::{Action, MaintenanceTask as Task, Preparation},
};
use std::path::Path;
use tokio::time::timeout;

impl<R: Reader> Sampled<R> {
    fn route(&self, node: Option<&PodName>) -> Result<Route, Failure> {
        node.and_then(|it| self.reading.routes.get(it))
            .cloned()
            .ok_or_else(|| Failure::Refused("the node has no address".into()))
    }

    /// Whether the plan restarts this node although it does not serve.
    fn is_down(&self, node: &PodName) -> bool {
        let journal = self.object.status.as_ref().and_then(|status| status.journal.as_ref());
        let host = journal.and_then(|journal| journal.nodes.get(node)?.host);
        let turns = journal.and_then(|journal| journal.roll.as_ref()).map(|roll| &roll.turns);

        turns.into_iter().flatten().any(|turn| {
            let is_meant = turn.node == node.name || host.is_some_and(|host| host.0 == turn.host);
            is_meant && turn.process.is_none()
        })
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
                self.host(route).configure(&GossipKey::Topology.settings(), None).await
            }
            Action::EnableRaftSchema { .. } => {
                self.host(route).configure(&GossipKey::Schema.settings(), None).await
            }
            Action::Maintain { task, .. } => self.maintain(route, task).await,
            other => Err(Failure::Refused(format!("a roll has no way to {other}"))),
        }
    }

    async fn prepare(
        &self,
        route: &Route,
        work: &Preparation,
        changes: &Changes,
    ) -> Result<(), Failure> {
        let (host, release) = (self.host(route), work.release.as_deref());
        let limit =
            self.run().map(|it| it.request.return_within.unsigned_abs()).unwrap_or_default();
        let slow =
            |what: &str| Failure::Refused(format!("{what} takes longer than --return-within"));
        timeout(limit, host.configure(&work.settings, Some((&work.tag, &work.replaced))))
            .await
            .map_err(|_| slow("the change of its scylla.yaml"))??;
        if let Some(name) = changes.package_manager()
            && work.keeps_packages
        {
            host.prepare(&Script { name, changes }.run(release, "keep"), limit).await?;
        }
        if let Some(name) = &work.command {
            host.prepare(&Script { name, changes }.run(release, ""), limit).await?;
        }
        match &changes.install {
            Some(name) if changes.installs_packages() => {
                host.prepare(&Script { name, changes }.run(release, "download"), limit).await?;
            }
            Some(name) => timeout(limit, host.check(Script { name, changes }))
                .await
                .map_err(|_| slow("the check of --install"))?
                .map_err(Failure::Refused)?,
            None => {}
        }

        let access = &self.channels.access;
        let accept = |risk: Risk| format!("add --accept {}", risk.name());
        let slow_snapshot = "its snapshot takes longer than --return-within. Raise that, or add \
                             --accept no-snapshot to go on without snapshots";
        timeout(limit, access.take_snapshot(route, work, Some(accept(Risk::NoSnapshot))))
            .await
            .map_err(|_| Failure::Refused(slow_snapshot.into()))??;

        if !work.hinted.is_empty() {
            self.channels.events.say(format!("wait until {route} has delivered its hints"));
            let stuck = "it has not delivered its hints within --return-within. To go on without \
                         them, add --accept lost-hints, and repair all data afterwards";
            timeout(limit, access.await_hints(route, work, accept))
                .await
                .map_err(|_| Failure::Refused(stuck.into()))??;
        }

        Ok(())
    }

    async fn maintain(&mut self, route: &Route, task: &Task) -> Result<(), Failure> {
        let changes =
            &self.run().and_then(|it| Some(it.job.as_ref()?.changes.clone())).unwrap_or_default();
        let access = &self.channels.access;
        let all = || self.reading.routes.values().cloned().collect::<Vec<_>>();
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
            Task::CompareMetadata => access.compare_metadata(&all()).await?,
            Task::Admit { .. } => return Err(Failure::Refused("only pods have a gate".into())),
            Task::ReadKeyspaces
            | Task::TidySettings { .. }
            | Task::CheckSuperuser { .. }
            | Task::MovePeer { .. } => {
                return Err(Failure::Refused("only a recovery does that".into()));
            }
            Task::CompareViews => access.compare_views(&all()).await?,
            Task::VersionSchema => access.change_schema(route, ANY_CHANGE).await?,
            Task::SaveSchema { file } if Path::new(file).exists() => {}
            Task::SaveSchema { file } => {
                let text = access.schema(route).await?.join("\n\n") + "\n";
                file::replace(Path::new(file), text.as_bytes()).map_err(Failure::Refused)?;
            }
            Task::Prepare(work) => {
                Box::pin(self.prepare(route, work, changes))
                    .await
                    .map_err(|why| self.host(route).excusing(why))?;
            }
            Task::Restart { nodes, install, needs_clean_stop } => {
                let install = install
                    .as_ref()
                    .map(|it| Script { name: &it.command, changes }.run(Some(&it.release), ""));
                for (node, precondition) in nodes.clone() {
                    let (access, hooks, route) =
                        (access.clone(), self.channels.hooks.clone(), self.route(Some(&node))?);
                    let order = Restart {
                        ends_hung_stop: false,
                        precondition,
                        install: install.clone(),
                        needs_clean_stop: *needs_clean_stop,
                        is_down: self.is_down(&node),
                    };
                    let events = self.channels.events.clone();
                    let restart = async move {
                        let host = Host { access: &access, hooks: &hooks, route: &route };
                        host.restart(&order, &events).await.map_err(|why| host.excusing(why))
                    };
                    self.restarts.insert(node, tokio::spawn(restart));
                }
            }
        }
        Ok(())
    }
}
