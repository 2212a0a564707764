//! The machines of `recover` and `move-topology`. [`tasks`] chooses the route of each task, which [`preflight`]
//! tries first. The [`views`] of the survivors guard each task that a living host would make harmful.

pub(crate) mod jump;
pub(crate) mod preflight;
mod snapshot;
pub(crate) mod tasks;
pub(crate) mod views;

use super::{
    host::{Host, Successor, hooks::Hooks},
    inspections::{self, Inspections},
    record::{copies::Copies, keeper::Keeper, store::Store},
    site::{Halt, Replacements, Site},
    standin,
};
use crate::{
    dialect::{
        Observed,
        follow::Follow,
        scylla::{
            ScyllaNode,
            client::{
                ask::Access,
                copying::{Copying, METRICS_PORT},
                job::Job,
                poll::{self, Focus, Refuses, Shared},
                route::Route,
                ssh::Ssh,
            },
            cluster::{addresses::addresses, release::Release},
            procedure::commands::{self, Commands},
            recovery::jump::lacks,
        },
    },
    engine::act::Platform,
    model::{
        act::{Event, Failure, Order, Stored},
        crd::{Group0Upgrade, Group0UpgradeStatus},
        guidance::Needs,
        journal::{Action, DatabaseTask, MaintenanceTask},
        observe::{Home, HostId, Hosting, Part, PodName, Service},
        progress::Events,
    },
};
use futures::{StreamExt as _, future::join_all, stream};
use jump::Installer;
use k8s_openapi::jiff::Timestamp;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::{Duration, Instant},
};
use tasks::{TaskKind, Way};
use tokio::time::timeout;
use uuid::Uuid;
use views::{Witness, Witnesses};

/// Every eight nodes add this time to the pause between two polls. That pause delays each step of a recovery.
const POLL_EVERY: Duration = Duration::from_millis(200);

/// While one task goes on, or tables are repaired, the record gets the progress only so often.
const RECORD_EVERY: Duration = Duration::from_mins(1);

struct Machine {
    route: Route,
    /// The member that was known to have its address.
    host: Option<Uuid>,
    refuses: Refuses,
    follow: Follow<ScyllaNode>,
}

/// A cluster on machines.
pub(crate) struct Machines {
    object: Group0Upgrade,
    keeper: Keeper<Store>,
    /// When the machines have last got the journal before an action.
    confirmed_at: Option<Instant>,
    /// The connections for members that join later.
    pub ssh: Option<Ssh>,
    /// Whether the user vouches that the lost hosts are down.
    pub is_assumed_down: bool,
    /// The lost hosts that the user wants replaced.
    pub to_replace: BTreeSet<Uuid>,
    pub metrics_port: u16,
    pub installer: Installer,
    copying: Copying,
    failed_hook: Option<String>,

    inspections: Inspections,
    /// The machines whose file the user knows to be unread.
    uncovered: BTreeSet<PodName>,
    witnesses: Witnesses,
    hooks: Hooks,
    shared: Shared,
    every: Duration,
    all: BTreeMap<PodName, Machine>,
    job: Job,
    /// The task that was printed last.
    told: Option<Action>,
    events: Events,
    pub commands: Commands,
}

impl Machines {
    /// Begins to poll these nodes, each with its name, its route and its host.
    pub fn new(
        (keeper, object): (Keeper<Store>, Group0Upgrade),
        access: Access,
        nodes: Vec<(String, Route, Option<Uuid>)>,
        hooks: Hooks,
        events: Events,
    ) -> Self {
        let shared = Shared {
            access: Arc::new(access),
            focus: Focus::default(),
            changed: Arc::default(),
            quiet: Arc::default(),
        };
        shared.focus.update(&object, std::iter::empty());
        let every = POLL_EVERY * u32::try_from(nodes.len().div_ceil(8)).unwrap_or(1).clamp(1, 10);
        let (all, job) = (BTreeMap::new(), Job::default());
        let mut platform = Self {
            object,
            keeper,
            confirmed_at: None,
            ssh: None,
            is_assumed_down: false,
            to_replace: BTreeSet::new(),
            metrics_port: METRICS_PORT,
            installer: Installer::default(),
            copying: Copying::default(),
            failed_hook: None,
            commands: Commands::default(),
            witnesses: Witnesses::default(),
            hooks,
            shared,
            every,
            all,
            job,
            told: None,
            events,
            inspections: Inspections::default(),
            uncovered: BTreeSet::new(),
        };
        for (name, route, host) in nodes {
            platform.follow(&name, route, host);
        }
        platform
    }

