//! The two words that `kubectl get` shows first: whether the cluster is healthy, and what is happening.

use super::attention;
use crate::{
    crd::Phase,
    plan::{Plan, blocker::Blocker, report::ClusterReport},
};

pub(super) fn verdict(plan: &Plan, cluster: &ClusterReport) -> &'static str {
    let answers = cluster.nodes.values().any(|node| node.answer.is_some());
    let health = plan.report.health.as_ref().map(|health| health.status.as_str());

    match health {
        _ if !answers => "Unknown",
        _ if cluster.has_quorum == Some(false) => "NoQuorum",
        _ if cluster.is_degraded && !plan.awaits_scale_down() => "Degraded",
        Some("unhealthy") => "Unhealthy",
        // `group0-node` has no findings, so its nodes and its quorum decide.
        Some("healthy") | None => "Healthy",
        Some(_) => "Unknown",
    }
}

/// A wait that needs a person says more than the work that it holds up.
pub(super) fn activity(plan: &Plan) -> &'static str {
    let first = plan.report.blockers.first();
    if attention::only_watches(plan) {
        return "Watching";
    }
    if let Some(blocker) = first.filter(|blocker| !ends_by_itself(plan, blocker)) {
        return blocker.reason();
    }

    match plan.report.phase {
        Phase::Recovering => "Recovering",
        Phase::Complete | Phase::Cancelled => first.map_or("Idle", Blocker::reason),
        _ if plan.journal.rolls_out() => "RollingOut",
        _ if plan.journal.completed_at.is_some() || cluster_waits(first) => {
            first.map_or("Checking", Blocker::reason)
        }
        _ => "UpgradingToRaft",
    }
}

fn ends_by_itself(plan: &Plan, blocker: &Blocker) -> bool {
    plan.report.stall.is_none()
        && !blocker.needs_human()
        && !matches!(blocker, Blocker::OutsideWindow { .. } | Blocker::DryRun)
}

/// Whether no work has begun, because a node or the whole cluster is not ready for it.
const fn cluster_waits(first: Option<&Blocker>) -> bool {
    matches!(first, Some(Blocker::ClusterNotReady { .. } | Blocker::RollWaits { .. }))
}
