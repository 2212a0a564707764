//! The status of a node: what it does, and what it waits for. The Admin service, REST and metrics
//! show it.

pub use group0_types::{Evidence, PlanState, Position, Procedure, StoredPlan, Wait, WaitKind};

use crate::{
    ids::{Generation, GroupId, HostId, Incarnation, Micros, TimeUuid},
    upgrade::UpgradeState,
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, net::SocketAddr, time::Duration};
use uuid::Uuid;

/// The length of the longest causal chain that led to an event. Each link of the chain is a network
/// message or a disk transaction, and was caused by the previous link. The chain begins when the
/// last node advertises the Raft feature, which starts the upgrade.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct Path {
    /// Messages that crossed the network, counted one way: a round trip is two.
    pub hops: u32,
    /// Transactions that were made durable.
    pub fsyncs: u32,
}

/// The status that operators read.
#[derive(Clone, Debug, PartialEq)]
pub struct Status {
    /// Grows with every change below, also across restarts: its upper half is the generation.
    pub sequence: u64,
    /// `cluster_name`
    pub cluster_name: String,
    /// The host id of this node.
    pub host: HostId,
    /// The restart generation. A higher one marks a restarted process.
    pub generation: Generation,
    /// The address at which peers reach this node.
    pub address: SocketAddr,
    /// The release of this program.
    pub release: String,
    /// The wall clock of this node.
    pub clock: Micros,
    /// Whether this node can serve CQL, and if not, why.
    pub ready: Result<(), String>,
    /// The progress of the first boot.
    pub boot: Boot,
    /// `consistent_cluster_management` as configured.
    pub flag: Option<bool>,
    /// Whether the setting `consistent_cluster_management_hold` is the only reason why this node
    /// does not advertise the Raft feature. The upgrade starts once every member advertises it.
    pub held: bool,
    /// Whether `Proceed` was received.
    pub proceed: bool,
    /// Whether the Raft feature is enabled in the cluster, which starts the upgrade.
    pub feature_enabled: bool,
    /// The persisted upgrade state.
    pub upgrade_state: UpgradeState,
    /// The progress of the upgrade procedure.
    pub procedure: Procedure,
    /// Group 0, if this node has one.
    pub group: Option<GroupStatus>,
    /// The schema version.
    pub schema_version: Uuid,
    /// The size of the schema in bytes. Clients cannot make it larger than
    /// [`crate::schema::BYTES_MAX`].
    pub schema_bytes: usize,
    /// The other hosts of the ring, as this node knows them.
    pub peers: BTreeMap<HostId, PeerStatus>,
    /// The cost of the upgrade, once this process has completed it.
    pub upgrade_figures: Option<UpgradeFigures>,
    /// The recent median costs of a round trip to a peer and of a transaction.
    pub cost: Cost,
    /// The highest epoch that an operator has claimed; 0 if none has.
    pub operator_epoch: u64,
    /// The manual steps that remain after a person has requested recovery on this node.
    pub recovery: Option<&'static str>,
    /// The state of this node from which a recovery is planned.
    pub evidence: Evidence,
    /// `scylla_release`: the ScyllaDB release that this node imitates in tests of tools.
    pub stands_in_for: Option<String>,
    /// Whether Raft manages the topology. `None` unless this node imitates ScyllaDB.
    pub topology_has_moved: Option<bool>,
}

/// The progress of the first boot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Boot {
    /// Not in the ring yet. The text says what the node waits for.
    Joining(String),
    /// In the ring.
    Completed,
}

/// Group 0 as one member sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupStatus {
    /// The id of the group.
    pub group: GroupId,
    /// The number of the group, which grows with each recovery of the cluster.
    pub incarnation: Incarnation,
    /// The current term.
    pub term: u64,
    /// The leader, if known.
    pub leader: Option<HostId>,
    /// The commit index.
    pub commit: u64,
    /// The applied index.
    pub applied: u64,
    /// The number of entries in the log.
    pub log_length: u64,
    /// Voters of the applied configuration.
    pub voters: Vec<HostId>,
    /// Non-voters of the applied configuration.
    pub learners: Vec<HostId>,
    /// Whether the configuration is joint.
    pub joint: bool,
    /// The last state id of the group's history.
    pub state_id: Option<TimeUuid>,
}

/// Another host of the ring.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerStatus {
    /// Its last known address.
    pub address: SocketAddr,
    /// Whether the failure detector sees the host up.
    pub up: bool,
    /// The gossip status of the host.
    pub status: String,
    /// The generation of the host, as gossip reports it.
    pub generation: Generation,
    /// The schema version of the host. `None` until this node has received it by gossip since its
    /// start.
    pub schema_version: Option<Uuid>,
    /// The generation that the host had when this node last pulled its schema, or found that both
    /// schemas were equal. A host's generation grows with each restart, so a value below
    /// `generation` means that the host has restarted since. `None` if this node has neither pulled
    /// nor matched the host's schema since its own start.
    pub pulled_from_generation: Option<Generation>,
}

/// The cost of an upgrade.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct UpgradeFigures {
    /// The wall clock when the last node advertised the Raft feature.
    pub started: Micros,
    /// Wall clock when `synchronize` was persisted: from here schema changes were refused.
    pub synchronize: Micros,
    /// The wall clock when `use_post_raft_procedures` was persisted, which completed the upgrade.
    pub finished: Micros,
    /// The cost of the longest chain of dependent messages and transactions from the start of the
    /// upgrade to its end.
    pub path: Path,
    /// The part of that chain after `synchronize`.
    pub refused_path: Path,
}

/// Measured costs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Cost {
    /// Median round trip of a small call to a peer.
    pub round_trip: Duration,
    /// Median transaction.
    pub fsync: Duration,
}
