//! Runs a node as a simulated process: the real core of a node, with a simulated disk and network.
//! As in a real node, inputs wait while a transaction is written. All inputs that waited share the
//! next transaction. Messages and replies leave the node only after the transaction is durable.

use crate::{
    clock::Clock,
    disk::Store,
    events,
    invariants::{Act, Change, Turn},
    kubernetes,
    process::{Answer, Arrival, Ask, End, ExchangeId, Moment, Note, Outbox, Parcel, Pid, Process},
    setup::{Fault, Setup},
    standing::standing,
    world::STOPS,
};
use group0_core::{
    ids::HostId,
    io::{
        AdminReply, Apply, CallError, CallId, Effects, Input, Replacement, Reply, RequestId, Send,
        Settings,
    },
    node::{Node, StartError},
    store::{Image, Persist, Point, Table, Write},
    upgrade::{UpgradeState, UpgradeStep},
};
use group0_testkit::dice::{CERTAIN, Dice};
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    net::SocketAddr,
    time::Duration,
};

/// The maximum number of inputs in one turn, as in the driver.
const TURN: usize = 256;
/// A node that takes this number of turns at one moment would never stop.
const TURNS_AT_ONCE: u32 = 10_000;
/// The duration of a usual transaction.
const COMMIT: std::ops::Range<Duration> = Duration::from_micros(200)..Duration::from_millis(3);

/// How long a node with a failed store continues before it is restarted.
const FAILED: std::ops::Range<Duration> = Duration::ZERO..Duration::from_secs(20);

/// The chances of the faults that a node has.
#[derive(Clone, Copy, Debug)]
struct FaultRates {
    crash_at_point: u64,
    failed_commit: u64,
    slow_commit: u64,
}

/// A release whose states the operator does not know.
pub const NEWER: &str = "newer";

/// Says at which write a node is killed during a recovery. Only writes that complete a step of a
/// procedure are counted. Counting starts at the write that stores a recovery plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NodeKill {
    pub node: Pid,
    /// The number of the write, from 0.
    pub number: u32,
    /// Whether the node is killed after the write is durable, or just before.
    pub after: bool,
}

/// Returns the name of the counter for the recovery steps that this node stores. The simulator
/// counts these steps only in fixed scenarios with a planned loss of nodes.
pub fn recovery_write(node: Pid) -> String {
    format!("write of a recovery at n{}", node + 1)
}

/// A node with its disk and its clock.
pub struct NodeProcess {
    pid: Pid,
    name: String,
    /// The name of its pod.
    pod: String,
    /// The settings for the next start.
    pub template: Settings,
    /// The clock of the host.
    pub clock: Clock,
    store: Store,
    /// The turns whose transactions may not be durable yet. The invariants see only durable ones.
    deferred: Vec<Turn>,
    dice: Dice,
    fault_rates: FaultRates,
    lives: u32,
    life: Option<Life>,
    /// Whether it has left the cluster and does not run any more.
    is_gone: bool,
    /// Whether people remove its pod once it has left.
    is_retired: bool,
    /// Whether it runs on an older copy of its disk. It then breaks the promises of a node, so the
    /// invariants no longer see its transactions.
    is_restored: bool,
    /// The host that was here before it was permanently lost.
    former: Option<HostId>,
    /// The last host here.
    last: Option<HostId>,
    /// The procedure steps at which the node has crashed. The boolean says whether the step was
    /// already durable. The node crashes only once for each such pair, because a second crash at
    /// the same point would test little that is new.
    crashed_at: BTreeSet<(Point, bool)>,
    /// The crash that a story has ordered, until it has happened.
    crash_at: Option<(Point, bool)>,
    /// Until this time, the node reports the release [`NEWER`].
    pub newer_until: Duration,
    /// Set only in fixed scenarios with a planned loss of nodes. The first value is the write at
    /// which this node is killed, if any. The second counts the writes since the recovery began.
    kill_plan: Option<(Option<NodeKill>, Option<u32>)>,
}

