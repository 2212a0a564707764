//! The reasons for which a run waits. They carry facts: a text in a field is a name, or a quote
//! from a server, the gate or the watch of clients.
//!
//! Each variant has one remedy, or a field that chooses it. Only the wording turns both into
//! sentences.

pub(super) mod command;
pub(super) mod machine;
pub(super) mod pod;
pub(super) mod wait;

use super::roll::lack::Returning;
use crate::{
    observation::PodName,
    plan::blocker::Blocker,
    scylla::{
        release::Release,
        request::{Risk, Target},
        stop_check::answer::Objection,
    },
    stored::journal::{Comparison, Job},
};
use command::CommandObstacle;
use machine::MachineFault;
use pod::{CommitFault, PodObstacle, SetupFault, UnreadyPod};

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
    Pending(Pending),
    /// The gate forbids the next stop. If it `is_lasting`, all nodes are up already.
    StopCheck {
        objection: Objection,
        is_lasting: bool,
    },
    /// The obstacle may pass.
    Held(Obstacle),
    /// Only a person can remove the obstacle.
    Refused(Obstacle),
    /// The pods need another set-up.
    Unprepared(SetupFault),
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
pub(crate) enum Pending {
    /// Nodes of the roll restart, or are on trial. An eviction that `is_refused` may never end.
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
    PodForRepair(PodName),
    StatefulSets,
    SystemConfig,
    FreeSpace,
}

/// Something that forbids the next action.
#[derive(Clone, Debug)]
pub(crate) enum Obstacle {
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
    /// The faults by node, in a cluster of this size.
    Machines {
        faults: Vec<(String, MachineFault)>,
        cluster_size: usize,
    },
    Command(CommandObstacle),
    Pod(PodObstacle),
    Commit(CommitFault),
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

/// The way on from a failed node.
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

impl From<Pending> for Reason {
    fn from(pending: Pending) -> Self {
        Self::Pending(pending)
    }
}

impl From<SetupFault> for Reason {
    fn from(fault: SetupFault) -> Self {
        Self::Unprepared(fault)
    }
}

impl From<CommandObstacle> for Obstacle {
    fn from(obstacle: CommandObstacle) -> Self {
        Self::Command(obstacle)
    }
}

impl From<PodObstacle> for Obstacle {
    fn from(obstacle: PodObstacle) -> Self {
        Self::Pod(obstacle)
    }
}

impl From<CommitFault> for Obstacle {
    fn from(fault: CommitFault) -> Self {
        Self::Commit(fault)
    }
}