    fn follow(&mut self, name: &str, route: Route, host: Option<Uuid>) {
        let (refuses, follow) = poll::machine(&self.shared, route.clone(), self.every);
        self.all.insert(PodName::of_machine(name), Machine { route, host, refuses, follow });
    }

    fn host<'a>(&'a self, route: &'a Route) -> Host<'a> {
        Host { access: &self.shared.access, hooks: &self.hooks, route }
    }

    async fn first_answers(&self) {
        let first = join_all(self.all.values().map(|it| it.follow.first_answer()));
        drop(timeout(self.shared.access.limit, first).await);
    }

    async fn inspect(&mut self, nodes: &BTreeSet<PodName>) {
        let wanted: Vec<_> = self
            .all
            .iter()
            .filter(|it| nodes.contains(it.0))
            .map(|(name, it)| async { (name.clone(), self.host(&it.route).inspect(None).await) })
            .collect();
        let mut seen: Vec<_> = stream::iter(wanted).buffered(inspections::AT_ONCE).collect().await;
        // Only the procedure with a leader changes the file. The others demand no access to it.
        let journal = self.object.status.as_ref().and_then(|it| it.journal.as_ref());
        if journal.and_then(|it| it.active_database_recovery()).is_none_or(|it| it.led.is_none()) {
            for (node, it) in &mut seen {
                if let Some(Err(why)) = it.configuration.take_if(|it| it.is_err())
                    && self.uncovered.insert(node.clone())
                {
                    self.events.say(format!(
                        "Not covered: the scylla.yaml with which {node} would start: {why}."
                    ));
                }
            }
        }
        self.inspections.renew(seen, Timestamp::now());
    }

    /// Follows the members that have joined, and forgets the silent ones that have left.
    fn update(&mut self) {
        let answers: Vec<_> = self.all.values().map(|it| it.follow.last()).collect();
        for (machine, answer) in self.all.values_mut().zip(&answers) {
            machine.host = answer.known().map(|node| node.facts.host_id).or(machine.host);
        }
        let listed = answers.iter().filter_map(Part::known).flat_map(|node| addresses(&node.facts));
        let listed: BTreeMap<_, _> = listed.collect();
        self.all.retain(|_, it| {
            listed.is_empty()
                || it.host.is_none_or(|host| listed.contains_key(&host))
                || it.follow.last().known().is_some()
        });
        let known: BTreeSet<_> = self.all.values().filter_map(|it| it.host).collect();
        for (host, at) in listed.into_iter().filter(|(host, _)| !known.contains(host)) {
            let name = at.first().map(ToString::to_string);
            if let Some(name) = name.filter(|it| !self.all.contains_key(&PodName::of_machine(it))) {
                let port = self.all.values().find_map(|it| it.route.cql_port());
                let is_common =
                    |port: &u16| self.all.values().all(|it| it.route.cql_port() == Some(*port));
                let port = port.filter(is_common).unwrap_or(self.shared.access.cql_port);
                self.follow(&name, Route::to_machine(&name, port, self.ssh.as_ref()), Some(host));
            }
        }
    }

    fn lost(&self) -> BTreeSet<Uuid> {
        self.object.spec.recovery.declared_dead().map(|host| host.0).collect()
    }

    /// Returns the nodes that answer, and are not declared lost.
    fn survivors(&self) -> Vec<Witness> {
        let lost = self.lost();
        let answering = self.all.values().filter_map(|it| {
            Some(Witness {
                route: it.route.clone(),
                facts: it.follow.last().known()?.facts.clone(),
            })
        });
        answering.filter(|it| !lost.contains(&it.facts.host_id)).collect()
    }

    async fn confirm(&mut self, is_routine: bool) -> Result<(), Failure> {
        if is_routine && self.confirmed_at.is_some_and(|at| at.elapsed() < RECORD_EVERY) {
            return self.keeper.confirm_lock().await;
        }
        self.keeper.confirm().await.inspect(|()| self.confirmed_at = Some(Instant::now()))
    }

