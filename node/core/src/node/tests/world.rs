//! Simulates a small cluster: real nodes in memory, their stores, and the network between them. By
//! default, a message takes a millisecond. A test can make the network lose messages.

use crate::{
    cql::{
        self,
        reply::{ClientReply, CqlError},
    },
    ids::{HostId, Micros, Now},
    io::{
        AdminReply, AdminRequest, Apply, CallError, CallId, ClientRequest, Effects, Header, Input,
        Lagging, Message, PeerReply, PeerRequest, Refusal, Reply, RequestId, Send, Settings,
    },
    node::{Node, StartError},
    store::{Image, Persist, Table, Write},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    time::Duration,
};

/// The delay between two hosts, one way.
const DELAY: Duration = Duration::from_millis(1);
const EPOCH: i64 = 1_800_000_000_000_000;

/// The sender of a request.
enum Asker {
    Peer { node: usize, of: usize, call: CallId },
    Outside,
}

pub struct Host {
    pub settings: Settings,
    pub node: Option<Node>,
    pub store: BTreeMap<(Table, Vec<u8>), Vec<u8>>,
    life: u32,
    /// The calls that this host has received since its last crash, as (caller, call id). When this
    /// host crashes, all these calls fail. A caller that already has its answer ignores the
    /// failure.
    asked_by: Vec<(usize, CallId)>,
    wake_at: Duration,
    pub ready: Result<(), String>,
    /// Why its schema lags, as it reported last.
    pub lagging: Option<Lagging>,
    /// The persisted points so far.
    pub points: Vec<crate::store::Point>,
    /// Crash at this point, right before (`false`) or right after (`true`) its transaction is
    /// durable.
    pub crash_at: Option<(crate::store::Point, bool)>,
    /// The transaction in which the host crashes: 1 is the next transaction. The second value says
    /// whether the crash comes after the transaction is durable.
    pub crash_in: Option<(usize, bool)>,
    /// How far the host's wall clock is ahead.
    pub fast: Duration,
    /// The number of steps.
    pub steps: u64,
    /// The number of messages and calls that the host has sent.
    pub sent: usize,
    /// The number of transactions so far.
    pub transactions: usize,
    /// Whether the host may stop itself. Otherwise that fails the test.
    pub may_stop: bool,
    /// Why the host has last stopped itself.
    pub stopped: Option<String>,
    /// Whether it was ever started.
    pub started: bool,
    /// The CQL addresses of the hosts that it has announced as new to its clients.
    pub joined: Vec<SocketAddr>,
}

pub struct World {
    /// The keyspace that clients have chosen with `USE`.
    pub keyspace: Option<String>,
    pub hosts: Vec<Host>,
    /// Schedules a second crash, as (host number, crash point). The crash point has the same form
    /// as `crash_in`, but its transaction count starts only when the first crash happens.
    pub crash_next: Option<(usize, (usize, bool))>,
    pub now: Duration,
    queue: BTreeMap<(Duration, u64), (usize, u32, Input)>,
    sequence: u64,
    askers: BTreeMap<RequestId, Asker>,
    pub replies: BTreeMap<RequestId, ClientReply>,
    pub admin_replies: BTreeMap<RequestId, AdminReply>,
    /// The delay of all messages, one way.
    pub delay: Duration,
    /// Whether the network loses the schema changes that nodes push to each other.
    pub loses_pushes: bool,
    /// The verbs of calls that the network loses.
    pub loses: BTreeSet<&'static str>,
    /// Whether the network loses gossip.
    pub loses_gossip: bool,
    /// Whether the DNS name of the seed node resolves. The seed node is usually the first host. If
    /// the name does not resolve, each host gets its own address as its only seed address.
    pub has_names: bool,
    /// Pairs of hosts that cannot reach each other, the smaller number first.
    pub cuts: BTreeSet<(usize, usize)>,
    /// The time, the caller and the verb of each call.
    pub calls: Vec<(Duration, usize, &'static str)>,
    /// The sent messages, while a test records them.
    pub overheard: Option<Vec<(usize, usize, Message)>>,
    /// The answers to [`World::ask`].
    pub peer_replies: BTreeMap<RequestId, Result<PeerReply, Refusal>>,
}

pub fn settings(number: u8) -> Settings {
    let address = |port| SocketAddr::from(([127, 0, 0, number], port));
    Settings {
        cluster_name: "test".into(),
        broadcast_address: address(7000),
        rpc_address: address(9042),
        data_center: "datacenter1".into(),
        rack: "rack1".into(),
        num_tokens: 2,
        seeds: vec![([127, 0, 0, 1], 7000).into()],
        is_first_seed: number == 1,
        replaces: None,
        recovery_leader: None,
        flag: None,
        hold: false,
        config: BTreeMap::new(),
        failure_detector_timeout: Duration::from_secs(2),
        raft_operation_timeout: Duration::from_secs(10),
        random_seed: number.into(),
        fails_before_synchronize: None,
        raft_tick: Duration::from_millis(100),
    }
}

impl Host {
    pub fn new(number: u8) -> Self {
        Self {
            settings: settings(number),
            node: None,
            store: BTreeMap::new(),
            life: 0,
            asked_by: vec![],
            wake_at: Duration::MAX,
            ready: Err("not started".into()),
            lagging: None,
            points: vec![],
            crash_at: None,
            crash_in: None,
            fast: Duration::ZERO,
            steps: 0,
            sent: 0,
            transactions: 0,
            may_stop: false,
            stopped: None,
            started: false,
            joined: vec![],
        }
    }

