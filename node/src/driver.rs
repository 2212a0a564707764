//! The driver loop of the node. It gathers inputs, passes each to the state machine, and carries
//! out the returned [`Effects`] in this order: `ahead` (messages that need not wait for the disk),
//! `persist`, `send`, `apply`, `reply`.
//!
//! The loop shares a thread with the connections to peers, because waking another thread costs more
//! than a Raft message. A slow transaction delays only these connections. If a transaction
//! fails, the loop drops the remaining effects of the current turn (one batch of inputs). The state
//! machine then makes no further changes. The process stays alive to report the reason and to
//! answer reads.

use crate::{
    cost::{RoundTrips, Window},
    disk::{Disk, DiskError},
    health::Health,
    injection::Injections,
    metrics::Metrics,
    port::{Answers, Asker, ClientAnswer, Delivery, Inbox},
};
use group0_core::{
    cql::{frame::Event, reply::ClientReply},
    ids::{Micros, Now},
    io::{Apply, Effects, Input, Reply, RequestId, Send},
    store::Persist,
};
use std::{
    collections::BTreeMap,
    mem,
    time::{Duration, SystemTime, UNIX_EPOCH},
};
use tokio::{
    sync::{broadcast, mpsc},
    task::{spawn_blocking, yield_now},
    time::{Instant, sleep_until},
};
use tokio_util::sync::CancellationToken;

/// The maximum number of inputs that the driver loop processes in one turn. All inputs of a turn
/// share one disk transaction, which saves time. But the first input must wait until the whole turn
/// is processed.
const TURN: usize = 256;
/// The number of rows returned to CQL clients at which one turn of the driver loop stops taking
/// inputs. The remaining inputs wait for the next turn. Long rows count as one row per KiB.
///
/// The limit protects the node's memory. Without it, one turn could answer 256 queries that each
/// select the columns of `system.peers` many times.
const ROWS_MAX: usize = 10_000;
/// The shortest time between two [`Input::Measured`].
const MEASURED_EVERY: Duration = Duration::from_millis(200);
/// After this time without a transaction, the node counts as idle and calls [`Store::tidy`].
const IDLE_AFTER: Duration = Duration::from_secs(1);

/// The state machine that the driver runs.
pub trait Machine: std::marker::Send + 'static {
    /// Processes an input at that time and returns its effects.
    fn step(&mut self, now: Now, input: Input) -> Effects;

    /// Answers a request after the store has failed. CQL queries and `GetStatus` are answered
    /// normally. Any other request gets a refusal that contains `failure`. Returns `None` for an
    /// input that is not a request. The state machine does not change.
    fn read(&self, _input: &Input, _failure: &str) -> Option<Reply> {
        None
    }

    /// Reports that the store has taken the writes of all steps so far.
    fn note_stored(&mut self) {}

    /// Reports that the writes since the last [`Self::note_stored`] have failed. Reads must not
    /// show them.
    fn forget_unstored(&mut self) {}
}

/// Carries out the driver's sends.
pub trait Outgoing: std::marker::Send + 'static {
    /// Starts the send without waiting for its end.
    fn carry_out(&mut self, send: Send);
}

/// Carries out the driver's transactions.
pub trait Store: std::marker::Send + 'static {
    /// Returns once the transaction and all earlier ones are durable. May return earlier if
    /// [`Persist::is_deferred`] is set.
    fn commit(&mut self, persist: &Persist) -> Result<(), DiskError>;

    /// Begins work that no request waits for. The driver calls it once when the node becomes idle.
    fn tidy(&mut self) -> Result<(), DiskError> {
        Ok(())
    }

    /// Ends the use of the store after a clean stop. The driver does not call it after a failure.
    fn close(self) -> Result<(), DiskError>
    where
        Self: Sized,
    {
        Ok(())
    }
}

impl Store for Disk {
    fn commit(&mut self, persist: &Persist) -> Result<(), DiskError> {
        Self::commit(self, persist)
    }

    fn tidy(&mut self) -> Result<(), DiskError> {
        self.begin_tidying()
    }

    fn close(self) -> Result<(), DiskError> {
        Self::close(self)
    }
}

