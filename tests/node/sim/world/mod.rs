//! Runs the simulated cluster of one random seed: its processes ([`lifecycle`]), the network
//! between them, the faults ([`faults`]), and the checks. [`survivor_data`] computes which data
//! must survive a loss of nodes. [`restore`] may follow the end of a run.

mod faults;
mod lifecycle;
mod restore;
mod script;
mod survivor_data;

use crate::{
    administrator::Administrator,
    clients::{
        own::{CHANGES_KEPT, Own},
        shared::Shared,
    },
    events::Events,
    injector::Injector,
    invariants::{self, Act, ClusterState, Invariants},
    kubernetes::{self, Kubernetes, api},
    log::Log,
    network::{Context, Network},
    node::NodeProcess,
    operator::{ACT, OperatorProcess},
    people::People,
    process::{Arrival, End, Kubelet, Moment, Note, Outbox, Parcel, Pid, Process},
    queue::{Event, Queue},
    setup::Setup,
};
use group0_core::{ids::HostId, io::Settings, schema::Rows, store::Point};
use group0_testkit::dice::Dice;
use restore::Restore;
pub use restore::{CATCHES_UP, STOPS};
use script::Script;
pub use script::{After, Step, StepAction};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::{Ipv4Addr, SocketAddr},
    ops::Range,
    time::Duration,
};
pub use survivor_data::COMMIT_KNOWN_TO_LOST;
use survivor_data::SurvivorData;

/// How long the upgrade may take after the last fault. The upgrade procedure may have to wait out
/// its longest back-off several times in a row.
const PATIENCE: Duration = Duration::from_secs(150);
/// How long the upgrade may take after the last fault, if an operator performs it. The operator
/// must first restart every node, perhaps twice.
const PATIENCE_WITH_OPERATOR: Duration = Duration::from_secs(400);
/// The time without any further activity before schemas are compared.
const QUIET: Duration = Duration::from_secs(3);
/// The interval between two checks whether the run is done.
const CHECK_EVERY: Duration = Duration::from_millis(500);
/// The number of clients that change the same tables.
const CONCURRENT_CLIENTS: u64 = 3;
/// The name of an invariant that is checked at the end of a run: on each node, the members of
/// group 0 must equal the members of the ring.
const MEMBERSHIP: &str = "group 0 and the ring agree";
/// The port of peers.
const PORT: u16 = 7000;

/// Why a run ended early, or what was wrong at its end.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The name of the invariant, or of another kind of failure.
    pub what: String,
    pub detail: String,
}

/// How a run ended.
#[derive(Debug)]
pub struct Outcome {
    /// The first violation, if there is one.
    pub violation: Option<Violation>,
    /// The digest of the log.
    pub digest: u64,
    /// The last lines of the log.
    pub last: Vec<String>,
    /// The virtual time at the end.
    pub time: Duration,
    /// The events that occurred.
    pub events: Events,
    /// The number of transactions of all nodes.
    pub turns: u64,
    /// The number of times that a process handled something.
    pub steps: u64,
    /// The number of messages, requests and answers that arrived over the network.
    pub delivered: u64,
    /// The nodes whose pods operators evicted, and when.
    pub evictions: Vec<(Duration, Pid)>,
    /// The nodes that were restarted in place, in order.
    pub restarts: Vec<Pid>,
    /// The number of operator actions before the first one that froze a recovery plan.
    pub acts_before_plan: u64,
}

struct Slot {
    process: Box<dyn Process>,
    life: u32,
    is_alive: bool,
    paused: Option<Duration>,
    /// The arrivals that wait while the process is paused.
    waiting: Vec<Arrival>,
    /// The readiness that was last reported to Kubernetes.
    is_ready: bool,
}

