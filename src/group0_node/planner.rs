//! Decides the next actions for a cluster of `group0-node`, without carrying them out.

use super::{
    cancel, forming,
    hosts::{Cluster, Liveness},
    input::PlanInput,
    intents,
    node::Observation,
    outlook, preflight, quorum, record, recovery, report, rolling, rollout, stall, template,
};
use crate::{
    crd::{Group0UpgradeSpec, Phase},
    plan::{Plan, blocker::Blocker, progress, record::Nodes, timing::answer_max, writers},
    stored::journal::Journal,
};
use k8s_openapi::jiff::Timestamp;
use std::hash::DefaultHasher;

pub(crate) fn plan(
    spec: &Group0UpgradeSpec,
    observed: &Observation,
    before: &Journal,
    now: Timestamp,
) -> Plan {
    let mut nodes = Nodes::in_pods(observed, answer_max(spec), now);
    nodes.removed = quorum::removed(observed);

    let mut journal = before.clone();
    nodes.record_with_object(observed, &spec.recovery, &mut journal);
    record::update(observed, &nodes.removed, &mut journal);

    let journal = &journal;
    let cluster =
        &Cluster::new(&Liveness { spec, observed, journal, now, removed: &nodes.removed });
    let input = &PlanInput { spec, observed, journal, now, cluster };

    let decided = match input.racks().taken() {
        Some(blockers) => input.wait(Phase::Failed, blockers),
        None => decide(input),
    };
    let outlook = outlook::lines(input, &decided);
    let mut plan = permitted(input, decided);
    plan.report.outlook = outlook;

    writers::note_contest(observed, &plan.report.blockers, &mut plan.journal);
    watch_progress(input, &mut plan);
    plan.report_failure(false);

    // No work is left, but nobody must take that for a cluster that works.
    if plan.report.phase == Phase::Complete && report::has_quorum(observed) == Some(false) {
        plan.report.phase = Phase::Stalled;
    }
    plan
}

/// Plans the next step of the upgrade or of a recovery, as if nothing held the operator back.
fn decide(input: &PlanInput<'_>) -> Plan {
    let plan = match recovery::follow(input) {
        Some(plan) if plan.journal.active_recovery().is_some() || !plan.actions.is_empty() => plan,
        Some(ended) => without_recovery(&input.with(&ended.journal)),
        None => without_recovery(input),
    };

    let mut plan = template::defended(input, plan);
    plan.report.without_effect = fields_of_scylla(input.spec);
    plan
}

/// Returns the part of the plan that may be carried out now.
fn permitted(input: &PlanInput<'_>, plan: Plan) -> Plan {
    if input.spec.paused {
        return plan.paused(input.journal);
    }
    if input.spec.dry_run {
        return plan.dry_run(input.journal);
    }

    match intents::newer_operator(input) {
        Some(newer) => plan.suspended(input.journal, Some(newer)),
        None if plan.report.phase == Phase::Failed => plan,
        None => intents::settle(input, plan),
    }
}

/// Reports a stall, and adds the actions that its class allows.
fn watch_progress(input: &PlanInput<'_>, plan: &mut Plan) {
    let observed = input.observed;
    let mut hasher = DefaultHasher::new();
    progress::hash_pods(observed, &mut hasher, |hasher| record::hash_progress(observed, hasher));
    plan.record_progress(hasher, input.journal, input.now);

    let Some(deadline) = plan.set_deadline(input.spec.deadlines.no_progress.into()) else { return };

    // Nothing else triggers a reconcile when a host has been unresponsive for long enough to count as lost.
    if let Some(at) = input.cluster.next_loss_at {
        plan.reconcile_at = plan.reconcile_at.min(at);
    }
    stall::answer(input, plan, deadline.since, deadline.stalled_at);
}

fn fields_of_scylla(spec: &Group0UpgradeSpec) -> Vec<&'static str> {
    let rollout = spec.restarts().rollout;
    let fields = [
        ("clusterRef.scylla", spec.cluster_ref.scylla.is_some()),
        ("roll", spec.roll.as_ref().is_some_and(|roll| roll.enabled)),
        ("rollout.requireClients", rollout.require_clients == Some(true)),
        ("rollout.snapshotOnlySystem", rollout.snapshot_only_system),
    ];
    fields.into_iter().filter_map(|(path, is_set)| is_set.then_some(path)).collect()
}

fn without_recovery(input: &PlanInput<'_>) -> Plan {
    if forming::has_begun(input) {
        let mut plan = forming::follow(input);
        if input.spec.cancel && plan.report.phase != Phase::Complete {
            plan.report.blockers.insert(0, Blocker::CancelRefused);
        }
        if plan.report.phase == Phase::Complete {
            return rollout::follow(input, plan);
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
