//! Lets a recovery move the topology back to Raft, with the checks of any other move.

use super::{object, raft_move};
use crate::{
    dialect::scylla::{
        node::PlanInput,
        procedure::runner,
        readiness::verdict::Verdict,
        upgrade::{context::Context, steps::topology, wording::status},
    },
    model::journal::{Action, RunState},
};

/// Returns the request for a move that the approval of a recovery covers.
pub(crate) fn approved_move(
    input: &PlanInput<'_>,
    verdict: &Verdict,
) -> Result<Action, runner::Wait> {
    let context = Context {
        input,
        verdict,
        view: None,
        request: &object::request(input.spec),
        policy: raft_move::policy(input.spec),
        run: &RunState::load(input.journal),
        returning: &[],
    };

    topology::request(context, Ok(())).map_err(|wait| status::word(input, wait))
}
