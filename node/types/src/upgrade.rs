//! The upgrade of a node to group 0: the stored state, and the progress of the procedure.

use crate::{HostId, Micros};
use serde::{Deserialize, Serialize};
use std::fmt;

/// The state of a node's upgrade to group 0, stored as `group0_upgrade_state`. The upgrade moves
/// from `use_pre_raft_procedures` to `synchronize` to `use_post_raft_procedures`. It never moves
/// back, not even after a restart. The state `recovery` is outside this sequence: only a person or
/// the Kubernetes operator sets it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum UpgradeState {
    /// `recovery`: schema changes go through gossip, and group 0 is not started.
    Recovery,
    /// `use_pre_raft_procedures`, also when nothing is stored: schema changes go through gossip.
    PreRaft,
    /// `synchronize`: schema changes are refused.
    Synchronize,
    /// `use_post_raft_procedures`: schema changes go through group 0. Final.
    PostRaft,
}

impl UpgradeState {
    /// All states, in order.
    pub const ALL: [Self; 4] = [Self::Recovery, Self::PreRaft, Self::Synchronize, Self::PostRaft];

    /// As stored and shown.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Recovery => "recovery",
            Self::PreRaft => "use_pre_raft_procedures",
            Self::Synchronize => "synchronize",
            Self::PostRaft => "use_post_raft_procedures",
        }
    }

    /// From the stored text; `None` if it is none of the four names.
    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|state| state.name() == text)
    }
}

impl fmt::Display for UpgradeState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The steps of the upgrade procedure, numbered as in the documentation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum UpgradeStep {
    /// 0: every peer answers.
    AskPeers,
    /// 1: join group 0.
    JoinGroup0,
    /// 2: every peer is in the configuration.
    AwaitPeersInGroup0,
    /// 3: one round of schema pulls.
    PullSchema,
    /// 4: every member answers.
    AskMembers,
    /// 5: persist `synchronize`.
    EnterSynchronize,
    /// 6: wait until every member is in `synchronize`, or until one has completed the upgrade.
    AwaitMembers,
    /// 7: the schema agrees with every member.
    SynchronizeSchema,
    /// 8: persist `use_post_raft_procedures`, which completes the upgrade.
    Finish,
    /// Another member has already completed the upgrade. This node copies that member's schema. It
    /// then submits to group 0 any of its own schema rows that group 0 lacks, and completes its
    /// upgrade.
    EarlyFinish,
}

impl UpgradeStep {
    /// All steps, by number.
    pub const ALL: [Self; 10] = [
        Self::AskPeers,
        Self::JoinGroup0,
        Self::AwaitPeersInGroup0,
        Self::PullSchema,
        Self::AskMembers,
        Self::EnterSynchronize,
        Self::AwaitMembers,
        Self::SynchronizeSchema,
        Self::Finish,
        Self::EarlyFinish,
    ];

    /// Its number in the documentation; the early finish is 9.
    pub const fn number(self) -> u8 {
        self as u8
    }

    /// Its name.
    pub const fn name(self) -> &'static str {
        match self {
            Self::AskPeers => "ask_peers",
            Self::JoinGroup0 => "join_group0",
            Self::AwaitPeersInGroup0 => "await_peers_in_group0",
            Self::PullSchema => "pull_schema",
            Self::AskMembers => "ask_members",
            Self::EnterSynchronize => "enter_synchronize",
            Self::AwaitMembers => "await_members",
            Self::SynchronizeSchema => "synchronize_schema",
            Self::Finish => "finish",
            Self::EarlyFinish => "early_finish",
        }
    }
}

/// The progress of a node's upgrade procedure.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Procedure {
    /// The upgrade of this node has not started. Either the cluster feature
    /// `SUPPORTS_RAFT_CLUSTER_MANAGEMENT` is not enabled, or the node has not joined the ring yet,
    /// or the node is in recovery mode.
    Idle,
    /// Running.
    Running {
        /// The current step.
        step: UpgradeStep,
        /// All that this step waits for.
        waiting: Vec<Wait>,
        /// When the step began, by the node's wall clock.
        since: Micros,
    },
    /// The procedure failed in this step. `RetryUpgrade` starts it again.
    Failed {
        /// The step.
        step: UpgradeStep,
        /// The cause.
        cause: String,
    },
    /// The node has completed the upgrade.
    Done,
}

/// One thing that the procedure waits for.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Wait {
    /// Its kind, for programs.
    pub kind: WaitKind,
    /// The host that the wait depends on, if any.
    pub host: Option<HostId>,
    /// The description for people.
    pub text: String,
}

impl Wait {
    /// The texts of all waits in one line, for people.
    pub fn list(waits: &[Self]) -> String {
        waits.iter().map(|wait| wait.text.as_str()).collect::<Vec<_>>().join("; ")
    }
}

impl fmt::Display for Wait {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// The kinds of [`Wait`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum WaitKind {
    /// The host must answer a call.
    Answer,
    /// Gossip knows the host, but `system.peers` does not contain it.
    UnknownToPeersTable,
    /// The host must appear in the configuration of group 0.
    Membership,
    /// Group 0 must leave its joint configuration.
    JointConfiguration,
    /// The host must enter `synchronize`.
    Synchronize,
    /// A read barrier of group 0 must pass.
    ReadBarrier,
    /// The schema of the host must become equal to the node's own.
    SchemaAgreement,
    /// Discovery must find a group 0, or the host that founds it.
    Discovery,
    /// Group 0 must add this node and send its snapshot.
    TakenIn,
    /// The back-off after a failure must end.
    Retry,
    /// Group 0 must commit the schema rows that only this node has.
    Surplus,
    /// A kind that this release does not know; the text says more.
    Unknown,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn steps_are_listed_by_number() {
        assert!(UpgradeStep::ALL.into_iter().map(UpgradeStep::number).eq(0..10));
    }
}