    /// Returns `None` if the host does not crash in this transaction. Returns `Some(true)` if it
    /// crashes after the transaction is durable, and `Some(false)` if it crashes before.
    fn crashes(&mut self, persist: &Persist) -> Option<bool> {
        let at = self
            .crash_at
            .filter(|(point, _)| persist.points.contains(point))
            .map(|(_, after)| after);
        let is_transaction = !persist.writes.is_empty();
        self.transactions += usize::from(is_transaction);
        if let Some((left, _)) = self.crash_in.as_mut().filter(|_| is_transaction) {
            *left -= 1;
        }
        at.or(self.crash_in.filter(|(left, _)| *left == 0).map(|(_, after)| after))
    }

    /// A value in the host's store, readable even if the host is down.
    pub fn stored(&self, key: &str) -> Option<String> {
        self.store
            .get(&(Table::Local, key.into()))
            .map(|value| String::from_utf8(value.clone()).unwrap())
    }
}

impl World {
    pub fn new(hosts: u8) -> Self {
        Self {
            hosts: (1..=hosts).map(Host::new).collect(),
            crash_next: None,
            keyspace: None,
            now: Duration::ZERO,
            queue: BTreeMap::new(),
            sequence: 0,
            askers: BTreeMap::new(),
            replies: BTreeMap::new(),
            admin_replies: BTreeMap::new(),
            loses_pushes: false,
            loses: BTreeSet::new(),
            loses_gossip: false,
            has_names: true,
            delay: DELAY,
            cuts: BTreeSet::new(),
            calls: vec![],
            overheard: None,
            peer_replies: BTreeMap::new(),
        }
    }

    /// Copies another world: the same simulated time, and the same hosts with their settings and
    /// stored data. All hosts of the copy are stopped.
    pub fn after(other: &Self) -> Self {
        let mut world = Self {
            now: other.now,
            loses_pushes: other.loses_pushes,
            ..Self::new(u8::try_from(other.hosts.len()).unwrap())
        };
        for (host, before) in world.hosts.iter_mut().zip(&other.hosts) {
            (host.settings, host.store, host.life) =
                (before.settings.clone(), before.store.clone(), before.life);
        }
        world
    }

    fn clock(&self, host: usize) -> Now {
        let wall = self.now + self.hosts[host].fast;
        Now { elapsed: self.now, wall: Micros(EPOCH + i64::try_from(wall.as_micros()).unwrap()) }
    }

    /// From now on, host `one` and each of the hosts `others` cannot reach each other.
    pub fn cut(&mut self, one: usize, others: &[usize]) {
        self.cuts.extend(others.iter().map(|other| (one.min(*other), one.max(*other))));
    }

    fn reaches(&self, one: usize, other: usize) -> bool {
        !self.cuts.contains(&(one.min(other), one.max(other)))
    }