/// The node while its process runs. A crash loses all of it.
struct Life {
    node: Node,
    started: Duration,
    inbox: VecDeque<Input>,
    /// The requests that the node must still answer, and whether each is a watch.
    asked: BTreeMap<ExchangeId, bool>,
    under_way: Option<UnderWay>,
    wake_at: Option<Duration>,
    is_ready: bool,
    turns: (Duration, u32),
    /// Set if the store has failed: the error, and when the process ends. Until then the node takes
    /// no step.
    failed: Option<(&'static str, Duration)>,
}

/// A turn whose transaction is not durable yet.
struct UnderWay {
    effects: Effects,
    changes: Vec<Change>,
    due: Duration,
}

impl NodeProcess {
    /// A node that was never started.
    pub fn new(pid: Pid, template: Settings, setup: &Setup) -> Self {
        let mut dice = Dice::of(setup.seed, 1_000 + pid as u64);
        let clock =
            if setup.has(Fault::Drift) { Clock::drifting(&mut dice) } else { Clock::exact() };
        let slow = setup.has(Fault::SlowDisk) && dice.coin();
        let fault_rates = FaultRates {
            crash_at_point: setup.up_to(Fault::CrashAtPoint, CERTAIN / 5),
            failed_commit: setup.up_to(Fault::FailedCommit, CERTAIN / 200),
            slow_commit: if slow { setup.up_to(Fault::SlowDisk, CERTAIN) } else { 0 },
        };
        // A database is ten times slower than a map, so only some nodes use one.
        let has_database = dice.chance(CERTAIN / 3);
        let store =
            if setup.has(Fault::Torn) && has_database { Store::redb() } else { Store::default() };
        let name = format!("n{}", pid + 1);
        let pod = kubernetes::names(setup.nodes, setup.racks)[pid].to_string();
        Self {
            pid,
            name,
            pod,
            template,
            clock,
            store,
            deferred: Vec::new(),
            dice,
            fault_rates,
            lives: 0,
            life: None,
            is_gone: false,
            is_retired: setup.member_change() == Some(Fault::Retire),
            is_restored: false,
            former: None,
            last: None,
            crashed_at: BTreeSet::new(),
            crash_at: setup.crash_at,
            newer_until: Duration::ZERO,
            kill_plan: setup
                .planned_loss
                .as_ref()
                .map(|_| (setup.node_kill.filter(|kill| kill.node == pid), None)),
        }
    }

    /// Returns the core of the node while its process runs. Returns `None` if a write to disk has
    /// failed, because the state in memory is then no longer valid.
    pub fn core(&self) -> Option<&Node> {
        self.life.as_ref().filter(|life| life.failed.is_none()).map(|life| &life.node)
    }

    /// The last host here, as far as its id is durable.
    pub const fn host(&self) -> Option<HostId> {
        self.last
    }

    /// The content of the node's disk.
    pub fn image(&self) -> Image {
        self.store.image()
    }

    /// Replaces the machine of the node. The first process on the new one replaces `host`.
    pub fn lose(&mut self, host: HostId) {
        self.store = if self.store.is_torn() { Store::redb() } else { Store::default() };
        self.template.replaces = Some(Replacement { host, ignore: Vec::new() });
    }

    /// Replaces the machine of the node. The next process here is a new host that replaces no
    /// other.
    pub fn renew(&mut self) {
        self.store = if self.store.is_torn() { Store::redb() } else { Store::default() };
        self.former = self.last;
    }

    /// Replaces the content of the disk, while no process runs.
    pub fn restore(&mut self, image: Image) {
        (self.store, self.is_restored) = (Store::with(image), true);
    }

    /// Whether it has left the cluster.
    pub fn has_left(&self) -> bool {
        self.is_gone || self.core().is_some_and(Node::has_left)
    }

