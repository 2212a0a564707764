//! Reads the rows of a node's tables into [`Facts`] about the node and its cluster.

use serde::{Deserialize, Deserializer, de::DeserializeOwned};
use serde_json::{Map, Value};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
};
use uuid::Uuid;

/// The cluster feature without which a node refuses to move the topology to Raft.
const TOPOLOGY_FEATURE: &str = "SUPPORTS_CONSISTENT_TOPOLOGY_CHANGES";
/// The states that `system.cluster_status` shows for nodes that have left the cluster. The table
/// keeps the rows of such nodes.
const GONE: [&str; 2] = ["left", "removed"];

/// One row of a table, with the value of each column as JSON. UUIDs and IP addresses are text. The
/// value is null if this client cannot decode the column's type, such as `blob`.
pub type Row = Map<String, Value>;

/// A statement that is sent to each node.
#[derive(Clone, Copy, Debug)]
pub struct Question {
    /// The table that it reads.
    pub table: Table,
    /// The CQL text.
    pub statement: &'static str,
    /// Whether some releases lack the table or one of its columns. Their error is ignored.
    pub optional: bool,
}

/// The tables that the statements read. Two variants stand for `system.topology`, because separate
/// statements read its static columns and its rows. `Permission` is not a table: it stands for the
/// statement that tests whether the CQL role may write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[allow(missing_docs, reason = "the variants are named after the tables")]
pub enum Table {
    Versions,
    Local,
    Peers,
    ScyllaLocal,
    TopologyState,
    TopologyNodes,
    RaftState,
    ClusterStatus,
    AuthKeyspace,
    Config,
    Keyspaces,
    Tablets,
    Discovery,
    History,
    RaftLog,
    Permission,
}

/// Creates a statement.
pub const fn question(table: Table, statement: &'static str, optional: bool) -> Question {
    Question { table, statement, optional }
}

/// The statements that are sent to each node, in this order. The first statement also shows whether
/// the server is ScyllaDB, because other databases lack `system.versions`.
pub const QUESTIONS: [Question; 10] = [
    question(Table::Versions, "SELECT version FROM system.versions", false),
    question(
        Table::Local,
        "SELECT cluster_name, host_id, data_center, rack, schema_version FROM system.local",
        false,
    ),
    question(
        Table::Peers,
        "SELECT peer, rpc_address, host_id, data_center, rack FROM system.peers",
        false,
    ),
    question(Table::ScyllaLocal, "SELECT key, value FROM system.scylla_local", false),
    question(Table::TopologyState, "SELECT DISTINCT key, upgrade_state FROM system.topology", true),
    question(Table::TopologyNodes, "SELECT host_id, node_state FROM system.topology", true),
    question(Table::RaftState, "SELECT group_id, server_id, can_vote FROM system.raft_state", true),
    question(
        Table::ClusterStatus,
        "SELECT peer, host_id, status, up FROM system.cluster_status",
        false,
    ),
    question(
        Table::AuthKeyspace,
        "SELECT replication FROM system_schema.keyspaces WHERE keyspace_name = 'system_auth'",
        true,
    ),
    question(
        Table::Config,
        "SELECT name, value FROM system.config WHERE name = 'force_gossip_topology_changes'",
        true,
    ),
];

/// The rows that one node returned. A table that its release lacks is missing here.
pub type Answers = BTreeMap<Table, Vec<Row>>;

/// How far a part of the metadata has moved to Raft.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Progress {
    /// The move has not begun.
    NotYet,
    /// The move is under way. The text is the server's name for the present state.
    Moving(String),
    /// The move is complete.
    Raft,
    /// The node is in the middle of a manual recovery of group 0.
    Recovery,
    /// This release does not have this part of the metadata.
    Absent,
}

/// Another node, as `system.peers` describes it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Peer {
    /// Its address for other nodes.
    pub peer: IpAddr,
    /// Its address for clients. If that is unspecified (0.0.0.0), clients use `peer`.
    pub rpc_address: Option<IpAddr>,
    /// Its host id.
    pub host_id: Option<Uuid>,
    /// Its data centre.
    pub data_center: Option<String>,
    /// Its rack.
    #[serde(default)]
    pub rack: Option<String>,
}

