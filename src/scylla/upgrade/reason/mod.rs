//! The reasons for which a run waits or refuses. They carry facts: a text in a field is a name, or a
//! quote from a server, the pre-stop check or the canary analysis.
//!
//! Each type whose name ends in `Reason` is a group of the variants of [`Reason`]. Each variant has
//! one remedy, or a field that chooses it. Only the wording turns both into sentences.

pub(super) mod command;
pub(super) mod pod;
pub(super) mod returning;
pub(super) mod server;
pub(super) mod setting;
pub(super) mod wait;

use crate::{
    observation::NodeName,
    plan::blocker::Blocker,
    scylla::{release::Release, stop_check::verdict::StopReason},
    stored::{
        journal::{Comparison, Job},
        request::{Risk, Target},
    },
};
use command::CommandReason;
use pod::{CommitReason, PodReason, SetupReason, UnreadyPod};
use returning::Returning;
use server::ServerReason;

/// Why a step has no action now.
#[derive(Clone, Debug)]
pub(crate) enum Reason {
    /// A reason that has a released code of its own.
    Blocker(Blocker),
    /// It follows the approval of a release that a node runs, although no commit has named it.
    UnnamedRelease {
        target: Target,
        former: Release,
    },
    /// It ends by itself.
    Pending(PendingReason),
    /// The pre-stop check forbids the next stop. If it `is_lasting`, all nodes are up already.
    StopCheck {
        reason: StopReason,
        is_lasting: bool,
    },
    /// The cause may pass.
    Held(CheckReason),
    /// Only a person can remove the cause.
    Refused(CheckReason),
    /// The pods need another set-up.
    Unprepared(SetupReason),
    Halted(NodeFailure),
    /// So many nodes have the change, which is all that the user has asked for.
    LimitReached {
        done: usize,
    },
    /// The user wants to be asked before these nodes end the rollback.
    LastNodes {
        job: Box<Job>,
        nodes: Vec<String>,
    },
}

/// An event for which no person is needed.
#[derive(Clone, Debug)]
pub(crate) enum PendingReason {
    /// Nodes of the roll restart, or bake. An eviction that `is_refused` may never end.
    Return {
        nodes: Vec<Returning>,
        is_refused: bool,
    },
    ClientCount,
    ClientVerdict(String),
    /// The clients are counted while these requests of theirs fail.
    FailingClients(String),
    Pacing,
    RestOfCommit,
    /// The pod templates lack this value of `spec.rollout.revision`.
    Revision(String),
    Readiness(UnreadyPod),
    /// The eviction of this pod may still take place.
    LateEviction(String),
    ScyllaOperator,
    /// This node has begun the move of the schema in its start.
    LastStart(String),
    PodForRepair(NodeName),
    StatefulSets,
    SystemConfig,
    FreeSpace,
}

/// Why a check forbids the next action.
#[derive(Clone, Debug)]
pub(crate) enum CheckReason {
    RunningRepair(String),
    UnreadableMetrics(String),
    ClientErrors(String),
    /// The user demands clients, and none has tested the change.
    Unwatched,
    /// The user's check fails before any change.
    BrokenCheck(String),
    ChangedMetadata(Comparison),
    /// This node has had its turn.
    UnreadableAfterRestart(String),
    /// The reasons by node, in a cluster of this size.
    Servers {
        reasons: Vec<(String, ServerReason)>,
        cluster_size: usize,
    },
    Command(CommandReason),
    Pod(PodReason),
    Commit(CommitReason),
}

/// A node that has failed in its turn.
#[derive(Clone, Debug)]
pub(crate) struct NodeFailure {
    pub node: String,
    pub error: Option<String>,
    /// The last error in its log.
    pub log: Option<String>,
    pub remedy: HaltRemedy,
    /// The risk with which the user can overrule the halt.
    pub alarm: Option<Risk>,
}

/// The next step after a node has failed.
#[derive(Clone, Copy, Debug)]
pub(crate) enum HaltRemedy {
    RunAgain,
    Revert,
    Correct,
    /// The node was not well before the change either.
    Fix,
    /// scylla-operator cannot go back.
    DeletePod,
    PinTag(ReleaseChange),
    /// The pod has lost the volume of its node.
    Replace,
}

/// A release that nobody has asked for.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ReleaseChange {
    pub expected: Release,
    pub running: Release,
}

impl From<Blocker> for Reason {
    fn from(blocker: Blocker) -> Self {
        Self::Blocker(blocker)
    }
}

impl From<PendingReason> for Reason {
    fn from(pending: PendingReason) -> Self {
        Self::Pending(pending)
    }
}

impl From<SetupReason> for Reason {
    fn from(reason: SetupReason) -> Self {
        Self::Unprepared(reason)
    }
}

impl From<CommandReason> for CheckReason {
    fn from(reason: CommandReason) -> Self {
        Self::Command(reason)
    }
}

impl From<PodReason> for CheckReason {
    fn from(reason: PodReason) -> Self {
        Self::Pod(reason)
    }
}

impl From<CommitReason> for CheckReason {
    fn from(reason: CommitReason) -> Self {
        Self::Commit(reason)
    }
}
