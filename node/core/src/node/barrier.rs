//! Implements read barriers of group 0. A read barrier has passed once this node has applied
//! everything that was committed when the wait began.
//!
//! The node first requests the read index from Raft. This is the log index up to which the node
//! must apply the log. Barriers that begin at the same time share one request. Raft may silently
//! drop a request, so the node repeats it after `RETRY`. The node accepts the answer to any of
//! these attempts, not only to the latest. Otherwise the barrier would never pass if the leader
//! takes longer than `RETRY` to answer.

use super::{Node, Timer};
use crate::{
    io::{AdminReply, RequestId},
    raft::Group,
    upgrade::machine,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// The time after which an unanswered request for a read index is repeated.
const RETRY: Duration = Duration::from_millis(200);

/// A waiter for a read barrier.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Waiter {
    /// The upgrade procedure.
    Procedure,
    /// The first boot.
    Boot,
    /// The departure of a host.
    Departure,
    /// Schema changes.
    Operations,
    /// A caller of the Admin service.
    Request(RequestId),
}

/// The waiters, and the requests for read indexes.
#[derive(Debug, Default)]
pub struct Barriers {
    /// The number of the last request.
    last: u64,
    waiting: BTreeMap<Waiter, Waiting>,
}

#[cfg(test)]
impl Barriers {
    /// Whether that caller still waits.
    pub fn is_awaited_by(&self, id: RequestId) -> bool {
        self.waiting.contains_key(&Waiter::Request(id))
    }
}

#[derive(Debug)]
struct Waiting {
    since: Duration,
    limit: Duration,
    needs_request: bool,
    /// Requests since the wait began.
    requests: BTreeSet<u64>,
    /// The index that must be applied.
    reached: Option<u64>,
}

impl Barriers {
    /// Requests one read index for all waiters that need one.
    fn request_index(&mut self, group: &mut Group) {
        let mut to_request =
            self.waiting.values_mut().filter(|waiting| waiting.needs_request).peekable();
        let request = self.last + 1;
        if to_request.peek().is_some() && group.read_index(request).is_ok() {
            self.last = request;
            for waiting in to_request {
                waiting.needs_request = false;
                waiting.requests.insert(request);
            }
        }
    }

    /// Records the read index with which Raft has answered a request.
    pub fn read_index_known(&mut self, request: u64, index: u64) {
        for waiting in
            self.waiting.values_mut().filter(|waiting| waiting.requests.contains(&request))
        {
            waiting.reached.get_or_insert(index);
        }
    }

    /// The waiters whose index is applied.
    fn passed(&self, applied: u64) -> Vec<Waiter> {
        let is_done = |waiting: &Waiting| waiting.reached.is_some_and(|index| index <= applied);
        self.waiting
            .iter()
            .filter(|(_, waiting)| is_done(waiting))
            .map(|(waiter, _)| *waiter)
            .collect()
    }
}

impl Node {
    /// Starts a wait for a read barrier. If this waiter is already waiting, the new wait replaces
    /// the old one.
    pub(super) fn barrier(&mut self, waiter: Waiter) {
        self.barrier_within(waiter, self.settings.raft_operation_timeout);
    }

    /// Like [`Self::barrier`], with its own time limit.
    pub(super) fn barrier_within(&mut self, waiter: Waiter, limit: Duration) {
        let waiting = Waiting {
            since: self.now.elapsed,
            limit,
            needs_request: true,
            requests: BTreeSet::new(),
            reached: None,
        };
        self.group0.barriers.waiting.insert(waiter, waiting);
        if !self.timers.is_set(Timer::BarrierRetry) {
            self.timers.set(Timer::BarrierRetry, self.now.elapsed + RETRY);
        }
    }

    pub(super) fn forget_barrier(&mut self, waiter: Waiter) {
        self.group0.barriers.waiting.remove(&waiter);
    }

    pub(super) fn request_read_index(&mut self) {
        if let Some((_, group)) = &mut self.group0.raft {
            self.group0.barriers.request_index(group);
        }
    }

    /// Repeats unanswered requests, and ends the waits that took too long.
    pub(super) fn barrier_retry(&mut self) {
        let now = self.now.elapsed;
        let mut expired = Vec::new();
        for (waiter, waiting) in &mut self.group0.barriers.waiting {
            waiting.needs_request = waiting.reached.is_none();
            if now.saturating_sub(waiting.since) >= waiting.limit {
                expired.push((*waiter, waiting.limit, waiting.reached));
            }
        }
        for (waiter, limit, reached) in expired {
            let cause = reached.map_or_else(
                || self.no_answer_report(limit),
                |index| self.lag_report(index, limit),
            );
            self.end_barrier(waiter, Err(cause));
        }
        if !self.group0.barriers.waiting.is_empty() {
            self.timers.set(Timer::BarrierRetry, now + RETRY);
        }
    }

    fn lag_report(&self, index: u64, limit: Duration) -> String {
        let applied = self.group0.applied();
        format!(
            "this node has applied the log of group 0 only up to index {applied} after waiting \
             {limit:?}, but needs index {index}. If the applied index does not grow, check this \
             node's log messages for the cause"
        )
    }

    pub(super) fn release_barriers(&mut self) {
        for waiter in self.group0.barriers.passed(self.group0.applied()) {
            self.end_barrier(waiter, Ok(()));
        }
    }

    /// Ends all waits, and tells the callers of the Admin service why.
    pub(super) fn end_barriers(&mut self, why: &str) {
        for waiter in std::mem::take(&mut self.group0.barriers.waiting).into_keys() {
            if let Waiter::Request(id) = waiter {
                self.reply_admin(id, AdminReply::Refused(why.into()));
            }
        }
    }

    fn end_barrier(&mut self, waiter: Waiter, outcome: Result<(), String>) {
        self.forget_barrier(waiter);
        match waiter {
            Waiter::Procedure => {
                self.figures.progressed();
                self.upgrade_event(machine::Event::Barrier(outcome));
            }
            Waiter::Boot => self.boot_barrier(&outcome),
            Waiter::Departure => self.departure_barrier(&outcome),
            Waiter::Operations => self.operations_barrier(&outcome),
            Waiter::Request(id) => self
                .reply_admin(id, outcome.map_or_else(AdminReply::Refused, |()| AdminReply::Done)),
        }
    }
}
