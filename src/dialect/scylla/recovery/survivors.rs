//! Reads from the answer of each surviving node how far its recovery is.

use super::{
    RecoveryInput,
    losses::{Location, Replication},
};
use crate::dialect::scylla::{
    cluster::{
        facts::{Answers, Facts, Migration, Query, Table, all, question},
        questions::RAFT_LOG,
        rows::{HOSTS_MAX, Log, at_most, kept},
    },
    placement::Placement,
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

/// The statements whose answers only a recovery needs.
pub const QUESTIONS: [Query; 3] = [KEYSPACES, tablets(), RAFT_LOG];

/// The most keyspaces of a cluster.
const KEYSPACES_MAX: usize = 5_000;

/// Returns [`QUESTIONS`], and the statements that make the choice of the leader and the loss exact.
pub(crate) fn questions() -> Vec<Query> {
    let further = [
        (Table::History, "SELECT state_id FROM system.group0_history LIMIT 1"),
        (Table::RackLists, "SELECT keyspace_name, replication_v2 FROM system_schema.keyspaces"),
        (Table::TopologyTokens, "SELECT host_id, num_tokens FROM system.topology"),
    ];
    QUESTIONS.into_iter().chain(further.map(|(table, text)| question(table, text, true))).collect()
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
            .map(|it| (kept(&it.keyspace_name), Replication::read(&it.replication)))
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
            history: all::<Change>(answers, Table::History)?.first().and_then(|it| it.state_id),
            without_tokens: tokens
                .filter_map(|it| it.host_id.filter(|_| it.num_tokens == Some(0)))
                .collect(),
            is_at_rest: None,
            placement: None,
            defers_placement: false,
        })
    }
}

/// How far a survivor has come in a recovery by the state `recovery`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RecoveryStage {
    /// The node is in its group 0, or in none. Recovery was not ordered on it.
    Nothing,
    /// The state `recovery` is stored. The node must restart.
    Ordered,
    /// The node runs in recovery mode.
    InRecovery,
    /// The node has forgotten its former group 0.
    Forgot,
    /// The state `recovery` is deleted. The node must restart and join the new group 0.
    Left,
    /// The node is in a group 0 without the lost hosts.
    Joined,
}

/// A node that answered, and that is not declared lost.
#[derive(Clone, Copy, Debug)]
pub struct Survivor<'a> {
    /// Its address, or the name of its pod.
    pub name: &'a str,
    /// Its answer.
    pub facts: &'a Facts,
    /// The rest of its answer.
    pub details: &'a Details,
    /// The mode of operation that its REST API reports.
    pub mode: Option<&'a str>,
    /// How far it is.
    pub reached: RecoveryStage,
}

impl Survivor<'_> {
    /// Whether its schema may never have reached Raft. The state `recovery` overwrites the proof, so a group 0
    /// without any change stands for it.
    pub(crate) fn has_unfinished_move(&self) -> bool {
        self.facts.has_raft_only_for_schema()
            && self.facts.schema != Migration::Raft
            && self.details.history.is_none()
    }
}

/// Returns the survivors that have returned all their tables, in the order of their names.
pub fn of(situation: &RecoveryInput) -> Vec<Survivor<'_>> {
    let survivor = |node: &'_ crate::dialect::scylla::cluster::answer::Node| -> Option<Uuid> {
        let facts = node.answer.as_ref().ok()?;
        (facts.unread.is_empty() && !situation.lost.contains(&facts.host_id))
            .then_some(facts.host_id)
    };
    let mut survivors: Vec<_> = situation
        .nodes
        .iter()
        .filter_map(|node| {
            let host = survivor(node)?;
            let facts = node.answer.as_ref().ok()?;
            Some(Survivor {
                name: &node.name,
                facts,
                details: situation.details.get(&host)?,
                mode: node.api.mode.as_deref(),
                reached: reached(facts, &situation.lost),
            })
        })
        .collect();
    survivors.sort_by_key(|node| node.name);
    survivors
}

/// Returns how far this node has come in the recovery. If its group 0 has a lost host, voter or not,
/// the node is still in the former group. Otherwise it is in the new one. A node in recovery mode
/// reports no voters, because it does not start group 0.
fn reached(facts: &Facts, lost: &BTreeSet<Uuid>) -> RecoveryStage {
    let is_new = !facts.voters.is_empty()
        && !lost.is_empty()
        && facts.in_group().all(|it| !lost.contains(it));
    // A host that was lost early in the schema's move is in no group 0, and may have kept the others from forming one.
    let lists_lost =
        facts.has_raft_only_for_schema() && facts.member_ids().any(|it| lost.contains(&it));
    match (&facts.schema, facts.group) {
        _ if facts.is_before_raft() => RecoveryStage::Nothing,
        (Migration::NotYet | Migration::Moving(_), _) if lists_lost => RecoveryStage::Nothing,
        (Migration::Recovery, None) if facts.awaits_restart => RecoveryStage::Ordered,
        (Migration::Recovery, None) if lists_lost => RecoveryStage::InRecovery,
        (Migration::Recovery, None) => RecoveryStage::Forgot,
        (Migration::Recovery, _) if facts.voters.is_empty() => RecoveryStage::InRecovery,
        (Migration::Recovery, _) => RecoveryStage::Ordered,
        (_, Some(_)) if is_new => RecoveryStage::Joined,
        (Migration::Raft, _) => RecoveryStage::Nothing,
        // The state `recovery` was deleted too early: the node must forget its group 0 first.
        (_, Some(_)) if facts.voters.is_empty() => RecoveryStage::InRecovery,
        (_, Some(_)) => RecoveryStage::Nothing,
        (_, None) => RecoveryStage::Left,
    }
}

/// Returns all members of the cluster that any survivor knows, the survivors included.
pub fn members(survivors: &[Survivor<'_>]) -> BTreeMap<Uuid, Location> {
    let mut known = BTreeMap::new();
    for Survivor { facts, .. } in survivors {
        let members = facts.members.iter().filter_map(|member| {
            Some((
                member.host_id?,
                Location { address: member.peer.to_string(), ..Location::default() },
            ))
        });
        for (host, location) in members {
            known.entry(host).or_insert(location);
        }
    }
    for Survivor { facts, .. } in survivors {
        for peer in &facts.peers {
            let Some(location) = peer.host_id.and_then(|host| known.get_mut(&host)) else {
                continue;
            };
            location.data_center.clone_from(&peer.data_center);
            location.rack.clone_from(&peer.rack);
        }
        if let Some(location) = known.get_mut(&facts.host_id) {
            location.data_center = Some(facts.data_center.clone());
            location.rack.clone_from(&facts.rack);
        }
    }
    known
}

/// Returns the replicas of the data as this survivor knows them, or a survivor that is as far.
pub(super) fn placement<'a>(
    survivors: &[Survivor<'a>],
    of: &Survivor<'a>,
) -> Option<&'a Placement> {
    let mut all = survivors.iter().filter_map(|node| node.details.placement.as_deref());
    of.details
        .placement
        .as_deref()
        .filter(|it| it.history == of.details.history)
        .or_else(|| all.find(|it| it.history == of.details.history))
}
