//! The record of `roll` and `upgrade`: their intent, and the facts that no later observation shows.

use super::{ClientPresence, Job, Turn};
use crate::{
    stored::names::NodeName,
    stored::request::{Scope, Settings},
};
use k8s_openapi::jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    hash::{Hash, Hasher},
};

/// The stored form of one run of `roll` or `upgrade`. The file lacks the skipped fields, which last
/// as long as the process.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Maintenance {
    /// Whether an approved plan is unfinished.
    pub(crate) is_open: bool,
    /// Whether `system_auth` may have replicas that this program has added, and not filled yet.
    pub(crate) owes_repair: bool,
    #[serde(default)]
    pub(crate) has_repaired: bool,
    /// Whether the install moves the build status of views to Raft, and the result is unchecked.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) owes_views: bool,
    /// When the topology was first seen on its way to Raft. `None` once the cluster has rested.
    pub(crate) moving_at: Option<Timestamp>,
    /// The tags of the snapshots that this run, or one that it continues or undoes, has requested.
    #[serde(default)]
    pub(crate) snapshot_tags: BTreeSet<String>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) expiring_snapshots: BTreeMap<String, ExpiringSnapshot>,
    /// Whether machines have stored packages for a rollback.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) has_kept_packages: bool,
    /// The restarts of the finished rolls of this upgrade.
    #[serde(default)]
    pub(crate) earlier_restarts: usize,
    /// The restarts that this process has begun, with the second turns of nodes.
    #[serde(skip)]
    pub(crate) own_restarts: usize,
    #[serde(skip)]
    pub(crate) clients: ClientPresence,
    /// The counts from before the plan, which show the nodes with clients.
    #[serde(skip)]
    pub(crate) probe: super::canary::Tally,
    /// Whether the user's check has passed once.
    #[serde(skip)]
    pub(crate) has_tried_check: bool,
    /// The purpose of the journal's roll. The file keeps both together.
    #[serde(skip)]
    pub(crate) job: Option<Job>,
    #[serde(skip)]
    pub(crate) approved: Option<Scope>,
    /// Whether this run has made sure that the schema is saved.
    #[serde(skip)]
    pub(crate) has_saved_schema: bool,
    /// A task with its error, which ends this run.
    #[serde(skip)]
    pub(crate) failure: Option<(MaintenanceTask, String)>,
}

/// The snapshot of an upgrade, which is deleted at the end of its run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct ExpiringSnapshot {
    /// The hosts that have taken it, and that were not asked to delete it yet.
    pub hosts: BTreeSet<uuid::Uuid>,
    /// Whether a deletion has failed, so that a person must finish the work.
    pub is_left: bool,
}

impl Hash for Maintenance {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.is_open, self.owes_repair, self.has_repaired, self.moving_at).hash(state);
    }
}

/// A write of `roll` or `upgrade` on machines. Each may be repeated.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
#[expect(missing_docs, reason = "each field is explained by its variant")]
pub enum MaintenanceTask {
    /// Give `system_auth` more replicas by this `statement`.
    RaiseLogins { statement: String },
    /// Repair `system_auth` on every node.
    RepairLogins,
    /// Change the schema without an effect, so that group 0 gives it a version.
    VersionSchema,
    /// Compare roles, grants, service levels and built views with those before the move. It only
    /// reads.
    CompareMetadata,
    /// The same for built views alone.
    CompareViews,
    /// Write the schema to this `file`, unless that exists.
    SaveSchema { file: String },
    /// Prepare a node while it still serves.
    Prepare(Box<Preparation>),
    /// Restart each of these `nodes` if its precondition still holds. `install` runs while it is
    /// stopped. With `needs_clean_stop`, a node that does not stop cleanly is only started again.
    Restart {
        nodes: BTreeMap<NodeName, String>,
        install: Option<Box<Install>>,
        needs_clean_stop: bool,
    },
    /// Open the readiness gate of the pod with this `uid`.
    Admit { uid: String },
    /// Read a row of each keyspace at `QUORUM`.
    ReadKeyspaces,
    /// Take `replace_node_first_boot` and the `lost` seeds out of `scylla.yaml`. If no seed is left, write these `seeds`.
    TidySettings { lost: Vec<String>, seeds: Vec<String> },
    /// Check that the default superuser has not reappeared `since` this time.
    CheckSuperuser { since: Timestamp },
    /// Give the row of a peer in `system.peers` its `present` address.
    MovePeer { former: std::net::IpAddr, present: std::net::IpAddr },
    /// Delete the snapshot with this `tag` on the node.
    DeleteSnapshot { tag: String },
}