/// The world of one random seed.
pub struct World {
    setup: Setup,
    now: Duration,
    faults_occur: bool,
    queue: Queue,
    slots: Vec<Slot>,
    operators: Range<Pid>,
    kubernetes: Pid,
    addresses: Vec<SocketAddr>,
    network: Network,
    injector: Injector,
    dice: Dice,
    invariants: Invariants,
    events: Events,
    log: Log,
    violation: Option<Violation>,
    script: Script,
    restore: Option<Restore>,
    evictions: Vec<(Duration, Pid)>,
    restarts: Vec<Pid>,
    acts_before_plan: Option<u64>,
    turns: u64,
    steps: u64,
    delivered: u64,
    moves: u16,
    /// The data that survivors had at each disaster. No recovery may lose it.
    survivor_data: SurvivorData,
    /// Whether there was a disaster.
    had_disaster: bool,
    /// Whether a recovery has passed its point of no return.
    has_recovered: bool,
    /// Whether a lost host has returned. If several hosts return after a recovery has removed them,
    /// they may form the former cluster again and answer clients. The survivors are not part of
    /// that cluster.
    has_returned: bool,
    /// The nodes that are lost at this moment.
    lost: BTreeSet<Pid>,
    /// All hosts that were ever lost.
    gone: BTreeSet<HostId>,
}

fn address(index: usize, generation: u16) -> SocketAddr {
    let [high, low] = generation.to_be_bytes();
    SocketAddr::from((
        Ipv4Addr::new(10, high, low, u8::try_from(index + 1).unwrap_or(u8::MAX)),
        PORT,
    ))
}

fn template(pid: Pid, address: SocketAddr) -> Settings {
    Settings {
        cluster_name: "sim".into(),
        broadcast_address: address,
        rpc_address: address,
        data_center: "datacenter1".into(),
        rack: format!("rack{}", pid % 3 + 1),
        num_tokens: 1,
        seeds: Vec::new(),
        is_first_seed: pid == 0,
        replaces: None,
        recovery_leader: None,
        flag: None,
        hold: false,
        config: BTreeMap::new(),
        failure_detector_timeout: Duration::from_secs(2),
        raft_operation_timeout: Duration::from_secs(10),
        random_seed: 0,
        fails_before_synchronize: None,
        raft_tick: Duration::from_millis(100),
    }
}

/// Creates the processes, with Kubernetes as the last. Also returns the range of the operators.
fn create_processes(
    setup: &Setup,
    addresses: &[SocketAddr],
) -> (Vec<Box<dyn Process>>, Range<Pid>) {
    let mut processes: Vec<Box<dyn Process>> = Vec::new();
    for (pid, address) in addresses.iter().enumerate() {
        processes.push(Box::new(NodeProcess::new(pid, template(pid, *address), setup)));
    }
    for number in 0..=setup.nodes {
        processes.push(Box::new(Own::client(number, setup)));
    }
    let first = processes.len();
    let operators = first..first + setup.operators;
    for (number, pid) in operators.clone().enumerate() {
        let names = kubernetes::names(setup.nodes, setup.racks);
        processes.push(Box::new(OperatorProcess::new(number, pid, names, setup)));
    }
    if operators.is_empty() {
        processes.push(Box::new(Administrator::new(setup)));
    } else {
        processes.push(Box::new(People::new(setup)));
    }
    for number in 0..CONCURRENT_CLIENTS {
        processes.push(Box::new(Shared::client(number, setup)));
    }
    processes.push(Box::new(Kubernetes::new(setup)));
    (processes, operators)
}

