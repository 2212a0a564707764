//! The facts of a node that only a recovery needs, and the statements that read them.

use super::{
    node::{Answers, Facts, Migration, Query, Table, all, question},
    placement::{Placement, Replication},
    questions::RAFT_LOG,
    rows::{HOSTS_MAX, Log, at_most, kept},
};
use serde::{Deserialize, Serialize};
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
    QUESTIONS.into_iter().chain([RACK_LISTS]).chain(further).collect()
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

impl Details {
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
        Ok(Self {
            keyspaces,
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
