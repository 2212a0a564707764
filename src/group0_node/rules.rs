//! Chooses the module that makes each decision for a cluster of `group0-node`.

use super::{
    audit, cancel, forming, intents,
    node::{Observation, ObservedNode, PlanInput},
    outlook, preflight, quorum, record, recovery, report, rolling, stall, template,
};
use crate::{
    crd::{Group0UpgradeSpec, Phase},
    observation::HostId,
    plan::{Plan, blocker::Blocker, report::ClusterReport, rules::Rules},
    stored::journal::{Intent, Journal},
};
use k8s_openapi::jiff::Timestamp;
use std::{collections::BTreeSet, hash::DefaultHasher};

impl Rules for ObservedNode {
    fn highest_epoch(observed: &Observation) -> u64 {
        observed.answers().map(|node| node.epoch).max().unwrap_or_default()
    }

    fn lost_intents(observed: &Observation, now: Timestamp) -> Vec<Intent> {
        intents::lost(observed, now)
    }

    fn removed(observed: &Observation) -> BTreeSet<HostId> {
        quorum::removed(observed)
    }

    fn record(observed: &Observation, removed: &BTreeSet<HostId>, journal: &mut Journal) {
        record::update(observed, removed, journal);
    }

    fn decide(input: &PlanInput<'_>) -> Plan {
        let plan = match recovery::follow(input) {
            Some(plan) if plan.journal.active_recovery().is_some() || !plan.actions.is_empty() => {
                plan
            }
            Some(ended) => without_recovery(&input.with(&ended.journal)),
            None => without_recovery(input),
        };

        let mut plan = template::defended(input, plan);
        plan.report.without_effect = fields_of_scylla(input.spec);
        plan
    }

    fn outlook(input: &PlanInput<'_>, plan: &Plan) -> Vec<String> {
        outlook::lines(input, plan)
    }

    fn settle(input: &PlanInput<'_>, plan: Plan) -> Plan {
        match intents::newer_operator(input) {
            Some(newer) => input.suspend(plan, Some(newer)),
            None if plan.report.phase == Phase::Failed => plan,
            None => intents::settle(input, plan),
        }
    }

    fn hash_progress(observed: &Observation, hasher: &mut DefaultHasher) {
        record::hash_progress(observed, hasher);
    }

    fn stall(input: &PlanInput<'_>, plan: &mut Plan, since: Timestamp, stalled_at: Timestamp) {
        stall::answer(input, plan, since, stalled_at);
    }

    fn will_repeat(_: &Journal) -> bool {
        false
    }

    fn audit(
        spec: &Group0UpgradeSpec,
        observed: &Observation,
        before: &Journal,
        plan: &Plan,
        now: Timestamp,
    ) -> Vec<String> {
        audit::audit(spec, observed, before, plan, now)
    }

    fn report(plan: &Plan, observed: &Observation, now: Timestamp) -> ClusterReport {
        report::report(plan, observed, now)
    }
}

fn fields_of_scylla(spec: &Group0UpgradeSpec) -> Vec<&'static str> {
    let fields = [
        ("clusterRef.scylla", spec.cluster_ref.scylla.is_some()),
        ("roll", spec.roll.as_ref().is_some_and(|roll| roll.enabled)),
        ("rollout", spec.rollout_choice() == Some(true)),
    ];
    fields.into_iter().filter_map(|(path, is_set)| is_set.then_some(path)).collect()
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
