//! The machines of `roll` and `upgrade`. Each observation is one [`reading`] of all nodes, after the inspections
//! that the last plan has asked for. [`tasks`] has the writes.

mod inspection;
pub(crate) mod sample;
mod tasks;

use crate::{
    client::{
        route::Route,
        scylla::{ask::Access, sessions::Sessions},
    },
    crd::{Group0Upgrade, Group0UpgradeStatus},
    observation::{Home, HostId, Hosting, Packages, Part, PodName, Traffic},
    plan::{
        act::{Event, Failure, Order, Stored},
        details::Needs,
    },
    reconcile::{act::Platform, database::Observed},
    scylla::{facts::heartbeats::HeartbeatLog, request::Request},
    servers::{
        host::{Host, hooks::Hooks, inspections::Inspections},
        journal::{copies::Copies, roll::RollJournal, storage::LiveStorage, store::JournalStore},
        platform::{RunError, ServerPlatform},
        progress::Events,
        standin,
    },
    stored::journal::{Action, Maintenance},
};
use futures::future::join_all;
use k8s_openapi::jiff::Timestamp;
use sample::{Reader, Reading};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};
use tokio::{
    task::JoinHandle,
    time::{Instant, sleep, timeout},
};

/// The longest time without a reading.
const READ_EVERY: Duration = Duration::from_secs(10);
/// The pause between two attempts at the port of a node that starts. It delays each node.
const KNOCK_EVERY: Duration = Duration::from_millis(200);
/// So many nodes report heartbeats. The proof of life needs two.
const WITNESSES: usize = 3;

/// The ways to the nodes, to their machines, and to the person.
pub(crate) struct Channels {
    pub access: Access,
    pub sessions: Sessions,
    pub hooks: Hooks,
    pub events: Events,
}

pub(crate) struct Sampled<R> {
    object: Group0Upgrade,
    journal_store: JournalStore<LiveStorage>,
    stored: RollJournal,
    channels: Channels,
    reader: R,
    reading: Reading,
    /// The time of a saved reading, which stands in for the cluster.
    pub recorded_at: Option<Timestamp>,

    inspections: Inspections,
    /// Each package manager is asked once in a run.
    packages: BTreeMap<PodName, Arc<Packages>>,
    /// The machines that ssh is known to reach under their name.
    identified: BTreeSet<PodName>,
    restarts: BTreeMap<PodName, JoinHandle<Result<(), Failure>>>,
    /// The errors of restarts that have failed.
    errors: BTreeMap<PodName, String>,
    heartbeats: BTreeMap<PodName, HeartbeatLog>,
    /// The results for the present observation.
    traffic: BTreeMap<PodName, Result<Traffic, String>>,
    checks: BTreeMap<PodName, Result<(), String>>,
    began: Instant,
}

impl<R: Reader> Sampled<R> {
    pub fn new(
        request: Request,
        (journal_store, stored): (JournalStore<LiveStorage>, RollJournal),
        (reader, reading): (R, Reading),
        channels: Channels,
    ) -> Self {
        let (inspections, identified, restarts, errors, heartbeats, traffic, checks) =
            Default::default();
        let (object, began) = (stored.resume(request, Timestamp::now()), Instant::now());
        Self {
            object,
            journal_store,
            stored,
            channels,
            reader,
            reading,
            recorded_at: None,
            packages: BTreeMap::new(),
            inspections,
            identified,
            restarts,
            errors,
            heartbeats,
            began,
            traffic,
            checks,
        }
    }

    fn run(&self) -> Option<&Maintenance> {
        self.object.status.as_ref()?.journal.as_ref()?.maintenance.as_deref()
    }

    const fn host<'a>(&'a self, route: &'a Route) -> Host<'a> {
        Host { access: &self.channels.access, hooks: &self.channels.hooks, route }
    }

    /// Waits for the requests to restart, and then for the ports. The other nodes are left alone meanwhile.
    async fn await_return(&mut self, nodes: &BTreeSet<PodName>, pause: Duration) {
        if self.restarts.is_empty() {
            sleep(pause).await;
            if nodes.iter().all(|it| self.reading.answer(it).is_some()) {
                return;
            }
        }
        while let Some(mut entry) = self.restarts.first_entry() {
            let outcome = entry.get_mut().await;
            if let ((node, _), Ok(Err(Failure::Refused(why)))) = (entry.remove_entry(), outcome) {
                self.errors.insert(node, why);
                return;
            }
        }
        for route in nodes.iter().filter_map(|it| self.reading.routes.get(it)) {
            while !self.channels.access.is_listening(route).await {
                sleep(KNOCK_EVERY).await;
            }
        }
    }