impl World {
    /// The world of a setup.
    pub fn new(setup: Setup, prints: bool) -> Self {
        let addresses: Vec<_> = (0..setup.nodes).map(|pid| address(pid, 0)).collect();
        let (processes, operators) = create_processes(&setup, &addresses);
        let kubernetes = processes.len() - 1;
        let mut network = Network::new(&setup, &addresses, processes.len());
        network.move_to(kubernetes, api::ADDRESS);
        let slot = |process| Slot {
            process,
            life: 0,
            is_alive: false,
            paused: None,
            waiting: Vec::new(),
            is_ready: false,
        };
        Self {
            now: Duration::ZERO,
            faults_occur: true,
            queue: Queue::default(),
            slots: processes.into_iter().map(slot).collect(),
            injector: Injector::new(&setup, operators.clone()),
            operators,
            kubernetes,
            addresses,
            network,
            dice: Dice::of(setup.seed, 4),
            invariants: invariants::all(),
            events: Events::default(),
            log: Log::new(prints),
            violation: None,
            script: Script::default(),
            restore: Restore::draw(&setup),
            evictions: Vec::new(),
            restarts: Vec::new(),
            acts_before_plan: None,
            turns: 0,
            steps: 0,
            delivered: 0,
            moves: 0,
            survivor_data: SurvivorData::default(),
            had_disaster: false,
            has_recovered: false,
            has_returned: false,
            lost: BTreeSet::new(),
            gone: BTreeSet::new(),
            setup,
        }
    }

    /// The world of a setup, in which the steps of this script happen, too.
    pub fn scripted(setup: Setup, script: Vec<Step>, prints: bool) -> Self {
        Self { script: Script::new(script), ..Self::new(setup, prints) }
    }

    /// Runs to the end.
    pub fn run(mut self) -> Outcome {
        let text = self.setup.to_string();
        self.log.line(self.now, format_args!("seed {}: {text}", self.setup.seed));
        self.begin();
        self.run_until_done();
        if self.violation.is_none() {
            self.events.count("upgrade completed");
            self.end_faults();
            self.pass(QUIET);
        }
        if self.violation.is_none() {
            self.judge();
        }
        if self.violation.is_none() {
            self.restore_disk();
        }
        Outcome {
            violation: self.violation,
            digest: self.log.digest(),
            last: self.log.last().to_vec(),
            time: self.now,
            events: self.events,
            turns: self.turns,
            steps: self.steps,
            delivered: self.delivered,
            evictions: self.evictions,
            restarts: self.restarts,
            acts_before_plan: self.acts_before_plan.unwrap_or_default(),
        }
    }

    /// Runs for this time, or until a violation.
    fn pass(&mut self, time: Duration) {
        let end = self.now + time;
        while self.violation.is_none() && self.now < end {
            self.next(end);
        }
    }

    fn run_until_done(&mut self) {
        let patience = if self.operators.is_empty() { PATIENCE } else { PATIENCE_WITH_OPERATOR };
        let limit = self.setup.fault_period + patience;
        let mut check_at = CHECK_EVERY;
        while self.violation.is_none() {
            self.next(check_at);
            if self.now >= check_at {
                check_at = self.now + CHECK_EVERY;
                self.copy_disk();
                match self.is_done() {
                    Ok(()) => return,
                    Err(why) if self.now > limit => self.violated("liveness", why),
                    Err(_) => {}
                }
            }
        }
    }

    fn begin(&mut self) {
        self.queue.put(Duration::ZERO, Event::Start(self.kubernetes));
        for pid in self.setup.nodes..self.kubernetes {
            let at = self.dice.short_time(Duration::from_secs(2));
            self.queue.put(at, Event::Start(pid));
        }
        for (at, action) in self.injector.schedule(&self.setup) {
            self.queue.put(at, Event::Fault(action));
        }
        self.queue.put(self.setup.fault_period, Event::FaultsEnd);
        self.schedule_steps();
    }

    fn is_done(&mut self) -> Result<(), String> {
        let ring = self.membership();
        let stands_still = |slot: &&Slot| {
            slot.paused.is_some().then(|| format!("{} stands still", slot.process.name()))
        };
        let unfinished = self.slots.iter().filter_map(|slot| slot.process.is_done().err());
        let standing = self.slots.iter().filter_map(|slot| stands_still(&slot));
        let waits: Vec<String> =
            unfinished.chain(standing).chain(ring).chain(self.script.is_over().err()).collect();
        if waits.is_empty() { Ok(()) } else { Err(waits.join("\n  ")) }
    }

