//! The contract of a policy. Steps and checks ask it, and never who has called them.

use super::{ActiveRoll, Context};
use crate::{
    observation::Pod,
    plan::blocker::Blocker,
    scylla::{
        cluster::view::View,
        coverage::Platform,
        request::{Goal, Target},
        upgrade::{
            reason::{HaltRemedy, wait::Wait},
            roll::{Batch, Effect, Fault, options::RollOptions},
        },
    },
    stored::journal::{Action, Job, Turn},
};
use uuid::Uuid;

/// All that differs between machines, plain pods and scylla-operator.
#[derive(Clone, Copy)]
pub(crate) struct Policy {
    pub restarter: &'static dyn Restarter,
    pub supervisor: &'static dyn Supervisor,
    pub approval: &'static dyn ApprovalPolicy,
    /// Its column in the table of checks.
    pub platform: Platform,
}

/// Stops the nodes of a roll.
pub(crate) trait Restarter {
    /// Adds the nodes that must go first to the options.
    fn arrange(&self, active: ActiveRoll<'_>, options: &mut RollOptions);

    /// Fails if the roll could not run once the steps before it are done.
    fn foresee(&self, active: ActiveRoll<'_>) -> Result<(), Wait>;

    /// Returns the next action of an unfinished roll.
    fn next(&self, active: ActiveRoll<'_>) -> Result<Action, Wait>;
}

/// Knows the program that runs the servers: a service manager, or Kubernetes.
pub(crate) trait Supervisor {
    fn pod<'a>(&self, context: Context<'a>, host: Uuid) -> Option<&'a Pod>;

    /// Returns the signs that it may restart or replace a node by itself.
    fn disruptions(&self, context: Context<'_>) -> Vec<Blocker>;

    /// Returns the repair of `system_auth`, once it may begin.
    fn repair_auth(&self, context: Context<'_>) -> Result<Action, Wait>;

    /// Returns the fault of a node that runs a release for which nobody has asked.
    fn release_fault(&self, active: ActiveRoll<'_>, turn: &Turn) -> Option<Fault>;

    /// Chooses the way on from a failed node.
    fn remedy(&self, active: ActiveRoll<'_>, turn: &Turn) -> HaltRemedy;

    /// Gives a failed node another chance, if a person has acted.
    fn retry(&self, active: ActiveRoll<'_>, turn: &mut Turn);
}

/// Says who approves the run, and what they have asked for.
pub(crate) trait ApprovalPolicy {
    /// Fails until this is approved.
    fn approve(&self, context: Context<'_>, subject: Subject) -> Result<(), Wait>;

    /// Fails if the purpose of the restarts cannot be reached anyway.
    fn preconditions(&self, context: Context<'_>) -> Result<(), Wait>;

    fn may_restart(&self, context: Context<'_>) -> bool;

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
