//! Keeps the Raft flag in a pod template that another tool writes, too. After the point of no return, a node
//! starts without the variable, but not with the value `false`.

use super::{forming, node::PlanInput, restart};
use crate::{
    crd::{FLAG, Phase},
    plan::{Plan, writers::Need},
    stored::journal::Action,
};

/// Returns the plan that first puts the flag back, or says who keeps removing it.
pub(super) fn defended(input: &PlanInput<'_>, mut plan: Plan) -> Plan {
    let hosting = &input.observed.reach.hosting;
    if hosting.shared.is_empty() && hosting.sets_against_flag.is_empty() {
        return plan;
    }
    let mut repairs = restart::templates(input, true);
    let is_pending = !repairs.is_empty();
    repairs.retain(|it| matches!(it, Action::SetTemplate { set, .. } if hosting.sets_against_flag.contains(set)));
    if !repairs.is_empty() && forming::has_begun(&input.with(&plan.journal)) {
        let phase = if forming::has_begun(input) { plan.report.phase } else { Phase::Rolling };
        plan = Plan { actions: repairs, ..input.wait(phase, Vec::new()) };
    }
    if let Some(action) = plan.actions.iter().find(|it| input.journal.is_contested(it)) {
        plan = input.wait(plan.report.phase, vec![input.reverted(action.request())]);
    }
    for action in
        plan.actions.iter().filter(|it| matches!(it, Action::SetTemplate { flag: true, .. }))
    {
        plan.journal.open_count(action);
    }
    let is_synced = hosting.shared.iter().any(|it| it.switches().is_some());
    plan.report.other_writers = match plan.report.phase {
        Phase::Complete => input.other_writers(Need::Resumption(&format!(
            ", once its source does not set {FLAG} to false"
        ))),
        Phase::Preflight | Phase::Rolling if is_pending || is_synced => {
            input.other_writers(Need::Change(&format!("leave {FLAG} out of the pod template")))
        }
        _ => Vec::new(),
    };
    plan
}
