//! Decides which actions the operator takes next, without carrying them out.
//!
//! The planner is pure and synchronous: it uses no client, clock or file. Each reconcile computes a
//! new plan from the observation and the journal. The journal records what an observation cannot
//! show: start times, choices that must not change, and actions that are under way. A plan is made
//! in this order:
//!
//! 1. [`record`] updates the journal. [`cluster`] computes facts about hosts and voters.
//!    [`health`] judges each node, and uses only recent answers ([`timing`]).
//! 2. One of these modules chooses the next action:
//!    - [`recovery`], while a recovery is in progress.
//!    - [`preflight`], before the first restart. It evaluates the safety checks in [`guard`].
//!    - [`rolling`], which restarts each node with the Raft flag, its setting
//!      `consistent_cluster_management`.
//!    - [`forming`], from the point of no return on. It follows the nodes while they upgrade.
//!    - [`cancel`], which restarts the nodes without the Raft flag.
//!    - [`request`], for ScyllaDB clusters, which move to Raft without a restart.
//!      [`database_recovery`] recovers such a cluster after it has lost the majority of its voters.
//! 3. [`restart`] restarts one pod at a time, after the health check in [`gate`] has passed.
//! 4. [`intents`] delays the actions of the plan while an earlier action may still take effect.
//! 5. [`stall`] reacts if the upgrade makes no progress. It begins a recovery if group 0 needs
//!    hosts that are permanently lost. [`diagnosis`] finds the cause of a stall.
//! 6. [`audit`] checks the plan by separate rules, before the operator carries it out.
//!
//! [`blocker`] defines every reason for which the operator waits.
//!
//! The dependencies between these modules have no cycle; `tests/tidy` checks that.

pub mod audit;
mod blocker;
mod cancel;
pub(crate) mod cluster;
mod database_recovery;
mod diagnosis;
mod forming;
mod gate;
pub mod guard;
mod health;
mod input;
mod intents;
mod outlook;
mod preflight;
mod record;
mod recovery;
mod removal;
mod request;
mod restart;
mod rolling;
mod stall;
mod timing;
pub mod window;

pub use crate::journal::*;
pub use blocker::{Approval, Blocker, Ends, Remover};
pub use input::{DatabaseRecoveryReport, Plan, RECONCILE_EVERY, Report, Stall, runbook};

use crate::{
    crd::{Group0UpgradeSpec, Phase},
    observe::Observation,
};
use cluster::{Cluster, Liveness};
use database_recovery::Course;
use input::PlanInput;
use k8s_openapi::jiff::Timestamp;

/// Returns the plan for this reconcile of the cluster.
pub fn plan(
    spec: &Group0UpgradeSpec,
    observed: &Observation,
    journal: &Journal,
    now: Timestamp,
) -> Plan {
    let removed = &cluster::removed(observed);
    let journal = &record::update(&Liveness { spec, observed, journal, now, removed });
    let cluster = &Cluster::new(&Liveness { spec, observed, journal, now, removed });
    let input = &PlanInput { spec, observed, journal, now, cluster };
    let decided = decide(input);
    let outlook = outlook::lines(input, &decided);
    let mut plan = restrained(input, decided);
    plan.report.outlook = outlook;
    record::progress(input, &mut plan);
    stall::answer(input, &mut plan);
    let failure = plan.last_failure();
    let is_repeated = failure.is_some() || database_recovery::will_repeat(&plan.journal);
    plan.journal.failed_action = plan.journal.failed_action.filter(|_| is_repeated);
    plan.report.blockers.splice(0..0, failure);
    plan
}

/// Returns the part of the plan that may be carried out now. All actions are removed if the run is
/// paused, if it is a dry run, or if a newer operator has taken over. Otherwise the actions are
/// delayed while an earlier action may still take effect.
fn restrained(input: &PlanInput<'_>, plan: Plan) -> Plan {
    let phase = plan.report.phase;
    let is_complete = phase == Phase::Complete;
    if input.spec.paused {
        let (phase, why) =
            if is_complete { (phase, None) } else { (Phase::Paused, Some(Blocker::Paused)) };
        return hold_still(input, plan, phase, why);
    }
    if input.spec.dry_run {
        return hold_still(input, plan, phase, (!is_complete).then_some(Blocker::DryRun));
    }
    if let Some(newer) = intents::newer_operator(input) {
        return hold_still(input, plan, phase, Some(newer));
    }
    if phase == Phase::Failed { plan } else { intents::settle(input, plan) }
}

/// Returns the plan before [`restrained`] removes the actions that must not be carried out now.
fn decide(input: &PlanInput<'_>) -> Plan {
    let taken = guard::evaluate(input, |guard| guard == guard::Guard::ClusterTaken);
    let is_taken = |blocker: &Blocker| matches!(blocker, Blocker::ClusterTaken { .. });
    if let Some(verdict) = taken.into_iter().find(|verdict| verdict.refused.iter().any(is_taken)) {
        return input.wait(Phase::Failed, verdict.refused);
    }
    if input.spec.cluster_ref.moves_on_request() {
        return for_database(input);
    }
    match recovery::follow(input) {
        Some(plan) if plan.journal.active_recovery().is_some() || !plan.actions.is_empty() => plan,
        Some(ended) => without_recovery(&input.with(&ended.journal)),
        None => without_recovery(input),
    }
}

/// Plans for a ScyllaDB cluster: its recovery, if that is necessary, or else its upgrade.
fn for_database(input: &PlanInput<'_>) -> Plan {
    match database_recovery::decide(input) {
        Course::Recover(plan) => plan,
        Course::Continue { journal, blockers, report } => {
            let mut plan = request::decide(&input.with(&journal));
            plan.report.blockers.splice(0..0, blockers);
            plan.report.database_recovery = report;
            plan
        }
    }
}

fn without_recovery(input: &PlanInput<'_>) -> Plan {
    if forming::has_begun(input) {
        let mut plan = forming::follow(input);
        if input.spec.cancel && plan.report.phase != Phase::Complete {
            plan.report.blockers.insert(0, Blocker::CancelRefused);
        }
        return plan;
    }
    if input.spec.cancel {
        return cancel::next(input);
    }
    if input.journal.cancelled_at.is_some() {
        return Plan { new_run: true, ..input.wait(Phase::Pending, Vec::new()) };
    }
    if input.journal.preflight_passed_at.is_none() {
        preflight::next(input)
    } else {
        rolling::next(input)
    }
}

/// Returns the plan without its actions and without its changes to the journal. Only one change is
/// kept: the journal still records a failed health check. The returned plan reports the given
/// phase. If a blocker is given (`why`), it is reported first.
fn hold_still(input: &PlanInput<'_>, mut plan: Plan, phase: Phase, why: Option<Blocker>) -> Plan {
    plan.actions.clear();
    let held = input.journal.gate_held_since.filter(|_| plan.journal.gate_held_since.is_some());
    plan.journal = Journal { gate_held_since: held, ..input.journal.clone() };
    plan.report.phase = phase;
    plan.report.blockers.splice(0..0, why);
    plan.new_run = false;
    plan
}
