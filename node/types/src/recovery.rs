//! Types for recovering a cluster that has permanently lost nodes. They describe the facts on which
//! a recovery plan is based, the plan itself, and its steps on each survivor.

use crate::{GroupId, HostId, Incarnation};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// The state of one node from which a recovery is planned.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Evidence {
    /// The group that the node has stored. The node need not take part in it.
    pub group: Option<GroupId>,
    /// The highest number of a group 0 of this cluster that the node knows. The number grows with
    /// each recovery.
    pub incarnation: Incarnation,
    /// The last entry of the log, or the snapshot if the log is empty; zero if there is neither.
    pub last: Position,
    /// The commit index.
    pub commit: u64,
    /// Whether the running process started in recovery.
    pub in_recovery: bool,
    /// Whether the next start is in recovery.
    pub recovery_stored: bool,
    /// How long ago this node received the last message directly from each other host. Refused
    /// messages count, too.
    pub heard: BTreeMap<HostId, Duration>,
    /// Permanently removed hosts.
    pub removed: BTreeSet<HostId>,
    /// The plan that was stored last.
    pub plan: Option<StoredPlan>,
    /// Whether it is too late to withdraw the recovery, or to accept the excluded hosts again.
    ///
    /// Becomes true when this node deletes its group 0 data (`ResetGroup0`). Stays true until the
    /// last step (`CloseRecovery`), even if the node stores a newer recovery plan in between.
    pub forward_only: bool,
}

/// A position in the Raft log. Positions compare as in a Raft election: by term, then by index.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct Position {
    /// The term of the entry.
    pub term: u64,
    /// Its index.
    pub index: u64,
}

/// A recovery plan: which hosts survive and which are permanently removed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RecoveryPlan {
    /// Higher than that of any plan before it.
    pub number: u64,
    /// All surviving hosts.
    pub survivors: BTreeSet<HostId>,
    /// All hosts that the plan removes.
    pub excluded: BTreeSet<HostId>,
    /// The plan as it was approved.
    pub text: String,
}

/// A plan as a survivor stores it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct StoredPlan {
    /// The plan.
    pub plan: RecoveryPlan,
    /// Its progress on this survivor.
    pub state: PlanState,
    /// Whether this survivor's schema includes every change in the donor's Raft log. The donor is
    /// the survivor whose schema is copied. The donor applies its own log, and the other survivors
    /// then merge the donor's schema.
    pub rolled_forward: bool,
}

/// The progress of a plan on one survivor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum PlanState {
    /// Stored, without effect.
    Prepared,
    /// The node ignores the excluded hosts. The fence can be lifted.
    Fenced,
    /// From `ResetGroup0` on: the plan cannot be withdrawn any more.
    Resetting,
    /// Completed.
    Done,
    /// Withdrawn before `Resetting`.
    Withdrawn,
}

impl PlanState {
    /// All states, in order.
    pub const ALL: [Self; 5] =
        [Self::Prepared, Self::Fenced, Self::Resetting, Self::Done, Self::Withdrawn];

    /// As stored and shown.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Prepared => "prepared",
            Self::Fenced => "fenced",
            Self::Resetting => "resetting",
            Self::Done => "done",
            Self::Withdrawn => "withdrawn",
        }
    }

    /// From the stored text; `None` if it is none of the names.
    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|state| state.name() == text)
    }
}

/// The steps of a recovery, in the order in which they run. `LiftFence` is not part of this
/// sequence: it withdraws the recovery plan. Every survivor completes a step before the next step
/// begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum RecoveryStep {
    /// Store the plan, which this request contains. Nothing else changes.
    PrepareFence,
    /// Ignore the excluded hosts.
    Fence,
    /// Withdraw the plan and accept the excluded hosts again.
    LiftFence,
    /// Store the `recovery` state, so that the next start is in recovery.
    EnterRecovery,
    /// On the donor, apply the log to its end; on the others, merge the schema of the donor.
    RollForward {
        /// The survivor with the longest log: its last entry has the highest term, then the highest
        /// index.
        donor: HostId,
    },
    /// Forget group, history and discovery, and remove the excluded hosts permanently.
    ResetGroup0,
    /// Clear the stored `recovery` state, so that the next start is outside recovery.
    LeaveRecovery,
    /// Complete the plan.
    CloseRecovery,
}

impl RecoveryStep {
    /// Its name, which is that of the Admin verb.
    pub const fn name(self) -> &'static str {
        match self {
            Self::PrepareFence => "PrepareFence",
            Self::Fence => "Fence",
            Self::LiftFence => "LiftFence",
            Self::EnterRecovery => "EnterRecovery",
            Self::RollForward { .. } => "RollForward",
            Self::ResetGroup0 => "ResetGroup0",
            Self::LeaveRecovery => "LeaveRecovery",
            Self::CloseRecovery => "CloseRecovery",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_are_text_and_variants_are_names_in_json() {
        let donor = HostId::of(5);
        let steps = BTreeMap::from([(donor, RecoveryStep::RollForward { donor })]);
        let text = serde_json::to_string(&steps).expect("it is JSON");
        let id = "00000000-0000-0000-0000-000000000005";
        assert_eq!(text, format!(r#"{{"{id}":{{"RollForward":{{"donor":"{id}"}}}}}}"#));
        assert_eq!(
            serde_json::from_str::<BTreeMap<HostId, RecoveryStep>>(&text).expect("it comes back"),
            steps
        );
        assert_eq!(serde_json::to_string(&PlanState::Fenced).expect("it is JSON"), r#""Fenced""#);
    }
}
