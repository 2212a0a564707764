//! The rows of a node's tables, as types. Every name and every list of hosts has a limit, because
//! the operator keeps the facts of each node in memory.

use super::{
    questions::{Answers, Table, all},
    states::Standing,
};
use serde::{Deserialize, Deserializer, Serialize, de::DeserializeOwned};
use std::{collections::BTreeMap, net::IpAddr};
use uuid::Uuid;

/// The most hosts that one table may list as members: twice the largest cluster that is supported.
pub(crate) const HOSTS_MAX: usize = 2_000;
/// The most characters of a name that are kept, such as that of a cluster, a rack or a state. A table
/// may have 192, and its log or its index some more.
const NAME_CHARS_MAX: usize = 222;

/// Another node, as `system.peers` describes it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Peer {
    /// Its address for other nodes.
    pub peer: IpAddr,
    /// Its address for clients. If that is unspecified (0.0.0.0), clients use `peer`.
    pub rpc_address: Option<IpAddr>,
    /// Its host id.
    #[serde(default, deserialize_with = "known_host")]
    pub host_id: Option<Uuid>,
    /// Its data centre.
    #[serde(default, deserialize_with = "optional_name")]
    pub data_center: Option<String>,
    /// Its rack.
    #[serde(default, deserialize_with = "optional_name")]
    pub rack: Option<String>,
}

/// A member of the cluster, as the queried node sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    /// Its address. Unspecified (0.0.0.0) if the queried node reports none.
    pub peer: IpAddr,
    /// Its host id, if the queried node knows it.
    #[serde(default, deserialize_with = "known_host")]
    pub host_id: Option<Uuid>,
    /// Its state in the ring. `NORMAL` once it has joined, empty if the queried node knows none.
    #[serde(deserialize_with = "name")]
    pub status: String,
    /// Whether the queried node reports it as up.
    pub up: bool,
}

/// 5.4 shows the nil id for a joining node whose id it does not know yet.
fn known_host<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Uuid>, D::Error> {
    Ok(Option::<Uuid>::deserialize(from)?.filter(|host| !host.is_nil()))
}

impl Member {
    pub(crate) fn standing(&self) -> Standing {
        Standing::read(&self.status)
    }
}

#[derive(Deserialize)]
pub(crate) struct Version {
    #[serde(deserialize_with = "name")]
    pub version: String,
}

#[derive(Deserialize)]
pub(crate) struct Local {
    #[serde(deserialize_with = "name")]
    pub cluster_name: String,
    pub host_id: Uuid,
    pub broadcast_address: Option<IpAddr>,
    #[serde(deserialize_with = "name")]
    pub data_center: String,
    #[serde(default, deserialize_with = "optional_name")]
    pub rack: Option<String>,
    pub schema_version: Option<Uuid>,
}

#[derive(Deserialize)]
pub(crate) struct Pair {
    pub key: String,
    pub value: Option<String>,
}

#[derive(Deserialize)]
pub(crate) struct Setting {
    pub name: Option<String>,
    /// The value as JSON text.
    pub value: Option<String>,
}

#[derive(Deserialize)]
pub(crate) struct TopologyState {
    #[serde(default, deserialize_with = "optional_name")]
    pub upgrade_state: Option<String>,
}

#[derive(Deserialize)]
pub(crate) struct TopologyNode {
    /// `None` in the row that has only the static columns.
    pub host_id: Option<Uuid>,
    #[serde(default, deserialize_with = "name")]
    pub node_state: String,
}

#[derive(Deserialize)]
pub(crate) struct Excluded {
    pub ignore_nodes: Option<Vec<Uuid>>,
}

#[derive(Deserialize)]
pub(crate) struct Server {
    pub group_id: Uuid,
    /// `PREVIOUS` for the former set of a joint configuration.
    pub disposition: Option<String>,
    #[serde(rename = "server_id")]
    pub id: Uuid,
    pub can_vote: bool,
}

#[derive(Deserialize)]
pub(crate) struct Replication {
    pub keyspace_name: Option<String>,
    pub replication: BTreeMap<String, String>,
}

#[derive(Deserialize)]
pub(crate) struct Log {
    pub group_id: Uuid,
    pub commit_idx: Option<i64>,
}

/// Returns the part of a name that is kept.
pub(crate) fn kept(name: &str) -> String {
    crate::text::shortened(name, NAME_CHARS_MAX)
}

fn optional_name<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    Ok(Option::<String>::deserialize(deserializer)?.as_deref().map(kept))
}

fn name<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    Ok(optional_name(deserializer)?.unwrap_or_default())
}

/// Reads the rows of a table, which may have `most` of them.
pub(crate) fn at_most<T: DeserializeOwned>(
    most: usize,
    answers: &Answers,
    table: Table,
) -> Result<Vec<T>, String> {
    match answers.get(&table).map_or(0, Vec::len) {
        count if count > most => Err(format!("{table} has {count} rows; the limit is {most}")),
        _ => all(answers, table),
    }
}

/// Reads the first row of a table that must have one.
pub(crate) fn one<T: DeserializeOwned>(answers: &Answers, table: Table) -> Result<T, String> {
    all(answers, table)?.into_iter().next().ok_or_else(|| format!("{table} is empty"))
}
