//! The story of a move to Raft: what happens to the servers meanwhile, and what the operator sees.

use crate::{
    kubernetes::{Kubernetes, timestamp},
    server::{Cluster, Family, Host, Millis, Process, Topology},
};
use group0_operator::{
    dialect::{
        Observed,
        scylla::{Heartbeat, HeartbeatLog, NodeView, ScyllaNode},
    },
    engine::act::Platform,
    model::{
        act::{Event, Failure, Order, Stored},
        crd::{Group0UpgradeStatus, Phase},
        journal::Action,
        observe::{HostId, Part, Pod, PodName, Reach, RemoteNode},
    },
};
use group0_testkit::{
    dice::Dice,
    observed::{known, new_pod},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::{collections::BTreeMap, time::Duration};

/// At this time, people repair everything that is broken. Nothing happens to the servers later.
pub const QUIET: Millis = 240_000;
/// When the request to move the topology arrives, the proof that all members are alive may have at
/// most this age.
const PROOF_MAX: Millis = 10_000;
/// How long the operator may take to notice a danger: a dead member, a repair or a rolling restart.
/// A request to move the topology counts as harmful only if the danger began longer ago than this.
///
/// The operator's proof that all members are alive may be up to [`PROOF_MAX`] old. The extra 4 s
/// are needed because the proof compares two heartbeat readings: a member that dies between the
/// readings still appears alive.
const TOO_LATE: Millis = PROOF_MAX + 4_000;
/// When all pods are ready, the controller of the StatefulSet waits for this time before it deletes
/// the next pod.
const ROLL_PAUSE: Millis = 12_000;

/// The pause between two polls of a node in a pod.
const POLL: Millis = 2_000;
/// The pause between two polls of a node without a pod.
const REMOTE_PAUSE: Millis = 5_000;
/// The time until a poll of a dead node without a pod fails. Its network drops the packets, so the
/// former connection and a new one each run into their time limit.
const REMOTE_TIMEOUTS: Millis = 20_000;

/// One of the operator's safety checks. A test switches it off to prove that it is needed. To
/// switch it off, the test usually feeds the operator false data that always passes the check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Missing {
    /// Every member seems to send heartbeats.
    ProofOfLife,
    /// Every member seems to be `NORMAL` and up, and to send heartbeats.
    Status,
    /// The operation mode of the node is not checked right before the request.
    LastCheck,
    /// The replication of `system_auth` is hidden from the operator.
    AuthCopies,
    /// The replication of `system_distributed` is hidden from the operator.
    DistributedCopies,
    /// Group 0 seems to have no member without a vote.
    Ghost,
    /// The settings of the nodes without a pod are hidden from the operator.
    Remote,
    /// `system.cluster_status` is read in every state.
    SafeReading,
    /// No topology change or repair seems to be in progress.
    Work,
    /// Every pod seems to have been created from the current template.
    Roll,
    /// A person seems to have approved the upgrade.
    Approval,
    /// The operator's clock stands still while it writes, so that a slow write seems to take no
    /// time.
    Deadline,
}

/// A moment at which an operator without its safety checks would have done harm.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Trap {
    /// A node is starting.
    Starting,
    /// A node is dead, and ScyllaDB has not noticed.
    UnnoticedDeath,
    /// A node is `NORMAL`, but the other nodes do not know this yet.
    JustJoined,
    /// `system_auth` has more copies than there are nodes.
    AuthCopies,
    /// `system_distributed` has more copies than there are nodes.
    DistributedCopies,
    /// Group 0 has a member that is no node of the cluster.
    Ghost,
    /// A node without a pod would not start again after the move.
    GossipForced,
    /// A repair runs.
    Repair,
    /// Pods are restarted one after the other.
    Roll,
    /// The write before the request took so long that the proof of life is too old.
    SlowWrite,
}

/// Something that happens to the servers.
#[derive(Clone, Copy, Debug)]
pub enum Happening {
    /// A process is killed, and announces nothing.
    Kill(usize),
    /// A node loses its network to the other nodes, until it is started again.
    CutOff(usize),
    /// A stopped node is started, and its start takes this time.
    Start(usize, Millis),
    /// A new node joins, which takes this time.
    Join(Millis),
    /// A repair begins (`true`) or ends (`false`).
    Repair(bool),
    /// Somebody changes the pod template, so the pods are restarted one after the other.
    Roll,
    /// A person approves the run.
    Approve,
    /// A person corrects the replication factors and the settings, and removes the ghost.
    Mend,
}

