//! Decides which actions the operator takes next, without carrying them out.
//!
//! Planning is pure and synchronous: it uses no client, clock or file. Each reconcile computes a new
//! plan from the observation and the journal. The journal records what an observation cannot show:
//! start times, choices that must not change, and actions that are under way.

use super::record;
use crate::{
    crd::{Group0UpgradeSpec, Phase},
    observation::Observation,
    plan::{
        Plan,
        blocker::Blocker,
        hosts::{Cluster, Liveness},
        input::PlanInput,
        ownership,
        rules::Rules,
        timing::after,
        writers,
    },
    stored::journal::Journal,
};
use k8s_openapi::jiff::Timestamp;

/// Returns the plan for this reconcile of the cluster.
pub fn plan<N: Rules>(
    spec: &Group0UpgradeSpec,
    observed: &Observation<N>,
    journal: &Journal,
    now: Timestamp,
) -> Plan {
    let removed = &N::removed(observed);
    let journal = &record::update(&Liveness { spec, observed, journal, now, removed });
    let cluster = &Cluster::new(&Liveness { spec, observed, journal, now, removed });
    let input = &PlanInput { spec, observed, journal, now, cluster };
    let taken = ownership::taken(input);
    let decided = if taken.iter().any(|why| matches!(why, Blocker::ClusterTaken { .. })) {
        input.wait(Phase::Failed, taken)
    } else {
        N::decide(input)
    };
    let outlook = N::outlook(input, &decided);
    let mut plan = permitted(input, decided);
    plan.report.outlook = outlook;
    if plan.report.blockers.iter().any(|why| matches!(why, Blocker::ChangeReverted { .. }))
        && !observed.reach.hosting.is_on_machines
    {
        plan.journal.contested = Some(writers::reaction(observed));
    }
    record::progress(input, &mut plan);
    watch_deadline(input, &mut plan);
    let failure = plan.last_failure();
    let is_repeated = failure.is_some() || N::will_repeat(&plan.journal);
    plan.journal.failed_action = plan.journal.failed_action.filter(|_| is_repeated);
    plan.report.blockers.splice(0..0, failure);
    plan
}

/// Returns the part of the plan that may be carried out now. A paused run and a dry run have no
/// actions, except that a dry run has those of an approved recovery of ScyllaDB.
fn permitted<N: Rules>(input: &PlanInput<'_, N>, mut plan: Plan) -> Plan {
    let is_open = plan.report.phase != Phase::Complete;
    let is_recovering = plan.report.phase == Phase::Recovering;
    let is_approved = is_recovering && plan.journal.active_database_recovery().is_some();

    if input.spec.paused {
        if is_open {
            plan.report.phase = Phase::Paused;
        }
        input.suspend(plan, is_open.then_some(Blocker::Paused))
    } else if input.spec.only_watches(input.journal) {
        input.suspend(plan, is_open.then_some(Blocker::DryRun))
    } else if input.spec.dry_run && !is_approved {
        let recovery = plan.journal.database_recovery.take();
        let is_held =
            is_recovering
                || plan.report.blockers.iter().any(|why| {
                    why.refuses_recovery() || matches!(why, Blocker::RecoveryByHand { .. })
                });
        let mut plan = input.suspend(plan, (is_open && !is_held).then_some(Blocker::DryRun));
        plan.journal.database_recovery = recovery;
        plan
    } else {
        N::settle(input, plan)
    }
}

/// Sets the time at which the lack of progress becomes a stall, unless the wait is intended. The
/// dialect then says whether the plan is stalled, and why.
fn watch_deadline<N: Rules>(input: &PlanInput<'_, N>, plan: &mut Plan) {
    // A halted rolling restart waits for a person, but permanent losses are still reported.
    let is_intended =
        |why: &Blocker| why.is_intended() && !matches!(why, Blocker::CanaryFailed { .. });
    let is_idle = plan.actions.is_empty() && plan.report.blockers.is_empty();
    if is_idle || plan.report.blockers.iter().any(is_intended) {
        return;
    }
    let Some(since) = plan.journal.progress.as_ref().map(|progress| progress.since) else { return };
    let stalled_at = after(since, input.spec.deadlines.no_progress.into());
    plan.report.deadline = Some(stalled_at);
    // Nothing triggers a reconcile when a host has been unresponsive for long enough to count as
    // lost. So schedule the next reconcile no later than that moment.
    plan.reconcile_at =
        input.cluster.next_loss_at.map_or(plan.reconcile_at, |at| plan.reconcile_at.min(at));
    N::stall(input, plan, since, stalled_at);
}
