//! The decision of one reconcile about the recovery.

use super::report::Report;
use crate::{
    crd::Phase,
    plan::blocker::Blocker,
    scylla::{
        input::{Draft, PlanInput},
        state::State,
    },
};

pub(in crate::scylla) enum Outcome {
    /// The recovery decides what happens.
    Recover(Draft),
    /// No recovery is carried out, and the upgrade continues with `state`. If one is needed,
    /// `blockers` says what prevents it, or why it must be done by hand.
    Continue { state: Box<State>, blockers: Vec<Blocker>, report: Option<Report> },
}

impl Outcome {
    pub(super) fn waiting(input: &PlanInput<'_>, blockers: Vec<Blocker>) -> Self {
        Self::Recover(input.wait(Phase::Recovering, blockers))
    }

    pub(super) fn without_recovery(
        state: State,
        blockers: Vec<Blocker>,
        report: Option<Report>,
    ) -> Self {
        Self::Continue { state: Box::new(state), blockers, report }
    }
}