    /// Checks that, in this node's view, group 0 and the ring have the same members. Nodes that
    /// have not completed the upgrade are not checked. The error names the differences.
    pub fn membership(&self) -> Result<(), String> {
        let Some(node) = self
            .core()
            .filter(|node| node.upgrade_state() == UpgradeState::PostRaft && !node.has_left())
        else {
            return Ok(());
        };
        let members = node.consensus().map_or_default(|(_, status)| status.configuration.members());
        let ring = node.ring();
        if members == ring {
            return Ok(());
        }
        let (only_members, only_ring): (Vec<_>, Vec<_>) =
            (members.difference(&ring).collect(), ring.difference(&members).collect());
        Err(format!(
            "{}: only in group 0 are {only_members:?}, only in the ring {only_ring:?}",
            self.name
        ))
    }

    /// Whether the node is ready for clients.
    pub fn is_ready(&self) -> bool {
        self.life.as_ref().is_some_and(|life| life.is_ready && life.failed.is_none())
    }

    /// Takes turns until no input is left, or a transaction is in progress.
    fn go_on(&mut self, moment: Moment<'_>, out: &mut Outbox) {
        loop {
            let Some(life) = &mut self.life else { return };
            if let Some((why, until)) = life.failed {
                if until <= moment.now {
                    out.end =
                        Some(End::Crash(format!("somebody sees that its store has failed: {why}")));
                }
                return self.answer_reads(why, out);
            }
            if let Some(under_way) = &life.under_way {
                if under_way.due > moment.now {
                    return;
                }
                self.complete(moment, out);
            } else if life.inbox.is_empty() && life.wake_at.is_none_or(|at| at > moment.now) {
                return;
            } else if life.spins(moment.now) {
                out.notes.push(Note::Violation(
                    "spin",
                    format!("{} takes turn after turn and time stands still", self.name),
                ));
                out.end = Some(End::Crash("it spins".into()));
            } else {
                self.turn(moment, out);
            }
            if out.end.is_some() {
                return;
            }
        }
    }

    fn turn(&mut self, moment: Moment<'_>, out: &mut Outbox) {
        let Some(life) = &mut self.life else { return };
        let now = self.clock.now(life.started, moment.now);
        let mut changes = Vec::new();
        let is_woken = life.wake_at.is_some_and(|at| at <= moment.now);
        let inputs = life.inbox.drain(..life.inbox.len().min(TURN));
        let gathered: Vec<_> = inputs.chain(is_woken.then_some(Input::Wake)).collect();
        if gathered.len() > 1 {
            out.event("several steps in one turn");
        }
        let mut turn: Option<Effects> = None;
        for input in gathered {
            let step = life.node.procedure_step();
            let is_change = matches!(&input, Input::Client { request, .. } if request.statement.is_schema_change());
            let upgrade_state = life.node.upgrade_state();
            let effects = life.node.step(now, input);
            if effects.persist.points.contains(&Point::Final) {
                out.event(match step {
                    Some(UpgradeStep::EarlyFinish) => "early finish",
                    Some(_) => "final by comparison",
                    None => "final by first boot",
                });
            }
            if is_change {
                changes
                    .push(Change { upgrade_state, wrote: writes_schema_itself(&effects.persist) });
            }
            turn = Some(match turn {
                Some(before) => before.then(effects),
                None => effects,
            });
        }
        if let Some(effects) = turn {
            self.carry_out(moment, effects, changes, out);
        }
    }

    fn carry_out(
        &mut self,
        moment: Moment<'_>,
        mut effects: Effects,
        changes: Vec<Change>,
        out: &mut Outbox,
    ) {
        let has_writes = !effects.persist.writes.is_empty() || !self.deferred.is_empty();
        let due = if !has_writes || effects.persist.is_deferred {
            moment.now
        } else {
            moment.now + self.latency(moment)
        };
        out.send.extend(std::mem::take(&mut effects.ahead).into_iter().map(parcel));
        let Some(life) = &mut self.life else { return };
        life.under_way = Some(UnderWay { effects, changes, due });
        if due == moment.now {
            self.complete(moment, out);
        }
    }

