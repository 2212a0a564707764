//! Runs the steps for a `Group0Upgrade`, and for `move-topology`. ScyllaDB nodes hold user data, so the
//! operator repairs nothing by itself. It reports each problem and tells a person what to do about it.

use crate::{
    dialect::scylla::{
        cluster::caveats,
        node::PlanInput,
        observation::answers::nodes,
        readiness::{judge, verdict::Verdict},
        roll::terms::RETURN_WITHIN,
        upgrade::{
            checks::permission::blockers,
            step,
            step::Context,
            steps::{list, logins, logins::RepairLogins},
        },
    },
    model::{
        blocker::Blocker,
        crd::Phase,
        finding::Code,
        observe::NodeFacts,
        ownership,
        plan::Plan,
        request::{Consistency, Means, Request, Source},
    },
};
use std::time::Duration;

pub(crate) fn orders(input: &PlanInput<'_>) -> Request {
    let roll = input.spec.enabled_roll();
    Request {
        source: Source::Spec,
        is_upgrade: true,
        levels: Consistency::USUAL.into(),
        ignored: roll.map(|it| it.ignore_keyspaces.clone()).unwrap_or_default(),
        allowed: vec![Code::GossipForced, Code::SchemaNotOnRaft],
        return_within: RETURN_WITHIN
            .max(Duration::from(input.spec.deadlines.pod_ready).try_into().unwrap_or_default()),
        means: Means { can_restart: roll.is_some(), ..Means::default() },
        ..Request::default()
    }
}

/// Returns the plan of an upgrade that is complete. It stays so, even if a later recovery moves the topology
/// back to gossip.
pub(crate) fn ended(input: &PlanInput<'_>, verdict: &Verdict) -> Option<Plan> {
    // A dry run stores nothing, so it could never finish the wait after a move.
    let has_moved = input.observed.answers().next().is_some()
        && input.observed.answers().all(NodeFacts::has_moved);
    (input.journal.completed_at.is_some()
        || (input.spec.dry_run && has_moved)
        || has_nothing_to_move(input))
    .then(|| input.wait(Phase::Complete, blockers(verdict.findings.clone())))
}

/// Whether pods of a release without a topology on Raft have their schema there, and no roll of this object
/// is to be finished. That is not stored, so the same object moves the topology on a later release.
fn has_nothing_to_move(input: &PlanInput<'_>) -> bool {
    let mut answers = input.observed.answers().peekable();
    !input.observed.reach.hosting.is_on_machines
        && input.journal.roll.is_none()
        && answers.peek().is_some()
        && answers.all(|node| node.facts.is_raft_optional() && node.has_moved_what_it_can())
}

pub(crate) fn decide(context: Context<'_>) -> Plan {
    let (input, steps) = (context.input, list::open(context));
    let has_begun =
        context.has_begun() || (context.only_moves_schema() && context.has_schema_begun());
    let mut plan = match steps.first() {
        _ if logins::owes_repair(context) => {
            step::take(input, &RepairLogins { context, obstacles: Vec::new() })
        }
        _ if !has_begun && input.spec.cancel => ownership::cancelled(input),
        _ if !has_begun && input.journal.cancelled_at.is_some() => {
            Plan { new_run: true, ..input.wait(Phase::Pending, Vec::new()) }
        }
        Some(first) => step::take(input, first.as_ref()),
        None => {
            let mut plan = input.wait(Phase::Complete, Vec::new());
            plan.journal.point_of_no_return_at.get_or_insert(input.now);
            plan.journal.completed_at = Some(input.now);
            plan
        }
    };
    plan.report
        .blockers
        .splice(0..0, (has_begun && input.spec.cancel).then_some(Blocker::CancelRefused));
    if plan.report.phase != Phase::Cancelled {
        let first = if has_begun { Vec::new() } else { preconditions(input) };
        plan.report.outlook =
            first.into_iter().chain(steps.iter().filter_map(|it| it.outlook())).collect();
        if !has_begun && let Some(release) = context.releases().min() {
            let defects = caveats::defects_of_move(release, context.may_use_cdc());
            plan.report
                .outlook
                .extend(defects.iter().map(|it| format!("known defect of the move: {it}")));
        }
    }
    plan
}

/// Describes what a person must do before the first step.
fn preconditions(input: &PlanInput<'_>) -> Vec<String> {
    let findings = judge(&nodes(input)).findings.into_iter();
    findings
        .filter(|it| {
            !matches!(it.code, Code::GossipForced | Code::SchemaNotOnRaft)
                || input.spec.enabled_roll().is_none()
        })
        .map(|it| format!("{:?}: {}", it.code, it.message))
        .chain([format!("wait for approval: spec.approvedRunID must be {}", input.journal.run_id)])
        .collect()
}
