//! Describes the steps that are still to come, one line each, for `status.plan`.

use super::{guard, input::PlanInput, node::NodeView, restart, rollout};
use crate::{
    crd::{Mode, OtherWriter, Phase},
    observation::NodeName,
    plan::Plan,
};
use std::cmp::Reverse;

/// The last step of every upgrade.
const WAIT_FOR_UPGRADE: &str =
    "wait until every node has completed the upgrade and is a voter of the same group 0";

/// Lists the remaining steps of the upgrade, from first to last. Before the first restart, the list
/// begins with the result of each safety check.
pub(super) fn lines(input: &PlanInput<'_>, plan: &Plan) -> Vec<String> {
    if plan.journal.rolls_out() {
        let mut pods: Vec<_> = rollout::outdated(input).map(|(name, _)| name).collect();
        pods.sort_by_key(|name| (name.rack, Reverse(name.ordinal)));
        return pods.iter().map(|pod| recreate(&pod.name)).collect();
    }

    match plan.report.phase {
        Phase::Rolling if plan.journal.completed_at.is_some() => Vec::new(),
        Phase::Complete | Phase::Cancelled | Phase::Failed => Vec::new(),
        Phase::Forming | Phase::Synchronizing => {
            vec![WAIT_FOR_UPGRADE.into()]
        }
        Phase::Cancelling => rollback_steps(input),
        _ => plan
            .report
            .other_writers
            .iter()
            .map(OtherWriter::text)
            .chain(upgrade_steps(input))
            .collect(),
    }
}

fn upgrade_steps(input: &PlanInput<'_>) -> Vec<String> {
    let mut lines = Vec::new();
    if input.journal.preflight_passed_at.is_none() {
        lines.extend(guard::evaluate(input, |_| true).iter().map(verdict));
    }
    lines.extend(restart::templates(input, true).iter().map(ToString::to_string));
    lines.extend(pods_to_recreate(input, |flag, hold| !(flag && hold)).map(|name| recreate(&name)));
    if input.spec.mode == Mode::Supervised
        && input.spec.approved_run_id.as_ref() != Some(&input.journal.run_id)
    {
        lines.push(format!(
            "wait for approval: spec.approvedRunID must be {}",
            input.journal.run_id
        ));
    }
    if input.spec.backup.enabled && input.journal.nodes.values().any(|node| !node.backed_up) {
        lines.push("back up the schema of every node".into());
    }
    lines.push("pass the point of no return: let every node upgrade its schema to Raft".into());
    lines.push(WAIT_FOR_UPGRADE.into());
    lines
}

fn rollback_steps(input: &PlanInput<'_>) -> Vec<String> {
    let templates = restart::templates(input, false).into_iter().map(|action| action.to_string());
    let pods = pods_to_recreate(input, |flag, hold| flag || hold).map(|name| recreate(&name));
    templates.chain(pods).collect()
}

/// Returns the names of the pods that have to be recreated, in the order in which the operator will
/// recreate them.
fn pods_to_recreate(
    input: &PlanInput<'_>,
    needs_recreation: impl Fn(bool, bool) -> bool,
) -> impl Iterator<Item = String> {
    let mut pods: Vec<(&NodeName, &NodeView)> = input
        .observed
        .nodes
        .iter()
        .filter(|(_, view)| view.pod.known().is_none_or(|pod| needs_recreation(pod.flag, pod.hold)))
        .collect();
    pods.sort_by_key(|(name, view)| {
        (!input.needs_restart(name, view), name.rack, Reverse(name.ordinal))
    });
    pods.into_iter().map(|(name, _)| name.name.clone())
}

fn recreate(name: &str) -> String {
    format!(
        "recreate pod {name}, then wait until all nodes see each other up and have compared schemas"
    )
}

fn verdict(verdict: &guard::GuardResult) -> String {
    let name = verdict.guard.name();
    match (verdict.refused.first(), &verdict.overridden) {
        (None, _) => format!("safety check {name}: passed"),
        (Some(why), Some(reason)) => {
            format!("safety check {name}: failed, but overridden ({reason}): {why}")
        }
        (Some(why), None) => format!("safety check {name}: failed: {why}"),
    }
}
