//! The contract between the steps and the driver that gets their approval.

use super::{ActiveRoll, Context};
use crate::{
    scylla::{
        cluster::view::View,
        upgrade::{
            reason::wait::Wait,
            roll::{Batch, Effect},
        },
    },
    stored::{
        journal::{Job, Turn},
        request::{Goal, Target},
    },
};

/// Says who approves the run, and what they have asked for.
pub(crate) trait ApprovalPolicy {
    /// Fails until this is approved.
    fn approve(&self, context: Context<'_>, subject: Subject) -> Result<(), Wait>;

    /// Fails if the purpose of the restarts cannot be reached anyway.
    fn preconditions(&self, context: Context<'_>) -> Result<(), Wait>;

    fn may_restart(&self, context: Context<'_>) -> bool;

    /// Whether each continuation of the run shows a person its plan, with the checks that it lacks.
    fn shows_gaps(&self) -> bool {
        false
    }

    /// Whether a roll with this goal may first give `system_auth` more replicas.
    fn may_replicate_auth(&self, context: Context<'_>, goal: Goal) -> bool;

    /// Returns the job for this goal. It keeps the tag and the records of an unfinished one.
    fn job(&self, context: Context<'_>, goal: Goal) -> Job;

    /// Returns the hosts that need a turn.
    fn hosts(&self, context: Context<'_>, view: &View<'_>, job: &Job) -> Batch;

    /// Whether the run asks for this stored job.
    fn continues(&self, context: Context<'_>, job: &Job) -> bool;

    /// Adds the evidence on a node's change that the node itself does not show.
    fn amend(&self, active: ActiveRoll<'_>, turn: &Turn, effect: &mut Effect);
}

/// Something that needs an approval.
#[derive(Clone, Copy)]
pub(crate) enum Subject {
    /// The correction of a key that keeps gossip, without a restart.
    GossipKey,
    /// The next restart, or its preparation.
    Restart,
    /// The restart after which every node has this release.
    LastNode(Target),
    TopologyMove,
    SchemaVersion,
}