/// The operator's view of one node, and the time of its next query to that node.
#[derive(Default)]
struct Follower {
    ask_at: Millis,
    /// The pending answer: the time at which it arrives, and its content when it was sent.
    asking: Option<(Millis, Result<ScyllaNode, String>)>,
    heard: HeartbeatLog,
    last: Option<(Millis, Result<ScyllaNode, String>)>,
}

/// The simulated world of one random seed.
pub struct World {
    /// Virtual time.
    pub now: Millis,
    /// The servers.
    pub cluster: Cluster,
    /// The source of all random decisions.
    pub dice: Dice,
    /// The future events with their times, the earliest first.
    pub plan: Vec<(Millis, Happening)>,
    /// The objects, and the operator's process.
    pub api: Kubernetes,
    /// Whether a person has really approved the upgrade. A test may show the operator something
    /// else.
    pub is_approved: bool,
    /// The version of the template from which each pod was created, and the current version.
    templates: (Vec<u8>, u8),
    rolls_since: Option<Millis>,
    /// The time since which all pods have been ready.
    ready_since: Option<Millis>,
    /// The time of the operator's last observation.
    observed_at: Millis,
    followers: Vec<Follower>,
    missing: Option<Missing>,
    /// The traps that were armed.
    pub armed: BTreeMap<Trap, u32>,
    /// Requests that reached a node.
    pub requests: u32,
    /// The time at which the operator's clock stands still, if it does.
    frozen: Option<Millis>,
}

impl World {
    /// Creates a cluster before its upgrade, with this many nodes in pods and this many elsewhere.
    pub fn new(
        nodes: usize,
        elsewhere: usize,
        family: Family,
        mut dice: Dice,
        missing: Option<Missing>,
    ) -> Self {
        let all = nodes + elsewhere;
        let has_moved = family == Family::V2026_2;
        // An obstacle holds the request back until all is quiet, so it hides the traps of timing.
        let has_obstacles = dice.chance(300_000);
        let [auth, distributed, ghost, forces] =
            [350_000, 350_000, 350_000, 700_000].map(|it| dice.chance(it) && has_obstacles);
        Self {
            now: 0,
            cluster: Cluster {
                hosts: (0..nodes + elsewhere)
                    .map(|number| Host { has_pod: number < nodes, ..Host::member(number) })
                    .collect(),
                auth_copies: if auth { all + 1 } else { 1 + dice.index(all) },
                distributed_copies: if distributed { all + 2 } else { 3 },
                has_ghost: ghost && !has_moved,
                forces_gossip_elsewhere: forces && elsewhere > 0 && !has_moved,
                ..Cluster::new(all, family, has_moved)
            },
            dice,
            plan: Vec::new(),
            api: Kubernetes::new(),
            is_approved: false,
            templates: (vec![1; nodes + elsewhere], 1),
            rolls_since: None,
            ready_since: None,
            observed_at: 0,
            followers: Vec::new(),
            missing,
            armed: BTreeMap::new(),
            requests: 0,
            frozen: None,
        }
    }

    fn has(&self, missing: Missing) -> bool {
        self.missing == Some(missing)
    }

    /// Forgets what the operator knows of the nodes, because a new process of the operator knows
    /// nothing.
    pub fn forget(&mut self) {
        self.followers.clear();
        self.frozen = None;
    }

    /// Lets time pass, and carries out all events that are due.
    pub fn pass(&mut self, time: Millis) {
        let until = self.now + time;
        while self.now < until {
            self.now = (self.now + 50).min(until);
            while self.plan.first().is_some_and(|(at, _)| *at <= self.now) {
                let (_, happening) = self.plan.remove(0);
                self.happen(happening);
            }
            let now = self.now;
            for host in &mut self.cluster.hosts {
                if host.joined.is_none() && host.mode(now) == Some("NORMAL") {
                    host.joined = Some(now);
                }
            }
            self.roll();
            self.cluster.pass(now);
            // Soon after each move, a new node tries to join, and gives up.
            self.cluster.has_stranger = matches!(self.cluster.topology, Topology::Done(at)
                if (5_000..15_000).contains(&(now - at.max(0))));
            self.follow();
        }
    }

