//! The observed state of a ScyllaDB node: its own facts, and the heartbeats that it receives.

use super::{
    Group, GroupId, HostId, Observation, ObservedNode, Part, Peer, PodName, Procedure, UpgradeState,
};
use crate::{
    quorum_loss::{rehearsal::Rehearsal, survivors::Details},
    readiness::{
        facts::{Facts, Progress},
        verdict::Api,
    },
};
use k8s_openapi::jiff::SignedDuration;
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    time::Duration,
};

/// The minimum time between the two readings of heartbeats that a [`HeartbeatPair`] compares. A
/// live host increments its heartbeat counter about once a second.
pub const MIN_READING_DISTANCE: SignedDuration = SignedDuration::from_secs(5);

/// The facts that only a ScyllaDB node reports.
#[derive(Clone, Debug, PartialEq)]
pub struct Database {
    /// The rows of its tables.
    pub facts: Facts,
    /// Its REST API.
    pub api: Api,
    /// The heartbeats that the node has received, at two moments. `None` until enough time has
    /// passed between both.
    pub heartbeats: Option<HeartbeatPair>,
    /// Descriptions of the repairs that run, and of the hosts that join, leave or move.
    pub under_way: Vec<String>,
    /// The last rehearsal of a recovery. `None` until there was one.
    pub rehearsal: Option<Rehearsal>,
    /// More facts, which only a recovery needs. `None` while nothing suggests a recovery.
    pub details: Option<Details>,
}

/// The observations of a ScyllaDB cluster besides the answers of its pods.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct DatabaseCluster {
    /// The pods that cannot be read for another reason than an outage, such as a refused login.
    pub refusing: BTreeSet<PodName>,
    /// The members that run in none of the pods, such as those of another Kubernetes cluster.
    pub remote: BTreeMap<HostId, RemoteNode>,
}

/// A member that is read at the address that the other nodes report for it.
#[derive(Clone, Debug, PartialEq)]
pub struct RemoteNode {
    /// That address.
    pub address: String,
    /// Its answer. It has no heartbeats, and its REST API is often out of reach.
    pub node: Part<ObservedNode>,
    /// Whether it cannot be read for another reason than an outage.
    pub refuses: bool,
}

impl Observation {
    /// Returns the last answer of each ScyllaDB node, in a pod or not.
    pub(crate) fn all_databases(&self) -> impl Iterator<Item = &Database> {
        let remote = self.databases.remote.values().map(|remote| &remote.node);
        let all = self.nodes.values().map(|view| &view.node).chain(remote);
        all.filter_map(|node| node.known()?.database.as_deref())
    }
}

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

impl Database {
    /// Converts the facts about a ScyllaDB node into the type that the planner uses for all nodes.
    /// The upgrade state in the result says how far the topology has moved to Raft.
    pub fn into_node(self, sequence: u64) -> ObservedNode {
        let Facts { host_id, group, voters, members, .. } = &self.facts;
        let (host, generation) = (HostId(*host_id), |host| {
            self.heartbeats.as_ref()?.after.get(&host).map(|heard| heard.generation)
        });
        let mode = self.api.mode.clone().unwrap_or_else(|| "its REST API does not answer".into());
        let ready = if mode == "NORMAL" { Ok(()) } else { Err(mode) };
        let peers = members.iter().filter_map(|member| {
            let host = HostId(member.host_id?);
            let generation = generation(host).unwrap_or_default();
            Some((
                host,
                Peer {
                    up: member.up,
                    status: member.status.clone(),
                    generation,
                    pulled_from_generation: generation,
                },
            ))
        });
        let group = group.map(|id| Group {
            id: GroupId(id),
            leader: self.api.leader.filter(|leader| !leader.is_nil()).map(HostId),
            voters: voters.iter().copied().map(HostId).collect(),
            learners: self.facts.non_voters.iter().copied().map(HostId).collect(),
            joint: self.facts.joint.is_some(),
            commit: 0,
            state_id: String::new(),
        });
        let state = match (&self.facts.schema, &self.facts.topology) {
            (Progress::Recovery, _) | (_, Progress::Recovery) => UpgradeState::Recovery,
            (_, Progress::NotYet | Progress::Absent | Progress::Unknown) => UpgradeState::PreRaft,
            (_, Progress::Moving(_)) => UpgradeState::Synchronize,
            (_, Progress::Raft) => UpgradeState::PostRaft,
        };
        ObservedNode {
            sequence,
            host,
            generation: generation(host).unwrap_or_default(),
            release: self.facts.version.clone(),
            clock_offset: SignedDuration::ZERO,
            bootstrapped: ready.clone(),
            ready,
            flag: false,
            proceed: false,
            held: false,
            feature_enabled: false,
            state: Ok(state),
            procedure: if state == UpgradeState::PostRaft {
                Procedure::Done
            } else {
                Procedure::Idle
            },
            group,
            schema_version: self
                .facts
                .schema_version
                .map(|version| version.to_string())
                .unwrap_or_default(),
            peers: peers.filter(|(peer, _)| *peer != host).collect(),
            upgrade_times: None,
            epoch: 0,
            disk_free: None,
            evidence: super::Evidence::default(),
            database: Some(Box::new(self)),
        }
    }
}
