//! Words the waits of a recovery, and lets it move the topology with the checks of any other move.

use super::{object, raft_move};
use crate::{
    crd::Phase,
    scylla::{
        input::{Draft, PlanInput},
        readiness::verdict::Verdict,
        supervisor::Supervisor,
        upgrade::{
            context::Context,
            reason::wait::Wait,
            steps::topology,
            wording::{status, worded},
        },
    },
    stored::journal::Action,
};

/// Returns the request for a move that the approval of a recovery covers.
pub(crate) fn approved_move(input: &PlanInput<'_>, verdict: &Verdict) -> Result<Action, Wait> {
    let context = Context {
        input,
        verdict,
        view: None,
        request: &object::request(input),
        supervisor: Supervisor::of(input.inventory),
        approval: &raft_move::ApprovedRun,
        run: &input.state.run,
        returning: &[],
    };

    topology::request(context, Ok(()))
}

/// Returns the plan of a recovery that acts or waits.
pub(crate) fn recovering(input: &PlanInput<'_>, next: Result<Action, Wait>) -> Draft {
    worded::plan(input, Phase::Recovering, next.map_err(|wait| status::word(input, wait)))
}