    fn happen(&mut self, happening: Happening) {
        let now = self.now;
        match happening {
            Happening::Kill(of) | Happening::CutOff(of) => {
                let host = &mut self.cluster.hosts[of];
                host.is_cut_off = matches!(happening, Happening::CutOff(_))
                    && host.ended.is_none()
                    && now >= host.process.normal_at;
                host.ended.get_or_insert(now);
            }
            Happening::Start(of, takes) => self.cluster.start(of, takes, self.now),
            Happening::Join(takes) if self.cluster.topology == Topology::NotUpgraded => {
                let host = Host {
                    process: Process { since: now, normal_at: now + takes },
                    joined: None,
                    ..Host::member(self.cluster.hosts.len())
                };
                self.cluster.hosts.push(host);
                self.templates.0.push(self.templates.1);
            }
            Happening::Join(_) => {}
            Happening::Repair(begins) => self.cluster.repair_since = begins.then_some(now),
            Happening::Roll => {
                self.templates.1 += 1;
                self.rolls_since.get_or_insert(now);
            }
            // There is nothing to approve before the operator has begun a run.
            Happening::Approve if self.api.object.status.is_none() => {
                self.plan.insert(0, (now + 1_000, Happening::Approve));
                self.plan.sort_by_key(|(at, _)| *at);
            }
            Happening::Approve => {
                self.is_approved = true;
                let run = self.api.object.status.as_ref().map(|status| status.run_id.clone());
                self.api.edit().approved_run_id = run;
            }
            Happening::Mend => {
                (self.cluster.auth_copies, self.cluster.distributed_copies) = (1, 3);
                self.cluster.forces_gossip_elsewhere = false;
                // During the move, ScyllaDB refuses the removal.
                self.cluster.has_ghost &= self.cluster.topology != Topology::NotUpgraded;
            }
        }
    }

    /// The StatefulSet's controller restarts the next pod once all are ready.
    fn roll(&mut self) {
        let all_are_ready =
            self.cluster.hosts.iter().all(|host| host.mode(self.now) == Some("NORMAL"));
        self.ready_since = all_are_ready.then(|| self.ready_since.unwrap_or(self.now));
        let is_due = self.ready_since.is_some_and(|since| self.now - since >= ROLL_PAUSE);
        if self.rolls_since.is_none() || !is_due {
            return;
        }
        let current = self.templates.1;
        let hosts = self.templates.0.iter().zip(&self.cluster.hosts);
        match hosts.into_iter().position(|(template, host)| *template != current && host.has_pod) {
            Some(next) => {
                self.templates.0[next] = current;
                self.cluster.hosts[next].ended = Some(self.now);
                self.cluster.start(next, 6_000, self.now);
            }
            None => self.rolls_since = None,
        }
    }

    /// Queries each node as the operator does. The next query begins some time after the last
    /// answer.
    fn follow(&mut self) {
        self.followers.resize_with(self.cluster.hosts.len(), Follower::default);
        let is_rash = self.has(Missing::SafeReading);
        for (of, follower) in self.followers.iter_mut().enumerate() {
            let has_pod = self.cluster.hosts[of].has_pod;
            let pause = if has_pod { POLL } else { REMOTE_PAUSE };
            if let Some((arrives, said)) = follower.asking.take_if(|(at, _)| *at <= self.now) {
                let is_up = self.cluster.hosts[of].mode(self.now) == Some("NORMAL");
                let said = said.and_then(|database| {
                    if !is_up {
                        return Err("connection closed".to_owned());
                    }
                    if !has_pod {
                        return Ok(database);
                    }
                    let at = Duration::from_millis(u64::try_from(arrives).unwrap_or_default());
                    let heartbeats = follower.heard.add(at, self.cluster.heartbeats(of, self.now));
                    let under_way = self.cluster.under_way(self.now);
                    Ok(ScyllaNode { heartbeats, under_way, ..database })
                });
                follower.ask_at = self.now + if said.is_ok() { pause } else { 5 * pause };
                follower.last = Some((self.now, said));
            } else if follower.asking.is_none() && self.now >= follower.ask_at {
                let slow = if self.dice.chance(20_000) { 4_000 } else { 40 };
                let takes = self.dice.signed(10..slow);
                let said = self.cluster.answer(of, self.now, is_rash).unwrap_or_else(|harm| {
                    self.cluster.harm.push(harm.into());
                    Err("connection closed".into())
                });
                let takes = if said.is_err() && !has_pod { REMOTE_TIMEOUTS } else { takes };
                follower.asking = Some((self.now + takes, said));
            }
        }
    }