    /// Describes a node that knows different hosts in group 0 and in the ring, if there is one.
    fn membership(&mut self) -> Option<String> {
        self.slots.iter_mut().find_map(|slot| slot.process.node()?.membership().err())
    }

    fn violated(&mut self, what: &str, detail: String) {
        self.log.line(self.now, format_args!("VIOLATION {what}: {detail}"));
        self.violation.get_or_insert(Violation { what: what.to_owned(), detail });
    }

    /// Whether the final schema must agree with the replies that clients have received. False in
    /// two cases, in which a disagreement is expected:
    ///
    /// * An acknowledged change is gone, because only lost hosts had stored it.
    /// * There was a recovery, and lost hosts have returned. They may have formed the former
    ///   cluster again and acknowledged changes that the survivors never saw.
    const fn clients_count(&self) -> bool {
        !(self.survivor_data.commits_were_lost || self.has_recovered && self.has_returned)
    }

    /// Checks the state at the end, when all nodes are quiet.
    fn judge(&mut self) {
        let mut schemas: Vec<(String, Rows)> = Vec::new();
        let (mut wrong, mut is_held) = (Vec::new(), false);
        if let Some(why) = self.membership() {
            self.violated(MEMBERSHIP, why);
        }
        for at in 0..self.slots.len() {
            let name = self.slots[at].process.name().to_owned();
            let whole = self.slots[at].process.node().filter(|node| !node.has_left());
            let Some(core) = whole.and_then(|node| node.core().map(|core| core.schema().clone()))
            else {
                continue;
            };
            for slot in self.slots.iter().filter(|_| self.clients_count()) {
                if let Err(why) = slot.process.judge(&core) {
                    wrong.push(format!("at {name}: {why}"));
                }
            }
            let lost = self.survivor_data.missing_in(core.rows());
            is_held |= lost.is_some();
            if let Some(lost) = lost.filter(|lost| !lost.is_empty()) {
                wrong.push(format!(
                    "at {name}: what a survivor had is gone: {:?}",
                    lost.keys().take(3).collect::<Vec<_>>()
                ));
            }
            schemas.push((name, core.rows().clone()));
        }
        if is_held {
            self.events.count("survivor data checked at the end");
        }
        if self.had_disaster && self.clients_count() {
            self.events.count("clients judged after a disaster");
        }
        if let Some(why) = wrong.first() {
            self.violated(CHANGES_KEPT, why.clone());
        }
        if let Err((what, why)) = self.invariants.at_end(&schemas, &mut self.events) {
            self.violated(what, why);
        }
    }

    /// Lets the next event happen, or time pass up to the limit.
    fn next(&mut self, limit: Duration) {
        let wakes = self
            .slots
            .iter()
            .enumerate()
            .filter(|(_, slot)| slot.is_alive && slot.paused.is_none());
        let wake = wakes.filter_map(|(pid, slot)| slot.process.wake_at().map(|at| (at, pid))).min();
        let event = self.queue.next_at().unwrap_or(Duration::MAX);
        let wake_at = wake.map_or(Duration::MAX, |(at, _)| at);
        if event.min(wake_at) > limit {
            self.now = limit;
        } else if event <= wake_at {
            if let Some((at, event)) = self.queue.take() {
                self.now = self.now.max(at);
                self.happen(event);
            }
        } else if let Some((at, pid)) = wake {
            self.now = self.now.max(at);
            self.arrive(pid, Arrival::Wake);
        }
    }

