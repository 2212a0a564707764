//! The drivers of the steps. Each makes a request, supplies an approval policy, chooses the steps, and words
//! the result.
//!
//! - [`command`] runs `roll` and `upgrade`. A person approves its whole plan.
//! - [`raft_move`] runs one move of a `Group0Upgrade`, and `upgrade --only-topology`. The run's id approves
//!   it.
//! - [`rollout`] gives one object a run for each commit and each move.

mod command;
mod jobs;
mod object;
mod raft_move;
pub(super) mod recovery;
pub(super) mod rollout;

use super::context::{Context, approval::ApprovalPolicy};
use crate::scylla::{
    input::{Draft, PlanInput},
    observation::answers,
    readiness::verdict::Verdict,
    supervisor::Supervisor,
};

pub(crate) fn decide(input: &PlanInput<'_>, verdict: &Verdict) -> Draft {
    let has_rollout = input.enabled_rollout().is_some();
    if !has_rollout
        && let Some(plan) =
            rollout::switched_off(input).or_else(|| raft_move::ended(input, verdict))
    {
        return plan;
    }

    let cluster_facts = answers::cluster_facts(input);
    let view = answers::view(input, &cluster_facts);
    let (request, approval): (_, &dyn ApprovalPolicy) = match &input.request.command {
        Some(options) => (command::request(input, options), &command::ApprovedPlan),
        None => (object::request(input), &raft_move::ApprovedRun),
    };
    let context = Context {
        input,
        verdict,
        view: view.as_ref(),
        request: &request,
        supervisor: Supervisor::of(input.inventory),
        approval,
        run: &input.state.run,
        returning: &[],
    };

    if input.request.command.is_some() {
        command::decide(context)
    } else if let Some(field) = input.enabled_rollout() {
        rollout::decide(context, field)
    } else {
        raft_move::decide(context)
    }
}
