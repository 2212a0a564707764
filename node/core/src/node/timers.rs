//! The timers of a node.

use crate::{ids::HostId, io::RequestId};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// The purpose of a timer. At most one timer exists for each purpose.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Timer {
    /// Gossip's next step.
    Gossip,
    /// To resolve the seeds again while a peer is down.
    ResolveSeeds,
    /// The back-off of the procedure.
    ProcedureRetry,
    /// The back-off of joining.
    JoiningRetry,
    /// To watch a host's upgrade state again after the watch broke.
    WatchRetry(HostId),
    /// To warn that the procedure takes long.
    SlowWarning,
    /// The next try of the first boot.
    BootRetry,
    /// To ask again for the change by which a host leaves.
    DepartureRetry,
    /// To ask for a read index again.
    BarrierRetry,
    /// The time in which a founder gathers requests is over.
    ModifyGathered,
    /// A membership change took too long.
    ModifyExpired(RequestId),
    /// A snapshot was sent to this host, and the host has not confirmed it.
    SnapshotSent(HostId),
    /// A command was submitted, and was not seen applied in time.
    OperationUnconfirmed(RequestId),
    /// A schema change took too long.
    OperationExpired(RequestId),
    /// The other nodes have not applied a schema change in time.
    AgreementExpired(RequestId),
    /// The oldest delayed read has waited long enough.
    ReadExpired,
    /// The watchers may get the next status.
    StatusPause,
    /// To check whether the schema version of a host still differs.
    SyncCheck(HostId),
    /// To purge the deletions that no member needs any more.
    Purge,
}

/// The timers that are set.
#[derive(Debug, Default)]
pub struct Timers {
    at: BTreeMap<Timer, Duration>,
    /// The same timers, the earliest first.
    by_time: BTreeSet<(Duration, Timer)>,
}

impl Timers {
    /// Sets a timer, or moves it to another time.
    pub fn set(&mut self, timer: Timer, at: Duration) {
        self.unset(timer);
        self.at.insert(timer, at);
        self.by_time.insert((at, timer));
    }

    /// Removes a timer.
    pub fn unset(&mut self, timer: Timer) {
        if let Some(at) = self.at.remove(&timer) {
            self.by_time.remove(&(at, timer));
        }
    }

    /// Whether it is set.
    pub fn is_set(&self, timer: Timer) -> bool {
        self.at.contains_key(&timer)
    }

    /// When the next one is due.
    pub fn next(&self) -> Option<Duration> {
        self.by_time.first().map(|(at, _)| *at)
    }

    /// Removes the timers that are due, and returns them.
    pub fn due(&mut self, now: Duration) -> Vec<Timer> {
        let due = self.by_time.iter().take_while(|(at, _)| *at <= now);
        let mut due: Vec<_> = due.map(|(_, timer)| *timer).collect();
        due.sort_unstable();
        for timer in &due {
            self.unset(*timer);
        }
        due
    }
}
