//! Proves that a host is alive from the heartbeats that other nodes receive.

use crate::observation::HostId;
use k8s_openapi::jiff::SignedDuration;
use std::{
    collections::{BTreeMap, VecDeque},
    time::Duration,
};

/// The minimum time between the two readings of heartbeats that a [`HeartbeatPair`] compares. A
/// live host increments its heartbeat counter about once a second.
pub const MIN_READING_DISTANCE: SignedDuration = SignedDuration::from_secs(5);

/// The last heartbeat that one node has received from each host.
pub type Heartbeats = BTreeMap<HostId, Heartbeat>;

/// The last heartbeat of a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Heartbeat {
    /// The start of the host's process. 0 if no heartbeat has arrived since the asked node started.
    pub generation: u64,
    /// Grows about once a second.
    pub version: u64,
}

/// The heartbeats that one node has received from the other nodes, read at two moments. Comparing
/// the two readings reveals a dead host within seconds. ScyllaDB itself takes 20 s to report a host
/// as down.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HeartbeatPair {
    /// The heartbeats at the first moment.
    pub before: Heartbeats,
    /// The heartbeats at the second moment, read with the other facts about the node.
    pub after: Heartbeats,
    /// The time between both.
    pub between: SignedDuration,
}

impl HeartbeatPair {
    /// Whether this host was alive for at least half of the time between the two readings, and did
    /// not restart. A live host increments its heartbeat counter (`version`) about once a second,
    /// so the counter's growth shows how long the host was alive.
    pub fn is_alive(&self, host: HostId) -> bool {
        let both = self.before.get(&host).zip(self.after.get(&host));
        let least = u64::try_from(self.between.as_secs() / 2).unwrap_or_default().max(1);
        both.is_some_and(|(before, after)| {
            after.generation > 0
                && before.generation == after.generation
                && after.version.saturating_sub(before.version) >= least
        })
    }
}

/// The heartbeats that one node has reported lately, oldest first.
#[derive(Clone, Debug, Default)]
pub struct HeartbeatLog(VecDeque<(Duration, Heartbeats)>);

impl HeartbeatLog {
    /// Records a reading of heartbeats taken at time `at`. Returns this reading paired with the
    /// newest one that is at least [`MIN_READING_DISTANCE`] older. Returns `None` if no reading is
    /// that old yet. `at` is the time since a fixed moment, which the caller chooses.
    pub fn add(&mut self, at: Duration, after: Heartbeats) -> Option<HeartbeatPair> {
        let age = |read: Duration| SignedDuration::try_from(at.saturating_sub(read));
        let age = |read| age(read).unwrap_or(SignedDuration::MAX);
        while self.0.get(1).is_some_and(|(read, _)| age(*read) >= MIN_READING_DISTANCE) {
            self.0.pop_front();
        }
        let before = self.0.front().filter(|(read, _)| age(*read) >= MIN_READING_DISTANCE).cloned();
        self.0.push_back((at, after.clone()));
        before.map(|(read, before)| HeartbeatPair { before, after, between: age(read) })
    }
}
