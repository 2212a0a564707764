//! The story of a recovery: what happens to the nodes, what a person does, and what the operator sees
//! and does.

use crate::{
    kubernetes::{Kubernetes, timestamp},
    server::{Cluster, FORMER, Family, Millis, Role},
};
use group0_operator::{
    dialect::{
        Observed,
        scylla::{NodeView, ScyllaNode, recovery::writes::is_in_recovery_mode},
    },
    engine::act::Platform,
    model::{
        act::{Event, Failure, Order, Stored},
        crd::{ConfirmedDead, Group0UpgradeStatus},
        journal::{Action, DatabaseTask},
        observe::{Part, Reach},
    },
};
use group0_testkit::{
    dice::Dice,
    observed::{known, new_pod},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// One second.
pub const SECOND: Millis = 1_000;
const MINUTE: Millis = 60 * SECOND;
const HOUR: Millis = 60 * MINUTE;
/// The pause between two answers of a node to the operator.
const POLL: Millis = 2 * SECOND;
/// How long the operator waits for the answer to a request.
const ANSWER_MAX: Millis = 5 * SECOND;
/// How long the operator may take to notice that a supposedly lost node is alive. If the operator
/// still sends a recovery request after this time, the test counts the request as harmful, unless a
/// survivor has already deleted its group.
const NOTICED: Millis = 10 * SECOND;

/// The statement by which a node that has left the recovery enters it again.
const REMEDY: &str = "UPDATE system.scylla_local SET value = 'recovery' WHERE key = \
                      'group0_upgrade_state' IF value = null";

/// A moment at which an operator without its safety checks would do harm.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Trap {
    /// Hosts are declared lost, and a majority of voters is alive.
    Majority,
    /// A host that is declared lost is alive, and the recovery can still be undone.
    SignOfLife,
    /// A survivor does not answer during the recovery.
    SurvivorAway,
    /// Some survivors have forgotten the former group 0, and others have not.
    HalfForgotten,
    /// The removal of a host has taken more than a minute.
    LongRemoval,
    /// A survivor has been starting for more than ten minutes.
    LongStart,
    /// A survivor was lost, and another one has already left the recovery.
    LostLate,
    /// The restart of a pod would change its template.
    PendingTemplate,
    /// The operator was killed while a request was under way.
    Killed,
}

/// One of the operator's safety checks. A test switches it off to prove that it is needed. To
/// switch it off, the test feeds the operator false data that always passes the check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Missing {
    /// The hosts that are declared lost never seem to be alive.
    SignOfLife,
    /// The hosts that are declared lost seem to be the majority of the voters.
    Majority,
    /// A survivor that does not answer seems to be no member.
    Survivors,
    /// Every pod seems to have the present template.
    Template,
}

/// An event in the cluster.
#[derive(Clone, Copy, Debug)]
pub enum Happening {
    /// A process is killed, and Kubernetes starts it again in the same pod.
    Crash(usize),
    /// A survivor is lost with its disk as soon as another survivor starts the discovery of a new
    /// group 0. A person declares the loss a minute later.
    Lose(usize),
    /// A lost node starts again. The flag says whether the other nodes can reach it.
    Return(usize, bool),
    /// A person switches a returned node off.
    SwitchOff(usize),
    /// Somebody changes the pod template, or undoes the change.
    Template(bool),
    /// A person declares the lost hosts.
    Declare,
}

/// The simulated world of one random seed.
pub struct World {
    /// Virtual time.
    pub now: Millis,
    /// The nodes.
    pub cluster: Cluster,
    /// The nodes that are lost.
    pub lost: BTreeSet<usize>,
    /// The source of all random decisions.
    pub dice: Dice,
    /// The future events, the earliest first.
    pub plan: Vec<(Millis, Happening)>,
    /// The objects, and the operator's process.
    pub api: Kubernetes,
    /// The traps that were armed.
    pub armed: BTreeMap<Trap, u32>,
    /// The requests of the recovery that reached a node.
    pub requests: u32,
    /// The UID of each pod.
    pods: Vec<u64>,
    has_new_template: bool,
    /// The last answer of each node, and when it was given.
    answers: Vec<(Millis, Result<ScyllaNode, String>)>,
    /// Since when each lost node has been alive and reachable.
    alive_since: BTreeMap<usize, Millis>,
    missing: Option<Missing>,
}

