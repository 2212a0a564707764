//! The machines of `recover` and `upgrade --only-topology`. [`actions`] carries each task out, on the route that [`tasks`] chooses
//! and [`preflight`] has tried. The [`views`] of the survivors guard each task that a living host would make harmful.

mod actions;
pub(crate) mod gossip;
mod snapshot;

use crate::{
    client::{
        follow::Follow,
        route::Route,
        scylla::{
            ask::Access,
            poll::{self, Refuses, Shared, focus::Focus, pace},
            read::copying::{Copying, METRICS_PORT},
            stillness::Stillness,
            write::job::Job,
        },
        ssh::Ssh,
    },
    crd::{Group0Upgrade, Group0UpgradeStatus},
    observation::{Home, HostId, Hosting, Part, PodName},
    plan::{
        act::{Event, Failure, Order, Stored},
        details::Needs,
    },
    reconcile::{act::Platform, database::Observed},
    scylla::{
        ScyllaNode,
        facts::{
            addresses::addresses,
            identity::{belongs, main_cluster},
        },
        procedure::commands::Commands,
    },
    servers::{
        actions::install::Installer,
        host::{
            Host,
            hooks::Hooks,
            inspections::{self, Inspections},
        },
        journal::{copies::Copies, storage::LiveStorage, store::JournalStore},
        platform::{Replacements, RunError, ServerPlatform},
        progress::Events,
        standin,
    },
    stored::journal::{Action, RecoveryState},
};
use futures::{StreamExt as _, future::join_all, stream};
use gossip::{GossipViews, Survivor};
use k8s_openapi::jiff::Timestamp;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::time::timeout;
use uuid::Uuid;

/// A member, as an earlier reading has seen it.
pub(crate) struct Member {
    pub name: String,
    pub route: Route,
    pub host: Uuid,
    pub stillness: Option<Stillness>,
    /// Whether it is declared lost, and that reading has tried it in vain.
    pub is_lost_and_silent: bool,
}

struct Machine {
    route: Route,
    /// The member that was known to have its address.
    host: Option<Uuid>,
    /// Whether no plan is made before the end of its first poll. Otherwise only the guarded tasks wait for that.
    is_awaited: bool,
    refuses: Refuses,
    follow: Follow<ScyllaNode>,
}

/// A cluster on machines.
pub(crate) struct Machines {
    object: Group0Upgrade,
    journal_store: JournalStore<LiveStorage>,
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
    witnesses: GossipViews,
    hooks: Hooks,
    shared: Shared,
    every: Duration,
    polled_since: Instant,
    all: BTreeMap<PodName, Machine>,
    job: Job,
    /// The task that was printed last.
    told: Option<Action>,
    events: Events,
    pub commands: Commands,
}

impl Machines {
    /// Begins to poll these members.
    pub fn new(
        (journal_store, object): (JournalStore<LiveStorage>, Group0Upgrade),
        access: Access,
        members: Vec<Member>,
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

        let every = pace::quick(members.len());
        let (all, job) = (BTreeMap::new(), Job::default());
        let mut platform = Self {
            object,
            journal_store,
            confirmed_at: None,
            ssh: None,
            is_assumed_down: false,
            to_replace: BTreeSet::new(),
            metrics_port: METRICS_PORT,
            installer: Installer::default(),
            copying: Copying::default(),
            failed_hook: None,
            commands: Commands::default(),
            witnesses: GossipViews::default(),
            hooks,
            shared,
            every,
            polled_since: Instant::now(),
            all,
            job,
            told: None,
            events,
            inspections: Inspections::default(),
            uncovered: BTreeSet::new(),
        };

        for member in members {
            platform.follow(member);
        }

        platform
    }

    fn follow(&mut self, Member { name, route, host, stillness, is_lost_and_silent }: Member) {
        let (refuses, follow) = poll::machine(&self.shared, route.clone(), self.every, stillness);
        let machine =
            Machine { route, host: Some(host), is_awaited: !is_lost_and_silent, refuses, follow };

        self.all.insert(PodName::of_machine(&name), machine);
    }

