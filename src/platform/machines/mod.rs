//! The platform of ScyllaDB clusters on machines. Each machine stands in for a pod, and all of them
//! for one StatefulSet. The object lives in a [`mod@file`], and [`hooks`] reach the machines.
//! [`packages`] has their built-in forms, which [`preflight`] tries first. The [`views`] of the
//! survivors guard each task that a living host would make harmful. A roll restarts each [`service`].

pub(crate) mod file;
pub(crate) mod hooks;
mod packages;
pub(crate) mod preflight;
pub(crate) mod service;
pub(crate) mod views;

use crate::{
    dialect::{
        Observed,
        follow::Follow,
        scylla::{
            NodeView, Observation, ScyllaNode,
            client::{
                ask::Access,
                job::Job,
                poll::{self, Focus, Refuses, Shared},
                route::Route,
                ssh::Ssh,
            },
            cluster::addresses::addresses,
            procedure::commands::Commands,
        },
    },
    engine::act::Platform,
    model::{
        act::{Event, Failure, Order, Stored},
        crd::{ClusterRef, Dialect, Group0Upgrade, Group0UpgradeSpec, Group0UpgradeStatus},
        journal::{Action, DatabaseTask},
        observe::{
            Home, HostId, Hosting, KubernetesNode, Object, Owner, Part, Pod, PodName, PodState,
            Reach, Set,
        },
    },
};
use file::JournalFile;
use futures::future::join_all;
use hooks::{Chore, Errand, Hooks, Way};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use packages::Packages;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};
use tokio::time::timeout;
use uuid::Uuid;
use views::{Witness, Witnesses};

/// The name and the UID of the object, and the name of its StatefulSet.
const NAME: &str = "machines";

/// The pause between two polls of a node, for every eight nodes. It delays each step of a recovery.
const POLL_EVERY: Duration = Duration::from_millis(200);

/// Returns the object for a new run.
pub(crate) fn new_object() -> Group0Upgrade {
    let cluster = ClusterRef { dialect: Dialect::ScyllaDb, ..ClusterRef::new(vec![NAME.into()]) };
    Group0Upgrade::new(NAME, Group0UpgradeSpec::new_for(cluster))
}

struct Machine {
    route: Route,
    /// The member that was known to have its address.
    host: Option<Uuid>,
    refuses: Refuses,
    follow: Follow<ScyllaNode>,
}

/// A cluster on machines.
pub(crate) struct Machines {
    pub object: Group0Upgrade,
    /// `None` if the caller keeps a journal of its own.
    file: Option<JournalFile>,
    /// The connections for members that join later.
    pub ssh: Option<Ssh>,
    /// Whether the user vouches that the lost hosts are down.
    pub is_assumed_down: bool,
    /// The lost hosts that the user wants replaced.
    pub to_replace: BTreeSet<Uuid>,
    /// Why the user's `--replace` has failed. The journal counts it as begun all the same.
    pub failed_hook: Option<String>,
    witnesses: Witnesses,
    hooks: Hooks,
    shared: Shared,
    every: Duration,
    all: BTreeMap<PodName, Machine>,
    job: Job,
    /// The last task of which the user was told.
    told: Option<Action>,
    /// Each action that was begun, for people.
    pub announce: fn(&str),
    /// Each task that a person must do, with its commands.
    pub instruct: fn(&str, &[String]),
    pub commands: Commands,
}

