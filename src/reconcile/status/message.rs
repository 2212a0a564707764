//! `status.message`: what the operator waits for, and the next step of a person.

use super::{MAX_MESSAGE_CHARS, bounded, cut, rollout};
use crate::{
    crd::{NodeStatus, Phase, Protection},
    observation::Observation,
    plan::{
        Plan,
        blocker::{Approval, Blocker},
        patch,
        report::ClusterReport,
    },
    text::{manual, shortened},
};
use serde_json::json;

/// The quote of a fault leaves room for the next step. `status.nodes` has all of it.
const FAULT_CHARS_MAX: usize = 220;

pub(super) fn of(plan: &Plan, cluster: &ClusterReport, nodes: &[NodeStatus]) -> String {
    let Some(first) = plan.report.blockers.first() else {
        return bounded(&after_fault(nodes, without_wait(plan)));
    };

    let mut text = of_wait(plan, first);
    let is_due =
        plan.report.database_recovery.as_ref().is_some_and(|report| !report.due.is_empty());
    if matches!(first, Blocker::RecoveryStepFailed { .. }) && is_due {
        text += " The command for that is in status.recovery.due";
    }
    if let Some(remark) = &plan.report.status.remark {
        text = format!("{text}. {remark}");
    }

    // A recovery has its own words for the nodes that it waits for, and needs all the room.
    if !matches!(first, Blocker::AwaitingApproval { .. }) && !first.refuses_recovery() {
        text = after_fault(nodes, text);
    }

    match &cluster.page {
        Some(page) => {
            let link = format!("; see {}", manual::link(page));
            cut(text.trim_end_matches('.'), MAX_MESSAGE_CHARS - link.len()) + &link
        }
        None => bounded(&text),
    }
}

/// Puts the worst fact first: the reason why a node cannot run.
fn after_fault(nodes: &[NodeStatus], text: String) -> String {
    match nodes.iter().find_map(|node| Some((&node.pod_name, node.fault()?))) {
        Some((pod, fault))
            if !text.contains(&fault.message) && !text.contains(&format!("{pod} cannot run")) =>
        {
            format!("{pod} cannot run ({}); {text}", shortened(&fault.to_string(), FAULT_CHARS_MAX))
        }
        _ => text,
    }
}

/// Returns the command that gives the approval for which the plan waits.
pub(super) fn approval<N>(plan: &Plan, observed: &Observation<N>) -> Option<String> {
    let approval = plan.report.blockers.iter().find_map(|blocker| match blocker {
        Blocker::AwaitingApproval { of } => Some(of),
        _ => None,
    })?;

    let spec = match approval {
        Approval::Topology { run_id }
        | Approval::Run { run_id }
        | Approval::Roll { run_id }
        | Approval::Schema { run_id }
        | Approval::Release { run_id, .. } => json!({"approvedRunID": run_id}),
        Approval::Plan { hash, .. }
        | Approval::DatabaseRecovery { hash, .. }
        | Approval::Removal { hash } => {
            json!({"recovery": {"approvedPlanHash": hash}})
        }
    };
    patch::command(observed, &spec)
}

/// In a stall of `group0-node`, the first blocker may be a mere effect. The diagnosis has the cause.
fn of_wait(plan: &Plan, first: &Blocker) -> String {
    let report = &plan.report;
    let Some(stall) = report.stall.as_ref().filter(|_| report.health.is_none()) else {
        return first.to_string();
    };

    match (first, report.blockers.iter().find(|blocker| blocker.refuses_recovery())) {
        (Blocker::RecoveryRequired { .. }, Some(refusal)) => format!("{first}. First: {refusal}"),
        (Blocker::AwaitingApproval { .. }, _) => format!("{}. The {first}", stall.evidence),
        _ if first.needs_human() || stall.evidence.is_empty() => first.to_string(),
        _ => stall.evidence.clone(),
    }
}

fn without_wait(plan: &Plan) -> String {
    if let Some(text) = plan.report.restore_needed() {
        return bounded(&text);
    }

    match plan.report.phase {
        Phase::Cancelled => "no node has the setting consistent_cluster_management any more".into(),
        Phase::Complete if plan.journal.rollout.is_some() && plan.report.health.is_some() => {
            let text =
                "no rollout and no upgrade to Raft is left: the operator waits for the next change";
            match rollout(plan).and_then(|run| run.unwatched) {
                Some(why) => bounded(&format!("{text}. No client has tested the last one: {why}")),
                None => text.into(),
            }
        }
        Phase::Complete => {
            let text = "every node has completed the upgrade and belongs to the same group 0";
            let mut lines = plan.report.status.protection.iter();
            match lines.find(|line| line.subject == Protection::IMAGES) {
                Some(Protection { message, fix: Some(fix), .. }) => {
                    bounded(&format!("{text}. But rollouts are not protected: {message}. {fix}"))
                }
                _ => format!("{text}: the operator has nothing left to do"),
            }
        }
        _ => plan.actions.first().map_or_else(String::new, ToString::to_string),
    }
}