    fn host<'a>(&'a self, route: &'a Route) -> Host<'a> {
        Host { access: &self.shared.access, hooks: &self.hooks, route }
    }

    async fn first_answers(&self) {
        let awaited = self.all.values().filter(|machine| machine.is_awaited);
        let first = join_all(awaited.map(|machine| machine.follow.first_answer()));
        drop(timeout(self.shared.access.limit, first).await);
    }

    fn recovery(&self) -> Option<RecoveryState> {
        self.object.status.as_ref()?.journal.as_ref()?.active_recovery_state()
    }

    async fn inspect(&mut self, nodes: &BTreeSet<PodName>) {
        let wanted = self.all.iter().filter(|(name, _)| nodes.contains(name));
        let readings: Vec<_> = wanted
            .map(|(name, machine)| async {
                (name.clone(), self.host(&machine.route).inspect(None).await)
            })
            .collect();
        let mut seen: Vec<_> =
            stream::iter(readings).buffered(inspections::AT_ONCE).collect().await;

        // Only the procedure with a leader changes the file. The others demand no access to it.
        if !seen.is_empty() && self.recovery().is_none_or(|state| state.led.is_none()) {
            for (node, inspection) in &mut seen {
                if let Some(Err(why)) = inspection.configuration.take_if(|file| file.is_err())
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
        let answers: Vec<_> = self.all.values().map(|machine| machine.follow.last()).collect();
        for (machine, answer) in self.all.values_mut().zip(&answers) {
            machine.host = answer.known().map(|node| node.facts.host_id).or(machine.host);
        }

        let members: BTreeMap<_, _> = answers
            .iter()
            .filter_map(Part::known)
            .flat_map(|node| addresses(&node.facts))
            .collect();
        if !members.is_empty() {
            self.all.retain(|_, machine| {
                machine.host.is_none_or(|host| members.contains_key(&host))
                    || machine.follow.last().known().is_some()
            });
        }

        let followed = self.hosts();
        for (host, addresses) in members {
            let Some(name) = addresses.first().map(ToString::to_string) else { continue };

            if !followed.contains(&host) && !self.all.contains_key(&PodName::of_machine(&name)) {
                let route = Route::to_machine(&name, self.usual_port(), self.ssh.as_ref());
                self.follow(Member {
                    name,
                    route,
                    host,
                    stillness: None,
                    is_lost_and_silent: false,
                });
            }
        }
    }

    fn hosts(&self) -> BTreeSet<Uuid> {
        self.all.values().filter_map(|machine| machine.host).collect()
    }

    /// Returns the CQL port that all machines share, or else that of the options.
    fn usual_port(&self) -> u16 {
        let ports: BTreeSet<_> =
            self.all.values().map(|machine| machine.route.cql_port()).collect();

        match ports.first() {
            Some(Some(port)) if ports.len() == 1 => *port,
            _ => self.shared.access.cql_port,
        }
    }

    fn lost(&self) -> BTreeSet<Uuid> {
        self.object.spec.recovery.declared_dead().map(|host| host.0).collect()
    }

    /// Returns the nodes that answer, and are not declared lost.
    fn survivors(&self) -> Vec<Survivor> {
        let lost = self.lost();
        let mut survivors = Vec::new();

        for machine in self.all.values() {
            if let Some(node) = machine.follow.last().known()
                && !lost.contains(&node.facts.host_id)
            {
                survivors
                    .push(Survivor { route: machine.route.clone(), facts: node.facts.clone() });
            }
        }

        // A seed that has lost its disk founds a cluster of its own.
        let cluster = main_cluster(survivors.iter().map(|node| &node.facts), &BTreeSet::new());
        survivors.retain(|node| belongs(&node.facts, &cluster));
        survivors
    }

    fn keeps_group(&self) -> bool {
        self.recovery().is_some_and(|state| state.keeps_group())
    }

    fn home(&self, name: &PodName, machine: &Machine, lost: &BTreeSet<Uuid>) -> Home {
        Home {
            host: machine.host.map(HostId),
            is_assumed_down: self.is_assumed_down
                && machine.host.is_some_and(|host| lost.contains(&host)),
            wants_replacement: machine.host.is_some_and(|host| self.to_replace.contains(&host)),
            inspection: self.inspections.of(name, self.now()),
            ..Home::default()
        }
    }
}

impl ServerPlatform for Machines {
    fn object(&mut self) -> &mut Group0Upgrade {
        &mut self.object
    }

    async fn lock(&mut self) -> Result<(), RunError> {
        self.first_answers().await;
        let copies = Copies::of(self.survivors().iter().map(|node| (&node.facts, &node.route)));
        self.journal_store.hold(copies).await.map_err(RunError::Locked)
    }

    async fn close(&mut self, reason: Option<String>) {
        self.journal_store.close(reason).await;
    }

    async fn refresh(&mut self, needs: &Needs, pause: Duration) -> Result<(), RunError> {
        drop(timeout(pause.min(Duration::from_secs(1)), self.shared.changed.notified()).await);
        self.lock().await?;
        self.inspect(&needs.machines).await;
        Ok(())
    }

    /// Returns the routes on which a failure of ssh matters: no REST API answers there, although a node
    /// should run. A replacement may have the address of a lost host.
    fn failing_routes(&self) -> Vec<&Route> {
        let members: BTreeSet<_> =
            self.survivors().iter().flat_map(|node| node.facts.member_ids()).collect();
        let has_new_member = !members.is_subset(&self.hosts());

        let lost = self.lost();
        let is_off = |host| lost.contains(&host) && (!has_new_member || members.contains(&host));
        let lacks_rest = |machine: &Machine| {
            machine.follow.last().known().is_none_or(|node| node.api.mode.is_none())
        };

        let failing = self
            .all
            .values()
            .filter(|machine| !machine.host.is_some_and(is_off) && lacks_rest(machine));
        failing.map(|machine| &machine.route).collect()
    }
}

impl Replacements for Machines {
    fn failed_hook(&mut self) -> Option<String> {
        self.failed_hook.take()
    }

    fn awaits_replacement(&self, host: HostId) -> bool {
        let (lost, survivors) = (self.lost(), self.survivors());
        let is_known =
            |id| lost.contains(&id) || survivors.iter().any(|node| node.facts.host_id == id);
        !survivors.is_empty()
            && survivors
                .iter()
                .all(|node| node.facts.has_member(host.0) && node.facts.member_ids().all(is_known))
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
        self.journal_store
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

        let routes = self.all.iter().map(|(name, machine)| (name, &machine.route));
        let metrics = (&*self.shared.access, self.metrics_port);
        let copied = Box::pin(self.copying.observe(&self.object, metrics, routes)).await;

        let mut nodes = BTreeMap::new();
        for (name, machine) in &self.all {
            let mut node = machine.follow.last();
            if let Part::Known { value, .. } = &mut node {
                self.witnesses.complete(&mut value.facts);
            }
            nodes.insert(name.clone(), node);
        }
        self.shared.focus.update(&self.object, nodes.values().filter_map(Part::known));

        let hosting = Hosting {
            copied,
            inspects_on_demand: true,
            commands: Some(self.commands.0.clone()),
            homes: self
                .all
                .iter()
                .map(|(name, machine)| (name.clone(), self.home(name, machine, &lost)))
                .collect(),
            ..Hosting::default()
        };
        let refusing = self
            .all
            .iter()
            .filter(|(_, machine)| machine.refuses.get())
            .map(|(name, _)| name.clone());
        standin::observed(nodes, refusing.collect(), hosting)
    }

    async fn act(&mut self, action: &Action, _: &Order) -> Result<(), Failure> {
        match action.pod() {
            Some(node) => self.carry_out(node, action).await,
            // Only one process uses the journal, so no StatefulSet has to be claimed.
            None => Ok(()),
        }
    }

    async fn event(&mut self, _: &Event) {}
}