    pub fn start(&mut self, host: usize) {
        self.try_start(host).unwrap();
    }

    /// Like [`World::start`], but returns the error if the node refuses to start.
    pub fn try_start(&mut self, host: usize) -> Result<(), StartError> {
        let now = self.clock(host);
        let this = &mut self.hosts[host];
        this.life += 1;
        this.started = true;
        this.settings.random_seed = u64::from(this.life) * 100 + host as u64;
        let image: Image = this
            .store
            .iter()
            .map(|((table, key), value)| (*table, key.clone(), value.clone()))
            .collect();
        let (node, effects) = Node::new(this.settings.clone(), &image, now)?;
        this.node = Some(node);
        self.carry_out(host, effects);
        Ok(())
    }

    pub fn crash(&mut self, host: usize) {
        let closed = || Err(CallError::Closed("connection reset".into()));
        for (caller, call) in std::mem::take(&mut self.hosts[host].asked_by) {
            self.post(self.now + self.delay, caller, Input::Answer { call, outcome: closed() });
        }
        self.hosts[host].node = None;
        self.hosts[host].life += 1;
        self.hosts[host].wake_at = Duration::MAX;
    }

    fn persist(&mut self, host: usize, persist: &Persist) {
        let store = &mut self.hosts[host].store;
        for write in &persist.writes {
            match write.clone() {
                Write::Put(table, key, value) => drop(store.insert((table, key), value)),
                Write::Delete(table, key) => drop(store.remove(&(table, key))),
                Write::DeleteRange(table, from, to) => {
                    store.retain(|(t, key), _| *t != table || *key < from || *key >= to);
                }
            }
        }
        self.hosts[host].points.extend(&persist.points);
    }

    fn carry_out(&mut self, host: usize, effects: Effects) {
        let Effects { ahead, persist, send, apply, reply, wake_at } = effects;
        for send in ahead {
            self.send(host, send);
        }
        match self.hosts[host].crashes(&persist) {
            Some(false) => return self.crash_once(host),
            Some(true) => {
                self.persist(host, &persist);
                return self.crash_once(host);
            }
            None => self.persist(host, &persist),
        }
        for send in send {
            self.send(host, send);
        }
        for apply in apply {
            match apply {
                Apply::Ready(ready) => self.hosts[host].ready = ready,
                Apply::Lagging(lagging) => self.hosts[host].lagging = lagging,
                Apply::RingChanged { joined: true, address } => {
                    self.hosts[host].joined.push(address);
                }
                Apply::Fatal(text) if self.hosts[host].may_stop => {
                    self.hosts[host].stopped = Some(text);
                    return self.crash(host);
                }
                Apply::Fatal(text) => panic!("{host}: {text}"),
                _ => {}
            }
        }
        for reply in reply {
            self.reply(reply);
        }
        self.hosts[host].wake_at = wake_at.unwrap_or(Duration::MAX);
    }

    fn crash_once(&mut self, host: usize) {
        self.hosts[host].crash_at = None;
        self.hosts[host].crash_in = None;
        if let Some((next, crash)) = self.crash_next.take() {
            self.hosts[next].crash_in = Some(crash);
        }
        self.crash(host);
    }

    fn post(&mut self, at: Duration, host: usize, input: Input) {
        self.sequence += 1;
        let life = self.hosts[host].life;
        self.queue.insert((at, self.sequence), (host, life, input));
    }

    fn at(&self, address: SocketAddr) -> Option<usize> {
        self.hosts
            .iter()
            .position(|host| host.settings.broadcast_address == address && host.node.is_some())
    }

