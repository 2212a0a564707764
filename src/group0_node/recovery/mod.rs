//! Recovers a cluster whose group 0 cannot work because nodes are permanently lost. A recovery plan
//! is made, approved, carried out step by step, and verified.
//!
//! Each reconcile checks the steps in sequence, and works on the first step that some survivor has
//! not completed. This lets a new operator process continue where the previous one stopped.
//!
//! [`freeze`] decides which hosts survive and which are excluded. [`approval`] decides whether a
//! person must approve the plan. [`steps`] defines the steps. [`withdraw`] withdraws a plan before
//! its point of no return. [`adopt`] takes a plan over from the nodes if the plan is missing from
//! the `Group0Upgrade`. [`super::audit`] contains the rules that no plan may break.

mod adopt;
mod approval;
mod context;
mod freeze;
mod report;
mod steps;
mod successor;
mod withdraw;

use super::input::PlanInput;
use crate::{
    observation::{NodeName, Part},
    plan::{Plan, blocker::Blocker},
    stored::journal::{Recovery, StallClass},
};
use std::collections::BTreeSet;

/// Plans the next step of the active recovery. If no recovery is active, plans the cleanup of nodes
/// that were unreachable when a recovery plan was withdrawn.
pub(super) fn follow(input: &PlanInput<'_>) -> Option<Plan> {
    let mut plan = by_plan(input)?;
    if let Some(recovery) = plan.journal.recovery.as_mut().filter(|recovery| recovery.is_active()) {
        list_emptied_pods(input, recovery);
    }

    // No action of the recovery begins if another `Group0Upgrade` owns one of the StatefulSets.
    // Even an outdated observation of a StatefulSet counts here, because the other `Group0Upgrade`
    // may still be the owner.
    let taken = input
        .observed
        .sets
        .iter()
        .filter_map(Part::known)
        .find_map(|set| input.racks().taken_by(set));
    if let Some(taken) = taken {
        plan.actions.clear();
        plan.journal = input.journal.clone();
        plan.report.blockers.insert(0, taken);
    }
    Some(plan)
}

fn by_plan(input: &PlanInput<'_>) -> Option<Plan> {
    // This reconcile only stores the adopted recovery plan in the journal. The next reconcile adds
    // records of the hosts that this plan excludes, and continues the recovery.
    if let Some(adopted) = adopt::from_nodes(input) {
        let adoption = Blocker::Adopted { number: adopted.plan.number };
        return Some(report::plan(input, adopted, vec![adoption]));
    }
    match input.journal.active_recovery() {
        Some(recovery) if recovery.emptied.is_none() => {
            let mut listed = recovery.clone();
            list_emptied_pods(input, &mut listed);
            Some(steps::next(input, &listed))
        }
        Some(recovery) => Some(steps::next(input, recovery)),
        None => withdraw::leftovers(input),
    }
}

/// Begins a recovery after the loss of hosts. Adds a recovery plan to the journal. If safety checks
/// forbid a recovery, reports a blocker for each of them instead. Nothing is sent to the nodes yet.
pub(super) fn begin(input: &PlanInput<'_>, plan: &mut Plan, trigger: StallClass) {
    match freeze::plan(input, trigger) {
        Ok(mut recovery) => {
            list_emptied_pods(input, &mut recovery);
            plan.report.blockers.splice(0..0, approval::missing(input, &recovery));
            plan.journal.nodes.values_mut().for_each(|node| node.backed_up = false);
            plan.journal.recovery = Some(recovery);
        }
        Err(refused) => plan.report.blockers.splice(0..0, refused).for_each(drop),
    }
}

/// Records the pods whose PVCs the plan deletes, unless an approval has fixed that list. If the pod of a lost host
/// is unknown, each pod in which no host has ever answered may be that pod.
fn list_emptied_pods(input: &PlanInput<'_>, recovery: &mut Recovery) {
    if recovery.approved_at.is_some() && recovery.emptied.is_some() {
        return;
    }

    let has_unknown_pod = recovery.pods.values().any(Option::is_none);
    let may_be_lost = |pod: &&NodeName| match input.journal.node(pod).host {
        Some(host) => recovery.pods.get(&host).is_some_and(|lost| lost.as_ref() == Some(*pod)),
        None => has_unknown_pod,
    };

    let pods = input.observed.nodes.keys().chain(recovery.pods.values().flatten());
    let mut emptied: BTreeSet<_> = pods.filter(may_be_lost).cloned().collect();
    if !input.spec.recovery.replace_lost_nodes {
        emptied.clear();
    }
    recovery.emptied = Some(emptied);
}
