//! Chooses what to do next in a plan that a program carries out.

use super::{
    RecoveryPlan,
    steps::{NodeRequest, RecoveryStep, Request, StepKind},
};

/// Returns the first open step, with its first order that is still to be sent. Returns `None` if
/// every step is done. Skips the step that isolates the lost nodes, because a person isolates them
/// before approving the plan.
///
/// `has_restarted` says whether a node has restarted since its stored `recovery` state was deleted.
/// The caller has to supply this, because the node does not report it.
pub(crate) fn next(
    plan: &RecoveryPlan,
    has_restarted: impl Fn(&str) -> bool,
) -> Option<(&RecoveryStep, Option<&NodeRequest>)> {
    let step = plan.steps.iter().find(|step| !step.is_done() && step.kind != StepKind::Isolate)?;
    let is_joining =
        |order: &NodeRequest| order.request == Request::Rejoin && has_restarted(&order.node);
    Some((step, step.orders.iter().find(|order| !order.done && !is_joining(order))))
}