/// Tells the machine the time: elapsed time since the start, and the wall clock.
#[derive(Clone, Copy, Debug)]
pub struct Clock {
    started: Instant,
}

impl Clock {
    /// A clock whose elapsed time starts now.
    pub fn start() -> Self {
        Self { started: Instant::now() }
    }

    /// The current time.
    pub fn now(&self) -> Now {
        let wall = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        Now {
            elapsed: self.started.elapsed(),
            wall: Micros(i64::try_from(wall.as_micros()).unwrap_or(i64::MAX)),
        }
    }

    /// The moment with this elapsed time; `None` if it is beyond the range of the clock.
    fn at(&self, elapsed: Duration) -> Option<Instant> {
        self.started.checked_add(elapsed)
    }
}

/// Everything that the driver loop needs besides the state machine.
pub struct DriverIo<S, O> {
    /// The clock. It must be the one that gave the time at which the state machine was created.
    pub clock: Clock,
    /// The network.
    pub outgoing: O,
    /// The inputs.
    pub inbox: Inbox,
    /// Receives what the machine applies, except the events for CQL clients.
    pub applied: mpsc::UnboundedSender<Apply>,
    /// Receives the events for CQL clients. They wake no thread unless a client has registered.
    pub events: broadcast::Sender<Event>,
    /// Receives failures of the store, and when a transaction begins and ends.
    pub health: Health,
    /// Counts transactions, persisted steps and refusals.
    pub metrics: Metrics,
    /// The durations of small calls, measured by the network.
    pub round_trips: RoundTrips,
    /// The points at which a test kills the process.
    pub injections: Injections,
    /// Stops the loop when it is cancelled.
    pub stop: CancellationToken,
    /// The store.
    pub store: S,
}

/// Runs one machine.
pub struct Driver<M, S, O> {
    askers: BTreeMap<RequestId, Asker>,
    io: DriverIo<S, O>,
    machine: M,
    /// Inputs that the last turn left unprocessed, because it had reached [`ROWS_MAX`].
    left: Vec<Delivery>,
    wake_at: Option<Duration>,
    /// Whether the store has a transaction that may not be durable yet.
    has_deferred: bool,
    /// The end of the last transaction, unless the store was tidied since then.
    written: Option<Instant>,
    fsyncs: Window,
    measured: Duration,
}

impl<M: Machine, S: Store, O: Outgoing> Driver<M, S, O> {
    /// A driver that has not started yet.
    pub fn new(machine: M, io: DriverIo<S, O>) -> Self {
        let (askers, left, fsyncs) = (BTreeMap::new(), Vec::new(), Window::default());
        Self {
            askers,
            io,
            machine,
            left,
            wake_at: None,
            has_deferred: false,
            written: None,
            fsyncs,
            measured: Duration::ZERO,
        }
    }

    /// Carries out the first effects, then runs the loop until it is stopped.
    pub async fn run(mut self, first: Effects) {
        let mut effects = first;
        loop {
            if let Err(error) = self.carry_out(effects).await {
                tracing::error!(target: "storage", %error, "a transaction failed; from now on this node only answers reads");
                self.io.health.set_broken(error.to_string());
                if matches!(error, DiskError::Full { .. }) {
                    self.io.health.set_full();
                }
                return self.answer_reads(&error.to_string()).await;
            }
            let Some(inputs) = self.gather().await else { break };
            effects = self.turn(inputs);
        }

        // The last messages must reach the peers while the store closes and a large schema is freed.
        let (machine, store) = self.into_parts();
        let close = move || {
            if let Err(error) = store.close() {
                tracing::warn!(target: "storage", %error, "the last checkpoint failed; the next start needs all files of the store");
            }
            drop(machine);
        };
        drop(spawn_blocking(close).await);
    }

    /// Drops everything else, which stops the services.
    fn into_parts(self) -> (M, S) {
        (self.machine, self.io.store)
    }

