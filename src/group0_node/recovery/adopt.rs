//! Adopts a recovery plan from the nodes, which store a copy of it. This is needed if the journal
//! in the `Group0Upgrade` lacks the plan. That happens when the object is recreated, or when its
//! status is reset to an older version.

use crate::{
    group0_node::input::PlanInput,
    observation::{PlanState, StoredPlan},
    stored::journal::{Recovery, StallClass},
};

/// Returns the recovery plan to adopt from the nodes, if there is one. The plan's text is copied
/// without being parsed. The result is the highest-numbered plan that meets all these conditions:
///
/// - Its number is higher than that of the plan in the journal.
/// - No node has withdrawn it. A withdrawal does not count if another node is already deleting its
///   old group 0 as part of this plan.
/// - A node has begun it by enabling its fence, that is, by ignoring the hosts that the plan
///   excludes. Exception: if a node has deleted its old group 0 for an earlier plan, the recovery
///   cannot be undone, so it is enough that a node has stored this plan.
pub(super) fn from_nodes(input: &PlanInput<'_>) -> Option<Recovery> {
    let evidence = || {
        input
            .observed
            .nodes
            .iter()
            .filter_map(|(name, view)| Some(&input.answering(name, view).ok()?.node.evidence))
    };
    let stored: Vec<&StoredPlan> =
        evidence().filter_map(|evidence| evidence.plan.as_ref()).collect();
    let forward_only = evidence().any(|evidence| evidence.forward_only);
    let last = input.journal.recovery.as_ref().map_or(0, |recovery| recovery.plan.number);
    let has_state = |number: u64, state: PlanState| {
        stored.iter().any(|it| it.plan.number == number && it.state == state)
    };
    let is_withdrawn = |number| {
        has_state(number, PlanState::Withdrawn) && !has_state(number, PlanState::Resetting)
    };
    let has_begun = |state| matches!(state, PlanState::Fenced | PlanState::Resetting);
    let begun = stored.iter().filter(|plan| {
        has_begun(plan.state) || (forward_only && plan.state == PlanState::Prepared)
    });
    let known = begun.filter(|it| it.plan.number > last && !is_withdrawn(it.plan.number));
    let highest = known.max_by_key(|it| (it.plan.number, it.state))?;
    let has_reset = [PlanState::Resetting, PlanState::Done]
        .into_iter()
        .any(|state| has_state(highest.plan.number, state));
    Some(Recovery { forward_only, ..adopted(input, highest, has_reset) })
}

fn adopted(input: &PlanInput<'_>, stored: &StoredPlan, has_reset: bool) -> Recovery {
    let plan = stored.plan.clone();
    let pod = |host| input.journal.unresponsive.get(host).and_then(|record| record.pod.clone());
    let pods = plan.excluded.iter().map(|host| (*host, pod(host))).collect();
    let passed_at = has_reset.then_some(input.now);
    let recovery = Recovery::new(plan, StallClass::NodeLost, pods, input.now);
    Recovery { approved_at: passed_at, reset_at: passed_at, ..recovery }
}