    fn latency(&mut self, moment: Moment<'_>) -> Duration {
        if moment.faults_occur && self.dice.chance(self.fault_rates.slow_commit) {
            return self.dice.short_time(Duration::from_secs(2));
        }
        self.dice.time(COMMIT)
    }

    /// Ends a transaction. If it succeeds, the other effects of the turn leave the node.
    fn complete(&mut self, moment: Moment<'_>, out: &mut Outbox) {
        let Some(under_way) = self.life.as_mut().and_then(|life| life.under_way.take()) else {
            return;
        };
        let UnderWay { mut effects, changes, .. } = under_way;
        let persist = std::mem::take(&mut effects.persist);
        let ordered = self.crash_at.take_if(|(point, _)| persist.points.contains(point));
        let crash = ordered
            .or_else(|| self.planned_crash(&persist, out))
            .or_else(|| self.random_crash(moment, &persist));
        let fails = !persist.writes.is_empty()
            && moment.faults_occur
            && self.dice.chance(self.fault_rates.failed_commit);
        if let Some((point, false)) = crash {
            out.event(events::crash_at(point, false));
            out.end = Some(End::Crash(format!("before {} is durable", point.name())));
        } else if fails {
            out.event("commit failed");
            self.half_commit(moment, &persist, changes, out);
            self.fail(moment, out);
        } else {
            let has_writes = !persist.writes.is_empty();
            self.commit(moment, persist, changes, out);
            if let Some(life) = self.life.as_mut().filter(|_| has_writes) {
                life.node.note_stored();
            }
            if let Some((point, true)) = crash {
                out.event(events::crash_at(point, true));
                out.end = Some(End::Crash(format!("after {} is durable", point.name())));
            } else {
                self.leave(effects, moment, out);
            }
        }
    }

    /// A transaction has failed. Callers that wait for the outcome of a change get no answer.
    fn fail(&mut self, moment: Moment<'_>, out: &mut Outbox) {
        let (why, until) = (
            if self.dice.coin() { "input/output error" } else { "no space left" },
            self.dice.time(FAILED),
        );
        let Some(life) = &mut self.life else { return };
        life.node.forget_unstored();
        life.failed = Some((why, moment.now + until));
        life.wake_at = Some(moment.now + until);
        out.send.extend(std::mem::take(&mut life.asked).into_keys().map(Parcel::Break));
    }

    /// Answers reads, as the real driver does after its store has failed.
    fn answer_reads(&mut self, why: &str, out: &mut Outbox) {
        let Some(life) = &mut self.life else { return };
        for input in std::mem::take(&mut life.inbox) {
            if let Some(reply) = life.node.read(&input, why) {
                out.event("read answered after a failed transaction");
                life.reply(reply, out);
            }
        }
        out.send.extend(std::mem::take(&mut life.asked).into_keys().map(Parcel::Break));
    }

    /// The point at which the process crashes now, if any, and whether it crashes after the point
    /// is durable.
    fn random_crash(&mut self, moment: Moment<'_>, persist: &Persist) -> Option<(Point, bool)> {
        // Nodes may be lost after the end of all other faults, so crashes must still be possible
        // during a recovery.
        let is_of_recovery =
            |point: &Point| matches!(point, Point::Plan | Point::Recovery | Point::GroupForgotten);
        let of_recovery = persist.points.iter().any(is_of_recovery);
        let point = *persist.points.first().filter(|_| moment.faults_occur || of_recovery)?;
        let crash = (point, self.dice.coin());
        (self.dice.chance(self.fault_rates.crash_at_point) && self.crashed_at.insert(crash))
            .then_some(crash)
    }

