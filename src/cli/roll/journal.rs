//! The file of `roll` and `upgrade`. Every later release must read it, which `tests/ssh/roll.json` checks.

use crate::{
    dialect::scylla::roll::terms::Goal, model::journal::Roll, platform::machines::service::Changes,
};
use k8s_openapi::jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// Grows when an earlier release would misread the file.
pub(super) const FORMAT: u32 = 1;

#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Journal {
    pub group0_roll: u32,
    /// Whether an approved plan is unfinished.
    pub is_open: bool,
    /// The address and the CQL port of each member. The node of `--hosts` restarts, too.
    pub members: BTreeMap<Uuid, (String, Option<u16>)>,
    /// Whether `system_auth` may have replicas that this program has added, and not filled yet.
    pub owes_repair: bool,
    #[serde(default)]
    pub has_repaired: bool,
    /// When the topology was last seen on its way to Raft.
    pub moving_at: Option<Timestamp>,
    pub job: Option<Job>,
}

/// One roll with its changes.
#[derive(Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Job {
    pub goal: Goal,
    pub changes: Changes,
    pub began_at: Timestamp,
    /// The hosts that the user has chosen. Empty for all.
    pub chosen: BTreeSet<Uuid>,
    pub roll: Roll,
    /// The path of `scylla.yaml` on each prepared host, and that of its copy.
    pub copies: BTreeMap<Uuid, [String; 2]>,
    /// The hosts with a whole snapshot. A second turn keeps it: it is from before the failed one.
    #[serde(default)]
    pub snapshots: BTreeSet<Uuid>,
}

impl Job {
    pub fn new(goal: Goal, changes: Changes, roll: Roll) -> Self {
        Self {
            goal,
            changes,
            began_at: Timestamp::now(),
            chosen: BTreeSet::new(),
            roll,
            copies: BTreeMap::new(),
            snapshots: BTreeSet::new(),
        }
    }

    /// Names the copies and the snapshots of this roll.
    pub fn tag(&self) -> String {
        self.began_at.strftime("%Y%m%dT%H%M%S").to_string()
    }
}
