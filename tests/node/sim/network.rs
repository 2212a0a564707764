//! Simulates the network between the processes. Messages may arrive late, twice, out of order or
//! not at all. Each call gets exactly one final answer.
//!
//! The network guarantees what the core of a node expects (see `group0_core::io`). It does not
//! model connections, only their visible effects. For example, the answers to one watch arrive in
//! order. If a process dies, the requests that it has sent or received fail. They also fail if the
//! process stays paused or isolated for the duration [`KEEP_ALIVE`]. Real connections between nodes
//! outlast such a pause, unless their buffers fill or the peer runs an earlier release.

use crate::{
    events::Events,
    log::Log,
    process::{Answer, Arrival, Ask, ExchangeId, Moment, Parcel, Pid},
    queue::{Event, Queue},
    setup::{Fault, Setup},
};
use group0_core::io::{CallError, Header, Message, PeerRequest, Refusal};
use group0_testkit::dice::{CERTAIN, Dice};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    time::Duration,
};

/// The name under which the simulator counts the refused requests of removed hosts.
pub const REFUSED: &str = "removed host refused";
/// A connection without any sign of life for this long counts as broken.
pub const KEEP_ALIVE: Duration = Duration::from_secs(2);
/// The time that a message takes from one site to the other.
const DISTANCE: Duration = Duration::from_millis(75);
/// The time that it takes to resolve a name.
const RESOLVING: Duration = Duration::from_millis(5);

/// All links, and all requests in progress.
pub struct Network {
    dice: Dice,
    rates: Rates,
    links: BTreeMap<(Pid, Pid), Link>,
    /// The address of each process, and a number that changes each time the process starts. A
    /// process that does not listen has no address.
    hosts: Vec<Host>,
    exchanges: BTreeMap<ExchangeId, Exchange>,
    /// Requests that their callers gave up before they were sent.
    withdrawn: BTreeSet<ExchangeId>,
    /// Until this time, no schema reaches another node.
    no_schema_until: Duration,
    last: ExchangeId,
}

/// The chances of faults, and the delays.
#[derive(Clone, Copy, Debug)]
struct Rates {
    drop: u64,
    duplicate: u64,
    reorder: u64,
    silence: u64,
    slowest: Duration,
    /// The delay between the two sites.
    distance: Duration,
}

#[derive(Clone, Copy, Debug)]
struct Host {
    address: Option<SocketAddr>,
    life: Option<u32>,
}

/// The link from one process to another, in this direction only.
#[derive(Clone, Copy, Debug)]
struct Link {
    delay: Duration,
    /// When the last gossip message and the last Raft message arrive. The next one of the same kind
    /// arrives later.
    last: [Duration; 2],
    cut_until: Duration,
}

/// A request in progress.
#[derive(Clone, Debug)]
struct Exchange {
    caller: (Pid, u32),
    token: u64,
    watch: bool,
    /// The process that had the address when the request was sent.
    meant: Option<Pid>,
    /// The process that has received the request.
    callee: Option<(Pid, u32)>,
    is_answered: bool,
    /// When the last answer to a watch arrives. The next answer arrives later.
    last: Duration,
}

/// The parts of the world that the network uses.
pub struct Context<'a> {
    pub moment: Moment<'a>,
    /// Receives future events.
    pub queue: &'a mut Queue,
    pub events: &'a mut Events,
    pub log: &'a mut Log,
}

impl Network {
    /// The network of a world with this number of processes. The first ones have these addresses.
    pub fn new(setup: &Setup, addresses: &[SocketAddr], processes: usize) -> Self {
        let rates = Rates {
            drop: setup.up_to(Fault::Drop, CERTAIN / 4),
            duplicate: setup.up_to(Fault::Duplicate, CERTAIN / 4),
            reorder: setup.up_to(Fault::Reorder, CERTAIN / 2),
            silence: setup.up_to(Fault::Silence, CERTAIN / 5),
            slowest: Duration::from_millis(setup.up_to(Fault::Delay, 250)),
            distance: if setup.has(Fault::Sites) { DISTANCE } else { Duration::ZERO },
        };
        let host = |pid| Host { address: addresses.get(pid).copied(), life: None };
        Self {
            dice: Dice::of(setup.seed, 2),
            rates,
            links: BTreeMap::new(),
            hosts: (0..processes).map(host).collect(),
            exchanges: BTreeMap::new(),
            withdrawn: BTreeSet::new(),
            no_schema_until: Duration::ZERO,
            last: 0,
        }
    }