    fn send(&mut self, from: usize, send: Send) {
        let at = self.now + self.delay;
        self.hosts[from].sent += 1;
        if let Send::Call { request, .. } = &send {
            self.calls.push((self.now, from, request.verb()));
        }
        match send {
            Send::Message { message: Message::Gossip(_), .. } if self.loses_gossip => {}
            Send::Message { to, header, message } => {
                if let Some(host) = self.at(to.address).filter(|host| self.reaches(from, *host)) {
                    self.overheard
                        .iter_mut()
                        .for_each(|heard| heard.push((from, host, message.clone())));
                    self.post(at, host, Input::Message { header, message });
                }
            }
            Send::Call { request: PeerRequest::DefinitionsUpdate(_), .. } if self.loses_pushes => {}
            Send::Call { call, request, within, .. } if self.loses.contains(request.verb()) => {
                let late = Input::Answer { call, outcome: Err(CallError::TimedOut { sent: true }) };
                self.post(self.now + within, from, late);
            }
            Send::Call { call, to, header, request, within } => {
                let closed = Err(CallError::Closed("no such host".into()));
                let late = Input::Answer { call, outcome: Err(CallError::TimedOut { sent: true }) };
                match self.at(to.address) {
                    Some(host) if !self.reaches(from, host) => {
                        self.post(self.now + within, from, late);
                    }
                    Some(host) => {
                        self.sequence += 1;
                        let id = RequestId(self.sequence);
                        self.askers.insert(id, Asker::Peer { node: from, of: host, call });
                        self.hosts[host].asked_by.push((from, call));
                        if !matches!(request, PeerRequest::WatchGroup0UpgradeState) {
                            self.post(self.now + within, from, late);
                        }
                        self.post(at, host, Input::Request { id, header, request });
                    }
                    None => self.post(at, from, Input::Answer { call, outcome: closed }),
                }
            }
            Send::Resolve => {
                let named = if self.has_names { 0 } else { from };
                let seeds = &self.hosts[from].settings.seeds;
                let addresses = if seeds.len() > 1 {
                    seeds.clone()
                } else {
                    vec![self.hosts[named].settings.broadcast_address]
                };
                self.post(
                    at,
                    from,
                    Input::Seeds { addresses, unresolved: usize::from(!self.has_names) },
                );
            }
            Send::Abort(_) => {}
        }
    }

    fn reply(&mut self, reply: Reply) {
        match reply {
            Reply::Peer { id, outcome } => {
                let Some(Asker::Peer { node, of, call }) = self.askers.get(&id) else {
                    return drop(self.peer_replies.insert(id, outcome.map(|(reply, _)| reply)));
                };
                let (node, of, call) = (*node, *of, *call);
                let input = match outcome {
                    Ok((reply @ PeerReply::State(_), path)) if self.is_watch(node, call) => {
                        Input::Update { call, reply: (reply, path) }
                    }
                    outcome => Input::Answer { call, outcome: outcome.map_err(CallError::Refused) },
                };
                if self.reaches(node, of) {
                    self.post(self.now + self.delay, node, input);
                }
            }
            Reply::Client { id, reply } => drop(self.replies.insert(id, reply)),
            Reply::SchemaRead { id, read } => drop(self.replies.insert(id, read.run())),
            Reply::Admin { id, reply } => drop(self.admin_replies.insert(id, reply)),
        }
    }

    fn is_watch(&self, node: usize, call: CallId) -> bool {
        let node = self.hosts[node].node.as_ref();
        node.is_some_and(|node| {
            matches!(node.calls.purpose(call), Some(super::super::calls::Purpose::WatchState(_)))
        })
    }

    /// Processes the next event. If it is later than `until`, only advances the time to `until` and
    /// returns false.
    fn next(&mut self, until: Duration) -> bool {
        let wake =
            self.hosts.iter().enumerate().map(|(host, this)| (this.wake_at, host)).min().unwrap();
        let message = self.queue.first_key_value().map_or(Duration::MAX, |((at, _), _)| *at);
        if wake.0.min(message) > until {
            self.now = until;
            return false;
        }
        if message <= wake.0 {
            let ((at, _), (host, life, input)) = self.queue.pop_first().unwrap();
            self.now = self.now.max(at);
            if life == self.hosts[host].life {
                self.step(host, input);
            }
        } else {
            self.now = self.now.max(wake.0);
            self.step(wake.1, Input::Wake);
        }
        true
    }

    pub fn step(&mut self, host: usize, input: Input) {
        let now = self.clock(host);
        self.hosts[host].steps += 1;
        if let Some(node) = &mut self.hosts[host].node {
            let effects = node.step(now, input);
            self.carry_out(host, effects);
        }
    }

    pub fn run(&mut self, time: Duration) {
        let until = self.now + time;
        while self.next(until) {}
    }

