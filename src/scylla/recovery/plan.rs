//! The plan of a recovery, as programs get it.

use super::{losses::ReplicaLoss, steps::RecoveryStep};
use crate::{
    observation::HostId,
    plan::effects::{self, Effect},
    scylla::procedure::request::Request,
    stored::journal::{Completion, LeaderPlan, TableLoss},
};
use serde::Serialize;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Debug,
};
use uuid::Uuid;

/// The procedure that fits the cluster. It follows from where the topology is stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Procedure {
    /// The survivors restart in recovery mode, remove the lost nodes through gossip, and form a new
    /// group 0.
    RecoveryState,
    /// One survivor creates a new group 0, and the others join it. The lost nodes are removed
    /// afterwards.
    RecoveryLeader,
    /// No node is lost, but some are in recovery mode. They return to the present group 0.
    LeaveRecovery,
}

/// The plan for one cluster.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct RecoveryPlan {
    /// The procedure.
    pub procedure: Procedure,
    /// The id of the group 0 that the survivors were in. The plan is wrong for any other group.
    pub group: Option<Uuid>,
    /// The permanently lost hosts. Each has the address under which the survivors know it.
    pub lost: BTreeMap<Uuid, String>,
    /// The replicas that are lost, at worst.
    pub losses: Vec<ReplicaLoss>,
    /// The steps, in their order.
    pub steps: Vec<RecoveryStep>,
    /// The work that remains after the last step.
    pub afterwards: Vec<String>,
    /// The leader, and the fate of each lost host. `None` in a procedure without a leader.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub led: Option<LeaderPlan>,
    /// The exact loss of each table that is hit. `None` if the replicas of the data are not known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data: Option<Vec<TableLoss>>,
    /// The work that a program does after the steps of the procedure with the state `recovery`.
    #[serde(skip)]
    pub completion: Option<Completion>,
    /// The titles of that work.
    #[serde(skip)]
    pub later_steps: Vec<String>,
    /// The lost nodes to replace, in whose place a node of another cluster runs.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub strangers: Vec<String>,
    /// The tables of which ScyllaDB drops a last surviving replica.
    #[serde(skip)]
    pub dropped: Vec<String>,
}

impl RecoveryPlan {
    /// Returns the hosts, the PVCs and the tables that the plan removes, deletes or loads.
    pub(crate) fn effects(&self) -> Vec<Effect> {
        let lost = self.lost.keys().copied().map(HostId);
        let mut all = effects::of_database_plan(lost, self.led.as_ref(), self.completion.as_ref());

        all.extend(self.loaded_tables().into_iter().cloned().map(Effect::LoadTable));
        all
    }

    pub(super) fn loaded_tables(&self) -> BTreeSet<&String> {
        let mut loaded = BTreeSet::new();
        for order in self.steps.iter().flat_map(|step| &step.orders) {
            if let Request::Load { tables, .. } = &order.request {
                loaded.extend(tables);
            }
        }
        loaded
    }
}