    /// Returns the step at which a test kills the process now, if any. Also returns whether the
    /// process dies after this step is durable, or just before.
    fn planned_crash(&mut self, persist: &Persist, out: &mut Outbox) -> Option<(Point, bool)> {
        let (kill, writes) = self.kill_plan.as_mut()?;
        let point = *persist.points.first()?;
        let number = writes.or_else(|| persist.points.contains(&Point::Plan).then_some(0))?;
        *writes = Some(number + 1);
        out.event(recovery_write(self.pid));
        kill.filter(|kill| kill.number == number).map(|kill| (point, kill.after))
    }

    fn commit(
        &mut self,
        moment: Moment<'_>,
        persist: Persist,
        changes: Vec<Change>,
        out: &mut Outbox,
    ) {
        let (is_deferred, has_writes) = (persist.is_deferred, !persist.writes.is_empty());
        if (has_writes || (!is_deferred && !self.deferred.is_empty()))
            && let Err(why) = self.store.commit(&persist)
        {
            out.notes.push(Note::Violation("disk", why));
        }
        if has_writes || (!is_deferred && !changes.is_empty()) {
            self.record(moment, persist, changes);
        }
        if !is_deferred {
            self.report_durable(self.deferred.len(), out);
        }
    }

    /// Ends a transaction so that it may be durable or not.
    fn half_commit(
        &mut self,
        moment: Moment<'_>,
        persist: &Persist,
        changes: Vec<Change>,
        out: &mut Outbox,
    ) {
        if self.store.is_torn() {
            out.event("writes lost and torn");
        }
        self.record(moment, persist.clone(), changes);
        self.crash_store(Some(persist), out);
    }

    fn crash_store(&mut self, during: Option<&Persist>, out: &mut Outbox) {
        match self.store.crash(during, &mut self.dice) {
            Ok(durable) => self.report_durable(durable, out),
            Err(why) => out.notes.push(Note::Violation("disk", format!("{}: {why}", self.name))),
        }
        if std::mem::take(&mut self.deferred).len() > usize::from(during.is_some()) {
            out.event("deferred transaction lost");
        }
    }

    /// Passes the first `count` deferred turns to the invariants.
    fn report_durable(&mut self, count: usize, out: &mut Outbox) {
        for turn in self.deferred.drain(..count) {
            self.last = Some(turn.host);
            if !self.is_restored {
                out.notes.push(Note::Turn(Box::new(turn)));
            }
        }
    }

    fn record(&mut self, moment: Moment<'_>, persist: Persist, changes: Vec<Change>) {
        let Some(life) = &self.life else { return };
        let replaces =
            self.template.replaces.as_ref().map(|replaced| replaced.host).or(self.former);
        let turn = Turn {
            replaces,
            ..Turn::of(self.pid, &self.name, moment.now, &life.node, persist, changes)
        };
        self.deferred.push(turn);
    }

    fn leave(&mut self, effects: Effects, moment: Moment<'_>, out: &mut Outbox) {
        let Effects { ahead: _, persist: _, send, apply, reply, wake_at } = effects;
        let Some(life) = &mut self.life else { return };
        out.send.extend(send.into_iter().map(parcel));
        for apply in apply {
            match apply {
                Apply::Ready(ready) => life.is_ready = ready.is_ok(),
                Apply::Drained => out.end = Some(End::Exit),
                Apply::Restart => {
                    let generation = life.node.status().generation.0;
                    out.notes.push(Note::Act(Act::Restarted {
                        node: self.pid,
                        name: self.pod.clone(),
                        generation,
                    }));
                    out.end = Some(End::Exit);
                }
                Apply::Fatal(text) if self.is_restored && text.contains("copy") => {
                    out.event(STOPS);
                    out.end = Some(End::Crash(text));
                }
                Apply::Fatal(text) => {
                    out.notes.push(Note::Violation("fatal", format!("{}: {text}", self.name)));
                }
                Apply::SchemaChanged(_)
                | Apply::HostChanged { .. }
                | Apply::RingChanged { .. }
                | Apply::FaultOccurred
                | Apply::Lagging(_) => {}
            }
        }
        for mut reply in reply {
            if let Reply::Admin { reply: AdminReply::Status(status), .. } = &mut reply
                && moment.now < self.newer_until
            {
                status.release = NEWER.into();
            }
            life.reply(reply, out);
        }
        let wake_at = wake_at.filter(|at| *at < Duration::from_secs(1_000_000_000));
        life.wake_at = wake_at.map(|at| self.clock.when(life.started, at).max(moment.now));
    }

