//! Carries an action out on its machine: through REST, by ssh, by the user's hook, or by a person.

use super::{
    Machines,
    gossip::{self, Survivor},
    snapshot,
};
use crate::{
    client::route::Route,
    observation::{HostId, Part, PodName, Service},
    plan::act::Failure,
    reconcile::act::Platform as _,
    scylla::{procedure::commands, recovery::version_upgrade::lacks, release::Release},
    servers::{
        actions::method::{self, Method, TaskKind},
        host::{Replacement, Restart},
        journal::file,
    },
    stored::journal::{Action, DatabaseTask, MaintenanceTask, Mark, Preparation},
};
use std::time::{Duration, Instant};
use tokio::time::timeout_at;
use uuid::Uuid;

/// While one task goes on, or tables are repaired, the record gets the progress only so often.
const RECORD_EVERY: Duration = Duration::from_mins(1);

impl Machines {
    pub(super) async fn carry_out(
        &mut self,
        node: &PodName,
        action: &Action,
    ) -> Result<(), Failure> {
        if self.journal_store.is_dry_run() {
            return Err(Failure::Refused("this is a dry run".into()));
        }

        let machine =
            self.all.get(node).ok_or_else(|| Failure::Refused(format!("{node} is no member")))?;
        let route = machine.route.clone();
        let has_rest =
            machine.follow.last().known().is_some_and(|answer| answer.api.mode.is_some());

        let task =
            if let Action::RecoverDatabase { task, .. } = action { Some(task) } else { None };
        let is_told = self.told == Some(action.request());
        // A line of progress stands for the tables of a repair.
        let is_routine = is_told || matches!(task, Some(DatabaseTask::RepairTable { .. }));

        self.confirm(is_routine).await?;

        // No restart has confirmed the loss of a minority, and a replacement may wipe its machine.
        let replaces = !is_told && matches!(task, Some(DatabaseTask::Replace { .. }));
        if task.is_some_and(gossip::guards) || (replaces && self.keeps_group()) {
            self.confirm_loss().await?;
        }

        self.told = Some(action.request());
        if let Action::Maintain { task: MaintenanceTask::SaveSchema { file }, .. } = action {
            let path = file::beside(&self.installer.journal, file);
            self.events.say(format!("save the schema in {}", path.display()));
        } else if !is_routine {
            self.events.say(action.to_string());
        }

        match action {
            Action::Maintain { task: MaintenanceTask::CompareMetadata, .. } => {
                let routes = self.all.values().map(|machine| machine.route.clone()).collect();
                return self.job.compare_metadata(self.shared.access.clone(), routes, action).await;
            }
            Action::Maintain { task: MaintenanceTask::SaveSchema { file }, .. } => {
                return self.save_schema(&route, file).await;
            }
            Action::Maintain { task: MaintenanceTask::TidySettings { lost, seeds }, .. } => {
                return self.tidy(&route, lost, seeds).await;
            }
            Action::Maintain { task: MaintenanceTask::Prepare(work), .. } => {
                return Box::pin(self.prepare(&route, work, has_rest, is_told)).await;
            }
            Action::RecoverDatabase { task: DatabaseTask::Load { tag, .. }, .. } => {
                return Box::pin(self.load((node, action), tag, is_told)).await;
            }
            _ => {}
        }

        let way = task.and_then(TaskKind::of).map(|kind| kind.way(self.host(&route), has_rest));
        match task.zip(way) {
            // Only the REST API shows whether the repair of a table still runs, so that waits for it.
            None
            | Some(
                (_, Method::Rest)
                | (DatabaseTask::RepairTable { .. }, Method::BuiltIn | Method::Person),
            ) => {
                self.job.perform(&self.shared.access, &route, action).await?;
            }
            Some((task, Method::Person)) => {
                if !is_told {
                    method::instruct(&self.events, &self.commands, &route, task, |host| {
                        self.successor(host)
                    });
                }
                method::await_person(task).await?;
            }
            Some((task, _)) => self.operate(node, &route, task).await?,
        }

        self.inspections.outdate(action);
        Ok(())
    }

    /// Fails unless the machines have the journal, and this run has the lock.
    async fn confirm(&mut self, is_routine: bool) -> Result<(), Failure> {
        if is_routine && self.confirmed_at.is_some_and(|at| at.elapsed() < RECORD_EVERY) {
            return self.journal_store.confirm_lock().await;
        }

        self.journal_store.confirm().await?;
        self.confirmed_at = Some(Instant::now());
        Ok(())
    }

    /// Fails if a host answers whose first poll the plan has not awaited.
    async fn confirm_silence(&self) -> Result<(), Failure> {
        let deadline = self.polled_since + self.shared.access.limit;
        let lost = self.lost();

        for machine in self.all.values().filter(|machine| !machine.is_awaited) {
            drop(timeout_at(deadline.into(), machine.follow.first_answer()).await);

            let answer = machine.follow.last();
            if answer.known().is_some_and(|node| lost.contains(&node.facts.host_id)) {
                return Err(Failure::Refused(format!("the lost node {} answers", machine.route)));
            }
        }

        Ok(())
    }

    /// Fails unless the survivors see the lost hosts down right now.
    async fn confirm_loss(&mut self) -> Result<(), Failure> {
        self.confirm_silence().await?;

        let survivors = self.survivors();
        let views = self.witnesses.read(&self.shared.access, &self.hooks, &survivors).await;

        gossip::permit(&views, &survivors, &self.lost(), self.is_assumed_down)?;
        self.journal_store.confirm_lock().await
    }

    async fn save_schema(&self, route: &Route, file: &str) -> Result<(), Failure> {
        let outcome = self.installer.save_schema(&self.shared.access, route, file).await;
        if let Err(failure) = &outcome {
            self.events.say(format!("The schema is not saved: {}.", failure.reason()));
        }

        outcome
    }

