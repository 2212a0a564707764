//! The drivers of the steps. Each makes a request, supplies a mandate, chooses the steps, and words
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

use super::context::Context;
use crate::{
    plan::Plan,
    scylla::{node::PlanInput, observation::answers, readiness::verdict::Verdict},
    stored::journal::RunState,
};

pub(crate) fn decide(input: &PlanInput<'_>, verdict: &Verdict) -> Plan {
    let has_rollout = input.enabled_rollout().is_some();
    if !has_rollout
        && let Some(plan) =
            rollout::switched_off(input).or_else(|| raft_move::ended(input, verdict))
    {
        return plan;
    }

    let cluster_facts = answers::cluster_facts(input);
    let view = answers::view(input, &cluster_facts);
    let (request, policy) = match &input.journal.maintenance {
        Some(stored) => (command::request(input, stored), command::policy()),
        None => (object::request(input), raft_move::policy(input)),
    };
    let context = Context {
        input,
        verdict,
        view: view.as_ref(),
        request: &request,
        policy,
        run: &RunState::load(input.journal),
        returning: &[],
    };

    if let Some(stored) = &input.journal.maintenance {
        command::decide(context, stored)
    } else if let Some(field) = input.enabled_rollout() {
        rollout::decide(context, field)
    } else {
        raft_move::decide(context)
    }
}
