//! The last step: one observation must show all effects together. An effect that has gone opens its
//! step again.

use super::step::{Consent, Step};
use crate::{
    crd::Phase,
    scylla::{
        cluster::view::View,
        upgrade::{
            checks::{
                effect,
                inspections::{self, INSPECT_EVERY},
            },
            context::{ActiveRoll, Context},
            reason::{CheckReason, Reason, wait::Wait},
            roll::options::RollOptions,
        },
    },
    stored::{
        journal::{Action, RunState},
        request::Goal,
    },
};

pub(crate) struct Verify {
    result: Result<(), Wait>,
}

impl Verify {
    /// Demands the present `scylla.yaml` of every node.
    pub fn files(context: Context<'_>) -> Self {
        Self { result: inspections::require_files(context, context.all_nodes()) }
    }

    /// Demands the files and the running values of the nodes of a plain roll.
    pub fn roll(context: Context<'_>, view: &View<'_>) -> Self {
        Self { result: check_roll(context, view) }
    }
}

fn check_roll(context: Context<'_>, view: &View<'_>) -> Result<(), Wait> {
    let job = &context.approval.job(context, Goal::Restart);
    let Some(roll) = context.stored_roll(job) else {
        return Ok(());
    };

    if !job.changes.settings.is_empty() {
        inspections::require_files(context, context.nodes(roll.hosts()))?;
    }

    let active = ActiveRoll {
        context,
        view,
        job,
        roll,
        options: &RollOptions::of(context.request, job.goal),
    };
    let reasons = roll
        .turns
        .iter()
        .filter(|turn| !active.serves(turn.host) || effect::of(active, turn).is_unread)
        .map(|turn| Reason::Held(CheckReason::UnreadableAfterRestart(turn.node.clone())));

    Wait::on_all(reasons).lasting(INSPECT_EVERY).into_result()
}

impl Step for Verify {
    fn name(&self) -> &'static str {
        "verify"
    }

    fn is_done(&self) -> bool {
        self.result.is_ok()
    }

    fn next(&self) -> Result<Action, Wait> {
        self.result.clone()?;
        Err(Wait::default())
    }

    fn record(&self, _: &Result<Action, Wait>, _: &mut RunState) -> Result<Phase, Wait> {
        Ok(Phase::Synchronizing)
    }

    fn consent(&self) -> Consent {
        Consent::Needless
    }
}
