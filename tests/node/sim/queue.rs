//! The future events of the world, in the order of time.

use crate::{
    injector::Injection,
    process::{Answer, Arrival, Ask, ExchangeId, Pid},
};
use group0_core::io::{Header, Message};
use std::{collections::BTreeMap, net::SocketAddr, time::Duration};

/// A future event.
#[derive(Clone, Debug)]
pub enum Event {
    /// A process receives something, unless it has restarted in the meantime.
    Arrive {
        to: Pid,
        /// The start of the process for which the arrival is meant.
        life: u32,
        arrival: Arrival,
    },
    /// A message reaches an address.
    Message { to: SocketAddr, header: Header, message: Message },
    /// A request reaches its address.
    Request { exchange_id: ExchangeId, to: SocketAddr, ask: Ask },
    /// An answer reaches the caller.
    Answer {
        exchange_id: ExchangeId,
        answer: Answer,
        /// Whether no other answer follows.
        is_last: bool,
    },
    /// The connection of a request breaks.
    Refused(ExchangeId),
    /// The timeout of a request has passed.
    Deadline(ExchangeId),
    /// Time to check whether the link from one process to the other is still cut.
    KeepAlive(Pid, Pid),
    /// Time to check whether the process has been paused since this moment.
    StillPaused(Pid, Duration),
    /// A paused process continues.
    Resume(Pid),
    /// The step of the scenario with this number happens.
    ScriptStep(usize),
    /// A process starts, unless it is running.
    Start(Pid),
    /// A process that was asked to end is killed if it is still running.
    Kill(Pid, u32),
    /// A fault occurs.
    Fault(Injection),
    /// No more faults occur from now on.
    FaultsEnd,
}

/// The future events. Events at the same time happen in the order in which they were added.
#[derive(Debug, Default)]
pub struct Queue {
    /// Boxed, because events are large and the map moves them.
    events: BTreeMap<(Duration, u64), Box<Event>>,
    last: u64,
}

impl Queue {
    /// Adds an event.
    pub fn put(&mut self, at: Duration, event: Event) {
        self.last += 1;
        self.events.insert((at, self.last), Box::new(event));
    }

    /// The time of the next event.
    pub fn next_at(&self) -> Option<Duration> {
        self.events.first_key_value().map(|((at, _), _)| *at)
    }

    /// Removes and returns the next event.
    pub fn take(&mut self) -> Option<(Duration, Event)> {
        self.events.pop_first().map(|((at, _), event)| (at, *event))
    }
}
