//! Chooses the module that makes each decision for a ScyllaDB cluster.

use super::{
    audit,
    findings::STUCK_AFTER,
    health::assess,
    node::{Observation, PlanInput, ScyllaNode},
    observation::{answers, hosts},
    recovery::{
        self,
        run::{Outcome, due},
    },
    report::{self, ignored_fields, stall, writers},
    upgrade,
};
use crate::{
    crd::{Group0UpgradeSpec, Phase},
    observation::HostId,
    plan::{Plan, blocker::Blocker, ownership, report::ClusterReport, rules::Rules},
    stored::journal::{Intent, Journal, TurnStage},
};
use k8s_openapi::jiff::Timestamp;
use std::{
    collections::BTreeSet,
    hash::{DefaultHasher, Hash as _},
    mem::discriminant,
};

/// ScyllaDB knows no epochs. None is needed, because no action does harm when it takes place late.
impl Rules for ScyllaNode {
    fn highest_epoch(_: &Observation) -> u64 {
        0
    }

    fn lost_intents(_: &Observation, _: Timestamp) -> Vec<Intent> {
        Vec::new()
    }

    /// A removed host that still answers is a finding.
    fn removed(_: &Observation) -> BTreeSet<HostId> {
        BTreeSet::new()
    }

    fn record(observed: &Observation, _: &BTreeSet<HostId>, journal: &mut Journal) {
        hosts::record(observed, journal);
        upgrade::record_control(observed, journal);
    }

    fn decide(input: &PlanInput<'_>) -> Plan {
        let cluster_facts = answers::cluster_facts(input);
        let health = assess(&cluster_facts, None, STUCK_AFTER);
        let status = health.status();
        let mut plan = match recovery::run::decide(input) {
            Outcome::Recover(plan) => plan,
            Outcome::Continue { journal, blockers, report } => {
                let mut plan = upgrade::decide(&input.with(&journal), &health.readiness_to_move);
                plan.report.blockers.splice(0..0, blockers);
                if let Some(report) = report {
                    report.attach(&mut plan);
                }
                plan
            }
        };
        if input.observed.nodes.is_empty() {
            let racks = 0..input.spec.cluster_ref.stateful_sets.len();
            plan.report
                .blockers
                .splice(0..0, racks.filter_map(|it| input.set_of(it).err()).take(1));
        }
        upgrade::admit(input, &mut plan);
        due::leave_to_plugin(input, &mut plan);
        writers::report(input, &mut plan);
        plan.report.status.protection = report::protection(input, &cluster_facts, &health.findings);
        plan.report.status.pods = report::pods(input);
        plan.report.health = Some(status);

        // No work is left, but nobody must take that for a cluster that works.
        if plan.report.phase == Phase::Complete
            && report::has_quorum(&plan, input.observed) == Some(false)
        {
            plan.report.phase = Phase::Stalled;
        }
        plan.report.without_effect = ignored_fields::without_effect(input.spec, input.journal);
        plan
    }

    fn outlook(_: &PlanInput<'_>, plan: &Plan) -> Vec<String> {
        plan.report.outlook.clone()
    }

    fn settle(input: &PlanInput<'_>, mut plan: Plan) -> Plan {
        if plan.report.phase == Phase::Failed {
            return plan;
        }
        let owning = ownership::owning(input);
        if !owning.is_empty() {
            plan = Plan { actions: owning, journal: input.journal.clone(), new_run: false, ..plan };

            // The journal lacks this plan's run so far, so the next reconcile could void its approval.
            if plan.report.phase == Phase::Preflight {
                plan.report.blockers.retain(|why| !matches!(why, Blocker::AwaitingApproval { .. }));
            }
        }
        plan.journal.intents.clear();
        plan
    }

    fn hash_progress(observed: &Observation, hasher: &mut DefaultHasher) {
        for node in observed.answers() {
            let moved = (discriminant(&node.facts.schema), discriminant(&node.facts.topology));
            (node.facts.group, node.facts.recovery_leader, &node.facts.in_topology).hash(hasher);
            (node.generation(), moved, node.facts.voters.len(), node.is_normal()).hash(hasher);
        }
    }

    fn stall(input: &PlanInput<'_>, plan: &mut Plan, since: Timestamp, stalled_at: Timestamp) {
        stall::report(input, plan, since, stalled_at);
    }

    fn will_repeat(journal: &Journal) -> bool {
        let restarting = journal.roll.iter().flat_map(|it| it.in_stage(TurnStage::Restarting));
        let refused = journal.failed_action.as_ref().and_then(|it| it.action.disrupts());
        restarting.into_iter().any(|it| refused.is_some_and(|pod| pod.name == it.node))
            || recovery::run::will_repeat(journal)
    }

    fn audit(
        spec: &Group0UpgradeSpec,
        observed: &Observation,
        before: &Journal,
        plan: &Plan,
        _: Timestamp,
    ) -> Vec<String> {
        let mut violations = audit::topology::audit(spec, observed, before, plan);
        violations.extend(audit::recovery::audit(spec, observed, plan));
        violations.extend(audit::maintenance::audit(observed, before, plan));
        violations
    }

    fn report(plan: &Plan, observed: &Observation, _: Timestamp) -> ClusterReport {
        report::report(plan, observed)
    }
}