    fn input(&mut self, arrival: Arrival, out: &mut Outbox) -> Option<Input> {
        let life = self.life.as_mut()?;
        Some(match arrival {
            Arrival::Message(header, message) => Input::Message { header, message },
            Arrival::Asked(exchange_id, Ask::Client(_)) if !life.is_ready => {
                out.send.push(Parcel::Close(exchange_id));
                return None;
            }
            Arrival::Asked(exchange_id, ask) => {
                life.asked.insert(exchange_id, ask.is_watch());
                let id = RequestId(exchange_id);
                match ask {
                    Ask::Peer(header, request) => Input::Request { id, header, request },
                    Ask::Client(request) => Input::Client { id, request },
                    Ask::Admin(request) => Input::Admin { id, request },
                    Ask::Api(_) => return None,
                }
            }
            Arrival::Gone(exchange_id) => {
                life.asked.remove(&exchange_id)?;
                Input::Gone(RequestId(exchange_id))
            }
            Arrival::Answered { token, answer: Answer::Peer(outcome), is_last } => {
                match (outcome, is_last) {
                    (Ok(reply), false) => Input::Update { call: CallId(token), reply },
                    (outcome, _) => Input::Answer {
                        call: CallId(token),
                        outcome: outcome.map_err(CallError::Refused),
                    },
                }
            }
            Arrival::Wake | Arrival::Answered { .. } | Arrival::Kubelet(..) => return None,
            Arrival::Failed(token, error) => {
                Input::Answer { call: CallId(token), outcome: Err(error) }
            }
            Arrival::Seeds(addresses) => Input::Seeds { addresses, unresolved: 0 },
            Arrival::Shutdown => Input::Shutdown,
        })
    }
}

impl Process for NodeProcess {
    fn name(&self) -> &str {
        &self.name
    }

    fn start(&mut self, moment: Moment<'_>, out: &mut Outbox) {
        let image = match self.store.open() {
            Ok(image) => image,
            Err(why) => {
                return out.notes.push(Note::Violation("disk", format!("{}: {why}", self.name)));
            }
        };
        self.lives += 1;
        self.template.random_seed = self.dice.next();
        self.template.broadcast_address = moment.addresses[self.pid];
        self.template.rpc_address = SocketAddr::new(moment.addresses[self.pid].ip(), 9042);
        self.template.seeds = moment.addresses.to_vec();
        let (flag, hold) = (self.template.flag, self.template.hold);
        out.line(format!(
            "{} starts at {} flag {flag:?} hold {hold}",
            self.name,
            self.template.broadcast_address.ip()
        ));
        match Node::new(self.template.clone(), &image, self.clock.now(moment.now, moment.now)) {
            Ok((node, effects)) => {
                self.life = Some(Life::new(node, moment.now));
                self.carry_out(moment, effects, Vec::new(), out);
            }
            Err(StartError::Left) => {
                self.is_gone = true;
                out.end = Some(End::Exit);
            }
            Err(error) => out
                .notes
                .push(Note::Violation("start", format!("{} does not start: {error}", self.name))),
        }
    }

    fn take(&mut self, moment: Moment<'_>, arrivals: Vec<Arrival>, out: &mut Outbox) {
        for arrival in arrivals {
            if let Some(input) = self.input(arrival, out)
                && let Some(life) = &mut self.life
            {
                life.inbox.push_back(input);
            }
        }
        self.go_on(moment, out);
    }