    /// Records that a replacement was begun. A command that runs twice could wipe the new node, so the
    /// record comes first, and stays after a failure.
    async fn mark(&mut self, node: &PodName, task: &DatabaseTask) -> Result<(), Failure> {
        let journal = self.object.status.as_mut().and_then(|status| status.journal.as_mut());
        if let Some(recovery) = journal.and_then(|journal| journal.database_recovery.as_mut()) {
            recovery.complete(&node.name, task);
        }
        self.keeper.write(&self.object).await?;
        self.keeper.confirm().await
    }

    /// Carries out a task on the node's machine.
    async fn operate(
        &mut self,
        node: &PodName,
        route: &Route,
        task: &DatabaseTask,
    ) -> Result<(), Failure> {
        match task {
            DatabaseTask::Configure { key, value } => {
                self.host(route).configure(&[(key.clone(), value.clone())].into(), None).await
            }
            DatabaseTask::Replace { host, .. } => {
                self.mark(node, task).await?;
                let outcome = self.host(route).replace(&self.successor(host.0)).await;
                self.failed_hook = outcome.err().map(|why| why.reason().to_owned());
                Ok(())
            }
            DatabaseTask::RestartPod { .. } => {
                let service = self.inspections.of(node, self.now()).and_then(|it| it.service);
                let precondition = if let Some(Service::Runs(it)) = &service { it } else { "" };
                // The planner takes the silence after a restart for normal, so it would not show this.
                let order = super::host::Restart {
                    precondition: precondition.into(),
                    install: self.install(node, route)?,
                    is_down: matches!(service, Some(Service::Ended(_))),
                    ..Default::default()
                };
                let first_line = |why| match why {
                    Failure::Refused(it) => Failure::Refused(it.lines().take(1).collect()),
                    other => other,
                };
                self.host(route)
                    .restart(&order, &self.events)
                    .await
                    .map_err(first_line)
                    .inspect_err(|why| {
                        self.events.say(format!(
                        "the restart of {node}: {why}. The recovery goes on when the node answers"
                    ));
                    })
            }
            DatabaseTask::RemoveExcluded { host } => {
                let ignore = self.successor(host.0).ignored.into_iter().map(HostId).collect();
                let removal = DatabaseTask::RemoveHost { host: *host, ignore };
                let arguments = commands::nodetool(&removal).unwrap_or_default();
                self.host(route).nodetool(&arguments).await.map(drop)
            }
            _ => self
                .host(route)
                .nodetool(&commands::nodetool(task).unwrap_or_default())
                .await
                .map(drop),
        }
    }

    /// Returns the install for the restart of a survivor, unless it is known to have the release.
    fn install(&self, node: &PodName, route: &Route) -> Result<Option<String>, Failure> {
        let journal = self.object.status.as_ref().and_then(|status| status.journal.as_ref());
        let Some(target) = journal.and_then(|it| it.active_database_recovery()?.jump()) else {
            return Ok(None);
        };

        let answer = self.all.get(node).map(|machine| machine.follow.last());
        if answer.as_ref().and_then(Part::known).is_some_and(|it| !lacks(&it.facts, target)) {
            return Ok(None);
        }
        self.installer.command(self.host(route), target).map(Some)
    }

    /// Carries out a task of the step with the snapshots. Returns `None` for any other.
    async fn safeguard(
        &self,
        (route, has_rest): (&Route, bool),
        task: &MaintenanceTask,
        is_told: bool,
    ) -> Option<Result<(), Failure>> {
        Some(match task {
            MaintenanceTask::SaveSchema { file } => {
                let outcome = self.installer.save_schema(&self.shared.access, route, file).await;
                outcome.inspect_err(|why| {
                    self.events.say(format!("The schema is not saved: {}.", why.reason()));
                })
            }
            MaintenanceTask::Prepare(work) => {
                if let Some(release) = &work.release
                    && let Err(failure) = self.installer.download(self.host(route), release).await
                {
                    return Some(Err(failure));
                }

                let person = (!is_told).then_some((&self.events, &self.commands));
                snapshot::take(self.host(route), work, has_rest, person).await
            }
            _ => return None,
        })
    }

