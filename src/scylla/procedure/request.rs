//! The operations that a procedure requests of one node.

use super::writes::{exclusion_path, removal_path};
use crate::{
    observation::{GroupId, HostId},
    stored::journal::{DatabaseTask, LeaderPlan, Write, snapshot_name},
    text::shell_word,
};
use serde::{Serialize, Serializer};
use std::net::IpAddr;
use uuid::Uuid;

/// An operation on one node. A plan prints it for people, and the operator carries out its
/// [`task`](Self::task).
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Request {
    /// Cuts a lost node off from all others.
    Isolate,
    /// Runs these CQL statements.
    Cql(Vec<String>),
    /// Writes to the system tables of the node.
    #[serde(rename = "cql", serialize_with = "as_statements")]
    Write {
        /// The purpose of the writes.
        write: Write,
        /// The statements for the node as it answered last.
        statements: Vec<String>,
    },
    /// Removes a lost host from the cluster, by a request to this node.
    #[serde(rename = "post", serialize_with = "as_path")]
    Remove {
        /// The lost host.
        host: Uuid,
        /// The other lost hosts that are still members.
        ignore: Vec<Uuid>,
    },
    /// Marks these lost hosts as permanently down, by a request to this node.
    #[serde(rename = "post", serialize_with = "as_exclusion")]
    Exclude(Vec<Uuid>),
    /// Repairs data.
    #[serde(rename = "nodetool", serialize_with = "as_repair")]
    Repair {
        /// Whether all tables with tablets are meant. Otherwise the node's primary ranges are.
        tablets: bool,
    },
    /// Repairs all vnodes of a new node, without the lost hosts at these addresses.
    Refill(Vec<IpAddr>),
    /// Takes a snapshot.
    #[serde(rename = "nodetool", serialize_with = "as_snapshot")]
    Snapshot {
        /// Its name without the prefix `group0-`.
        tag: String,
        /// Empty for all.
        keyspaces: Vec<String>,
    },
    /// Loads tables from the snapshots of all survivors.
    Load {
        /// The tag under which the journal lists the tables.
        #[serde(skip)]
        tag: String,
        /// The name of the snapshot.
        snapshot: String,
        /// Each as `KEYSPACE.TABLE`.
        tables: Vec<String>,
    },
    /// Restarts the node, which then joins the new group 0.
    #[serde(rename = "restart")]
    Rejoin,
    /// Restarts the node, and waits until it serves clients again.
    Restart,
    /// Restarts the node's container, so that its `scylla.yaml` loses `recovery_leader`.
    #[serde(rename = "restart")]
    RestartWithoutLeader,
    /// Adds this line to `scylla.yaml`.
    AddSetting(String),
    /// Removes this key from `scylla.yaml`.
    RemoveSetting(String),
    /// Runs `nodetool` with these arguments.
    Nodetool(String),
    /// Starts a node with an empty disk in the place of a lost host.
    Replace {
        /// The lost host.
        host: Uuid,
        /// The other lost hosts that the new node must be told to ignore.
        ignore: Vec<Uuid>,
    },
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes references")]
fn as_statements<S: Serializer>(
    _: &Write,
    statements: &[String],
    to: S,
) -> Result<S::Ok, S::Error> {
    statements.serialize(to)
}

fn as_path<S: Serializer>(host: &Uuid, ignore: &[Uuid], to: S) -> Result<S::Ok, S::Error> {
    removal_path(host, ignore).serialize(to)
}

fn as_exclusion<S: Serializer>(hosts: &[Uuid], to: S) -> Result<S::Ok, S::Error> {
    exclusion_path(hosts).serialize(to)
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes references")]
fn as_repair<S: Serializer>(tablets: &bool, to: S) -> Result<S::Ok, S::Error> {
    repair_arguments(*tablets).serialize(to)
}

fn as_snapshot<S: Serializer>(tag: &str, keyspaces: &[String], to: S) -> Result<S::Ok, S::Error> {
    snapshot_arguments(tag, keyspaces).serialize(to)
}

/// Returns the arguments of `nodetool` for a snapshot of these keyspaces, or else of all.
pub(crate) fn snapshot_arguments(tag: &str, keyspaces: &[String]) -> String {
    let names = [snapshot_name(tag)].into_iter().chain(keyspaces.iter().cloned());
    format!("snapshot -t {}", names.map(|name| shell_word(&name)).collect::<Vec<_>>().join(" "))
}

/// Returns the arguments of `nodetool` for a repair. `repair` skips tablets without an error.
pub(crate) const fn repair_arguments(tablets: bool) -> &'static str {
    if tablets { "cluster repair" } else { "repair -pr" }
}

impl Request {
    /// Returns the request as the operator stores and performs it, or `None` if only people can.
    /// `group` is the former group 0, `pod_uid` the UID of the node's pod, and `led` the choices of
    /// the procedure with `recovery_leader`.
    pub(crate) fn task(
        &self,
        group: GroupId,
        pod_uid: &str,
        led: Option<&LeaderPlan>,
    ) -> Option<DatabaseTask> {
        match self {
            Self::Remove { host, .. } if led.is_some() => {
                Some(DatabaseTask::RemoveExcluded { host: HostId(*host) })
            }
            Self::Write { write, .. } => Some(DatabaseTask::Write { write: *write, group }),
            Self::Remove { host, ignore } => Some(DatabaseTask::RemoveHost {
                host: HostId(*host),
                ignore: ignore.iter().copied().map(HostId).collect(),
            }),
            Self::Restart | Self::Rejoin | Self::RestartWithoutLeader => {
                Some(DatabaseTask::RestartPod { uid: pod_uid.into() })
            }
            Self::AddSetting(line) => {
                let (key, value) = line.split_once(": ")?;
                Some(DatabaseTask::Configure { key: key.into(), value: Some(value.into()) })
            }
            Self::RemoveSetting(key) => {
                Some(DatabaseTask::Configure { key: key.clone(), value: None })
            }
            Self::Exclude(hosts) => {
                Some(DatabaseTask::Exclude { hosts: hosts.iter().copied().map(HostId).collect() })
            }
            Self::Refill(ignore) => {
                Some(DatabaseTask::Refill { ignore: ignore.clone(), except: [].into() })
            }
            Self::Load { tag, tables, .. } => {
                Some(DatabaseTask::Load { tag: tag.clone(), tables: tables.len() })
            }
            Self::Repair { tablets } => Some(DatabaseTask::Repair { tablets: *tablets }),
            Self::Replace { host, .. } => {
                let host = HostId(*host);
                Some(DatabaseTask::Replace { host, pvcs: led?.fates.get(&host)?.pvcs.clone() })
            }
            Self::Isolate | Self::Cql(_) | Self::Nodetool(_) | Self::Snapshot { .. } => None,
        }
    }
}

/// One request to one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct NodeRequest {
    /// The name of the node.
    pub node: String,
    /// The request.
    pub request: Request,
    /// Whether the answers of the nodes show that it was carried out.
    pub done: bool,
}

impl NodeRequest {
    pub(crate) fn new(node: &str, request: Request) -> Self {
        Self { node: node.to_owned(), request, done: false }
    }
}