    fn wake_at(&self) -> Option<Duration> {
        let life = self.life.as_ref()?;
        life.under_way.as_ref().map_or(life.wake_at, |under_way| Some(under_way.due))
    }

    fn crash(&mut self, moment: Moment<'_>, out: &mut Outbox) {
        self.is_gone |= self.is_retired && self.has_left();
        if let Some(UnderWay { effects, changes, .. }) =
            self.life.as_mut().and_then(|life| life.under_way.take())
            && !effects.persist.writes.is_empty()
        {
            let before = out.notes.len();
            self.half_commit(moment, &effects.persist, changes, out);
            let durable = out.notes[before..].iter().any(|note| matches!(note, Note::Turn(_)));
            out.event(if durable {
                "crash during a commit, durable"
            } else {
                "crash during a commit, lost"
            });
        } else {
            self.crash_store(None, out);
        }
        self.life = None;
    }

    fn is_done(&self) -> Result<(), String> {
        if self.has_left() {
            return Ok(());
        }
        let Some(node) = self.core() else { return Err(format!("{} is not there", self.name)) };
        if node.upgrade_state() == UpgradeState::PostRaft && node.is_bootstrapped() {
            return Ok(());
        }
        Err(format!("{} ({})", self.name, standing(&node.status())))
    }

    fn node(&mut self) -> Option<&mut NodeProcess> {
        Some(self)
    }

    fn clock(&mut self) -> Option<&mut Clock> {
        Some(&mut self.clock)
    }
}

impl Life {
    fn new(node: Node, started: Duration) -> Self {
        Self {
            node,
            started,
            inbox: VecDeque::new(),
            asked: BTreeMap::new(),
            under_way: None,
            wake_at: None,
            is_ready: false,
            turns: (started, 0),
            failed: None,
        }
    }

    fn reply(&mut self, reply: Reply, out: &mut Outbox) {
        let (exchange_id, answer) = match reply {
            Reply::Peer { id, outcome } => (id.0, Answer::Peer(outcome)),
            Reply::Client { id, reply } => (id.0, Answer::Client(reply)),
            Reply::SchemaRead { id, read } => (id.0, Answer::Client(read.run())),
            Reply::Admin { id, reply } => (id.0, Answer::Admin(reply)),
        };
        if let Some(watches) = self.asked.get(&exchange_id).copied() {
            if !watches || answer.is_refusal() {
                self.asked.remove(&exchange_id);
            }
            out.send.push(Parcel::Answer(exchange_id, answer));
        }
    }

    /// Whether it takes too many turns at this moment.
    fn spins(&mut self, now: Duration) -> bool {
        let (at, count) = self.turns;
        self.turns = if at == now { (now, count + 1) } else { (now, 0) };
        self.turns.1 > TURNS_AT_ONCE
    }
}

fn parcel(send: Send) -> Parcel {
    match send {
        Send::Message { to, header, message } => Parcel::Message(to.address, header, message),
        Send::Call { call, to, header, request, within } => {
            Parcel::Ask { token: call.0, to: to.address, ask: Ask::Peer(header, request), within }
        }
        Send::Abort(call) => Parcel::Abort(call.0),
        Send::Resolve => Parcel::Resolve,
    }
}

/// Whether the transaction for a client's request writes the schema directly, bypassing group 0.
///
/// Schema writes do not count if the transaction also applies a command of group 0, because they
/// come from that command. This happens only on a sole voter, which can handle a request and apply
/// the resulting command in one transaction.
fn writes_schema_itself(persist: &Persist) -> bool {
    let of_schema = |write: &Write| {
        let (Write::Put(table, ..) | Write::Delete(table, _) | Write::DeleteRange(table, ..)) =
            write;
        *table == Table::Schema
    };
    persist.writes.iter().any(of_schema) && !persist.points.contains(&Point::Command)
}
