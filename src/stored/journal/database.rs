//! Records how far the operator has carried out the recovery of a ScyllaDB cluster.

use crate::{
    stored::names::Pvc,
    stored::names::{GroupId, HostId, NodeName},
};
use k8s_openapi::jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_with_macros::skip_serializing_none;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::{self, Debug},
    hash::Hash,
    net::IpAddr,
};

/// A task in the recovery of a ScyllaDB cluster, on one survivor.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[serde(rename_all = "camelCase")]
pub enum DatabaseTask {
    /// Write to the system tables of the node.
    Write {
        /// The writes.
        write: Write,
        /// The group 0 that has lost its majority. The writes fail on a node that is in another
        /// group.
        group: GroupId,
    },
    /// Remove a lost host from the cluster, by a request to this node.
    RemoveHost {
        /// The lost host.
        host: HostId,
        /// The other lost hosts that are still members.
        ignore: Vec<HostId>,
    },
    /// Delete the pod and keep its volume claim, so that the node restarts.
    RestartPod {
        /// The UID that the pod must still have.
        uid: String,
    },
    /// Set a key in the node's `scylla.yaml`, or remove it.
    Configure {
        /// The key.
        key: String,
        /// Its value. `None` removes the key.
        value: Option<String>,
    },
    /// Mark lost hosts as permanently down, by a request to this node.
    Exclude {
        /// The lost hosts.
        hosts: Vec<HostId>,
    },
    /// Remove an excluded host from the cluster, by a request to this node.
    RemoveExcluded {
        /// The lost host.
        host: HostId,
    },
    /// Start an empty node in the place of this one, which is lost.
    Replace {
        /// The lost host.
        host: HostId,
        /// The volume claims to delete. Empty on machines.
        #[serde(rename = "claims")]
        pvcs: Vec<Pvc>,
    },
    /// Repair data.
    Repair {
        /// Whether all tables with tablets are meant. Otherwise the node's primary ranges are.
        tablets: bool,
    },
    /// Repair some tables of one keyspace, as a part of [`Self::Repair`].
    RepairTable {
        /// Whether it has tablets. Otherwise the node's primary ranges are meant.
        tablets: bool,
        /// `KEYSPACE.TABLE`, or a keyspace of ScyllaDB as a whole. With vnodes, further tables may follow after commas.
        table: String,
        /// Whether no table follows.
        is_last: bool,
    },
    /// Repair all vnodes of a replacement that may have come up empty.
    Refill {
        /// The addresses of the lost hosts that are still members.
        ignore: Vec<IpAddr>,
        /// The keyspaces that are left out, because their snapshot is not loaded yet.
        #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
        except: BTreeSet<String>,
    },
    /// Load the tables that have lost a last replica from the snapshots of all survivors.
    Load {
        /// The tag under which the journal lists these tables.
        tag: String,
        /// Their number. With a further table, it is another task.
        tables: usize,
    },
    /// Give the pod of a removed host an empty disk, so that a new node joins.
    AddNode {
        /// The volume claims to delete.
        #[serde(rename = "claims")]
        pvcs: Vec<Pvc>,
    },
}

impl DatabaseTask {
    pub(crate) const fn moves_data(&self) -> bool {
        !matches!(
            self,
            Self::Write { .. }
                | Self::RestartPod { .. }
                | Self::Configure { .. }
                | Self::Exclude { .. }
        )
    }
}

/// The choices of a recovery with `recovery_leader`, which its approval covers.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase")]
pub struct LeaderPlan {
    /// The survivor that founds the new group 0.
    pub leader: HostId,
    /// The fate of each lost host.
    pub fates: BTreeMap<HostId, Fate>,
}

/// The end of one lost host.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase")]
pub struct Fate {
    /// The name of its node.
    pub node: String,
    /// Whether a new node takes its place. Otherwise it is removed.
    pub is_replaced: bool,
    /// The volume claims that its replacement deletes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[serde(rename = "claims")]
    pub pvcs: Vec<Pvc>,
}

/// The data of some tables that lay on lost hosts.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase")]
pub struct TableLoss {
    /// Each as `KEYSPACE.TABLE`, or as `KEYSPACE.*` without tablets.
    pub tables: Vec<String>,
    /// The share of all tokens that is exposed in each way, in billionths.
    pub billionths: BTreeMap<Exposure, u32>,
    /// The exposed ranges, the worst first. A journal keeps only so many.
    pub ranges: Vec<LostRange>,
    /// The views and indexes among these tables, each as `KEYSPACE.NAME`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub views: Vec<String>,
}