    fn view(&self, of: usize) -> Part<ScyllaNode> {
        match self.followers.get(of).and_then(|follower| follower.last.as_ref()) {
            None => Part::Unknown("it has not been asked yet".into()),
            Some((_, Err(why))) => Part::Unknown(why.clone()),
            Some((at, Ok(node))) => Part::Known {
                value: self.lie(node.clone()),
                age: SignedDuration::from_millis(self.now - at),
            },
        }
    }

    /// Returns the answer of a node as the operator sees it. If a test has switched off a safety
    /// check, this function falsifies the answer so that the check passes.
    fn lie(&self, mut database: ScyllaNode) -> ScyllaNode {
        if self.has(Missing::Status) {
            for member in &mut database.facts.members {
                (member.status, member.up) = ("NORMAL".into(), true);
            }
        }
        let needs_no_pulse = self.has(Missing::ProofOfLife) || self.has(Missing::Status);
        if let Some(heartbeats) = database.heartbeats.as_mut().filter(|_| needs_no_pulse) {
            for (host, after) in &mut heartbeats.after {
                after.generation = after.generation.max(1);
                heartbeats.before.insert(*host, Heartbeat { version: 0, ..*after });
                after.version += 100;
            }
        }
        if self.has(Missing::AuthCopies) {
            database.facts.auth_copies.clear();
        }
        if self.has(Missing::DistributedCopies) {
            database.facts.distributed_copies.clear();
        }
        if self.has(Missing::Ghost) {
            database.facts.non_voters.clear();
        }
        database.facts.forces_gossip &= !self.has(Missing::Remote);
        if self.has(Missing::Work) {
            database.under_way.clear();
        }
        database
    }

    fn is_rolling(&self) -> bool {
        let pods = self.templates.0.iter().zip(&self.cluster.hosts).filter(|(_, it)| it.has_pod);
        pods.into_iter().any(|(template, _)| *template != self.templates.1)
    }

    /// Which traps are armed at this moment.
    fn traps(&self) -> Vec<Trap> {
        let hosts = &self.cluster.hosts;
        let is_young = |host: &Host| host.joined.is_some_and(|at| at > 0 && self.now - at < 800);
        let dead = hosts.iter().filter_map(|host| host.ended);
        [
            (Trap::Starting, hosts.iter().any(|host| host.mode(self.now) == Some("STARTING"))),
            (Trap::UnnoticedDeath, dead.into_iter().any(|at| self.now - at < 20_000)),
            (Trap::JustJoined, hosts.iter().any(is_young)),
            (Trap::AuthCopies, self.cluster.auth_copies > hosts.len()),
            (Trap::DistributedCopies, self.cluster.lacks_distributed_nodes()),
            (Trap::Ghost, self.cluster.has_ghost),
            (Trap::GossipForced, self.cluster.forces_gossip_elsewhere),
            (Trap::Repair, self.cluster.repair_since.is_some()),
            (Trap::Roll, self.is_rolling()),
        ]
        .into_iter()
        .filter_map(|(trap, is_armed)| is_armed.then_some(trap))
        .collect()
    }

    fn arm(&mut self) {
        if self.is_approved && self.cluster.topology == Topology::NotUpgraded {
            for trap in self.traps() {
                *self.armed.entry(trap).or_default() += 1;
            }
        }
    }

    /// Handles a request that reaches a node. If the operator should not have sent it, records the
    /// reason as harm.
    fn request(&mut self, to: usize) {
        let now = self.now;
        self.requests += 1;
        let is_late = |since: Millis| now - since > TOO_LATE;
        let mut harm = Vec::new();
        if self.cluster.topology == Topology::NotUpgraded {
            let dead = self.cluster.hosts.iter().filter_map(|host| host.ended);
            let checks = [
                (now - self.observed_at > PROOF_MAX, "the proof of life is old"),
                (!self.is_approved, "nobody has approved it"),
                (dead.into_iter().any(is_late), "a member has been dead for long"),
                (self.cluster.repair_since.is_some_and(is_late), "a repair runs"),
                (
                    self.is_rolling() && self.rolls_since.is_some_and(is_late),
                    "pods are being restarted",
                ),
                (
                    self.cluster.auth_copies > self.cluster.hosts.len(),
                    "system_auth has more copies than nodes",
                ),
                (self.cluster.lacks_distributed_nodes(), "system_distributed has too many copies"),
                (self.cluster.has_ghost, "group 0 has a ghost"),
                (self.cluster.forces_gossip_elsewhere, "a node without a pod forces gossip"),
            ];
            harm.extend(checks.into_iter().filter(|(is, _)| *is).map(|(_, why)| why));
        }
        harm.extend(self.cluster.request(to, now).err());
        self.cluster.harm.extend(harm.into_iter().map(|why| format!("at {now} ms: {why}")));
    }
}

