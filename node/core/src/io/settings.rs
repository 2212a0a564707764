//! The configuration of a node.

use super::{InjectedFault, Replacement};
use crate::ids::HostId;
use std::{collections::BTreeMap, net::SocketAddr, time::Duration};

/// The configuration that a node starts with. The caller has validated it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// Nodes of another cluster are refused.
    pub cluster_name: String,
    /// The address at which peers reach this node.
    pub broadcast_address: SocketAddr,
    /// The address at which CQL clients reach this node.
    pub rpc_address: SocketAddr,
    /// `data_center`
    pub data_center: String,
    /// `rack`
    pub rack: String,
    /// The number of tokens that a new node takes.
    pub num_tokens: u16,
    /// The resolved addresses of the seeds.
    pub seeds: Vec<SocketAddr>,
    /// Whether the first configured seed is this node.
    pub is_first_seed: bool,
    /// The host that this node replaces, if any. The value comes from the settings
    /// `replace_node_first_boot` and `ignore_dead_nodes_for_replace`, and matters only on the first
    /// boot.
    pub replaces: Option<Replacement>,
    /// `recovery_leader`: the host that founds the new group after the old group was forgotten.
    pub recovery_leader: Option<HostId>,
    /// The setting `consistent_cluster_management`. The default (`None`) is false until the cluster
    /// feature `SUPPORTS_RAFT_CLUSTER_MANAGEMENT` is enabled, and true afterwards.
    pub flag: Option<bool>,
    /// `consistent_cluster_management_hold`
    pub hold: bool,
    /// The effective configuration, shown in `system.config`: names and values.
    pub config: BTreeMap<String, String>,
    /// A peer that does not answer for this long counts as down.
    pub failure_detector_timeout: Duration,
    /// `group0_raft_op_timeout_in_ms`
    pub raft_operation_timeout: Duration,
    /// The seed of the node's random generator.
    pub random_seed: u64,
    /// For tests: the upgrade procedure fails right before `synchronize`, and the node stays alive.
    pub fails_before_synchronize: Option<InjectedFault>,
    /// The Raft tick. An election starts after 10 to 20 ticks without a leader.
    pub raft_tick: Duration,
}
