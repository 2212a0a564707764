//! The story of a recovery with a leader: what happens to the nodes, what a person does, and what the
//! operator sees and does.

use super::servers::{FORMER, Node, Servers, last_token, time_id};
use crate::{
    kubernetes::{Kubernetes, timestamp},
    server::Millis,
};
use group0_operator::{
    dialect::{
        Observed,
        scylla::{NodeView, ScyllaNode},
    },
    engine::act::Platform,
    model::{
        act::{Event, Failure, Order, Stored},
        crd::{ConfirmedDead, Group0UpgradeStatus},
        journal::{Action, DatabaseRecovery, DatabaseTask, Exposure, Write},
        observe::{Claim, Home, HostId, Hosting, Part, PodName, Reach},
    },
};
use group0_testkit::{
    dice::Dice,
    observed::{known, new_pod},
};
use k8s_openapi::jiff::Timestamp;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};
use uuid::Uuid;

pub const SECOND: Millis = 1_000;

/// A moment at which a recovery without its guards would do harm.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Trap {
    /// A replacement rebuilds its tablets, and looks like any other node.
    Rebuild,
    /// The first survivor has fewer entries than another.
    Lagging,
    /// A survivor still applies entries.
    NotAtRest,
    /// A tablet has no living replica.
    LostTablet,
    /// A lost node is alive.
    Returned,
    /// The key is out of the file, but still in a process.
    KeyInProcess,
    /// The leader has no group id, and other survivors wait.
    LeaderFirst,
    /// A survivor is lost after the recovery has begun.
    LostLate,
    /// A delete of the group id arrives after the node has restarted.
    LateDelete,
    /// A node crashes without a group id.
    CrashWithoutId,
    /// A node is replaced while another is lost.
    OtherLost,
    /// The operator is killed while a request is under way.
    Killed,
}

/// A guard that a test takes out, by showing the operator data that always passes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Missing {
    /// A replacement seems complete as soon as it has begun.
    Rebuild,
    /// All survivors seem equally far.
    Leader,
    /// All logs seem at rest.
    Rest,
    /// Every tablet seems to have a living replica.
    Loss,
    /// A lost node never seems alive.
    SignOfLife,
    /// No process seems to have the key.
    Key,
    /// The leader seems to have restarted as soon as it has forgotten its group.
    LeaderFirst,
    /// The delete of the group id has no condition.
    Condition,
    /// The lost hosts seem excluded.
    Exclusion,
}

#[derive(Clone, Debug)]
pub enum Happening {
    Crash(usize),
    /// A survivor is lost during the recovery, unless one has joined the leader. A person declares that.
    Lose(usize),
    Return(usize),
    SwitchOff(usize),
    /// A statement arrives whose sender has given up.
    Deliver(usize, String),
}

pub struct World {
    pub now: Millis,
    pub servers: Servers,
    pub lost: BTreeSet<Uuid>,
    pub dice: Dice,
    pub plan: Vec<(Millis, Happening)>,
    pub api: Kubernetes,
    pub armed: BTreeMap<Trap, u32>,
    pub requests: u32,
    /// The UID of each pod.
    pods: Vec<u64>,
    missing: Option<Missing>,
}

impl World {
    pub fn new(
        servers: Servers,
        lost: BTreeSet<Uuid>,
        dice: Dice,
        missing: Option<Missing>,
    ) -> Self {
        let (mut api, pods) = (Kubernetes::new(), vec![1; servers.nodes.len()]);
        (api.edit().recovery.carry_out, api.edit().recovery.delete_lost_claims) = (true, true);
        let (plan, armed) = (Vec::new(), BTreeMap::new());
        let mut world =
            Self { now: 0, servers, lost, dice, plan, api, armed, requests: 0, pods, missing };
        world.declare();
        world
    }

    fn declare(&mut self) {
        let dead =
            |host: &Uuid| ConfirmedDead { host_id: host.to_string(), reason: "burnt".into() };
        self.api.edit().recovery.confirm_dead = self.lost.iter().map(dead).collect();
    }

    pub fn recovery(&self) -> Option<&DatabaseRecovery> {
        self.api.object.status.as_ref()?.journal.as_ref()?.database_recovery.as_ref()
    }

