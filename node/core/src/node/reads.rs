//! Delays a client's read while this node has a schema change in its log that it has not applied.
//!
//! The leader answers a schema change as soon as the live members have it in their logs (see
//! [`super::agreement`]). Without this delay, a client could then read the former schema from one
//! of them. A read of `system.peers` also waits until the peers show the change, because a driver
//! that sees different schema versions there sleeps for 200 ms.

use super::{
    Node, Timer,
    agreement::{AGREEMENT_LIMIT, Applied},
};
use crate::{
    cql::ast::Statement,
    io::{ClientRequest, RequestId},
    upgrade::UpgradeState,
};
use std::{mem, time::Duration};

/// The reads that wait.
#[derive(Debug, Default)]
pub struct Reads {
    waiting: Vec<Waiting>,
    /// The last index of the Raft log.
    last_index: u64,
    /// [`AGREEMENT_LIMIT`] after the log has last grown. From then on no read waits, so a node
    /// without a majority answers at once.
    fresh_until: Duration,
}

#[derive(Debug)]
struct Waiting {
    id: RequestId,
    request: ClientRequest,
    awaited: Awaited,
    until: Duration,
}

#[derive(Clone, Copy, Debug)]
enum Awaited {
    /// This node applies its log up to this index.
    Applied(u64),
    /// The live peers show this change, or a later one.
    Shown(Applied),
}

impl Node {
    /// Answers a statement that changes no schema, in this step or a later one.
    pub(super) fn read_when_current(&mut self, id: RequestId, request: ClientRequest) {
        // A write must run before `Node::settle`, so that the node reacts to it in the same step.
        if matches!(request.statement, Statement::Modify(_)) {
            return self.run_statement(id, &request);
        }
        let (awaited, until) = (Awaited::Applied(self.reads.last_index), self.reads.fresh_until);
        self.answer_or_keep(Waiting { id, request, awaited, until });
    }

    /// Answers the reads that need not wait any longer. Returns whether it answered one.
    pub(super) fn settle_reads(&mut self) -> bool {
        let last_index = self.group0.raft.as_ref().map_or(0, |(_, group)| group.last_index());
        if mem::replace(&mut self.reads.last_index, last_index) != last_index {
            self.reads.fresh_until = self.now.elapsed + AGREEMENT_LIMIT;
        }
        let waiting = mem::take(&mut self.reads.waiting);
        let count = waiting.len();
        for read in waiting {
            self.answer_or_keep(read);
        }
        match self.reads.waiting.first() {
            Some(oldest) => self.timers.set(Timer::ReadExpired, oldest.until),
            None => self.timers.unset(Timer::ReadExpired),
        }
        self.reads.waiting.len() < count
    }

    fn answer_or_keep(&mut self, read: Waiting) {
        let may_wait = self.now.elapsed < read.until
            && self.upgrade_state() == UpgradeState::PostRaft
            && !self.shutdown.has_begun();
        match may_wait.then(|| self.still_awaited(&read)).flatten() {
            Some(awaited) => self.reads.waiting.push(Waiting { awaited, ..read }),
            None => self.run_statement(read.id, &read.request),
        }
    }

    fn still_awaited(&self, read: &Waiting) -> Option<Awaited> {
        let change = match read.awaited {
            Awaited::Applied(index) if self.group0.applied() < index => return Some(read.awaited),
            Awaited::Applied(_) if system_table(&read.request) == Some("peers") => {
                self.last_applied()?
            }
            Awaited::Applied(_) => return None,
            Awaited::Shown(change) => change,
        };
        if self.do_peers_show(change) { None } else { Some(Awaited::Shown(change)) }
    }
}

/// The table of the keyspace `system` from which the request selects, if it does.
fn system_table(request: &ClientRequest) -> Option<&str> {
    let Statement::Select(select) = &request.statement else { return None };
    let keyspace = select.from.keyspace.as_ref().or(request.keyspace.as_ref())?;
    (keyspace == "system").then_some(&select.from.name)
}
