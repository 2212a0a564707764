//! Keeps the Raft flag in a pod template that another tool writes, too. After the point of no return, a node
//! starts without the variable, but not with the value `false`.

use super::{forming, input::PlanInput, restart};
use crate::{
    crd::{FLAG, Phase},
    plan::{
        Plan,
        writers::{self, Need},
    },
    stored::journal::Action,
};

/// Returns the plan that first puts the flag back, or says who keeps removing it.
pub(super) fn defended(input: &PlanInput<'_>, mut plan: Plan) -> Plan {
    let environment = &input.observed.environment;
    if environment.shared.is_empty() && environment.sets_against_flag.is_empty() {
        return plan;
    }
    let mut repairs = restart::templates(input, true);
    repairs.retain(|it| matches!(it, Action::SetTemplate { set, .. } if environment.sets_against_flag.contains(set)));
    if !repairs.is_empty() && forming::has_begun(&input.with(&plan.journal)) {
        let phase = if forming::has_begun(input) { plan.report.phase } else { Phase::Rolling };
        plan = Plan { actions: repairs, ..input.wait(phase, Vec::new()) };
    }
    if let Some(action) = plan.actions.iter().find(|it| input.journal.is_contested(it)) {
        let object = match action {
            Action::SetTemplate { set, .. } => {
                environment.shared.iter().find(|shared| shared.name == *set)
            }
            _ => None,
        };
        let reverted =
            writers::reverted(action.request(), object, &input.observed.object.namespace);
        plan = input.wait(plan.report.phase, vec![reverted]);
    }
    for action in
        plan.actions.iter().filter(|it| matches!(it, Action::SetTemplate { flag: true, .. }))
    {
        plan.journal.open_count(action);
    }
    let is_opposed = !environment.sets_against_flag.is_empty();
    let is_synced = environment.shared.iter().any(|it| it.switches().is_some());
    let advise = |need: Need<'_>| {
        writers::of(&environment.shared, need, input.journal.completed_at, input.now)
    };
    plan.report.other_writers = match plan.report.phase {
        Phase::Complete => {
            advise(Need::Resumption(&format!(", once its source does not set {FLAG} to false")))
        }
        Phase::Rolling if plan.journal.completed_at.is_some() => Vec::new(),
        Phase::Preflight | Phase::Rolling if is_opposed || is_synced => {
            advise(Need::Change(&format!("leave {FLAG} out of the pod template")))
        }
        _ => Vec::new(),
    };
    plan
}
