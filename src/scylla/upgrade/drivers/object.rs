//! The parts of a driver that every run of a `Group0Upgrade` has.

use crate::{
    crd::Phase,
    plan::{
        blocker::{Approval, Blocker},
        finding::Code,
        window,
    },
    scylla::{
        input::{Draft, PlanInput},
        request::{HostAccess, Request},
        upgrade::{
            checks::preconditions,
            context::Context,
            reason::wait::Wait,
            roll::{Batch, options::RETURN_WITHIN},
            steps::{
                list::Steps,
                step::{Decision, Step},
            },
            wording::status,
        },
    },
    stored::{
        journal::{Action, AuthVeto, MaintenanceTask, RunState},
        request::Risk,
    },
};

pub(crate) fn request(input: &PlanInput<'_>) -> Request {
    let roll = input.enabled_roll();
    let needs = &input.request.client_needs;
    let pod_ready = input.request.pod_ready;

    Request {
        is_upgrade: true,
        levels: needs.consistency.clone(),
        ignored: needs.ignore_keyspaces.clone(),
        allowed: [vec![Code::GossipForced, Code::SchemaNotOnRaft], needs.allowed()].concat(),
        return_within: RETURN_WITHIN.max(pod_ready),
        ready_within: pod_ready,
        access: HostAccess { can_restart: roll.is_some(), ..HostAccess::default() },
        ..Request::default()
    }
}

/// Returns an empty list. Once its roll has begun, an object repairs only the replicas that it has
/// added.
pub(crate) fn steps(context: Context<'_>) -> Steps<'_> {
    let RunState { auth, roll, .. } = context.run;

    let mut steps = Steps::new(context);
    steps.repairs_auth =
        auth.owes_repair || (roll.is_none() && auth.veto != Some(AuthVeto::FormerPlan));
    steps
}

/// Fails unless the spec names this run.
pub(crate) fn require_approval(
    context: Context<'_>,
    approval: impl FnOnce(String) -> Approval,
) -> Result<(), Wait> {
    let run_id = &context.input.state.known.run_id;
    if context.input.request.approves(run_id) {
        return Ok(());
    }

    Err(Wait::on(Blocker::AwaitingApproval { of: approval(run_id.clone()) }))
}

pub(crate) fn require_window(context: Context<'_>) -> Result<(), Wait> {
    if let Some(window) = &context.input.request.window
        && !context.accepts(Risk::Urgent)
        && let Some((closed, until)) = window::wait(window, context.now())
    {
        return Err(Wait::on(closed).lasting(until.duration_since(context.now())));
    }

    Ok(())
}

/// Leaves out the members of other Kubernetes clusters.
pub(crate) fn with_pods(context: Context<'_>, mut hosts: Batch) -> Batch {
    hosts.retain(|host| context.node(*host).is_some());
    hosts
}

pub(crate) fn findings(context: Context<'_>) -> Wait {
    Wait::on_all(preconditions::blockers(context.verdict.findings.clone()))
}

/// Lets an open step act, and words its reasons for the status.
pub(crate) fn take(context: Context<'_>, step: &dyn Step) -> Draft {
    let mut decision = Decision::of(context, step);

    // A repair outlasts a reconcile, and is seen to its end.
    if let Ok(Action::Maintain { task: MaintenanceTask::RepairLogins, .. }) = decision.next {
        decision.run.auth.owes_repair = true;
    }

    decision.into_plan(context.input, |wait| status::word(context.input, wait))
}

/// Returns a plan without an action.
pub(crate) fn wait(context: Context<'_>, phase: Phase, wait: Wait) -> Draft {
    Decision::waiting(context.run, phase, wait)
        .into_plan(context.input, |wait| status::word(context.input, wait))
}

/// Returns the plan that ends this run, and begins the next one.
pub(crate) fn next_run(context: Context<'_>) -> Draft {
    Draft { new_run: true, ..wait(context, Phase::Pending, Wait::default()) }
}