    /// Runs after the store has failed: answers reads and refuses all other requests. Requests that
    /// were pending at the time of the failure get no answer, because their changes may not be
    /// durable.
    async fn answer_reads(mut self, failure: &str) {
        self.machine.forget_unstored();
        self.askers.clear();
        self.wake_at = None;
        while let Some(inputs) = self.gather().await {
            for Delivery { input, asker } in inputs {
                if self.is_wanted(&input, asker) {
                    self.machine
                        .read(&input, failure)
                        .into_iter()
                        .for_each(|reply| self.reply(reply));
                }
            }
            self.askers.clear();
        }
    }

    async fn gather(&mut self) -> Option<Vec<Delivery>> {
        // The connections write the messages of the last turn, and read those for the next one.
        yield_now().await;

        let wake = self.wake_at.and_then(|at| self.io.clock.at(at));
        let woken = async {
            match wake {
                // A timer would round this time up to the next millisecond.
                Some(at) if at <= Instant::now() => {}
                Some(at) => sleep_until(at).await,
                None => std::future::pending().await,
            }
        };
        let mut inputs = mem::take(&mut self.left);
        tokio::select! {
            biased;
            () = self.io.stop.cancelled() => return None,
            () = std::future::ready(()), if !inputs.is_empty() => {}
            first = self.io.inbox.next() => inputs.push(first?),
            () = woken => {}
        }
        while inputs.len() < TURN
            && let Some(next) = self.io.inbox.ready()
        {
            inputs.push(next);
        }
        Some(inputs)
    }

    /// Passes the inputs to the state machine, and returns their combined effects. Passes
    /// [`Input::Measured`] before them and [`Input::Wake`] after them, if these are due. Once the
    /// answers to CQL clients contain [`ROWS_MAX`] rows, keeps the remaining inputs for the next turn.
    fn turn(&mut self, inputs: Vec<Delivery>) -> Effects {
        let now = self.io.clock.now();
        let is_woken = self.wake_at.is_some_and(|at| at <= now.elapsed) || inputs.is_empty();
        let mut turn = self.measured(now).map(|input| self.machine.step(now, input));

        let (mut inputs, mut answered) = (inputs.into_iter(), 0);
        while answered < ROWS_MAX
            && let Some(Delivery { input, asker }) = inputs.next()
        {
            if self.is_wanted(&input, asker) {
                let effects = self.machine.step(self.io.clock.now(), input);
                answered += rows(&effects);
                turn = Some(after(turn, effects));
            }
        }
        self.left.extend(inputs);

        if is_woken {
            turn = Some(after(turn, self.machine.step(self.io.clock.now(), Input::Wake)));
        }
        turn.unwrap_or_else(|| Effects { wake_at: self.wake_at, ..Effects::default() })
    }

    /// Returns whether to pass the input to the state machine. Every input is passed, with one
    /// exception: [`Input::Gone`] (the sender no longer waits) is skipped if its request was
    /// already answered. For a new request, this function also records where to send the answers.
    fn is_wanted(&mut self, input: &Input, asker: Option<Asker>) -> bool {
        if let Some(asker) = asker {
            self.askers.insert(asker.id, asker);
        }
        match input {
            Input::Gone(id) => self.askers.remove(id).is_some(),
            _ => true,
        }
    }

    fn measured(&mut self, now: Now) -> Option<Input> {
        if now.elapsed < self.measured + MEASURED_EVERY {
            return None;
        }
        self.measured = now.elapsed;
        let (round_trip, fsync) = (self.io.round_trips.median(), self.fsyncs.median());
        (round_trip.is_some() || fsync.is_some()).then_some(Input::Measured { round_trip, fsync })
    }

    async fn carry_out(&mut self, effects: Effects) -> Result<(), DiskError> {
        let Effects { ahead, persist, send, apply, reply, wake_at } = effects;
        let precedes_sync =
            !ahead.is_empty() && self.has_work_for_store(&persist) && !persist.is_deferred;
        for send in ahead {
            self.io.outgoing.carry_out(send);
        }
        if precedes_sync {
            // The connections must write these messages before the disk blocks the thread.
            yield_now().await;
        }
        self.persist(&persist)?;
        for send in send {
            self.io.outgoing.carry_out(send);
        }
        for apply in apply {
            self.announce(apply);
        }
        for reply in reply {
            self.reply(reply);
        }
        self.wake_at = wake_at;
        if self.written.take_if(|written| written.elapsed() >= IDLE_AFTER).is_some() {
            self.with_store(S::tidy)?;
            // The allocator returns free memory by itself only while the process keeps allocating.
            mimalloc::collect(true);
        }
        Ok(())
    }