    fn happen(&mut self, event: Event) {
        match event {
            Event::Arrive { to, life, arrival } if self.slots[to].life == life => {
                self.arrive(to, arrival);
            }
            Event::Message { to, header, message } => {
                let arrival = self.network.message_arrives(to, header, message);
                self.arrive_if(arrival);
            }
            Event::Request { exchange_id, to, ask } => {
                let arrival = self.on_network(|network, context| {
                    network.request_arrives(exchange_id, to, ask, context)
                });
                self.arrive_if(arrival);
            }
            Event::Answer { exchange_id, answer, is_last } => {
                let arrival = self.network.answer_arrives(exchange_id, answer, is_last);
                self.arrive_if(arrival);
            }
            Event::Refused(exchange_id) => {
                self.on_network(|network, context| network.refused(exchange_id, context));
            }
            Event::Deadline(exchange_id) => {
                self.on_network(|network, context| network.deadline(exchange_id, context));
            }
            Event::KeepAlive(from, to) => {
                self.on_network(|network, context| network.keep_alive(from, to, context));
            }
            Event::StillPaused(pid, since) if self.slots[pid].paused == Some(since) => {
                self.on_network(|network, context| network.break_unresponsive(pid, context));
            }
            Event::Resume(pid) => self.resume(pid),
            Event::Start(pid) => self.start(pid),
            Event::Kill(pid, life) if self.slots[pid].life == life => {
                self.end(pid, &End::Crash("it does not end".into()));
            }
            Event::Arrive { .. } | Event::Kill(..) | Event::StillPaused(..) => {}
            Event::Fault(action) => self.inject(action),
            Event::ScriptStep(number) => self.perform_step(number),
            Event::FaultsEnd => self.end_faults(),
        }
    }