    /// Comes last, because a proof of life is soon outdated.
    async fn add_heartbeats(&mut self) {
        let (Channels { access, sessions, .. }, routes) = (&self.channels, &self.reading.routes);
        let each =
            self.reading.nodes.iter_mut().enumerate().map(|(number, (name, node))| async move {
                let Part::Known { value, age } = node else { return None };
                let read = sessions
                    .before_move(access, routes.get(name)?, &value.facts, number < WITNESSES)
                    .await;
                Some((name, value, age, read, Instant::now()))
            });
        for (name, node, age, read, at) in join_all(each).await.into_iter().flatten() {
            let (work, heartbeats) = read
                .unwrap_or_else(|why| (vec![format!("its repairs cannot be read ({why})")], None));
            node.under_way = work;
            node.heartbeats = heartbeats.and_then(|it| {
                self.heartbeats.entry(name.clone()).or_default().add(at - self.began, it)
            });
            *age = at.elapsed().try_into().unwrap_or_default();
        }
    }
}

impl<R: Reader> ServerPlatform for Sampled<R> {
    fn object(&mut self) -> &mut Group0Upgrade {
        &mut self.object
    }

    async fn lock(&mut self) -> Result<(), RunError> {
        let answering = self
            .reading
            .routes
            .iter()
            .filter_map(|(name, route)| Some((&self.reading.answer(name)?.facts, route)));
        self.journal_store.hold(Copies::of(answering)).await.map_err(RunError::Locked)
    }

    async fn close(&mut self, reason: Option<String>) {
        self.journal_store.close(reason).await;
    }

    async fn refresh(&mut self, needs: &Needs, pause: Duration) -> Result<(), RunError> {
        let is_brief = !needs.awaited.is_empty();
        let pause = if needs.traffic.is_some() { pause.min(KNOCK_EVERY) } else { pause };
        if is_brief {
            drop(timeout(READ_EVERY, self.await_return(&needs.awaited, pause)).await);
        } else {
            sleep(pause.min(READ_EVERY)).await;
        }
        Box::pin(self.run_trials(needs)).await;
        self.lock().await?;
        // A process is read before the reading that permits its stop, so a request never hits a later one.
        self.inspect_all(&needs.machines.iter().chain(self.errors.keys()).cloned().collect()).await;
        self.errors.clear();
        self.reading = self.reader.read(is_brief).await.map_err(RunError::Error)?;
        if needs.heartbeats {
            self.add_heartbeats().await;
        } else {
            self.heartbeats.clear();
        }
        Ok(())
    }
}

impl<R: Reader> Platform for Sampled<R> {
    fn now(&self) -> Timestamp {
        self.recorded_at.unwrap_or_else(Timestamp::now)
    }

    /// The lock of the file keeps other writers out, so there is only one version.
    async fn read(&mut self) -> Result<Option<Stored>, Failure> {
        Ok(Some(Stored { object: self.object.clone(), version: String::new() }))
    }

    async fn write(&mut self, _: &str, status: &Group0UpgradeStatus) -> Result<String, Failure> {
        if let Some(next) = self.stored.after(status, self.reader.members()) {
            self.journal_store.write(&next).await?;
            self.stored = next;
        }
        self.object.status = Some(status.clone());
        Ok(String::new())
    }

    async fn observe(&mut self) -> Observed {
        let home = |(name, host): (&PodName, &_)| {
            (
                name.clone(),
                Home {
                    host: Some(HostId(*host)),
                    inspection: self.inspections.of(name, self.now()),
                    traffic: self.traffic.get(name).cloned(),
                    lockout: self.reading.routes.get(name).and_then(|it| self.host(it).lockout()),
                    check: self.checks.get(name).cloned(),
                    ..Home::default()
                },
            )
        };
        let hosting = Hosting {
            inspects_on_demand: self.recorded_at.is_none(),
            is_brief: self.reading.is_brief,
            commands: Some(self.reading.commands.clone()),
            homes: self.reading.hosts.iter().map(home).collect(),
            ..Hosting::default()
        };
        standin::observed(self.reading.nodes.clone(), BTreeSet::new(), hosting)
    }

    async fn act(&mut self, action: &Action, _: &Order) -> Result<(), Failure> {
        self.journal_store.confirm().await?;
        Box::pin(self.carry_out(action)).await?;
        self.inspections.outdate(action);
        Ok(())
    }

    async fn event(&mut self, _: &Event) {}
}