    /// Runs until the condition holds, for at most `limit`. Returns whether it holds.
    pub fn run_until(&mut self, limit: Duration, condition: impl Fn(&Self) -> bool) -> bool {
        let until = self.now + limit;
        while !condition(self) {
            if !self.next(until) {
                return condition(self);
            }
        }
        true
    }

    pub fn client(&mut self, host: usize, text: &str) -> RequestId {
        self.sequence += 1;
        let id = RequestId(self.sequence);
        self.askers.insert(id, Asker::Outside);
        let statement = cql::parse::parse(text).unwrap();
        let keyspace = self.keyspace.clone();
        let request = ClientRequest { statement, text: text.into(), keyspace };
        self.step(host, Input::Client { id, request });
        id
    }

    pub fn admin(&mut self, host: usize, request: AdminRequest) -> RequestId {
        self.sequence += 1;
        let id = RequestId(self.sequence);
        self.step(host, Input::Admin { id, request });
        id
    }

    /// Delivers the request of a peer to a host at once.
    pub fn ask(&mut self, host: usize, header: Header, request: PeerRequest) -> RequestId {
        self.sequence += 1;
        let id = RequestId(self.sequence);
        self.askers.insert(id, Asker::Outside);
        self.step(host, Input::Request { id, header, request });
        id
    }

    /// Delivers the message of a peer to a host at once.
    pub fn send_message(&mut self, host: usize, header: Header, message: Message) {
        self.step(host, Input::Message { header, message });
    }

    /// Runs the cluster for that time, and returns the messages that host `one` sends to host
    /// `other`.
    pub fn overhear(&mut self, one: usize, other: usize, time: Duration) -> Vec<Message> {
        self.overheard = Some(vec![]);
        self.run(time);
        let heard = self.overheard.take().unwrap_or_default().into_iter();
        heard
            .filter(|(from, to, _)| (*from, *to) == (one, other))
            .map(|(.., message)| message)
            .collect()
    }

    /// The header of a message from that host to the other one.
    pub fn header(&self, from: usize, to: HostId) -> Header {
        self.node(from).header(Some(to))
    }

    /// Shuts a host down. Returns whether it may end at once and needs no further step.
    pub fn shut_down(&mut self, host: usize) -> bool {
        let now = self.clock(host);
        let effects = self.hosts[host].node.as_mut().unwrap().step(now, Input::Shutdown);
        let ends = effects.apply.contains(&Apply::Drained) && effects.wake_at.is_none();
        self.carry_out(host, effects);
        self.crash(host);
        ends
    }

    /// Whether a request that the test sent with [`World::client`] or [`World::ask`] has no answer
    /// yet.
    pub fn has_waiting_clients(&self) -> bool {
        let is_answered =
            |id: &RequestId| self.replies.contains_key(id) || self.peer_replies.contains_key(id);
        self.askers.iter().any(|(id, asker)| matches!(asker, Asker::Outside) && !is_answered(id))
    }

    /// Whether a statement has succeeded.
    pub fn acknowledges(&self, id: RequestId) -> bool {
        self.replies.get(&id).is_some_and(|reply| !matches!(reply, ClientReply::Error(_)))
    }

    /// The outcome of a statement, which must arrive within the limit.
    pub fn outcome(&mut self, id: RequestId, limit: Duration) -> Result<(), CqlError> {
        assert!(self.run_until(limit, |world| world.replies.contains_key(&id)), "no reply");
        match &self.replies[&id] {
            ClientReply::Error(error) => Err(error.clone()),
            _ => Ok(()),
        }
    }

    /// Executes a statement, which must succeed.
    pub fn execute(&mut self, host: usize, text: &str) {
        let id = self.client(host, text);
        let outcome = self.outcome(id, Duration::from_secs(20));
        assert!(outcome.is_ok(), "{text}: {outcome:?}");
    }

    pub fn node(&self, host: usize) -> &Node {
        self.hosts[host].node.as_ref().unwrap()
    }

    pub fn all(&self, condition: impl Fn(&Node) -> bool) -> bool {
        self.hosts.iter().all(|host| host.node.as_ref().is_some_and(&condition))
    }
}