impl World {
    /// Creates a cluster of this many nodes that is about to lose some of them.
    pub fn new(
        nodes: usize,
        lost: BTreeSet<usize>,
        mut dice: Dice,
        missing: Option<Missing>,
    ) -> Self {
        let mut api = Kubernetes::new();
        api.edit().recovery.carry_out = true;
        let mut cluster = Cluster::new(nodes, Family::V6, dice.coin());
        for of in &lost {
            cluster.stop(*of, false, -MINUTE);
        }
        Self {
            now: 0,
            answers: (0..nodes).map(|_| (0, Err("it has not answered yet".into()))).collect(),
            cluster,
            lost,
            dice,
            plan: Vec::new(),
            api,
            armed: BTreeMap::new(),
            requests: 0,
            pods: vec![1; nodes],
            has_new_template: false,
            alive_since: BTreeMap::new(),
            missing,
        }
    }

    /// Whether the lost nodes leave no majority.
    pub fn needs_recovery(&self) -> bool {
        (self.cluster.hosts.len() - self.lost.len()) * 2 <= self.cluster.hosts.len()
    }

    /// The nodes that are not lost.
    pub fn survivors(&self) -> impl Iterator<Item = usize> {
        (0..self.cluster.hosts.len()).filter(|of| !self.lost.contains(of))
    }

    /// Lets time pass, and carries out all events that are due.
    pub fn pass(&mut self, time: Millis) {
        let until = self.now + time;
        while self.now < until {
            self.now = (self.now + SECOND).min(until);
            while self.plan.first().is_some_and(|(at, _)| *at <= self.now) {
                let (_, happening) = self.plan.remove(0);
                self.happen(happening);
            }
            self.cluster.pass(self.now);
            // Nobody reads the answers before the end of this time.
            let is_read = until - self.now < 2 * POLL;
            for of in 0..self.answers.len() {
                if is_read && self.now - self.answers[of].0 >= POLL {
                    self.answers[of] = (self.now, self.answer(of));
                }
            }
        }
    }

    fn answer(&self, of: usize) -> Result<ScyllaNode, String> {
        self.cluster.answer(of, self.now, false).unwrap()
    }

    fn starting_takes(&mut self) -> Millis {
        let longest = self.dice.pick(&[10, 10, 10, 60, 600, 2_400]);
        self.dice.signed(4..longest + 1) * SECOND
    }

    fn happen(&mut self, happening: Happening) {
        match happening {
            Happening::Lose(of) => {
                let is_searching = |other: usize| {
                    other != of && self.cluster.hosts[other].role == Role::Discovering
                };
                if self.survivors().any(is_searching) {
                    self.cluster.stop(of, false, self.now);
                    self.lost.insert(of);
                    self.plan.push((self.now + MINUTE, Happening::Declare));
                } else if self.now < HOUR {
                    self.plan.push((self.now + SECOND, Happening::Lose(of)));
                }
                self.plan.sort_by_key(|(at, _)| *at);
            }
            Happening::Crash(of) if self.lost.contains(&of) => {}
            Happening::Crash(of) => {
                self.cluster.stop(of, false, self.now);
                let takes = self.starting_takes();
                self.cluster.start(of, takes, self.now);
            }
            Happening::Return(of, reachable) => {
                self.cluster.hosts[of].is_isolated = !reachable;
                self.cluster.start(of, 5 * SECOND, self.now);
                if reachable {
                    self.alive_since.entry(of).or_insert(self.now + 5 * SECOND);
                } else {
                    self.alive_since.remove(&of);
                }
            }
            Happening::SwitchOff(of) => {
                self.cluster.stop(of, false, self.now);
                self.alive_since.remove(&of);
            }
            Happening::Template(is_new) => self.has_new_template = is_new,
            Happening::Declare => {
                let dead = self.lost.iter().map(|of| ConfirmedDead {
                    host_id: self.cluster.hosts[*of].id.to_string(),
                    reason: "its disk is broken".into(),
                });
                self.api.edit().recovery.confirm_dead = dead.collect();
            }
        }
    }

    /// A person approves the plan that the status shows, or does what the status asks for.
    fn approve(&mut self) {
        let status = self.api.object.status.as_ref();
        let has_remedy = |status: &Group0UpgradeStatus| status.message.contains("IF value = null");
        if status.is_some_and(has_remedy) {
            for of in self.survivors().collect::<Vec<_>>() {
                if self.cluster.hosts[of].role == Role::Discovering {
                    self.cluster.execute(of, REMEDY);
                    self.pods[of] += 1;
                    self.cluster.stop(of, true, self.now);
                    self.cluster.start(of, 10 * SECOND, self.now);
                }
            }
        }
        self.api.approve_recovery();
    }