    pub fn survivors(&self) -> impl Iterator<Item = &Node> + Clone {
        self.servers.nodes.iter().filter(|node| !self.lost.contains(&node.id))
    }

    /// Returns one of these times in seconds, or less.
    pub fn up_to(&mut self, longest: &[u64]) -> Millis {
        let longest = self.dice.pick(longest);
        self.dice.signed(1..longest + 1) * SECOND
    }

    pub fn pass(&mut self, time: Millis) {
        let until = self.now + time;
        while self.now < until {
            self.now = (self.now + SECOND).min(until);
            let now = self.now;
            for (_, happening) in self.plan.extract_if(.., |(at, _)| *at <= now).collect::<Vec<_>>()
            {
                self.happen(happening);
            }
            let rebuild = self.up_to(&[30, 300]);
            self.servers.pass(now, rebuild);
        }
    }

    fn start(&mut self, of: usize) {
        let serves_at = self.now + self.up_to(&[8, 8, 60]);
        self.servers.nodes[of].start(serves_at);
    }

    fn happen(&mut self, happening: Happening) {
        let is_lost = |of: usize| self.lost.contains(&self.servers.nodes[of].id);
        match happening {
            Happening::Crash(of) if !is_lost(of) => {
                self.arm(Trap::CrashWithoutId, self.servers.nodes[of].stored.is_none());
                self.start(of);
            }
            Happening::Lose(_) if self.recovery().is_none() => {
                let at = self.now + self.up_to(&[20]);
                self.plan.push((at, happening));
            }
            Happening::Lose(of) => {
                let leader = self.servers.settings.get("recovery_leader");
                let stays = |it: &Node| it.stored == Some(FORMER) || Some(&it.id) == leader;
                if self.survivors().all(stays) {
                    self.arm(Trap::LostLate, true);
                    self.servers.nodes[of].serves_at = None;
                    self.lost.insert(self.servers.nodes[of].id);
                    self.declare();
                }
            }
            Happening::Return(of) if is_lost(of) => self.servers.nodes[of].start(self.now),
            Happening::SwitchOff(of) if is_lost(of) => self.servers.nodes[of].serves_at = None,
            Happening::Deliver(of, statement) if self.servers.nodes[of].serves(self.now) => {
                let stored = self.servers.nodes[of].stored;
                self.arm(Trap::LateDelete, stored.is_some_and(|it| it != FORMER));
                self.servers.execute(of, &statement);
                if stored != Some(FORMER) && stored != self.servers.nodes[of].stored {
                    self.servers.harm.push(format!("node {of} has forgotten the new group"));
                }
            }
            _ => {}
        }
    }

    fn arm(&mut self, trap: Trap, is_armed: bool) {
        if is_armed {
            self.armed.insert(trap, 1);
        }
    }

    fn is_lost_alive(&self) -> bool {
        self.servers.nodes.iter().any(|it| self.lost.contains(&it.id) && it.serves(self.now))
    }

    /// Returns the numbers of the tablets that had replicas only on the lost hosts.
    fn lost_tablets(&self) -> Vec<usize> {
        let tablets = self.servers.former.tablets.iter().enumerate();
        let lost = tablets.filter(|(_, hosts)| hosts.iter().all(|it| self.lost.contains(it)));
        lost.map(|(number, _)| number).collect()
    }

    fn arm_all(&mut self) {
        let (survivors, servers) = (self.survivors(), &self.servers);
        let any = |holds: &dyn Fn(&Node) -> bool| survivors.clone().any(holds);
        let first = survivors.clone().next().unwrap();
        let traps = [
            (Trap::Rebuild, any(&|it| it.replaces.is_some())),
            (Trap::Lagging, servers.new.is_none() && any(&|it| it.committed > first.committed)),
            (Trap::NotAtRest, any(&|it| it.applied < it.committed)),
            (Trap::LostTablet, !self.lost_tablets().is_empty()),
            (Trap::Returned, self.recovery().is_some() && self.is_lost_alive()),
            (Trap::KeyInProcess, servers.settings.is_empty() && any(&|it| it.key.is_some())),
            (
                Trap::LeaderFirst,
                servers.new.is_none()
                    && any(&|it| it.stored.is_none())
                    && any(&|it| it.stored.is_some()),
            ),
        ];
        drop(survivors);
        for (trap, is_armed) in traps {
            self.arm(trap, is_armed);
        }
    }

