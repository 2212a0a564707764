//! The statements that are sent to a node, and the rule that keeps the one harmful statement from a
//! node that it could harm.

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Map, Value};
use std::{collections::BTreeMap, fmt};

/// One row of a table, with the value of each column as JSON. UUIDs and IP addresses are text. The
/// value is null if this client cannot decode the column's type, such as `blob`.
pub type Row = Map<String, Value>;

/// The rows that one node returned. A table that its release lacks is missing here.
pub type Answers = BTreeMap<Table, Vec<Row>>;

/// The tables that a node has but did not return, each with the reason.
pub type Unread = BTreeMap<Table, String>;

/// A statement that is sent to each node.
#[derive(Clone, Copy, Debug)]
pub struct Query {
    /// The table that it reads.
    pub table: Table,
    /// The CQL text.
    pub statement: &'static str,
    /// Whether some releases lack the table or one of its columns. Their error is ignored.
    pub optional: bool,
}

/// The tables that the statements read. A table has several variants if separate statements read
/// it: a column that one release lacks then costs only its own statement. Two variants are no
/// tables. `Permission` is the statement that tests whether the CQL role may write. `Gossip` is
/// the list of endpoints from the REST API, with the columns of `ClusterStatus`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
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
    Gossip,
    TopologyExcluded,
    TopologyTokens,
    RackLists,
    KeyspaceOptions,
}

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Versions => "system.versions",
            Self::Local => "system.local",
            Self::Peers => "system.peers",
            Self::ScyllaLocal | Self::Permission => "system.scylla_local",
            Self::TopologyState
            | Self::TopologyNodes
            | Self::TopologyExcluded
            | Self::TopologyTokens => "system.topology",
            Self::RaftState => "system.raft_state",
            Self::ClusterStatus => "system.cluster_status",
            Self::AuthKeyspace | Self::Keyspaces | Self::RackLists => "system_schema.keyspaces",
            Self::KeyspaceOptions => "system_schema.scylla_keyspaces",
            Self::Config => "system.config",
            Self::Tablets => "system.tablets",
            Self::Discovery => "system.discovery",
            Self::History => "system.group0_history",
            Self::RaftLog => "system.raft",
            Self::Gossip => "/failure_detector/endpoints/",
        })
    }
}

/// Creates a statement.
pub const fn question(table: Table, statement: &'static str, optional: bool) -> Query {
    Query { table, statement, optional }
}

/// The statement that only `may_read_cluster_status` permits.
pub(crate) const CLUSTER_STATUS: Query = question(
    Table::ClusterStatus,
    "SELECT peer, host_id, status, up FROM system.cluster_status",
    false,
);

/// The statement for the commit index of each Raft group.
pub(crate) const RAFT_LOG: Query =
    question(Table::RaftLog, "SELECT DISTINCT group_id, commit_idx FROM system.raft", true);

/// The statements from whose rows the facts about a node are read. The first statement also shows
/// whether the server is ScyllaDB, because other databases lack `system.versions`.
///
/// Send the one for `system.cluster_status` only if `may_read_cluster_status` permits it.
pub const QUESTIONS: [Query; 10] = [
    question(Table::Versions, "SELECT version FROM system.versions", false),
    question(
        Table::Local,
        "SELECT cluster_name, host_id, broadcast_address, data_center, rack, schema_version FROM \
         system.local",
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
    question(
        Table::RaftState,
        "SELECT group_id, disposition, server_id, can_vote FROM system.raft_state",
        true,
    ),
    CLUSTER_STATUS,
    question(
        Table::AuthKeyspace,
        "SELECT keyspace_name, replication FROM system_schema.keyspaces WHERE keyspace_name IN \
         ('system_auth', 'system_distributed')",
        true,
    ),
    question(
        Table::Config,
        "SELECT name, value FROM system.config WHERE name IN ('force_gossip_topology_changes', \
         'recovery_leader', 'abort_on_internal_error', 'authenticator', \
         'consistent_cluster_management')",
        true,
    ),
];

/// Returns the statements that every node can answer without harm, in any state.
pub(crate) fn harmless() -> Vec<Query> {
    let excluded = "SELECT DISTINCT key, ignore_nodes FROM system.topology";
    let others = QUESTIONS.into_iter().filter(|query| query.table != Table::ClusterStatus);
    others.chain([RAFT_LOG, question(Table::TopologyExcluded, excluded, true)]).collect()
}

/// Returns the same statements with one row of each list of hosts, so that the size of the answer
/// does not depend on the size of the cluster.
pub(crate) fn without_lists() -> Vec<Query> {
    let sample = |question: Query| {
        let statement = match question.table {
            Table::Peers => return None,
            Table::TopologyNodes => "SELECT host_id, node_state FROM system.topology LIMIT 1",
            Table::RaftState => {
                "SELECT group_id, disposition, server_id, can_vote FROM system.raft_state LIMIT 1"
            }
            _ => question.statement,
        };
        Some(Query { statement, ..question })
    };
    harmless().into_iter().filter_map(sample).collect()
}

/// Returns the statement for one row of group 0, if the first row of `system.raft_state` is that of another group.
pub(crate) fn sample_of_group0(answers: &Answers) -> Option<String> {
    let is_group_id = |row: &&Row| row.get("key").is_some_and(|key| key == "raft_group0_id");
    let id = |row: &Row, column| row.get(column)?.as_str()?.parse::<uuid::Uuid>().ok();

    let group = id(answers.get(&Table::ScyllaLocal)?.iter().find(is_group_id)?, "value")?;
    let sampled = id(answers.get(&Table::RaftState)?.first()?, "group_id")?;
    (sampled != group).then(|| {
        format!(
            "SELECT group_id, disposition, server_id, can_vote FROM system.raft_state WHERE group_id \
             = {group} LIMIT 1"
        )
    })
}

/// Returns the version of the server that gave these answers.
pub(crate) fn version(answers: &Answers) -> Option<&str> {
    answers.get(&Table::Versions)?.first()?.get("version")?.as_str()
}

/// Reads all rows of a table. A table that the release lacks has no rows.
pub fn all<T: DeserializeOwned>(answers: &Answers, table: Table) -> Result<Vec<T>, String> {
    let rows = answers.get(&table).into_iter().flatten();
    rows.map(T::deserialize).collect::<Result<_, _>>().map_err(|error| {
        let error = crate::text::shortened(&error.to_string(), 200);
        format!("{table} has unexpected rows: {error}")
    })
}