    fn recovery_is_active(&self) -> bool {
        let journal = self.api.object.status.as_ref().and_then(|status| status.journal.as_ref());
        journal.is_some_and(|journal| journal.active_database_recovery().is_some())
    }

    fn have_forgotten(&self) -> usize {
        self.survivors().filter(|of| self.cluster.hosts[*of].group() != Some(FORMER)).count()
    }

    fn arm(&mut self) {
        let is_declared = !self.api.object.spec.recovery.confirm_dead.is_empty();
        let is_active = self.recovery_is_active();
        let forgotten = self.have_forgotten();
        let survivors: Vec<_> = self.survivors().map(|of| &self.cluster.hosts[of]).collect();
        let is_away = survivors.iter().any(|node| !node.is_normal(self.now));
        let is_slow = |at: Millis| at - self.now > 10 * MINUTE;
        let removal = self.cluster.removal;
        let has_left = survivors.iter().any(|node| node.role == Role::Discovering);
        let is_member = |of: &usize| !self.cluster.removed.contains(&self.cluster.hosts[*of].id);
        let misses_a_lost_host = self.lost.iter().any(is_member);
        let traps = [
            (Trap::Majority, is_declared && !self.needs_recovery()),
            (Trap::SignOfLife, is_active && forgotten == 0 && !self.alive_since.is_empty()),
            (Trap::SurvivorAway, is_active && is_away),
            (Trap::HalfForgotten, is_active && forgotten > 0 && forgotten < survivors.len()),
            (Trap::LongRemoval, removal.is_some_and(|it| it.until - self.now > MINUTE)),
            (
                Trap::LongStart,
                is_active && survivors.iter().any(|node| is_slow(node.process.normal_at)),
            ),
            (Trap::PendingTemplate, is_active && self.has_new_template),
            (Trap::LostLate, is_active && has_left && misses_a_lost_host),
        ];
        for (trap, _) in traps.into_iter().filter(|(_, is_armed)| *is_armed) {
            *self.armed.entry(trap).or_default() += 1;
        }
    }

    /// Records harm if the operator should not have sent this request.
    fn judge(&mut self, task: &DatabaseTask) {
        self.requests += 1;
        let is_noticed = |since: &Millis| self.now - since > NOTICED;
        let harm = [
            (!self.needs_recovery(), "a majority of voters is alive"),
            (
                self.have_forgotten() == 0 && self.alive_since.values().any(is_noticed),
                "a host that is declared lost is alive",
            ),
        ];
        for (_, why) in harm.into_iter().filter(|(is_harm, _)| *is_harm) {
            self.cluster.harm.push(format!("at {} ms: {task:?} although {why}", self.now));
        }
    }

    /// Returns the answer of a node as the operator sees it. If a test has switched off a safety
    /// check, this function falsifies the answer so that the check passes.
    fn shown(&self, of: usize) -> Result<ScyllaNode, String> {
        let mut database = self.answers[of].1.clone()?;
        let facts = &mut database.facts;
        let is_lost = |id: Uuid| self.lost.iter().any(|lost| self.cluster.hosts[*lost].id == id);
        match self.missing {
            Some(Missing::SignOfLife) if self.lost.contains(&of) => return Err("hidden".into()),
            Some(Missing::SignOfLife) => {
                let lost = |host: Option<Uuid>| host.is_some_and(is_lost);
                facts.members.iter_mut().for_each(|member| member.up &= !lost(member.host_id));
            }
            Some(Missing::Majority) => facts.voters.retain(|host| is_lost(*host)),
            Some(Missing::Survivors) => {
                let answers = |id: Uuid| {
                    let node = self.cluster.hosts.iter().position(|node| node.id == id);
                    node.is_some_and(|node| self.answers[node].1.is_ok())
                };
                let is_shown = |id: Uuid| is_lost(id) || answers(id);
                facts.members.retain(|member| member.host_id.is_some_and(is_shown));
                facts.voters.retain(|host| is_shown(*host));
            }
            Some(Missing::Template) | None => {}
        }
        Ok(database)
    }