    /// The process will listen at this address from its next start on.
    pub fn move_to(&mut self, pid: Pid, address: SocketAddr) {
        self.hosts[pid].address = Some(address);
    }

    /// The process has started.
    pub fn started(&mut self, pid: Pid, life: u32) {
        self.hosts[pid].life = Some(life);
    }

    /// The process has ended. The requests that it has sent are withdrawn, and those that it has
    /// received fail.
    pub fn ended(&mut self, pid: Pid, context: &mut Context<'_>) {
        self.hosts[pid].life = None;
        self.break_where(context, "the connection was reset", |exchange| exchange.touches(pid));
    }

    /// Cuts the link from one process to another until this time.
    pub fn cut(&mut self, from: Pid, to: Pid, until: Duration, context: &mut Context<'_>) {
        let link = self.link(from, to);
        link.cut_until = link.cut_until.max(until);
        context.queue.put(context.moment.now + KEEP_ALIVE, Event::KeepAlive(from, to));
    }

    /// Keeps schemas from reaching other nodes until this time.
    pub const fn lose_schemas(&mut self, until: Duration) {
        self.no_schema_until = until;
    }

    /// Ends all cuts.
    pub fn heal(&mut self) {
        self.links.values_mut().for_each(|link| link.cut_until = Duration::ZERO);
    }

    /// Breaks the connections between the two processes if the link is still cut.
    pub fn keep_alive(&mut self, from: Pid, to: Pid, context: &mut Context<'_>) {
        if self.link(from, to).cut_until > context.moment.now {
            self.reset(from, to, context);
        }
    }

    /// Breaks all connections between the two processes.
    pub fn reset(&mut self, one: Pid, other: Pid, context: &mut Context<'_>) {
        self.break_where(context, "the connection is broken", |exchange| {
            exchange.touches(one) && exchange.touches(other)
        });
    }

    /// Breaks all connections of a process that is alive but does not respond.
    pub fn break_unresponsive(&mut self, pid: Pid, context: &mut Context<'_>) {
        self.break_where(context, "the connection does not answer", |exchange| {
            exchange.touches(pid)
        });
    }

    /// Accepts a parcel from a process.
    pub fn post(&mut self, from: Pid, parcel: Parcel, context: &mut Context<'_>) {
        match parcel {
            Parcel::Message(to, header, message) => {
                self.message(from, to, header, message, context);
            }
            Parcel::Ask { token, to, ask, within } => {
                self.ask(from, token, to, ask, within, context);
            }
            Parcel::Abort(token) => self.abort(from, token, context),
            Parcel::Answer(exchange_id, answer) => self.answer(exchange_id, answer, context),
            Parcel::Close(exchange_id) => self.close(exchange_id, "connection refused", context),
            Parcel::Break(exchange_id) => self.close(exchange_id, "connection reset", context),
            Parcel::Resolve => {
                let seeds = Arrival::Seeds(context.moment.addresses.to_vec());
                self.arrive(from, RESOLVING, seeds, context);
            }
        }
    }