/// How a range of tokens is exposed to the loss of some of its replicas.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Exposure {
    /// No replica lives, so every row is lost.
    Lost,
    /// Writes that were acknowledged at `QUORUM` may be missing.
    Quorum,
    /// The same at `LOCAL_QUORUM`.
    LocalQuorum,
    /// The same at `ONE` and `LOCAL_ONE`.
    One,
}

/// The tokens above `after`, up to `last`. If `last` is not greater, the range wraps around.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct LostRange {
    /// The token before the range.
    pub after: i64,
    /// The last token of the range.
    pub last: i64,
    /// The worst way in which it is exposed.
    pub exposure: Exposure,
}

/// The recovery of a ScyllaDB cluster after the permanent loss of the majority of its voters.
#[skip_serializing_none]
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase")]
pub struct DatabaseRecovery {
    /// The hash of the plan that a person has approved.
    pub plan_hash: String,
    /// The group 0 that the recovery replaces.
    pub group: GroupId,
    /// The lost hosts that the recovery removes.
    pub lost: BTreeSet<HostId>,
    /// When the operator began.
    pub began_at: Timestamp,
    /// Whether the operator has begun a step that cannot be undone. Then the recovery must be
    /// finished.
    #[serde(default)]
    pub is_irreversible: bool,
    /// The UIDs of the pods that the operator has restarted so that their nodes join the new group
    /// 0, and of those that began before they were told which host to replace.
    #[serde(default)]
    pub restarted: BTreeMap<NodeName, String>,
    /// The last task that was begun, and when.
    pub last: Option<LastTask>,
    /// When every survivor was in the new group 0.
    pub ended_at: Option<Timestamp>,
    /// The choices of the procedure with `recovery_leader`. `None` in the other procedure.
    pub led: Option<LeaderPlan>,
    /// The rest of the other procedure. `None` if release 0.2 has begun it.
    pub completion: Option<super::Completion>,
    /// The lost data, as it was before the first write. It later comes back empty.
    pub loss: Option<Vec<TableLoss>>,
    /// The tasks that are done, and whose effect no node shows.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub done: BTreeSet<String>,
    /// ScyllaDB's answer that a lost host is alive. No task begins while it is stored.
    pub contradiction: Option<Contradiction>,
    /// The last table that each repair has finished. Tables are repaired in the order of their names.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub repaired: BTreeMap<String, String>,
    /// The hosts that have served CQL during the recovery. None of them is an unfinished replacement.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub served: BTreeSet<HostId>,
    /// The survivors that may have no group id. Each starts only with `recovery_leader`.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub without_group: BTreeSet<NodeName>,
    /// How far the present step has come.
    pub advance: Option<Advance>,
    /// How often a person has had a replacement begun again.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub retries: u32,
    /// The hosts that former recoveries have removed. Their declarations have no effect any more.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub earlier_hosts: BTreeSet<HostId>,
    /// The tables that former recoveries have left to restore, unless a person has dismissed them.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub earlier_tables: BTreeSet<String>,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes references")]
const fn is_zero(number: &u32) -> bool {
    *number == 0
}

/// The progress of a long step.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, Hash)]
pub struct Advance {
    /// What is counted, for people.
    pub unit: String,
    /// How many are left.
    pub left: usize,
    /// The most that were ever left.
    pub total: usize,
    /// When `left` has last changed.
    pub at: Timestamp,
}

impl fmt::Display for Advance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { unit, left, total, at } = self;
        write!(f, "{} of {total} {unit}; last progress at {at:.0}", total.saturating_sub(*left))
    }
}

/// An answer of the database that contradicts a person's declaration.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, Hash)]
pub struct Contradiction {
    /// The server's text.
    pub answer: String,
    /// The generation of the spec at that time. The next change of the spec lets the recovery go on.
    pub generation: i64,
}

/// A task that was begun.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase")]
pub struct LastTask {
    /// The node.
    pub node: NodeName,
    /// The task.
    pub task: DatabaseTask,
    /// When it was begun.
    pub at: Timestamp,
}

/// Writes to the system tables of one survivor that belong together.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Write {
    /// Stores the state `recovery`. The node enters recovery mode with its next start.
    OrderRecovery,
    /// Deletes what the node has stored about its former group 0.
    ForgetGroup,
    /// Deletes the state `recovery`. With its next start, the node joins the new group 0.
    LeaveRecovery,
    /// Deletes the id of the former group 0. With its next start, the node follows `recovery_leader`.
    ForgetMembership,
    /// Clears `recovery_leader` in the running node.
    ClearLeader,
    /// Deletes the log and the snapshots of the former group 0.
    DeleteLog,
}