/// A member of the cluster, as the queried node sees it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Member {
    /// Its address.
    pub peer: IpAddr,
    /// Its host id, if the queried node knows it.
    pub host_id: Option<Uuid>,
    /// Its state in the ring. `NORMAL` once it has joined, empty if the queried node knows none.
    #[serde(deserialize_with = "text_or_nothing")]
    pub status: String,
    /// Whether the queried node considers it up.
    pub up: bool,
}

/// The facts that one node reports.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Facts {
    /// The name of the cluster.
    pub cluster: String,
    /// The host id of the node.
    pub host_id: Uuid,
    /// Its data centre.
    pub data_center: String,
    /// Its rack.
    pub rack: Option<String>,
    /// The version of the server, with the build.
    pub version: String,
    /// The digest of the node's schema.
    pub schema_version: Option<Uuid>,
    /// How far the schema has moved.
    pub schema: Progress,
    /// How far the topology has moved.
    pub topology: Progress,
    /// How far the topology has moved to Raft, according to the node's tables. The field `topology`
    /// normally has the same value. The two can differ in recovery mode, because the node then
    /// ignores these tables.
    pub stored_topology: Progress,
    /// How far roles and permissions have moved.
    pub auth: Progress,
    /// How far the state of view building has moved.
    pub views: Progress,
    /// Whether the cluster has enabled the feature that the move of the topology needs.
    pub can_upgrade_topology: bool,
    /// The id of group 0, if the node belongs to one.
    pub group: Option<Uuid>,
    /// The host ids of the voters in that group.
    pub voters: BTreeSet<Uuid>,
    /// The host ids in `system.topology`, without nodes that have left. Empty before the topology
    /// moves to Raft.
    pub in_topology: BTreeSet<Uuid>,
    /// The other nodes in `system.peers`.
    pub peers: Vec<Peer>,
    /// All members of the cluster as this node sees them, itself included.
    pub members: Vec<Member>,
    /// The hosts that have left the cluster, as far as the node still lists them.
    pub removed: BTreeSet<Uuid>,
    /// Whether `force_gossip_topology_changes` is set. With this setting, a node refuses to start
    /// if the topology of its cluster is on Raft.
    pub forces_gossip: bool,
    /// The replication factor of the keyspace `system_auth` in each data centre. This keyspace
    /// stores roles and permissions. A cluster-wide factor is stored under the key
    /// `replication_factor`.
    pub auth_copies: BTreeMap<String, usize>,
}

#[derive(Deserialize)]
struct Version {
    version: String,
}
#[derive(Deserialize)]
struct Local {
    cluster_name: String,
    host_id: Uuid,
    data_center: String,
    #[serde(default)]
    rack: Option<String>,
    schema_version: Option<Uuid>,
}
#[derive(Deserialize)]
struct Pair {
    key: String,
    value: Option<String>,
}
#[derive(Deserialize)]
struct Setting {
    value: Option<String>,
}
#[derive(Deserialize)]
struct TopologyState {
    upgrade_state: Option<String>,
}
#[derive(Deserialize)]
struct TopologyNode {
    host_id: Option<Uuid>,
    node_state: Option<String>,
}
#[derive(Deserialize)]
struct Voter {
    group_id: Uuid,
    server_id: Uuid,
    can_vote: bool,
}
#[derive(Deserialize)]
struct Replication {
    replication: BTreeMap<String, String>,
}