    fn on_network<T>(&mut self, use_it: impl FnOnce(&mut Network, &mut Context<'_>) -> T) -> T {
        let moment =
            Moment { now: self.now, faults_occur: self.faults_occur, addresses: &self.addresses };
        let mut context = Context {
            moment,
            queue: &mut self.queue,
            events: &mut self.events,
            log: &mut self.log,
        };
        use_it(&mut self.network, &mut context)
    }

    fn arrive_if(&mut self, arrival: Option<(Pid, Arrival)>) {
        if let Some((pid, arrival)) = arrival {
            self.delivered += 1;
            self.arrive(pid, arrival);
        }
    }

    fn arrive(&mut self, pid: Pid, arrival: Arrival) {
        let slot = &mut self.slots[pid];
        if !slot.is_alive {
            return;
        }
        if slot.paused.is_some() {
            return slot.waiting.push(arrival);
        }
        self.with(pid, |process, moment, out| process.take(moment, vec![arrival], out));
    }

    /// Lets a process act, and carries out its effects.
    fn with(&mut self, pid: Pid, act: impl FnOnce(&mut dyn Process, Moment<'_>, &mut Outbox)) {
        let moment =
            Moment { now: self.now, faults_occur: self.faults_occur, addresses: &self.addresses };
        let mut out = Outbox::default();
        self.steps += 1;
        act(self.slots[pid].process.as_mut(), moment, &mut out);
        let Outbox { notes, send, orders, end } = out;
        for note in notes {
            self.note(pid, note);
        }
        for parcel in send {
            self.post(pid, parcel);
        }
        for order in orders {
            self.obey(&order);
        }
        if let Some(end) = end {
            self.end(pid, &end);
        }
        self.probe(pid);
        self.schedule_steps();
    }

    /// Reports a change of a node's readiness to Kubernetes.
    fn probe(&mut self, pid: Pid) {
        let Some(is_ready) = self.slots[pid].process.node().map(|node| node.is_ready()) else {
            return;
        };
        if self.slots[pid].is_ready != is_ready {
            self.slots[pid].is_ready = is_ready;
            self.report_to_kubernetes(pid, Kubelet::Ready(is_ready));
        }
    }

    fn report_to_kubernetes(&mut self, pid: Pid, report: Kubelet) {
        self.arrive(self.kubernetes, Arrival::Kubelet(pid, report));
    }

    fn kubernetes(&mut self) -> Option<&mut Kubernetes> {
        self.slots[self.kubernetes].process.kubernetes()
    }

    fn post(&mut self, pid: Pid, parcel: Parcel) {
        self.on_network(|network, context| network.post(pid, parcel, context));
    }

    fn note(&mut self, pid: Pid, note: Note) {
        match note {
            Note::Turn(turn) => self.durable(pid, &turn),
            Note::Line(text) => self.log.line(self.now, format_args!("{text}")),
            Note::Event(name) => self.events.count(&name),
            Note::Act(act) => self.acted(&act),
            Note::Operation(operation) => {
                self.invariants.on_operation(&operation, &mut self.events);
            }
            Note::Violation(CHANGES_KEPT, _)
                if self.has_recovered && (self.has_returned || self.is_loss_accepted()) => {}
            Note::Violation(what, why) => self.violated(what, why),
        }
    }

    /// Whether people have accepted the loss of changes that only the lost hosts had.
    fn is_loss_accepted(&mut self) -> bool {
        let object = self.kubernetes().and_then(|kubernetes| kubernetes.object());
        let mut overrides = object.into_iter().flat_map(|object| &object.spec.overrides);
        overrides.any(|accepted| accepted.guard == "DonorBehindKnownCommit")
    }

    /// Checks and counts an action of an operator that has taken effect.
    fn acted(&mut self, act: &Act) {
        let now = self.now;
        let Some(kubernetes) = self.kubernetes() else { return };
        let (object, made, serving) =
            (kubernetes.object().cloned(), kubernetes.made(), kubernetes.serving());
        let alive = self.slots.iter_mut().filter(|slot| slot.is_alive);
        let running = alive.filter_map(|slot| slot.process.node()?.host()).collect();
        let cluster = ClusterState {
            now,
            object: object.as_ref(),
            made,
            serving: &serving,
            running: &running,
            lost: &self.lost,
            gone: &self.gone,
        };
        self.log.line(now, format_args!("{act}"));
        let recovery = object.as_ref().and_then(|object| object.status.as_ref()?.recovery.as_ref());
        if recovery.is_some_and(|recovery| recovery.frozen.is_some()) {
            self.acts_before_plan.get_or_insert(self.events.of(ACT).saturating_sub(1));
        }
        if let Err((what, why)) = self.invariants.on_act(act, &cluster, &mut self.events) {
            self.violated(what, why);
        }
        match act {
            Act::Evicted { node, .. } => self.evictions.push((now, *node)),
            Act::Restarted { node, .. } => self.restarts.push(*node),
            Act::Replaced { .. }
            | Act::Templated { .. }
            | Act::Wrote { .. }
            | Act::Proceeded { .. } => {}
        }
        self.maybe_aim(0);
    }

    /// With a certain chance, schedules a fault. Called when something has just become durable.
    fn maybe_aim(&mut self, at: Pid) {
        let aimed = match (self.faults_occur, self.had_disaster) {
            (true, _) => self.injector.aim(at),
            (false, true) => self.injector.aftershock(at),
            (false, false) => None,
        };
        if let Some((delay, action)) = aimed {
            self.queue.put(self.now + delay, Event::Fault(action));
        }
    }

    fn durable(&mut self, pid: Pid, turn: &invariants::Turn) {
        self.turns += 1;
        turn.digest(&mut self.log);
        if !turn.persist.points.is_empty() {
            let names: Vec<_> = turn.persist.points.iter().map(|point| point.name()).collect();
            self.log.line(
                self.now,
                format_args!(
                    "{} durable: {} ({})",
                    turn.name,
                    names.join(", "),
                    turn.upgrade_state
                ),
            );
        }
        if let Err((what, why)) = self.invariants.on_turn(turn, &mut self.events) {
            self.violated(what, why);
        }
        self.has_recovered |= turn.resets();
        if turn.passes(Point::Proceed) {
            self.acted(&Act::Proceeded { node: pid });
        }
        if !turn.persist.points.is_empty() {
            self.maybe_aim(pid);
        }
    }
}
