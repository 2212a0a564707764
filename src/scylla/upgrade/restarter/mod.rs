//! Stops the nodes of a roll: on [`servers`], in plain [`pods`], or under [`scylla_operator`].

pub(super) mod pods;
mod preparation;
mod restarts_first;
pub(super) mod scylla_operator;
mod servers;

use super::{
    context::{ActiveRoll, Context},
    reason::wait::Wait,
    roll::options::RollOptions,
};
use crate::{scylla::supervisor::Stop, stored::journal::Action};

pub(crate) trait Restarter {
    /// Adds the nodes that must go first to the options.
    fn arrange(&self, active: ActiveRoll<'_>, options: &mut RollOptions);

    /// Fails if the roll could not run once the steps before it are done.
    fn foresee(&self, active: ActiveRoll<'_>) -> Result<(), Wait>;

    /// Returns the next action of an unfinished roll.
    fn next(&self, active: ActiveRoll<'_>) -> Result<Action, Wait>;
}

pub(crate) fn of(context: Context<'_>) -> &'static dyn Restarter {
    match context.supervisor.stop {
        Stop::Service => &servers::ServiceRestart,
        Stop::Eviction => &pods::Eviction,
        Stop::ReadinessGate => &scylla_operator::ReadinessGate,
    }
}