    /// Any failure leaves the file to a person, because ssh may not trust the key of a new server.
    async fn tidy(&self, route: &Route, lost: &[String], seeds: &[String]) -> Result<(), Failure> {
        self.host(route).tidy(lost, seeds).await.map_err(|failure| {
            self.events
                .say(format!("scylla.yaml of {route} is not changed: {}.", failure.reason()));
            Failure::Refused(failure.reason().into())
        })
    }

    async fn prepare(
        &self,
        route: &Route,
        work: &Preparation,
        has_rest: bool,
        is_told: bool,
    ) -> Result<(), Failure> {
        if let Some(release) = &work.release {
            self.installer.download(self.host(route), release).await?;
        }

        let person = (!is_told).then_some((&self.events, &self.commands));
        snapshot::take(self.host(route), work, has_rest, person).await
    }

    /// Carries out a task by ssh, or by the user's hook.
    async fn operate(
        &mut self,
        node: &PodName,
        route: &Route,
        task: &DatabaseTask,
    ) -> Result<(), Failure> {
        let arguments = match task {
            DatabaseTask::Configure { key, value } => {
                return self
                    .host(route)
                    .configure(&[(key.clone(), value.clone())].into(), None)
                    .await;
            }
            DatabaseTask::Replace { host, .. } => return self.replace(route, *host).await,
            DatabaseTask::RestartPod { .. } => return self.restart(node, route).await,
            DatabaseTask::RemoveExcluded { host } => {
                let ignore = self.successor(host.0).ignored.into_iter().map(HostId).collect();
                commands::nodetool(&DatabaseTask::RemoveHost { host: *host, ignore })
            }
            _ => commands::nodetool(task),
        };

        self.host(route).nodetool(&arguments.unwrap_or_default()).await.map(drop)
    }

    /// A command that runs twice could wipe the new node, so its record comes first, and stays after a failure.
    async fn replace(&mut self, route: &Route, host: HostId) -> Result<(), Failure> {
        if let Some(journal) =
            self.object.status.as_mut().and_then(|status| status.journal.as_mut())
        {
            journal.update_recovery(|state| state.note(Mark::Replacement(host)));
        }
        self.journal_store.write(&self.object).await?;
        self.journal_store.confirm().await?;

        let outcome = self.host(route).replace(&self.successor(host.0)).await;
        self.failed_hook = outcome.err().map(|why| why.reason().to_owned());
        Ok(())
    }

    async fn restart(&self, node: &PodName, route: &Route) -> Result<(), Failure> {
        let service = self.inspections.of(node, self.now()).and_then(|seen| seen.service);
        let order = Restart {
            precondition: if let Some(Service::Runs(process)) = &service {
                process.clone()
            } else {
                String::new()
            },
            install: self.install(node, route)?,
            is_down: matches!(service, Some(Service::Ended(_))),
            ends_hung_stop: true,
            ..Restart::default()
        };

        let failure = match self.host(route).restart(&order, &self.events).await {
            Ok(()) => return Ok(()),
            Err(Failure::Refused(text)) => Failure::Refused(text.lines().take(1).collect()),
            Err(other) => other,
        };

        // The planner takes the silence after a restart for normal, so it would not show this.
        self.events.say(format!(
            "the restart of {node}: {failure}. The recovery goes on when the node answers"
        ));
        Err(failure)
    }

    /// Returns the install for the restart of a survivor, unless it is known to have the release.
    fn install(&self, node: &PodName, route: &Route) -> Result<Option<String>, Failure> {
        let Some(target) = self.recovery().and_then(|state| state.jump) else { return Ok(None) };

        let answer = self.all.get(node).map(|machine| machine.follow.last());
        if answer.as_ref().and_then(Part::known).is_some_and(|answer| !lacks(&answer.facts, target))
        {
            return Ok(None);
        }

        self.installer.command(self.host(route), target).map(Some)
    }

    /// Returns what the new node for this lost host must know.
    fn successor(&self, lost: Uuid) -> Replacement {
        let survivors = self.survivors();
        let releases =
            survivors.iter().filter_map(|node| node.facts.version.parse::<Release>().ok());

        let is_arbiter = self.all.values().any(|machine| {
            let answer = machine.follow.last();
            let details = answer.known().and_then(|node| node.details.as_ref());
            details.is_some_and(|details| details.without_tokens.contains(&lost))
        });

        let own_address = |Survivor { facts, .. }: &Survivor| {
            let own = facts.members.iter().find(|member| member.host_id == Some(facts.host_id))?;
            Some(own.peer.to_string())
        };

        let ignored = match survivors.first() {
            Some(node) if self.keeps_group() => {
                let others = self.lost().into_iter().filter(|host| *host != lost);
                others.filter(|host| node.facts.admits(*host)).collect()
            }
            Some(node) => node.facts.to_ignore(lost),
            None => Vec::new(),
        };

        let mut peers = survivors.iter().flat_map(|node| &node.facts.peers);
        let place = peers.find(|peer| peer.host_id == Some(lost));

        let options = self.all.values().find_map(|machine| {
            machine.follow.last().known()?.samples.vitals.as_ref()?.options.clone()
        });

        Replacement {
            data_center: place.and_then(|peer| peer.data_center.clone()).unwrap_or_default(),
            rack: place.and_then(|peer| peer.rack.clone()).unwrap_or_default(),
            settings: options.map(|options| options.shared_by_members()).unwrap_or_default(),
            lost,
            is_arbiter,
            seeds: survivors.iter().filter_map(own_address).collect::<Vec<_>>().join(","),
            release: releases.min().map(|release| release.to_string()).unwrap_or_default(),
            ignored,
        }
    }
}
