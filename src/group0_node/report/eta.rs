//! Calculates `status.eta`, the estimated end of the rolling restart.

use crate::{
    crd::Phase,
    group0_node::node::{NodeView, Observation},
    plan::{Plan, blocker::Blocker},
};
use k8s_openapi::jiff::Timestamp;

/// Estimates when the rolling restart will be over. The estimate assumes that the average time
/// between two restarts stays the same, and that the last pod becomes ready within that time. The
/// estimate changes only when a pod is restarted.
///
/// Returns `None`:
///
/// - Before the second restart, and after the point of no return.
/// - After the estimated time has passed.
/// - During an intentional wait, such as a pause, unless `spec.pacing` causes the wait.
pub(super) fn eta(plan: &Plan, observed: &Observation, now: Timestamp) -> Option<Timestamp> {
    let journal = &plan.journal;
    let (began, last) = (journal.preflight_passed_at?, journal.last_restart_at?);
    let is_paced = |why: &Blocker| matches!(why, Blocker::Pacing { .. } | Blocker::Baking { .. });
    let is_held = plan.report.blockers.iter().any(|why| why.is_intended() && !is_paced(why));
    if plan.report.phase != Phase::Rolling || journal.completed_at.is_some() || is_held {
        return None;
    }
    let has_flag = |view: &&NodeView| view.pod.known().is_some_and(|pod| pod.flag && pod.hold);
    let of_this_run = |view: &&NodeView| view.pod.known().is_some_and(|pod| pod.since >= began);
    let under_way = usize::from(journal.last_restart.is_some());
    let restarts = observed.nodes.values().filter(has_flag).filter(of_this_run).count() + under_way;
    let left =
        observed.nodes.values().filter(|view| !has_flag(view)).count().saturating_sub(under_way);
    let times = |count: usize| i32::try_from(count).ok();
    let per_restart = last.duration_since(began).checked_div(times(restarts.checked_sub(1)?)?)?;
    let eta = last.checked_add(per_restart.checked_mul(times(left + 1)?)?).ok()?;
    (eta > now).then_some(eta)
}