    fn message(
        &mut self,
        from: Pid,
        to: SocketAddr,
        header: Header,
        message: Message,
        context: &mut Context<'_>,
    ) {
        let Some(pid) = self.at(to) else { return };
        let (now, faults_occur) = (context.moment.now, context.moment.faults_occur);
        let rates = self.rates;
        if self.link(from, pid).cut_until > now {
            return context.events.count("message cut");
        }
        if faults_occur && self.dice.chance(rates.drop) {
            return context.events.count("message dropped");
        }
        let mut at = now + self.delay(from, pid, faults_occur);
        let overtakes = faults_occur && self.dice.chance(rates.reorder);
        let again = (faults_occur && self.dice.chance(rates.duplicate))
            .then(|| self.dice.short_time(Duration::from_secs(5)));
        let lane = usize::from(matches!(message, Message::Raft(..)));
        let last = &mut self.link(from, pid).last[lane];
        if overtakes {
            if at < *last {
                context.events.count("message overtaken");
            }
        } else {
            at = at.max(*last);
        }
        *last = at.max(*last);
        if let Some(later) = again {
            context.events.count("message duplicated");
            context.queue.put(
                at + later,
                Event::Message { to, header: header.clone(), message: message.clone() },
            );
        }
        context.queue.put(at, Event::Message { to, header, message });
    }

    /// A message has reached an address. Returns the process that listens there now, if there is
    /// one.
    pub fn message_arrives(
        &self,
        to: SocketAddr,
        header: Header,
        message: Message,
    ) -> Option<(Pid, Arrival)> {
        let pid = self.at(to)?;
        self.hosts[pid].life.map(|_| (pid, Arrival::Message(header, message)))
    }

    fn ask(
        &mut self,
        from: Pid,
        token: u64,
        to: SocketAddr,
        ask: Ask,
        within: Duration,
        context: &mut Context<'_>,
    ) {
        let Some(life) = self.hosts[from].life else { return };
        self.last += 1;
        let (exchange_id, watch) = (self.last, ask.is_watch());
        let (caller, meant) = ((from, life), self.at(to));
        let exchange = Exchange {
            caller,
            token,
            watch,
            meant,
            callee: None,
            is_answered: false,
            last: Duration::ZERO,
        };
        self.exchanges.insert(exchange_id, exchange);
        context.queue.put(context.moment.now + within, Event::Deadline(exchange_id));
        let Some(pid) = meant else {
            return context.queue.put(
                context.moment.now + self.delay(from, from, false),
                Event::Refused(exchange_id),
            );
        };
        if carries_schema(&ask) && context.moment.now < self.no_schema_until {
            return context.events.count("schema lost on its way");
        }
        if let Some(at) = self.leg(from, pid, exchange_id, context) {
            context.queue.put(at, Event::Request { exchange_id, to, ask });
        }
    }

    /// Returns the time at which a request or an answer reaches the receiving process, or `None` if
    /// the message gets lost. After a loss, the caller either notices a broken connection, or
    /// notices nothing until its timeout.
    fn leg(
        &mut self,
        from: Pid,
        to: Pid,
        exchange_id: ExchangeId,
        context: &mut Context<'_>,
    ) -> Option<Duration> {
        let (now, faults_occur) = (context.moment.now, context.moment.faults_occur);
        if self.link(from, to).cut_until > now {
            return None;
        }
        let silence = self.rates.silence;
        if faults_occur && self.dice.chance(silence) {
            if self.dice.coin() {
                context
                    .queue
                    .put(now + self.dice.short_time(KEEP_ALIVE), Event::Refused(exchange_id));
            }
            return None;
        }
        Some(now + self.delay(from, to, faults_occur))
    }