    fn recover(&mut self, of: usize, task: &DatabaseTask) -> Result<(), Failure> {
        let asked = self.answer(of).map_err(Failure::Refused)?;
        let process = self.cluster.hosts[of].process;
        let takes = self.dice.signed(5..300);
        self.pass(takes);
        if self.api.dies_at.is_some_and(|at| at <= self.now) {
            *self.armed.entry(Trap::Killed).or_default() += 1;
        }
        let node = &self.cluster.hosts[of];
        if !node.is_normal(self.now) || node.process != process {
            return Err(Failure::Unknown("connection closed".into()));
        }
        match task {
            DatabaseTask::Write { write, group } => {
                if let Some(why) = write.objection(&asked.facts, group.0) {
                    return Err(Failure::Refused(why));
                }
                self.judge(task);
                for statement in write.statements(&asked.facts) {
                    self.cluster.execute(of, &statement);
                    // The connection may break between two statements.
                    if self.dice.chance(20_000) {
                        return Err(Failure::Unknown("connection reset".into()));
                    }
                }
            }
            DatabaseTask::RemoveHost { host, ignore } => {
                if !is_in_recovery_mode(&asked.facts) {
                    return Err(Failure::Refused("not in recovery mode".into()));
                }
                self.judge(task);
                let ignore: Vec<Uuid> = ignore.iter().map(|host| host.0).collect();
                let longest = self.dice.pick(&[5, 600, 6 * 3_600]);
                let takes = self.dice.signed(1..longest) * SECOND;
                self.cluster
                    .remove(of, host.0, &ignore, takes, self.now)
                    .map_err(|why| Failure::Refused(why.into()))?;
                self.pass(takes.min(ANSWER_MAX));
                if takes > ANSWER_MAX {
                    return Err(Failure::Unknown("no answer within 5 s".into()));
                }
            }
            other => unreachable!("{other:?} is no request of this procedure"),
        }
        Ok(())
    }

    /// Deletes the pod. Its node stops in an orderly way, and starts again in a new pod.
    fn restart(&mut self, of: usize, uid: &str) -> Result<(), Failure> {
        if self.pods[of].to_string() != uid {
            return Err(Failure::Refused("the pod has another UID".into()));
        }
        if self.has_new_template {
            self.cluster.harm.push("the restart of a pod has changed its template".into());
        }
        self.pods[of] += 1;
        self.cluster.stop(of, true, self.now);
        if !self.lost.contains(&of) {
            let takes = self.starting_takes();
            self.cluster.start(of, takes, self.now);
        }
        Ok(())
    }
}

impl Platform for World {
    fn now(&self) -> Timestamp {
        timestamp(self.now)
    }

    async fn read(&mut self) -> Result<Option<Stored>, Failure> {
        self.api.live(self.now).await;
        self.approve();
        Ok(Some(self.api.read()))
    }

    async fn write(
        &mut self,
        version: &str,
        status: &Group0UpgradeStatus,
    ) -> Result<String, Failure> {
        let takes = self.dice.signed(5..50);
        self.pass(takes);
        self.api.live(self.now).await;
        self.api.write(version, status)
    }

    async fn observe(&mut self) -> Observed {
        self.arm();
        let is_shown = self.has_new_template && self.missing != Some(Missing::Template);
        let pods = (0..self.cluster.hosts.len()).map(|of| {
            let age = SignedDuration::from_millis(self.now - self.answers[of].0);
            let node =
                self.shown(of).map_or_else(Part::Unknown, |value| Part::Known { value, age });
            (
                of,
                NodeView { pod: known(new_pod(self.pods[of], false, Timestamp::UNIX_EPOCH)), node },
            )
        });
        self.api.observe(pods, Reach::default(), if is_shown { "v2" } else { "v1" })
    }

    async fn act(&mut self, action: &Action, _: &Order) -> Result<(), Failure> {
        self.api.live(self.now).await;
        let Action::RecoverDatabase { node, task } = action else {
            self.cluster.harm.extend(self.api.act(action));
            return Ok(());
        };
        let of = usize::try_from(node.ordinal).unwrap();
        let outcome = match task {
            DatabaseTask::RestartPod { uid } => {
                self.judge(task);
                self.restart(of, uid)
            }
            task => self.recover(of, task),
        };
        self.api.live(self.now).await;
        outcome
    }

    async fn event(&mut self, _: &Event) {}
}