    fn announce(&self, apply: Apply) {
        let events = apply.events();
        if events.is_empty() {
            drop(self.io.applied.send(apply));
        }
        for event in events {
            // Sending fails only if no client has registered.
            drop(self.io.events.send(event));
        }
    }

    const fn has_work_for_store(&self, persist: &Persist) -> bool {
        !persist.writes.is_empty() || (self.has_deferred && !persist.is_deferred)
    }

    /// Lets `/readyz` report a disk that does not answer during the call.
    fn with_store<T>(&mut self, call: impl FnOnce(&mut S) -> T) -> T {
        self.io.health.set_committing(true);
        let result = call(&mut self.io.store);
        self.io.health.set_committing(false);
        result
    }

    fn persist(&mut self, persist: &Persist) -> Result<(), DiskError> {
        self.io.injections.strike("before", &persist.points);
        if self.has_work_for_store(persist) {
            let begin = Instant::now();
            self.with_store(|store| store.commit(persist))?;
            let took = begin.elapsed();
            self.machine.note_stored();
            self.written = Some(begin + took);
            self.has_deferred = persist.is_deferred;
            if !persist.is_deferred {
                self.fsyncs.record(took);
                self.io.metrics.fsync(took);
            }
            self.io.metrics.steps(&persist.points);
        }
        self.io.injections.strike("after", &persist.points);
        Ok(())
    }

    fn reply(&mut self, reply: Reply) {
        match reply {
            Reply::Peer { id, outcome } => {
                let is_last = outcome.is_err();
                if let Err(refusal) = &outcome {
                    self.io.metrics.refusal(refusal);
                }
                self.answer(id, is_last, |answers| match answers {
                    Answers::Peer(peer) => peer.try_send(outcome).is_ok(),
                    _ => false,
                });
            }
            Reply::Client { id, reply } => self.answer_client(id, ClientAnswer::Reply(reply)),
            Reply::SchemaRead { id, read } => self.answer_client(id, ClientAnswer::Read(read)),
            Reply::Admin { id, reply } => {
                let is_last = matches!(reply, group0_core::io::AdminReply::Refused(_));
                self.answer(id, is_last, |answers| match answers {
                    Answers::Admin(admin) => admin.try_send(reply).is_ok(),
                    _ => false,
                });
            }
        }
    }

    fn answer_client(&mut self, id: RequestId, answer: ClientAnswer) {
        if let Some(Asker { answers: Answers::Client(client), .. }) = self.askers.remove(&id) {
            drop(client.send(answer));
        }
    }

    /// Sends one answer to the client or peer that made the request `id`. If a status update cannot
    /// be delivered to a watching client, this function closes the client's channel. That ends the
    /// request, and the loop then receives [`Input::Gone`].
    fn answer(&mut self, id: RequestId, is_last: bool, deliver: impl FnOnce(&Answers) -> bool) {
        let Some(asker) = self.askers.get_mut(&id) else { return };
        let was_delivered = deliver(&asker.answers);
        if is_last || !asker.watches {
            self.askers.remove(&id);
        } else if !was_delivered {
            asker.answers = closed();
        }
    }
}

fn closed() -> Answers {
    Answers::Admin(mpsc::channel(1).0)
}

fn after(before: Option<Effects>, effects: Effects) -> Effects {
    match before {
        Some(before) => before.then(effects),
        None => effects,
    }
}

/// The number of rows in the answers to CQL clients.
fn rows(effects: &Effects) -> usize {
    let of_reply = |reply: &Reply| match reply {
        Reply::Client { reply: ClientReply::Rows(set), .. } => {
            set.rows.len().max(set.bytes() / 1024)
        }
        _ => 0,
    };
    effects.reply.iter().map(of_reply).sum()
}