/// The work on a node between its stop and its start.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Install {
    /// The value of `--install`.
    pub command: String,
    /// The release that it must install.
    pub release: String,
}

/// The work on a node before its stop, in this order.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Preparation {
    /// Names the copy of `scylla.yaml`, and the snapshot.
    pub tag: String,
    /// The keys to change. One without a value is removed.
    pub settings: Settings,
    /// The values that the file must still have, unless it has the new ones.
    pub replaced: Settings,
    /// The release whose packages are downloaded.
    pub release: Option<String>,
    /// Whether the installed packages are stored for a rollback.
    #[serde(default)]
    pub keeps_packages: bool,
    /// Whether a snapshot is taken.
    pub snapshot: bool,
    /// The keyspaces of the snapshot. Empty for all.
    pub keyspaces: Vec<String>,
    /// The tags of earlier snapshots, which are deleted once this one exists.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub replaced_tags: Vec<String>,
    /// The user's command.
    pub command: Option<String>,
    /// The addresses to which the node must have delivered its hints.
    #[serde(default)]
    pub hinted: Vec<std::net::IpAddr>,
}

/// Returns the name by which a server knows the snapshot with this tag.
pub(crate) fn snapshot_name(tag: &str) -> String {
    format!("group0-{tag}")
}

impl Preparation {
    /// A download of packages changes nothing, so it does not count.
    fn only_takes_snapshot(&self) -> bool {
        self.snapshot
            && self.settings.is_empty()
            && self.command.is_none()
            && self.hinted.is_empty()
    }
}

impl MaintenanceTask {
    /// Leaves out values and commands, which may have passwords.
    pub(super) fn describe(&self, f: &mut fmt::Formatter<'_>, node: &NodeName) -> fmt::Result {
        match self {
            Self::RaiseLogins { .. } => f.write_str("give system_auth more replicas"),
            Self::RepairLogins => f.write_str("repair system_auth"),
            Self::VersionSchema => f.write_str("give the schema a version from group 0"),
            Self::CompareMetadata => {
                f.write_str("compare roles, grants, service levels and built views")
            }
            Self::CompareViews => f.write_str("check that each built view is listed as built"),
            Self::SaveSchema { file } => write!(f, "save the schema in {file}"),
            Self::ReadKeyspaces => f.write_str("read each keyspace at QUORUM"),
            Self::TidySettings { .. } => {
                write!(
                    f,
                    "take replace_node_first_boot and the lost seeds out of scylla.yaml on {node}"
                )
            }
            Self::CheckSuperuser { .. } => {
                f.write_str("check that no default superuser has reappeared")
            }
            Self::MovePeer { former, present } => {
                write!(f, "tell {node} that its peer {former} has the address {present} now")
            }
            Self::DeleteSnapshot { tag } => {
                write!(f, "delete the snapshot {} on {node}", snapshot_name(tag))
            }
            Self::Prepare(work) if work.only_takes_snapshot() => {
                write!(f, "take a snapshot on {node}")
            }
            Self::Prepare(it) if it.settings.is_empty() => write!(f, "prepare {node}"),
            Self::Prepare(it) => {
                let keys: Vec<_> = it.settings.keys().map(String::as_str).collect();
                write!(f, "change {} in scylla.yaml of {node}", keys.join(", "))
            }
            Self::Admit { .. } => write!(f, "open the readiness gate of {node}"),
            Self::Restart { .. } => write!(f, "restart {node}"),
        }
    }
}

impl Maintenance {
    /// A failed preparation halts at its node, unless a stop of that may still arrive. Any other
    /// failure ends the run.
    pub(super) fn record_failure(
        &mut self,
        turn: Option<&mut Turn>,
        task: &MaintenanceTask,
        error: &str,
    ) {
        if let MaintenanceTask::Prepare(_) = task
            && let Some(turn) = turn
            && turn.process.is_none()
        {
            turn.fail(error.into());
        } else {
            self.failure = Some((task.clone(), error.into()));
        }
    }
}

/// The work of the operator on `system_auth`.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase", default)]
pub struct Logins {
    /// Whether replicas were added or a repair was begun, and no repair has ended since.
    pub(crate) owes_repair: bool,
    pub(crate) has_repaired: bool,
    /// Why a node has refused to add replicas.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) refusal: Option<String>,
}