    /// Delivers a request to the process that currently has the destination address, even if the
    /// caller is no longer waiting for the answer.
    ///
    /// Requests from CQL clients are an exception, because such a client keeps a connection to one
    /// process. If another process has the address now, the connection breaks, so that no change
    /// reaches a node that the client did not choose. Nodes and operators get no such protection:
    /// they must detect on their own that a different host is answering.
    pub fn request_arrives(
        &mut self,
        exchange_id: ExchangeId,
        to: SocketAddr,
        ask: Ask,
        context: &mut Context<'_>,
    ) -> Option<(Pid, Arrival)> {
        if self.withdrawn.remove(&exchange_id) {
            return None;
        }
        let callee = self.at(to).and_then(|pid| Some((pid, self.hosts[pid].life?)));
        let Some((pid, life)) = callee else {
            let error = CallError::Closed("connection refused".into());
            self.fail(exchange_id, Duration::ZERO, error, context);
            return None;
        };
        let is_meant = |exchange: &Exchange| exchange.meant == Some(pid);
        if matches!(ask, Ask::Client(_)) && !self.exchanges.get(&exchange_id).is_none_or(is_meant) {
            context.events.count("request of a CQL client to a former address");
            let error = CallError::Closed("connection reset".into());
            self.fail(exchange_id, Duration::ZERO, error, context);
            return None;
        }
        match self.exchanges.get_mut(&exchange_id) {
            Some(exchange) => exchange.callee = Some((pid, life)),
            None => self.arrive(pid, Duration::from_millis(1), Arrival::Gone(exchange_id), context),
        }
        Some((pid, Arrival::Asked(exchange_id, ask)))
    }

    fn answer(&mut self, exchange_id: ExchangeId, answer: Answer, context: &mut Context<'_>) {
        let Some(exchange) = self.exchanges.get(&exchange_id) else { return };
        let Some((from, _)) = exchange.callee else { return };
        if matches!(answer, Answer::Peer(Err(Refusal::RemovedHost(_)))) {
            context.events.count(REFUSED);
        }
        let (to, earliest) = (exchange.caller.0, exchange.last);
        let is_last = !exchange.watch || answer.is_refusal();
        let at = self.leg(from, to, exchange_id, context);
        let Some(exchange) = self.exchanges.get_mut(&exchange_id) else { return };
        exchange.is_answered |= is_last;
        if let Some(at) = at {
            exchange.last = at.max(earliest);
            context.queue.put(exchange.last, Event::Answer { exchange_id, answer, is_last });
        } else if !is_last {
            // A stream that has lost an answer is broken. Both sides will notice that.
            context.queue.put(context.moment.now + KEEP_ALIVE, Event::Refused(exchange_id));
        }
    }

    /// An answer has reached the caller.
    pub fn answer_arrives(
        &mut self,
        exchange_id: ExchangeId,
        answer: Answer,
        is_last: bool,
    ) -> Option<(Pid, Arrival)> {
        let exchange = self.exchanges.get_mut(&exchange_id)?;
        let (caller, token) = (exchange.caller.0, exchange.token);
        exchange.is_answered = true;
        if is_last {
            self.exchanges.remove(&exchange_id);
        }
        Some((caller, Arrival::Answered { token, answer, is_last }))
    }

    fn close(&mut self, exchange_id: ExchangeId, why: &str, context: &mut Context<'_>) {
        if let Some(exchange) = self.exchanges.get_mut(&exchange_id) {
            exchange.callee = None;
        }
        self.fail(exchange_id, Duration::from_millis(1), CallError::Closed(why.into()), context);
    }

    /// The connection of a request has broken, or was never established.
    pub fn refused(&mut self, exchange_id: ExchangeId, context: &mut Context<'_>) {
        if self.exchanges.contains_key(&exchange_id) {
            context.events.count("call reset");
            let error = CallError::Closed("connection reset".into());
            self.fail(exchange_id, Duration::ZERO, error, context);
        }
    }

    /// The timeout of a request has passed.
    pub fn deadline(&mut self, exchange_id: ExchangeId, context: &mut Context<'_>) {
        let Some(exchange) = self.exchanges.get(&exchange_id) else { return };
        if !(exchange.watch && exchange.is_answered) {
            context.events.count("call timed out");
            let sent = exchange.callee.is_some();
            let sent = self.was_sent(exchange_id, sent);
            self.fail(exchange_id, Duration::ZERO, CallError::TimedOut { sent }, context);
        }
    }