    /// Returns what the new node for this lost host must know.
    fn successor(&self, lost: Uuid) -> Successor {
        let survivors = self.survivors();
        let releases = survivors.iter().filter_map(|it| it.facts.version.parse::<Release>().ok());

        let is_arbiter = self.all.values().any(|machine| {
            let answer = machine.follow.last();
            let details = answer.known().and_then(|node| node.details.as_ref());
            details.is_some_and(|details| details.without_tokens.contains(&lost))
        });

        Successor {
            lost,
            is_arbiter,
            seeds: self.seeds(),
            release: releases.min().map(|release| release.to_string()).unwrap_or_default(),
            ignored: survivors.first().map(|it| it.facts.to_ignore(lost)).unwrap_or_default(),
        }
    }

    /// Returns the addresses of the living nodes, with commas.
    fn seeds(&self) -> String {
        let own = |it: &Witness| {
            it.facts
                .members
                .iter()
                .find(|own| own.host_id == Some(it.facts.host_id))
                .map(|own| own.peer.to_string())
        };
        self.survivors().iter().filter_map(own).collect::<Vec<_>>().join(",")
    }
}

impl Site for Machines {
    fn object(&mut self) -> &mut Group0Upgrade {
        &mut self.object
    }

    async fn lock(&mut self) -> Result<(), Halt> {
        self.first_answers().await;
        let copies = Copies::of(self.survivors().iter().map(|it| (&it.facts, &it.route)));
        self.keeper.hold(copies).await.map_err(Halt::Locked)
    }

    async fn close(&mut self, reason: Option<String>) {
        self.keeper.close(reason).await;
    }

    async fn refresh(&mut self, needs: &Needs, pause: Duration) -> Result<(), Halt> {
        drop(timeout(pause.min(Duration::from_secs(1)), self.shared.changed.notified()).await);
        self.lock().await?;
        self.inspect(&needs.machines).await;
        Ok(())
    }

    /// Returns the routes on which a failure of ssh matters: no REST API answers there, although a node
    /// should run. A replacement may have the address of a lost host.
    fn failing_routes(&self) -> Vec<&Route> {
        let lost = self.lost();
        let survivors = self.survivors();
        let known: BTreeSet<_> = self.all.values().filter_map(|it| it.host).collect();
        let has_new_member =
            survivors.iter().any(|it| it.facts.member_ids().any(|id| !known.contains(&id)));
        let is_lost = move |host| {
            lost.contains(&host)
                && (!has_new_member
                    || survivors.iter().any(|it| it.facts.member_ids().any(|id| id == host)))
        };
        let machines = self.all.values().filter(move |it| !it.host.is_some_and(&is_lost));
        machines
            .filter(|it| it.follow.last().known().is_none_or(|it| it.api.mode.is_none()))
            .map(|it| &it.route)
            .collect()
    }
}

impl Replacements for Machines {
    fn failed_hook(&mut self) -> Option<String> {
        self.failed_hook.take()
    }

    fn awaits_successor(&self, host: HostId) -> bool {
        let (lost, survivors) = (self.lost(), self.survivors());
        let is_known = |id| lost.contains(&id) || survivors.iter().any(|it| it.facts.host_id == id);
        !survivors.is_empty()
            && survivors.iter().all(|it| {
                it.facts.in_topology.contains(&host.0) && it.facts.member_ids().all(is_known)
            })
    }

    async fn last_error(&self, node: &str, since: Timestamp) -> Option<String> {
        let host = self.host(&self.all.get(&PodName::of_machine(node))?.route);
        let read = host.last_error(Timestamp::now().duration_since(since).as_secs() + 1);
        timeout(self.shared.access.limit, read).await.ok()?
    }
}

impl Platform for Machines {
    fn now(&self) -> Timestamp {
        Timestamp::now()
    }

    /// The lock keeps other writers out, so there is only one version.
    async fn read(&mut self) -> Result<Option<Stored>, Failure> {
        Ok(Some(Stored { object: self.object.clone(), version: String::new() }))
    }

    async fn write(&mut self, _: &str, status: &Group0UpgradeStatus) -> Result<String, Failure> {
        let before = self.object.status.replace(status.clone());
        self.keeper
            .write(&self.object)
            .await
            .map(|()| String::new())
            .inspect_err(|_| self.object.status = before)
    }