impl Facts {
    /// Reads the rows of one node. An error names the table whose rows are not as expected.
    pub fn read(answers: &Answers) -> Result<Self, String> {
        let version = one::<Version>(answers, Table::Versions)?.version;
        let local: Local = one(answers, Table::Local)?;
        let pairs = all::<Pair>(answers, Table::ScyllaLocal)?.into_iter();
        let own: BTreeMap<String, String> =
            pairs.filter_map(|pair| Some((pair.key, pair.value?))).collect();
        let schema = schema(own.get("group0_upgrade_state").map(String::as_str));
        let group = own.get("raft_group0_id").and_then(|id| id.parse().ok());
        // The table also has the voters of former groups.
        let voters = all::<Voter>(answers, Table::RaftState)?
            .into_iter()
            .filter(|voter| Some(voter.group_id) == group);
        let nodes = all::<TopologyNode>(answers, Table::TopologyNodes)?.into_iter();
        let copies = all::<Replication>(answers, Table::AuthKeyspace)?
            .into_iter()
            .flat_map(|row| row.replication);
        let is_gone = |member: &Member| GONE.contains(&member.status.to_lowercase().as_str());
        let (removed, members) =
            all(answers, Table::ClusterStatus)?.into_iter().partition::<Vec<_>, _>(is_gone);
        let config = all::<Setting>(answers, Table::Config)?;
        let stored_topology = topology(answers)?;
        Ok(Self {
            cluster: local.cluster_name,
            host_id: local.host_id,
            data_center: local.data_center,
            rack: local.rack,
            version,
            schema_version: local.schema_version,
            // A node in recovery mode ignores `system.topology`.
            topology: match schema {
                Progress::Recovery if stored_topology != Progress::Absent => Progress::Recovery,
                _ => stored_topology.clone(),
            },
            stored_topology,
            auth: reached(own.get("auth_version"), 2).unwrap_or(Progress::NotYet),
            views: reached(own.get("view_builder_version"), 20).unwrap_or(Progress::Absent),
            can_upgrade_topology: own
                .get("enabled_features")
                .is_some_and(|all| all.split(',').any(|one| one == TOPOLOGY_FEATURE)),
            schema,
            group,
            voters: voters.filter(|voter| voter.can_vote).map(|voter| voter.server_id).collect(),
            in_topology: nodes
                .filter(|node| node.node_state.as_deref() != Some("left"))
                .filter_map(|node| node.host_id)
                .collect(),
            peers: all(answers, Table::Peers)?,
            members,
            removed: removed.into_iter().filter_map(|member| member.host_id).collect(),
            forces_gossip: config.iter().any(|setting| setting.value.as_deref() == Some("true")),
            auth_copies: copies
                .filter_map(|(place, count)| Some((place, count.parse().ok()?)))
                .collect(),
        })
    }
}

fn text_or_nothing<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    Ok(Option::deserialize(deserializer)?.unwrap_or_default())
}

fn schema(state: Option<&str>) -> Progress {
    match state {
        None | Some("use_pre_raft_procedures") => Progress::NotYet,
        Some("use_post_raft_procedures") => Progress::Raft,
        Some("recovery") => Progress::Recovery,
        Some(other) => Progress::Moving(other.to_owned()),
    }
}

/// Returns how far the topology has moved to Raft, according to `system.topology`. This table is
/// empty before the move.
fn topology(answers: &Answers) -> Result<Progress, String> {
    if !answers.contains_key(&Table::TopologyState) {
        return Ok(Progress::Absent);
    }
    let state = all::<TopologyState>(answers, Table::TopologyState)?
        .into_iter()
        .find_map(|row| row.upgrade_state);
    Ok(match state.as_deref() {
        None | Some("not_upgraded") => Progress::NotYet,
        Some("done") => Progress::Raft,
        Some(other) => Progress::Moving(other.to_owned()),
    })
}

/// Whether `marker` has reached `version`. `None` if the marker is missing.
fn reached(marker: Option<&String>, version: u32) -> Option<Progress> {
    let is_there = marker?.parse::<u32>().is_ok_and(|value| value >= version);
    Some(if is_there { Progress::Raft } else { Progress::NotYet })
}

/// Reads all rows of a table. A table that the release lacks has no rows.
pub fn all<T: DeserializeOwned>(answers: &Answers, table: Table) -> Result<Vec<T>, String> {
    let rows = answers.get(&table).into_iter().flatten();
    let read = |row: &Row| serde_json::from_value(Value::Object(row.clone()));
    rows.map(read)
        .collect::<Result<_, _>>()
        .map_err(|error| format!("{table:?} has unexpected rows: {error}"))
}

fn one<T: DeserializeOwned>(answers: &Answers, table: Table) -> Result<T, String> {
    all(answers, table)?.into_iter().next().ok_or_else(|| format!("{table:?} is empty"))
}