    fn abort(&mut self, from: Pid, token: u64, context: &mut Context<'_>) {
        let mut own = self
            .exchanges
            .iter()
            .filter(|(_, exchange)| exchange.caller.0 == from && exchange.token == token);
        let Some((exchange_id, sent)) =
            own.next().map(|(exchange_id, exchange)| (*exchange_id, exchange.callee.is_some()))
        else {
            return;
        };
        let sent = self.was_sent(exchange_id, sent);
        context.events.count("call aborted");
        self.fail(exchange_id, Duration::ZERO, CallError::Aborted { sent }, context);
    }

    /// Whether a request was actually sent before its caller stopped waiting for the answer. A
    /// request that has arrived was certainly sent. For any other request this function decides at
    /// random. If the request was not sent, it will never arrive.
    fn was_sent(&mut self, exchange_id: ExchangeId, has_arrived: bool) -> bool {
        let sent = has_arrived || self.dice.coin();
        if !sent {
            self.withdrawn.insert(exchange_id);
        }
        sent
    }

    /// Informs the caller that no answer will come, and the other side that none is wanted.
    fn fail(
        &mut self,
        exchange_id: ExchangeId,
        after: Duration,
        error: CallError,
        context: &mut Context<'_>,
    ) {
        let Some(exchange) = self.exchanges.remove(&exchange_id) else { return };
        let (caller, life) = exchange.caller;
        if exchange.watch && exchange.is_answered {
            context.events.count("watch broken");
        }
        if self.hosts[caller].life == Some(life) {
            context.log.number(exchange_id);
            self.arrive(caller, after, Arrival::Failed(exchange.token, error), context);
        }
        if let Some((callee, life)) =
            exchange.callee.filter(|_| exchange.watch || !exchange.is_answered)
            && self.hosts[callee].life == Some(life)
        {
            let delay = self.delay(caller, callee, context.moment.faults_occur);
            self.arrive(callee, delay, Arrival::Gone(exchange_id), context);
        }
    }

    fn break_where(
        &mut self,
        context: &mut Context<'_>,
        why: &str,
        broken: impl Fn(&Exchange) -> bool,
    ) {
        let broken: Vec<_> = self
            .exchanges
            .iter()
            .filter(|(_, exchange)| broken(exchange))
            .map(|(id, _)| *id)
            .collect();
        for exchange_id in broken {
            let after = self.dice.short_time(Duration::from_millis(20));
            self.fail(exchange_id, after, CallError::Closed(why.into()), context);
        }
    }

    fn arrive(&self, to: Pid, after: Duration, arrival: Arrival, context: &mut Context<'_>) {
        if let Some(life) = self.hosts[to].life {
            context.queue.put(context.moment.now + after, Event::Arrive { to, life, arrival });
        }
    }

    fn at(&self, address: SocketAddr) -> Option<Pid> {
        self.hosts.iter().position(|host| host.address == Some(address))
    }

    fn delay(&mut self, from: Pid, to: Pid, faults_occur: bool) -> Duration {
        let delay = self.link(from, to).delay;
        let slow = if faults_occur { delay } else { delay.min(Duration::from_millis(5)) };
        // Processes with odd numbers are in the second site.
        let far = if from % 2 == to % 2 { Duration::ZERO } else { self.rates.distance };
        far + slow + self.dice.time(Duration::ZERO..slow / 2 + Duration::from_micros(100))
    }

    fn link(&mut self, from: Pid, to: Pid) -> &mut Link {
        let (dice, slowest) = (&mut self.dice, self.rates.slowest);
        self.links.entry((from, to)).or_insert_with(|| Link {
            delay: dice.time(Duration::from_micros(100)..Duration::from_millis(1))
                + dice.short_time(slowest),
            last: [Duration::ZERO; 2],
            cut_until: Duration::ZERO,
        })
    }
}

/// Whether the request or its answer contains a schema.
const fn carries_schema(ask: &Ask) -> bool {
    matches!(
        ask,
        Ask::Peer(_, PeerRequest::MigrationRequest { .. } | PeerRequest::DefinitionsUpdate(_))
    )
}

impl Exchange {
    fn touches(&self, pid: Pid) -> bool {
        self.caller.0 == pid || self.callee.is_some_and(|(callee, _)| callee == pid)
    }
}