impl Platform for World {
    fn now(&self) -> Timestamp {
        timestamp(self.frozen.unwrap_or(self.now))
    }

    async fn read(&mut self) -> Result<Option<Stored>, Failure> {
        self.api.live(self.now).await;
        let mut stored = self.api.read();
        if self.has(Missing::Approval) {
            stored.object.spec.approved_run_id =
                stored.object.status.as_ref().map(|status| status.run_id.clone());
        }
        Ok(Some(stored))
    }

    async fn write(
        &mut self,
        version: &str,
        status: &Group0UpgradeStatus,
    ) -> Result<String, Failure> {
        self.frozen = self.has(Missing::Deadline).then_some(self.now);
        let is_slow = self.dice.chance(60_000);
        let takes = self.dice.within(if is_slow { 1_000..30_000 } else { 5..50 });
        if is_slow && takes > 10_000 {
            *self.armed.entry(Trap::SlowWrite).or_default() += 1;
        }
        self.pass(Millis::try_from(takes).unwrap());
        self.api.live(self.now).await;
        let written = self.api.write(version, status);
        self.complete_is_earned();
        written
    }

    async fn observe(&mut self) -> Observed {
        self.frozen = None;
        self.observed_at = self.now;
        self.arm();
        let hosts = || self.cluster.hosts.iter().enumerate();
        let pods = hosts().filter(|(_, host)| host.has_pod).map(|(of, _)| {
            let current = self.has(Missing::Roll) || self.templates.0[of] == self.templates.1;
            let template_hash = if current { "v1" } else { "v0" }.into();
            let pod = Pod { template_hash, ..new_pod(of as u64 + 1, false, Timestamp::UNIX_EPOCH) };
            (of, NodeView { pod: known(pod), node: self.view(of) })
        });
        let remote = hosts().filter(|(_, host)| !host.has_pod).map(|(of, host)| {
            let address = format!("127.0.77.{}", of + 1);
            (HostId(host.id), RemoteNode { address, node: self.view(of), refuses: false })
        });
        self.api.observe(pods, Reach { remote: remote.collect(), ..Reach::default() }, "v1")
    }

    async fn act(&mut self, action: &Action, _: &Order) -> Result<(), Failure> {
        self.api.live(self.now).await;
        if let Action::UpgradeTopology { node } = action {
            return self.ask_for_topology(node).await;
        }
        self.cluster.harm.extend(self.api.act(action));
        Ok(())
    }

    async fn event(&mut self, _: &Event) {}
}

impl World {
    /// Sends the request to move the topology to Raft. Like the real client in
    /// [`group0_operator::dialect::scylla::client`], this function first checks the node once more, on the
    /// connection that then carries the request.
    async fn ask_for_topology(&mut self, node: &PodName) -> Result<(), Failure> {
        let to = usize::try_from(node.ordinal).unwrap();
        let host = &self.cluster.hosts[to];
        let process = host.process;
        let is_ready =
            host.mode(self.now) == Some("NORMAL") && self.cluster.topology == Topology::NotUpgraded;
        if !is_ready && !self.has(Missing::LastCheck) {
            return Err(Failure::Refused("it is not up, or has begun".into()));
        }
        let takes = self.dice.signed(5..100);
        self.pass(takes);
        let host = &self.cluster.hosts[to];
        if host.mode(self.now).is_none() || host.process != process {
            return Err(Failure::Unknown("connection closed".into()));
        }
        self.request(to);
        self.api.live(self.now).await;
        Ok(())
    }

    fn complete_is_earned(&mut self) {
        let phase = self.api.object.status.as_ref().map(|status| status.phase);
        let is_settled =
            matches!(self.cluster.topology, Topology::Done(at) if self.now - at >= 60_000);
        if phase == Some(Phase::Complete) && !is_settled {
            self.cluster
                .harm
                .push(format!("at {} ms: Complete before the topology has settled", self.now));
        }
    }
}
