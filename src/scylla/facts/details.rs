//! The facts of a node that only a recovery needs, and the statements that read them.

use super::{
    node::{Answers, Facts, Migration, Query, Row, Table, all, question},
    placement::{Placement, Replication},
    questions::RAFT_LOG,
    rows::{HOSTS_MAX, Log, at_most, kept},
};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};
use uuid::Uuid;

pub(crate) const KEYSPACES: Query = question(
    Table::Keyspaces,
    "SELECT keyspace_name, replication FROM system_schema.keyspaces",
    false,
);

pub(crate) const RACK_LISTS: Query = question(
    Table::RackLists,
    "SELECT keyspace_name, replication_v2 FROM system_schema.keyspaces",
    true,
);

/// It asks for all columns, so that an option of a later release shows up, too.
pub(crate) const KEYSPACE_OPTIONS: Query =
    question(Table::KeyspaceOptions, "SELECT * FROM system_schema.scylla_keyspaces", true);

/// The column of that table which makes a keyspace strongly consistent, unless it is `eventual`.
pub(crate) const STRONG_CONSISTENCY: &str = "consistency";

/// The columns of that table with which a recovery has run in `tests/scylla/real`.
const TESTED_OPTIONS: [&str; 5] =
    ["keyspace_name", "initial_tablets", "storage_type", "storage_options", "configs"];

/// The statements whose answers only a recovery needs.
pub const QUESTIONS: [Query; 3] = [KEYSPACES, tablets(), RAFT_LOG];

/// The most keyspaces of a cluster.
const KEYSPACES_MAX: usize = 5_000;

/// Returns [`QUESTIONS`], and the statements that make the choice of the leader and the loss exact.
pub(crate) fn questions() -> Vec<Query> {
    let further = [
        (Table::History, "SELECT state_id FROM system.group0_history LIMIT 1"),
        (Table::TopologyTokens, "SELECT host_id, num_tokens FROM system.topology"),
    ];
    let further = further.map(|(table, text)| question(table, text, true));
    QUESTIONS.into_iter().chain([RACK_LISTS, KEYSPACE_OPTIONS]).chain(further).collect()
}

/// Whether the answer of this node suggests that a recovery is necessary or in progress.
pub fn suggest_recovery(facts: &Facts) -> bool {
    facts.schema == Migration::Recovery
        || (facts.group.is_none() && !facts.is_before_raft())
        || facts.members.iter().any(|member| !member.up)
}

/// Returns the statement that shows whether any table uses tablets. On a release without
/// `system.tablets`, no table uses tablets.
pub const fn tablets() -> Query {
    question(Table::Tablets, "SELECT table_id FROM system.tablets LIMIT 1", true)
}

/// More facts about one node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Details {
    /// The keyspaces and their replication.
    pub keyspaces: BTreeMap<String, Replication>,
    /// The options of each keyspace with which no recovery has been tested. `None` in facts that a former release has
    /// saved.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub keyspace_options: Option<BTreeMap<String, BTreeSet<String>>>,
    /// Whether any table uses tablets.
    pub has_tablets: bool,
    /// The node's commit index for each Raft group. The node stores it before it applies the entries.
    pub committed: BTreeMap<Uuid, i64>,
    /// The id of the newest change that the node has applied. It contains the time of the change.
    pub history: Option<Uuid>,
    /// The members of the topology on Raft that store no data, such as arbiters.
    pub without_tokens: BTreeSet<Uuid>,
    /// Whether its commit index and its history were the same some seconds ago. `None` if they were
    /// read only once.
    pub is_at_rest: Option<bool>,
    /// The replicas of the data. Only one node is asked for them.
    #[serde(skip)]
    pub placement: Option<Arc<Placement>>,
    /// Whether the poll has left them to another node, or to a later poll.
    #[serde(skip)]
    pub defers_placement: bool,
}

#[derive(Deserialize)]
struct Keyspace {
    keyspace_name: String,
    replication: BTreeMap<String, String>,
}

#[derive(Deserialize)]
struct RackList {
    keyspace_name: String,
    replication_v2: Option<BTreeMap<String, String>>,
}

#[derive(Deserialize)]
struct Change {
    state_id: Option<Uuid>,
}

#[derive(Deserialize)]
struct Tokens {
    host_id: Option<Uuid>,
    num_tokens: Option<i64>,
}

/// Returns the name of this keyspace with its untested options, if it has any.
fn untested_options(row: &Row) -> Option<(String, BTreeSet<String>)> {
    let is_set = |value: &Value| match value {
        Value::Null => false,
        Value::Array(items) => !items.is_empty(),
        Value::Object(entries) => !entries.is_empty(),
        _ => true,
    };

    let mut options = BTreeSet::new();
    for (column, value) in row {
        let is_default = column == STRONG_CONSISTENCY && value == "eventual";
        if is_set(value) && !is_default && !TESTED_OPTIONS.contains(&column.as_str()) {
            options.insert(kept(column));
        }
    }

    let name = kept(row.get("keyspace_name")?.as_str()?);
    (!options.is_empty()).then_some((name, options))
}

impl Details {
    /// Returns the keyspaces whose tablets have Raft groups of their own.
    pub(crate) fn strongly_consistent(&self) -> impl Iterator<Item = &String> {
        let keyspaces = self.keyspace_options.iter().flatten();
        keyspaces.filter(|(_, options)| options.contains(STRONG_CONSISTENCY)).map(|(name, _)| name)
    }

    /// Reads the answers to [`QUESTIONS`].
    pub fn read(answers: &Answers) -> Result<Self, String> {
        let keyspaces = at_most::<Keyspace>(KEYSPACES_MAX, answers, Table::Keyspaces)?.into_iter();
        let mut keyspaces: BTreeMap<_, _> = keyspaces
            .map(|row| (kept(&row.keyspace_name), Replication::read(&row.replication)))
            .collect();
        for RackList { keyspace_name, replication_v2 } in all(answers, Table::RackLists)? {
            if let Some((known, racks)) = keyspaces.get_mut(&keyspace_name).zip(replication_v2) {
                known.add_racks(&racks);
            }
        }
        let logs = at_most::<Log>(HOSTS_MAX, answers, Table::RaftLog)?.into_iter();
        let tokens = all::<Tokens>(answers, Table::TopologyTokens)?.into_iter();
        let rows = answers.get(&Table::KeyspaceOptions).into_iter().flatten();
        Ok(Self {
            keyspaces,
            keyspace_options: Some(rows.take(KEYSPACES_MAX).filter_map(untested_options).collect()),
            has_tablets: answers.get(&Table::Tablets).is_some_and(|rows| !rows.is_empty()),
            committed: logs.filter_map(|log| Some((log.group_id, log.commit_idx?))).collect(),
            history: all::<Change>(answers, Table::History)?.first().and_then(|row| row.state_id),
            without_tokens: tokens
                .filter_map(|row| row.host_id.filter(|_| row.num_tokens == Some(0)))
                .collect(),
            is_at_rest: None,
            placement: None,
            defers_placement: false,
        })
    }
}
