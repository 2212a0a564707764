//! Plans the way from gossip to the next release, on machines and in pods. A plain roll is its shortest form.
//!
//! [`steps::list`] names the steps. Each [`step`] says from the present observation whether it is done, so the plan
//! also fits after a kill, a recovery, a revert or a step by hand. The first open step acts.
//!
//! A [`spec`] or a [`command`] gives the orders and the approval. They differ in how they ask and report, not in the steps.
//! A [`rollout`] gives one object a run for each change and each move.

mod checks;
mod drivers;
mod step;
mod steps;

use super::{node::PlanInput, observation::answers, readiness::verdict::Verdict};
use crate::model::plan::Plan;
use checks::effect;
use drivers::{command, rollout, spec};
use step::Context;

pub(super) use rollout::hold::admit;
pub(super) use step::REQUEST_EVERY;
pub(super) use steps::topology::{SETTLING, approved_move};

pub(super) fn decide(input: &PlanInput<'_>, verdict: &Verdict) -> Plan {
    let rolls_out = input.spec.enabled_rollout().is_some();
    if !rolls_out
        && let Some(plan) = rollout::switched_off(input).or_else(|| spec::ended(input, verdict))
    {
        return plan;
    }
    let survey = answers::survey(input);
    let view = answers::view(input, &survey);
    let orders = &input
        .journal
        .maintenance
        .as_ref()
        .map_or_else(|| spec::orders(input), |it| it.request.clone());
    let before = Context { input, orders, verdict, view: view.as_ref(), lacks: &[] };
    if rolls_out {
        return rollout::decide(before);
    }
    effect::followed(before, |context| {
        context.memory().map_or_else(|| spec::decide(context), |run| command::decide(context, run))
    })
}
