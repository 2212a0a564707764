//! The decision of one reconcile about the recovery.

use super::report::Report;
use crate::{
    crd::Phase,
    plan::{Plan, blocker::Blocker},
    scylla::node::PlanInput,
    stored::journal::Journal,
};

pub(in crate::scylla) enum Outcome {
    /// The recovery decides what happens.
    Recover(Plan),
    /// No recovery is carried out, and the upgrade continues with `journal`. If one is needed,
    /// `blockers` says what prevents it, or why it must be done by hand.
    Continue { journal: Box<Journal>, blockers: Vec<Blocker>, report: Option<Report> },
}

impl Outcome {
    pub(super) fn waiting(input: &PlanInput<'_>, blockers: Vec<Blocker>) -> Self {
        Self::Recover(input.wait(Phase::Recovering, blockers))
    }

    pub(super) fn without_recovery(
        journal: Journal,
        blockers: Vec<Blocker>,
        report: Option<Report>,
    ) -> Self {
        Self::Continue { journal: Box::new(journal), blockers, report }
    }
}
