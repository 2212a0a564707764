//! The steps of an approved recovery. Each says from the present observation whether it is done, and
//! the first open one acts.
//!
//! A [`planned`] step sends the orders of the plan, once its [`gates`] are open. The steps of the
//! [`completion`] follow the procedure with the state `recovery`.

pub(super) mod completion;
pub(super) mod gates;
mod planned;

use super::{context::Context, interrupted, safeguard, waits::running};
use crate::{
    crd::DueCommand,
    observation::NodeFacts,
    scylla::{
        input::{Draft, PlanInput},
        recovery::{RecoveryPlan, steps::StepKind},
        upgrade::{self, Step, Wait},
    },
    stored::journal::{Action, DatabaseTask, Milestone, RecoveryState, change_key},
};
use planned::Planned;

/// The result of one decision, before it is worded and stored.
struct Turn {
    step: &'static str,
    next: Result<Action, Wait>,
    state: RecoveryState,
}

impl Turn {
    /// Lets the first open step act, or say why it waits. Returns `None` if all are done.
    fn of<S: Step<RecoveryState>>(
        context: Context<'_>,
        steps: impl IntoIterator<Item = S>,
    ) -> Option<Self> {
        let step = steps.into_iter().find(|step| !step.is_done())?;
        let mut state = context.state.clone();

        let next = step.next();
        let next = step.record(&next, &mut state).and(next);
        Some(Self { step: step.name(), next, state })
    }

    /// Returns the plan, and the command for which it waits. The reconcile stores the journal before it acts.
    fn into_plan(self, input: &PlanInput<'_>) -> (Draft, Option<DueCommand>) {
        let due = self.next.as_ref().err().and_then(|wait| wait.due.as_deref().cloned());

        let mut plan = upgrade::recovering(input, self.next);
        plan.state.recovery = Some(self.state);
        (plan, due)
    }
}

/// Whether the leader has founded the new group 0. Its crash passes that point of no return, too.
pub(super) fn has_founded(plan: &RecoveryPlan) -> bool {
    plan.steps.iter().any(|step| step.kind == StepKind::RestartLeader && step.is_done())
}

/// Takes the first open step of this plan.
pub(super) fn of_plan(
    input: &PlanInput<'_>,
    plan: &RecoveryPlan,
    mut state: RecoveryState,
) -> (Draft, Option<DueCommand>) {
    if has_founded(plan) {
        state.pass(Milestone::NoReturn);
    }
    // A plan that was just approved has no marks yet.
    if plan.led.is_some() {
        interrupted::note(input, &mut state);
        state.served.extend(input.inventory.answers().map(NodeFacts::host));
    }

    let context = Context { input, state: &state };
    let steps = plan.steps.iter().map(|step| Planned { context, step });
    let turn = Turn::of(context, steps).unwrap_or_else(|| Turn {
        step: StepKind::AwaitSurvivors.name(),
        next: Err(running("check that every survivor is in the new group 0")),
        state: state.clone(),
    });

    let (mut planned, mut due) = turn.into_plan(input);
    // The operator only asks whether the load is done, so its command stays due meanwhile.
    if let [Action::RecoverDatabase { node, task }] = &planned.actions[..]
        && let Some(mut wait) = safeguard::awaiting_load(context, node, task)
    {
        due = wait.due.take().map(|due| *due);
        planned.report.blockers = upgrade::recovering(input, Err(wait)).report.blockers;
    }
    if let [Action::RecoverDatabase { node, task: DatabaseTask::RestartPod { .. } }] =
        &planned.actions[..]
        && context.gets_new_release(node)
    {
        *planned.state.changes.entry(change_key::of_install(node)).or_default() += 1;
    }

    (planned, due)
}
