//! The status that a `group0-node` reports, in parsed form.

use crate::observation::{self, NodeFacts};
use group0_types::{Evidence, GroupId, HostId, Procedure, UpgradeState};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// The observation of a cluster of `group0-node`.
pub type Observation = observation::Observation<ObservedNode>;
/// One of its members.
pub type NodeView = observation::NodeView<ObservedNode>;

/// The status that a node reports.
#[derive(Clone, Debug, PartialEq)]
pub struct ObservedNode {
    /// The number of the status. It grows with every change.
    pub sequence: u64,
    /// Its host id.
    pub host: HostId,
    /// Grows with each start of the process.
    pub generation: u64,
    /// Its release.
    pub release: String,
    /// Its wall clock minus the operator's, when the status arrived.
    pub clock_offset: SignedDuration,
    /// Whether it serves clients; if not, why.
    pub ready: Result<(), String>,
    /// Whether it is a full member; if not, what it waits for.
    pub bootstrapped: Result<(), String>,
    /// Whether its process was started with the Raft flag (`consistent_cluster_management`).
    pub flag: bool,
    /// Whether `Proceed` was received.
    pub proceed: bool,
    /// Whether the node holds the upgrade back until it receives `Proceed` from the operator. Until
    /// then, the node does not advertise the cluster feature `SUPPORTS_RAFT_CLUSTER_MANAGEMENT`.
    /// The upgrade cannot begin until every node advertises this feature.
    pub held: bool,
    /// Whether the node has enabled the cluster feature `SUPPORTS_RAFT_CLUSTER_MANAGEMENT`. A node
    /// enables this feature once all nodes advertise it. The upgrade then begins.
    pub feature_enabled: bool,
    /// Its upgrade state; the text that it reports if this release does not know the state.
    pub state: Result<UpgradeState, String>,
    /// Its upgrade procedure.
    pub procedure: Procedure,
    /// Its group, if it has one.
    pub group: Option<Group>,
    /// Its schema version.
    pub schema_version: String,
    /// The other hosts of the ring as it knows them.
    pub peers: BTreeMap<HostId, Peer>,
    /// The times at which parts of the upgrade took place, if this process has completed an
    /// upgrade.
    pub upgrade_times: Option<UpgradeTimes>,
    /// The highest epoch that an operator process has claimed on this node; 0 if none has.
    pub epoch: u64,
    /// The free disk space in bytes, if known.
    pub disk_free: Option<u64>,
    /// The facts from which a recovery is planned.
    pub evidence: Evidence,
}

impl ObservedNode {
    /// Whether it leads its group.
    pub fn is_leader(&self) -> bool {
        self.group.as_ref().is_some_and(|group| group.leader == Some(self.host))
    }
}

impl NodeFacts for ObservedNode {
    fn host(&self) -> HostId {
        self.host
    }

    fn sequence(&self) -> u64 {
        self.sequence
    }

    fn has_joined(&self) -> bool {
        self.bootstrapped.is_ok()
    }

    fn has_moved(&self) -> bool {
        self.state == Ok(UpgradeState::PostRaft) && self.group.is_some()
    }

    fn peers(&self) -> impl Iterator<Item = (HostId, bool)> {
        self.peers.iter().map(|(host, peer)| (*host, peer.up))
    }

    fn voters(&self) -> impl Iterator<Item = HostId> {
        self.group.iter().flat_map(|group| &group.voters).copied()
    }

    fn learners(&self) -> impl Iterator<Item = HostId> {
        self.group.iter().flat_map(|group| &group.learners).copied()
    }

    fn heard(&self) -> impl Iterator<Item = (HostId, Duration)> {
        self.evidence.heard.iter().map(|(host, ago)| (*host, *ago))
    }

    fn clock_offset(&self) -> SignedDuration {
        self.clock_offset
    }
}

/// Group 0 as one member sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Group {
    /// Its id.
    pub id: GroupId,
    /// The leader, if known.
    pub leader: Option<HostId>,
    /// Voters of the applied configuration.
    pub voters: BTreeSet<HostId>,
    /// Members without a vote: nodes that are joining.
    pub learners: BTreeSet<HostId>,
    /// Whether the configuration is joint.
    pub joint: bool,
    /// The commit index.
    pub commit: u64,
    /// The last state id; empty if there is none.
    pub state_id: String,
}

/// Another host, as one node knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Peer {
    /// Whether it is seen up.
    pub up: bool,
    /// Its gossip status.
    pub status: String,
    /// The generation of the peer's process, as far as this node knows it.
    pub generation: u64,
    /// The peer's generation when this node last pulled the peer's schema. The generation grows
    /// with each start of the peer. The value is 0 if this node has not pulled that schema since
    /// its own last start.
    pub pulled_from_generation: u64,
}

/// The times at which the parts of an upgrade took place.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UpgradeTimes {
    /// The time at which the node knew that every other node advertises
    /// `SUPPORTS_RAFT_CLUSTER_MANAGEMENT`.
    pub started: Timestamp,
    /// The time at which the upgrade state `synchronize` was durable.
    pub synchronize: Timestamp,
    /// The time at which the upgrade state `use_post_raft_procedures` was durable. This state
    /// completes the upgrade.
    pub finished: Timestamp,
}