impl Machines {
    /// Begins to poll these nodes, each with its name, its route and its host.
    pub fn new(
        (file, object): (Option<JournalFile>, Group0Upgrade),
        access: Access,
        nodes: Vec<(String, Route, Option<Uuid>)>,
        hooks: Hooks,
    ) -> Self {
        let shared =
            Shared { access: Arc::new(access), focus: Focus::default(), changed: Arc::default() };
        shared.focus.update(&object, std::iter::empty());
        let every = POLL_EVERY * u32::try_from(nodes.len().div_ceil(8)).unwrap_or(1).clamp(1, 10);
        let (all, job) = (BTreeMap::new(), Job::default());
        let mut platform = Self {
            object,
            file,
            ssh: None,
            is_assumed_down: false,
            to_replace: BTreeSet::new(),
            failed_hook: None,
            commands: Commands::default(),
            witnesses: Witnesses::default(),
            hooks,
            shared,
            every,
            all,
            job,
            told: None,
            announce: |_| (),
            instruct: |_, _| (),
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

    /// Waits until a node has changed, or for at most this time.
    pub async fn changed(&self, limit: Duration) {
        drop(timeout(limit, self.shared.changed.notified()).await);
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

    /// Returns the routes on which a failure of ssh matters: no REST API answers there, although a node
    /// should run. A replacement may have the address of a lost host.
    pub fn failing_routes(&self) -> impl Iterator<Item = &Route> {
        let lost = self.lost();
        let survivors = self.survivors();
        let is_lost = move |host| {
            lost.contains(&host)
                && (survivors.is_empty()
                    || survivors.iter().any(|it| it.facts.member_ids().any(|id| id == host)))
        };
        let machines = self.all.values().filter(move |it| !it.host.is_some_and(&is_lost));
        machines
            .filter(|it| it.follow.last().known().is_none_or(|it| it.api.mode.is_none()))
            .map(|it| &it.route)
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

    fn save(&self) -> Result<(), Failure> {
        self.file.iter().try_for_each(|it| it.write(&self.object)).map_err(Failure::Refused)
    }

    /// Records that a replacement was begun. A command that runs twice could wipe the new node, so the
    /// record comes first, and stays after a failure.
    fn mark(&mut self, node: &PodName, task: &DatabaseTask) -> Result<(), Failure> {
        let journal = self.object.status.as_mut().and_then(|status| status.journal.as_mut());
        if let Some(recovery) = journal.and_then(|journal| journal.database_recovery.as_mut()) {
            recovery.complete(&node.name, task);
        }
        self.save()
    }

    /// Whether the survivors list this lost host, and no member that is still joining.
    pub fn awaits_successor(&self, host: HostId) -> bool {
        let (lost, survivors) = (self.lost(), self.survivors());
        let is_known = |id| lost.contains(&id) || survivors.iter().any(|it| it.facts.host_id == id);
        !survivors.is_empty()
            && survivors.iter().all(|it| {
                it.facts.in_topology.contains(&host.0) && it.facts.member_ids().all(is_known)
            })
    }

    /// Returns ScyllaDB's own error, if ssh reaches this machine, and a server has started and ended there since then.
    pub async fn last_error(&self, node: &str, since: Timestamp) -> Option<String> {
        let machine = self.all.get(&PodName::of_machine(node))?.route.ssh()?;
        let read =
            Packages(machine).last_error(Timestamp::now().duration_since(since).as_secs() + 1);
        timeout(self.shared.access.limit, read).await.ok()?
    }
}

pub(crate) const fn known<T>(value: T) -> Part<T> {
    Part::Known { value, age: SignedDuration::ZERO }
}

/// Returns the pod that a machine stands in for. A new process has a new UID.
pub(crate) fn pod(node: &Part<ScyllaNode>) -> Pod {
    let started = node.known().and_then(|node| node.samples.vitals.as_ref()?.started);
    Pod {
        uid: started.map(|at| at.as_second().to_string()).unwrap_or_default(),
        version: 0,
        state: PodState::Running,
        since: Timestamp::UNIX_EPOCH,
        flag: false,
        hold: false,
        template_hash: String::new(),
        kubernetes_node: KubernetesNode::Exists,
        volume_gone: false,
    }
}

/// Returns the StatefulSet that so many machines stand in for.
pub(crate) fn set(nodes: usize) -> Set {
    Set {
        name: NAME.into(),
        version: 0,
        replicas: nodes.try_into().unwrap_or(u32::MAX),
        flag: false,
        hold: false,
        kept: false,
        template_hash: String::new(),
        replaces_nodes: None,
        on_delete: true,
        parallel: true,
        settled: true,
        owner: Some(Owner { uid: NAME.into(), exists: true }),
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
        self.save().map(|()| String::new()).inspect_err(|_| self.object.status = before)
    }

    async fn observe(&mut self) -> Observed {
        self.update();
        let first = join_all(self.all.values().map(|it| it.follow.first_answer()));
        drop(timeout(self.shared.access.limit, first).await);
        let lost = self.lost();
        self.witnesses.refresh(&self.shared.access, &self.hooks, &self.survivors(), &lost).await;
        let view = |(name, machine): (&PodName, &Machine)| {
            let mut node = machine.follow.last();
            if let Part::Known { value, .. } = &mut node {
                self.witnesses.complete(&mut value.facts);
            }
            (name.clone(), NodeView { pod: known(pod(&node)), node })
        };
        let nodes: BTreeMap<_, _> = self.all.iter().map(view).collect();
        self.shared.focus.update(&self.object, nodes.values().filter_map(|view| view.node.known()));
        let home = |(name, it): (&PodName, &Machine)| {
            let is_assumed_down =
                self.is_assumed_down && it.host.is_some_and(|it| lost.contains(&it));
            (
                name.clone(),
                Home {
                    host: it.host.map(HostId),
                    is_assumed_down,
                    wants_replacement: it.host.is_some_and(|it| self.to_replace.contains(&it)),
                    ..Home::default()
                },
            )
        };
        let refusing =
            self.all.iter().filter(|(_, it)| it.refuses.get()).map(|(name, _)| name.clone());
        let hosting = Hosting {
            refused_write: None,
            is_on_machines: true,
            job_pods: Vec::new(),
            workplace: Some(self.commands.0.clone().into()),
            homes: self.all.iter().map(home).collect(),
        };
        Observed::Scylla(Observation {
            object: Object { uid: NAME.into(), generation: 1, ..Object::default() },
            sets: vec![known(set(nodes.len()))],
            budgets: known(Vec::new()),
            nodes,
            reach: Reach { refusing: refusing.collect(), remote: BTreeMap::new(), hosting },
        })
    }

    async fn act(&mut self, action: &Action, _: &Order) -> Result<(), Failure> {
        // Only one process uses the journal, so no StatefulSet has to be claimed.
        let Some(node) = action.pod() else { return Ok(()) };
        let machine =
            self.all.get(node).ok_or_else(|| Failure::Refused(format!("{node} is no member")))?;
        let (route, answer) = (machine.route.clone(), machine.follow.last());
        if let Action::RecoverDatabase { task, .. } = action
            && views::guards(task)
        {
            let (survivors, lost) = (self.survivors(), self.lost());
            let views = self.witnesses.read(&self.shared.access, &self.hooks, &survivors).await;
            views::permit(&views, &survivors, &lost, self.is_assumed_down)?;
        }
        let is_told = self.told.replace(action.request()) == Some(action.request());
        // A line of progress stands for the tables of a repair.
        if !is_told
            && !matches!(
                action,
                Action::RecoverDatabase { task: DatabaseTask::RepairTable { .. }, .. }
            )
        {
            (self.announce)(&action.to_string());
        }
        let has_rest = answer.known().is_some_and(|node| node.api.mode.is_some());
        let chore = match action {
            Action::RecoverDatabase { task, .. } => Chore::of(task).map(|chore| (chore, task)),
            _ => None,
        };
        let own = |it: &Witness| {
            it.facts
                .members
                .iter()
                .find(|own| own.host_id == Some(it.facts.host_id))
                .map(|own| own.peer.to_string())
        };
        let (seeds, instruct) =
            (self.survivors().iter().filter_map(own).collect::<Vec<_>>().join(","), self.instruct);
        let commands = self.commands.clone();
        let errand = |task| Errand { task, seeds, is_told, commands, instruct };
        match chore.map(|(chore, task)| (chore, task, self.hooks.way(chore, &route, has_rest))) {
            // Only the REST API shows whether the repair of a table still runs, so that waits for it.
            None
            | Some(
                (.., Way::Rest)
                | (_, DatabaseTask::RepairTable { .. }, Way::BuiltIn(_) | Way::Person),
            ) => self.job.perform(&self.shared.access, &route, action).await,
            Some((Chore::Replace, task, Way::Hook(_))) => {
                self.mark(node, task)?;
                let outcome = self
                    .hooks
                    .run(&self.shared.access, &route, Chore::Replace, &errand(task))
                    .await;
                self.failed_hook = outcome.err().map(|why| why.reason().to_owned());
                Ok(())
            }

            Some((chore, task, way)) => {
                let outcome =
                    self.hooks.run(&self.shared.access, &route, chore, &errand(task)).await;
                // The planner takes the silence after a restart for normal, so it would not show this.
                if let (Chore::Restart, Way::Hook(_) | Way::BuiltIn(_), Err(why)) =
                    (chore, way, &outcome)
                {
                    (self.announce)(&format!(
                        "the restart of {node}: {why}. The recovery goes on when the node \
                         answers. `journalctl -u scylla-server` has its log"
                    ));
                }
                outcome
            }
        }
    }

    async fn event(&mut self, _: &Event) {}
}