    /// Returns the answer of a node, falsified if a guard is taken out.
    fn shown(&self, of: usize) -> Option<ScyllaNode> {
        let mut answer = self.servers.answer(of, self.now)?;
        let (facts, details) = (&mut answer.facts, answer.details.as_mut()?);
        let mut placement = details.placement.as_deref()?.clone();
        let replicas = placement.tables[0].tablets.iter_mut().flat_map(|it| &mut it.replicas);
        match self.missing {
            Some(Missing::Rebuild) => {
                for node in self.servers.nodes.iter().filter(|it| it.replaces.is_some()) {
                    facts.members.retain(|member| member.host_id != Some(node.id));
                }
                let gone = replicas.filter(|it| !facts.in_topology.contains(it));
                gone.for_each(|it| *it = facts.host_id);
            }
            Some(Missing::Leader) => {
                facts.commit_index = facts.commit_index.and(Some(1));
                details.committed.values_mut().for_each(|index| *index = 1);
                (details.history, placement.history) = (Some(FORMER), Some(FORMER));
            }
            Some(Missing::Rest) => details.is_at_rest = Some(true),
            Some(Missing::Loss) if self.servers.new.is_none() => {
                replicas.for_each(|it| *it = facts.host_id);
            }
            Some(Missing::SignOfLife) if self.lost.contains(&facts.host_id) => return None,
            Some(Missing::SignOfLife) => {
                let members = facts.members.iter_mut();
                members
                    .for_each(|it| it.up &= !it.host_id.is_some_and(|it| self.lost.contains(&it)));
            }
            Some(Missing::Key) => facts.recovery_leader = None,
            Some(Missing::LeaderFirst)
                if facts.group.is_none()
                    && self.servers.settings.get("recovery_leader") == Some(&facts.host_id) =>
            {
                (facts.group, facts.voters) = (Some(time_id(2)), [facts.host_id].into());
                facts.excluded.clone_from(&self.lost);
            }
            Some(Missing::Exclusion) => facts.excluded.clone_from(&self.lost),
            _ => {}
        }
        details.placement = Some(Arc::new(placement));
        Some(answer)
    }

    /// Records harm if the operator should not have begun this task.
    fn judge(&mut self, task: &DatabaseTask) {
        let predicted = self
            .recovery()
            .iter()
            .flat_map(|it| &it.loss)
            .flatten()
            .flat_map(|it| it.ranges.clone())
            .collect::<Vec<_>>();
        let is_named = |number: &usize| {
            let token = last_token(*number);
            let mut lost = predicted.iter().filter(|it| it.exposure == Exposure::Lost);
            lost.any(|it| {
                token.wrapping_sub(it.after).wrapping_sub(1).cast_unsigned()
                    <= it.last.wrapping_sub(it.after).wrapping_sub(1).cast_unsigned()
            })
        };
        let is_replacement = matches!(task, DatabaseTask::Replace { .. });
        let harm = [
            (self.is_lost_alive(), "a lost node is alive"),
            (self.survivors().any(|it| it.replaces.is_some()), "a replacement rebuilds"),
            (is_replacement && !self.lost_tablets().iter().all(is_named), "the loss is not saved"),
            (
                is_replacement && self.survivors().any(|it| it.key.is_some()),
                "a process has the key",
            ),
        ];
        for (_, why) in harm.into_iter().filter(|(is_harm, _)| *is_harm) {
            self.servers.harm.push(format!("at {} ms: {task:?} although {why}", self.now));
        }
    }

    fn write_to(&mut self, of: usize, write: Write, group: Uuid) -> Result<(), Failure> {
        let facts = self.servers.answer(of, self.now).unwrap().facts;
        write.objection(&facts, group).map_or(Ok(()), |why| Err(Failure::Refused(why)))?;
        for mut statement in write.statements_for(&facts, group) {
            if self.missing == Some(Missing::Condition) {
                statement.truncate(statement.find(" IF ").unwrap_or(statement.len()));
            }
            if statement.starts_with("DELETE value") && self.dice.chance(200_000) {
                let at = self.now + self.up_to(&[120]);
                self.plan.push((at, Happening::Deliver(of, statement)));
                return Err(Failure::Unknown("no answer".into()));
            }
            self.servers.execute(of, &statement);
        }
        if write == Write::ForgetMembership && self.dice.chance(200_000) {
            self.happen(Happening::Crash(of));
        }
        Ok(())
    }

