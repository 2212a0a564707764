//! Reports on a recovery while it is active.

use crate::{
    crd::Phase,
    group0_node::input::PlanInput,
    plan::{Plan, Stall, blocker::Blocker},
    stored::journal::Recovery,
};

/// Returns a plan without actions that waits for these blockers of the recovery.
pub(super) fn plan(input: &PlanInput<'_>, recovery: Recovery, mut blockers: Vec<Blocker>) -> Plan {
    let withdrawing = recovery
        .withdrawn
        .clone()
        .map(|why| Blocker::Withdrawing { number: recovery.plan.number, why });
    blockers.splice(0..0, withdrawing);
    let is_held = blockers.iter().any(|blocker| blocker.is_of_recovery() && blocker.needs_human());
    let phase =
        if is_held && recovery.approved_at.is_none() { Phase::Stalled } else { Phase::Recovering };
    let evidence = format!("permanently lost: {}", names(&recovery));
    let stall =
        is_held.then_some(Stall { class: recovery.trigger, evidence, since: recovery.lost_at });
    let mut plan = input.wait(phase, blockers);
    plan.report.stall = stall;
    plan.journal.recovery = Some(recovery);
    plan
}

fn names(recovery: &Recovery) -> String {
    let name = |host| match recovery.pods.get(host) {
        Some(Some(pod)) => pod.name.clone(),
        _ => format!("host {host}"),
    };
    recovery.plan.excluded.iter().map(name).collect::<Vec<_>>().join(", ")
}
