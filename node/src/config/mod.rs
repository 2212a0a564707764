//! The configuration of a node, with checked values for the core (`group0-core`) and for the I/O
//! layer (this crate).
//!
//! Values come from the YAML file and from environment variables with names such as `GROUP0_SEEDS`.
//! The environment overrides the file. [`layers`] merges the two sources. [`keys`] converts the
//! value of a key to its type and remembers the effective value. The host names of seeds are
//! resolved later, by [`crate::seeds`].

mod encryption;
mod keys;
mod layers;
mod missing;
mod ports;
mod protection;
mod snitch;
mod value;
mod yaml;

pub use encryption::{ADMIN, CQL, Cql, INTERNODE, Internode};
pub use keys::ConfigError;
pub use layers::{Layers, default_path};
pub use protection::CREDENTIALS;

use group0_api::tls;
use group0_core::{ids::HostId, io::Replacement};
use keys::Keys;
use std::{
    collections::{BTreeMap, BTreeSet},
    net::{IpAddr, SocketAddr},
    path::PathBuf,
    time::Duration,
};

/// The default port for gRPC between nodes.
const STORAGE_PORT: u16 = 7000;
/// The default port of the Admin service.
const ADMIN_PORT: u16 = 7001;
/// The default port of the REST API.
const API_PORT: u16 = 10_000;
/// The default port for metrics.
const PROMETHEUS_PORT: u16 = 9180;
/// The default number of tokens of a node. It is high enough to divide the ring evenly among a few
/// dozen nodes, and low enough to send all tokens by gossip.
const NUM_TOKENS: u16 = 16;
/// The default time after which an unresponsive peer counts as dead, as in ScyllaDB.
const FAILURE_DETECTOR_TIMEOUT_MS: u64 = 20_000;
/// The default time limit of a Raft operation, as in ScyllaDB.
const RAFT_OPERATION_TIMEOUT_MS: u64 = 60_000;
/// The default length of a Raft tick. It is chosen so that a slow disk causes no needless election.
///
/// A voter starts an election after 10 to 20 ticks (0.5 to 1 s) without hearing from the leader.
/// The leader sends no heartbeat during a disk transaction, so a transaction must take less than 10
/// ticks. The slowest measured transactions took much less, even on a busy disk.
const RAFT_TICK_MS: u64 = 50;

/// The configuration of a node. Its values have been checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Config {
    /// `cluster_name`
    pub cluster_name: String,
    /// `workdir`: the folder with all data of the node.
    pub workdir: PathBuf,
    /// The address on which the node listens for peers: `listen_address`, `storage_port`.
    pub listen: SocketAddr,
    /// The address that the node announces to peers: `broadcast_address`.
    pub broadcast: IpAddr,
    /// The address on which the node listens for CQL clients: `rpc_address`,
    /// `native_transport_port`. The port is `native_transport_port_ssl` if no other one opens.
    pub cql: SocketAddr,
    /// `client_encryption_options`: TLS for CQL clients, if any.
    pub cql_encryption: Option<Cql>,
    /// `native_transport_port_ssl`: the port for TLS, if `native_transport_port` stays unencrypted.
    pub cql_tls_port: Option<u16>,
    /// `credentials_directory`: the folder with the username and the password that clients need.
    pub credentials_directory: Option<PathBuf>,
    /// One message for each key of the first boot that is unsupported or dangerously empty. Each
    /// message says what to do instead. A new node starts only if this list is empty.
    pub missing: Vec<String>,
    /// The address that the node announces to CQL clients: `broadcast_rpc_address`.
    pub broadcast_rpc: IpAddr,
    /// The address of the Admin service.
    pub admin: SocketAddr,
    /// `server_encryption_options`: TLS between nodes, if any.
    pub internode: Option<Internode>,
    /// `admin_encryption_options`: TLS of the Admin service, if any.
    pub admin_files: Option<tls::Files>,
    /// `admin_encryption_options.allow_node_certificate`: whether the nodes' certificate may give
    /// orders.
    pub allows_node_certificate: bool,
    /// The address of the REST API.
    pub api: SocketAddr,
    /// The address for metrics.
    pub prometheus: SocketAddr,
    /// The configured seeds: IP addresses or host names, each with or without a port. If there are
    /// none, the node uses itself as the only seed.
    pub seeds: Vec<String>,
    /// `replace_node_first_boot`, `ignore_dead_nodes_for_replace`
    pub replaces: Option<Replacement>,
    /// `recovery_leader`: the host that founds a new group 0, after a person has deleted the old
    /// group's id on each node.
    pub recovery_leader: Option<HostId>,
    /// `scylla_release`: the ScyllaDB release that the node imitates in tests of tools.
    pub scylla_release: Option<String>,
    /// `consistent_cluster_management`
    pub flag: Option<bool>,
    /// `consistent_cluster_management_hold`
    pub hold: bool,
    /// `force_schema_commit_log`
    pub force_schema_commit_log: Option<bool>,
    /// `data_center` of the snitch.
    pub data_center: String,
    /// `rack` of the snitch.
    pub rack: String,
    /// `num_tokens`
    pub num_tokens: u16,
    /// `failure_detector_timeout_in_ms`
    pub failure_detector_timeout: Duration,
    /// `group0_raft_op_timeout_in_ms`
    pub raft_operation_timeout: Duration,
    /// `raft_tick_in_ms`
    pub raft_tick: Duration,
    /// `error_injections_at_startup`
    pub injections: BTreeSet<String>,
    /// `enable_error_injections`: whether others may be enabled while the node runs.
    pub enable_injections: bool,
    /// The effective value of each known key that has one, for `system.config`.
    pub effective: BTreeMap<String, String>,
    /// Keys that the node does not know. They are ignored.
    pub unknown: Vec<String>,
    /// One message for each value that the node accepts, but that may not do what its author wants.
    pub warnings: Vec<String>,
}