    fn carry_out(&mut self, of: usize, task: &DatabaseTask) -> Result<(), Failure> {
        let node = self.servers.nodes[of].clone();
        match task {
            DatabaseTask::Configure { key, value: None } => drop(self.servers.settings.remove(key)),
            DatabaseTask::Configure { key, value: Some(value) } => {
                self.servers.settings.insert(key.clone(), value.parse().unwrap());
            }
            DatabaseTask::RestartPod { uid } if *uid == self.pods[of].to_string() => {
                self.pods[of] += 1;
                self.start(of);
            }
            DatabaseTask::Replace { claims, .. } if *claims == [claim(of, &node)] => {
                if !self.lost.contains(&node.id) {
                    self.servers.harm.push(format!("the disk of the living node {of} is deleted"));
                }
                self.arm(
                    Trap::OtherLost,
                    self.servers.nodes.iter().filter(|it| self.lost.contains(&it.id)).count() > 1,
                );
                self.pods[of] += 1;
                self.servers.nodes[of] = Node::empty(Uuid::from_u128(node.id.as_u128() + 0x100));
                self.start(of);
            }
            DatabaseTask::RestartPod { .. }
            | DatabaseTask::Replace { .. }
            | DatabaseTask::Repair { .. } => {}
            _ if !node.serves(self.now) => {
                return Err(Failure::Refused("connection refused".into()));
            }
            DatabaseTask::Write { write, group } => self.write_to(of, *write, group.0)?,
            DatabaseTask::Exclude { hosts } => {
                let new = self.servers.new.as_mut().filter(|new| new.members.contains(&node.id));
                let new = new.ok_or_else(|| Failure::Refused("there is no raft quorum".into()))?;
                new.excluded.extend(hosts.iter().map(|host| host.0));
            }
            other => self.servers.harm.push(format!("{other:?} is no task for pods")),
        }
        Ok(())
    }
}

fn claim(of: usize, node: &Node) -> Claim {
    Claim { name: format!("data-db-{of}"), uid: node.id.to_string() }
}

impl Platform for World {
    fn now(&self) -> Timestamp {
        timestamp(self.now)
    }

    /// A person approves each plan that the status shows.
    async fn read(&mut self) -> Result<Option<Stored>, Failure> {
        self.api.live(self.now).await;
        self.api.approve_recovery();
        Ok(Some(self.api.read()))
    }

    async fn write(
        &mut self,
        version: &str,
        status: &Group0UpgradeStatus,
    ) -> Result<String, Failure> {
        self.api.live(self.now).await;
        self.api.write(version, status)
    }

    async fn observe(&mut self) -> Observed {
        self.arm_all();
        let view = |of| NodeView {
            pod: known(new_pod(self.pods[of], false, Timestamp::UNIX_EPOCH)),
            node: self.shown(of).map_or_else(|| Part::Unknown("connection refused".into()), known),
        };
        let home = |(of, node): (usize, &Node)| {
            let home = Home {
                host: Some(HostId(node.id)),
                claims: vec![claim(of, node)],
                ..Home::default()
            };
            (PodName::new(0, "db", u32::try_from(of).unwrap()), home)
        };
        let homes = self.servers.nodes.iter().enumerate().map(home).collect();
        let reach = Reach { hosting: Hosting { is_on_machines: false, homes }, ..Reach::default() };
        self.api.observe((0..self.pods.len()).map(|of| (of, view(of))), reach, "v1")
    }

    async fn act(&mut self, action: &Action, _: &Order) -> Result<(), Failure> {
        self.api.live(self.now).await;
        let Action::RecoverDatabase { node, task } = action else {
            self.servers.harm.extend(self.api.act(action));
            return Ok(());
        };
        self.requests += 1;
        self.judge(task);
        let outcome = self.carry_out(usize::try_from(node.ordinal).unwrap(), task);
        self.pass(SECOND / 2);
        self.arm(Trap::Killed, self.api.dies_at.is_some());
        self.api.live(self.now).await;
        outcome
    }

    async fn event(&mut self, _: &Event) {}
}
