//! Counts named events during a run, such as a crash or a recovery. The counts prove that the
//! simulation really reaches these situations. When many random seeds are run, each required event
//! must occur at least once.

use crate::world::{CATCHES_UP, STOPS};
use group0_core::store::Point;
use std::collections::BTreeMap;

/// The number of times that each event occurred.
#[derive(Clone, Debug, Default)]
pub struct Events(BTreeMap<String, u64>);

/// With at least this many random seeds, all events in [`REQUIRED`] must have occurred, in a seed or
/// in a story.
const SEEDS_THAT_REACH_ALL: u64 = 800;

impl Events {
    /// Counts an event.
    pub fn count(&mut self, name: &str) {
        match self.0.get_mut(name) {
            Some(count) => *count += 1,
            None => drop(self.0.insert(name.to_owned(), 1)),
        }
    }

    /// Adds the events of another run.
    pub fn add(&mut self, other: &Self) {
        for (name, count) in &other.0 {
            *self.0.entry(name.clone()).or_default() += count;
        }
    }

    /// Counts each event of another run once.
    pub fn add_once(&mut self, other: &Self) {
        other.0.keys().for_each(|name| self.count(name));
    }

    /// The number of times that an event occurred.
    pub fn of(&self, name: &str) -> u64 {
        self.0.get(name).copied().unwrap_or_default()
    }

    /// All events with their counts.
    pub fn all(&self) -> impl Iterator<Item = (&str, u64)> {
        self.0.iter().map(|(name, count)| (name.as_str(), *count))
    }

    /// The events that this many random seeds should have reached and have not.
    pub fn missing(&self, seeds: u64) -> Vec<String> {
        let required = if seeds >= SEEDS_THAT_REACH_ALL { REQUIRED } else { &[] };
        required.iter().filter(|name| self.of(name) == 0).map(|name| (*name).to_owned()).collect()
    }
}

/// Returns the name under which crashes of a node at this point are counted.
pub fn crash_at(point: Point, after: bool) -> String {
    format!("crash {} {}", if after { "after" } else { "before" }, point.name())
}

/// The events that a run of many random seeds must reach. One that fewer than 15 of 1,000 seeds reach
/// needs a story, in [`crate::scenarios`] or [`crate::rare`].
const REQUIRED: &[&str] = &[
    "a survivor has an entry that only lost nodes knew to be committed",
    "another loss during a recovery",
    "planned LiftFence",
    "stall NodeLost",
    "survivors at different log positions",
    "a wrong hash approved",
    "action of an operator",
    "address changed",
    "deferred transaction lost",
    "address of another host taken",
    "read answered after a failed transaction",
    "call aborted",
    "call reset",
    "call timed out",
    "claim of a member deleted",
    "clients judged after a disaster",
    "clock jumped back",
    "clock jumped forward",
    "commit failed",
    "crash",
    "crash during a commit, durable",
    "crash during a commit, lost",
    "disaster",
    "drain held back by the budget",
    "early finish",
    "eviction held back by the budget",
    "final by comparison",
    "graceful restart",
    "group forgotten by a plan",
    "histories of several groups judged",
    "history judged",
    "node joins during the upgrade",
    "lease taken over",
    "reconcile failed",
    "message cut",
    "message dropped",
    "message duplicated",
    "message overtaken",
    "node decommissioned",
    "node paused",
    "node replaced",
    "status older than an earlier decision",
    "operator deposed",
    "operator dies during a reconcile",
    "people: bad-template",
    "people: cancel",
    "people: delete-pod",
    "people: drain",
    "people: halt",
    "people: pace",
    "people: recreate",
    "phase Cancelled",
    "phase Complete",
    "phase Paused",
    "planned ClaimEpoch",
    "planned Disown",
    "planned Replace",
    "planned ResetGroup0",
    "planned TouchPod",
    "planned TouchSet",
    "planned UnsetFlag",
    "pod removed by a scale-down",
    "pod with a bad template",
    "point of no return",
    "point of no return recorded again",
    "recovered by hand",
    "recovered by the operator",
    "schema change in recovery",
    "concurrent change",
    "concurrent change with nothing to do",
    "concurrent read",
    "concurrent change refused",
    "schema change refused in synchronize",
    "schema change by gossip",
    "schema change through group 0",
    "schema change with unknown outcome",
    "several steps in one turn",
    "stall QuorumLost",
    "statement about a host judged",
    "rows missing from group 0 merged",
    "survivor data checked at the end",
    "lost node returned",
    "upgrade completed",
    "waits for AwaitingApproval",
    "waits for CanaryFailed",
    "waits for CancelRefused",
    "waits for ClockOff",
    "waits for FlagNotTaken",
    "waits for IntentOpen",
    "waits for Pacing",
    "waits for PeerKnowsEarlierStart",
    "waits for PeerSeesNodeDown",
    "waits for PodBroken",
    "waits for SchemaNotExchanged",
    "waits for TemplateChanged",
    "watch broken",
    CATCHES_UP,
    STOPS,
    "writes lost and torn",
];