    async fn observe(&mut self) -> Observed {
        self.update();
        self.first_answers().await;
        let lost = self.lost();
        self.witnesses.refresh(&self.shared.access, &self.hooks, &self.survivors(), &lost).await;
        let routes = self.all.iter().map(|(name, it)| (name, &it.route));
        let way = (&*self.shared.access, self.metrics_port);
        let copied = Box::pin(self.copying.observe(&self.object, way, routes)).await;
        let view = |(name, machine): (&PodName, &Machine)| {
            let mut node = machine.follow.last();
            if let Part::Known { value, .. } = &mut node {
                self.witnesses.complete(&mut value.facts);
            }
            (name.clone(), node)
        };
        let nodes: BTreeMap<_, _> = self.all.iter().map(view).collect();
        self.shared.focus.update(&self.object, nodes.values().filter_map(Part::known));
        let home = |(name, it): (&PodName, &Machine)| {
            let is_assumed_down =
                self.is_assumed_down && it.host.is_some_and(|it| lost.contains(&it));
            (
                name.clone(),
                Home {
                    host: it.host.map(HostId),
                    is_assumed_down,
                    wants_replacement: it.host.is_some_and(|it| self.to_replace.contains(&it)),
                    inspection: self.inspections.of(name, self.now()),
                    ..Home::default()
                },
            )
        };
        let refusing =
            self.all.iter().filter(|(_, it)| it.refuses.get()).map(|(name, _)| name.clone());
        let hosting = Hosting {
            copied,
            inspects_on_demand: true,
            workplace: Some(self.commands.0.clone().into()),
            homes: self.all.iter().map(home).collect(),
            ..Hosting::default()
        };
        standin::observed(nodes, refusing.collect(), hosting)
    }

    async fn act(&mut self, action: &Action, _: &Order) -> Result<(), Failure> {
        // Only one process uses the journal, so no StatefulSet has to be claimed.
        let Some(node) = action.pod() else { return Ok(()) };
        if self.keeper.is_dry_run() {
            return Err(Failure::Refused("this is a dry run".into()));
        }
        let machine =
            self.all.get(node).ok_or_else(|| Failure::Refused(format!("{node} is no member")))?;
        let (route, answer) = (machine.route.clone(), machine.follow.last());
        let is_told = self.told == Some(action.request());
        let is_table = matches!(
            action,
            Action::RecoverDatabase { task: DatabaseTask::RepairTable { .. }, .. }
        );
        self.confirm(is_told || is_table).await?;
        if let Action::RecoverDatabase { task, .. } = action
            && views::guards(task)
        {
            let (survivors, lost) = (self.survivors(), self.lost());
            let views = self.witnesses.read(&self.shared.access, &self.hooks, &survivors).await;
            views::permit(&views, &survivors, &lost, self.is_assumed_down)?;
            self.keeper.confirm_lock().await?;
        }

        self.told = Some(action.request());
        // A line of progress stands for the tables of a repair.
        if !is_told && !is_table {
            self.events.say(action.to_string());
        }
        if let Action::Maintain { task: MaintenanceTask::CompareMetadata, .. } = action {
            let routes = self.all.values().map(|it| it.route.clone()).collect();
            return self.job.compare_metadata(self.shared.access.clone(), routes, action).await;
        }
        let has_rest = answer.known().is_some_and(|node| node.api.mode.is_some());
        if let Action::Maintain { task, .. } = action
            && let Some(outcome) = Box::pin(self.safeguard((&route, has_rest), task, is_told)).await
        {
            return outcome;
        }
        let task =
            if let Action::RecoverDatabase { task, .. } = action { Some(task) } else { None };
        match task
            .and_then(|task| Some((task, TaskKind::of(task)?.way(self.host(&route), has_rest))))
        {
            // Only the REST API shows whether the repair of a table still runs, so that waits for it.
            None
            | Some(
                (_, Way::Rest) | (DatabaseTask::RepairTable { .. }, Way::BuiltIn | Way::Person),
            ) => {
                self.job.perform(&self.shared.access, &route, action).await?;
            }
            Some((task, Way::Person)) => {
                if !is_told {
                    let successor = |host| self.successor(host);
                    tasks::instruct(&self.events, &self.commands, &route, task, successor);
                }
                tasks::await_person(task).await?;
            }
            Some((task, _)) => self.operate(node, &route, task).await?,
        }
        self.inspections.outdate(action);
        Ok(())
    }

    async fn event(&mut self, _: &Event) {}
}