impl Config {
    /// Checks the merged configuration and converts its values.
    pub fn read(layers: Layers) -> Result<Self, ConfigError> {
        let directory = layers.directory.clone();
        let mut keys = Keys::new(layers.merged);
        let cql_encryption = encryption::cql(&mut keys)?;
        let (cql_port, cql_tls_port) = ports::cql(&mut keys, cql_encryption.as_ref())?;
        let (admin_files, allows_node_certificate) = encryption::admin(&mut keys)?;
        for key in layers.repeated {
            protection::refuse_repeated(&key)?;
            keys.warn(format!("the file has the key {key} again; only its first value counts"));
        }
        protection::refuse_unsupported(&mut keys)?;
        let mut missing = missing::for_first_boot(&mut keys)?;
        let listen: IpAddr = keys.host("listen_address", IpAddr::from([127, 0, 0, 1]))?;
        let broadcast = broadcast(&mut keys, "broadcast_address", listen)?;
        let rpc = keys.host("rpc_address", listen)?;
        let (data_center, rack) = snitch::place(&mut keys, &directory, &mut missing)?;
        let injections = keys.injections()?;
        let config = Self {
            cluster_name: keys.take("cluster_name", "Test Cluster".to_owned())?,
            workdir: PathBuf::from(keys.take("workdir", "/var/lib/group0".to_owned())?),
            listen: SocketAddr::new(listen, keys.take("storage_port", STORAGE_PORT)?),
            broadcast,
            cql: SocketAddr::new(rpc, cql_port),
            cql_encryption,
            cql_tls_port,
            credentials_directory: protection::credentials_directory(&mut keys)?,
            missing,
            broadcast_rpc: self::broadcast(
                &mut keys,
                "broadcast_rpc_address",
                if rpc.is_unspecified() { broadcast } else { rpc },
            )?,
            admin: keys.listener("admin_address", "admin_port", listen, ADMIN_PORT)?,
            internode: encryption::internode(&mut keys)?,
            admin_files,
            allows_node_certificate,
            api: keys.listener("api_address", "api_port", listen, API_PORT)?,
            prometheus: keys.listener(
                "prometheus_address",
                "prometheus_port",
                listen,
                PROMETHEUS_PORT,
            )?,
            seeds: keys.seeds()?,
            replaces: keys.replaces()?,
            recovery_leader: keys.optional("recovery_leader")?,
            scylla_release: keys.optional("scylla_release")?,
            flag: keys.optional("consistent_cluster_management")?,
            hold: keys.take("consistent_cluster_management_hold", false)?,
            force_schema_commit_log: keys.optional("force_schema_commit_log")?,
            data_center,
            rack,
            num_tokens: at_least_one("num_tokens", keys.take("num_tokens", NUM_TOKENS)?)?,
            failure_detector_timeout: keys
                .millis("failure_detector_timeout_in_ms", FAILURE_DETECTOR_TIMEOUT_MS)?,
            raft_operation_timeout: keys
                .millis("group0_raft_op_timeout_in_ms", RAFT_OPERATION_TIMEOUT_MS)?,
            raft_tick: keys.millis("raft_tick_in_ms", RAFT_TICK_MS)?,
            enable_injections: keys.take("enable_error_injections", !injections.is_empty())?,
            injections,
            effective: BTreeMap::new(),
            unknown: Vec::new(),
            warnings: Vec::new(),
        };
        let (effective, unknown, mut warnings) = keys.finish();
        warnings.extend(protection::ways_around_password(&config));
        Ok(Self { effective, unknown, warnings, ..config })
    }

    /// The name that former releases have read for this cluster, if it is another one. They took a
    /// name without quotes, such as `1.10` or `no`, for a number or a boolean.
    pub(crate) fn former_cluster_name(&self) -> Option<String> {
        yaml::reinterpreted(&self.cluster_name).filter(|former| *former != self.cluster_name)
    }

    /// Logs [`Self::warnings`], and one warning that lists all ignored keys.
    pub fn warn_of_unknown(&self) {
        for warning in &self.warnings {
            tracing::warn!(target: "config", "{}", warning.escape_debug());
        }
        if !self.unknown.is_empty() {
            tracing::warn!(target: "config", keys = self.unknown.join(", "), "ignoring unknown configuration keys");
        }
    }

    /// Returns the keys whose effective values differ, to report them after the configuration was
    /// read again.
    pub fn changed_keys(&self, other: &Self) -> Vec<String> {
        let keys: BTreeSet<&String> = self.effective.keys().chain(other.effective.keys()).collect();
        keys.into_iter()
            .filter(|key| self.effective.get(*key) != other.effective.get(*key))
            .cloned()
            .collect()
    }
}

fn broadcast(keys: &mut Keys, key: &'static str, default: IpAddr) -> Result<IpAddr, ConfigError> {
    let address = keys.host(key, default)?;
    if address.is_unspecified() {
        return Err(ConfigError::bad(format!(
            "{key} is {address}, which nobody can connect to: set it to an address of this node"
        )));
    }
    Ok(address)
}

fn at_least_one(key: &'static str, number: u16) -> Result<u16, ConfigError> {
    if number == 0 {
        Err(ConfigError::bad(format!("{key} is 0; at least 1 is needed")))
    } else {
        Ok(number)
    }
}
