//! Runs one move to Raft for a `Group0Upgrade`. ScyllaDB nodes hold user data, so the operator
//! repairs nothing by itself. It reports each problem, and tells a person what to do about it.

mod approved_run;

use super::{jobs, object};
use crate::{
    crd::Phase,
    observation::NodeFacts,
    plan::{
        blocker::Blocker,
        finding::{Code, Outcome},
        racks::Racks,
    },
    scylla::{
        input::{Draft, PlanInput},
        observation::answers,
        readiness::{judge, verdict::Verdict},
        release::warnings,
        upgrade::{
            checks::{preconditions, progress},
            context::Context,
            reason::{CheckReason, wait::Wait},
            steps::{
                auth::RepairAuth,
                comparison::CompareMetadata,
                gossip_key::RemoveGossipKey,
                group0::AwaitRaftSchema,
                list::Steps,
                schema::VersionSchema,
                topology::{AwaitRaft, MoveTopology, Rest},
                verify::Verify,
                views::AwaitViews,
            },
            wording::status,
        },
    },
    stored::{
        journal::Comparison,
        request::{Goal, Risk},
    },
};
pub(super) use approved_run::ApprovedRun;

/// Returns the plan of an upgrade that is complete. It stays so, even if a later recovery moves the
/// topology back to gossip.
pub(crate) fn ended(input: &PlanInput<'_>, verdict: &Verdict) -> Option<Draft> {
    // A dry run stores nothing, so it could never finish the wait after a move.
    let has_moved = input.inventory.answers().next().is_some()
        && input.inventory.answers().all(NodeFacts::has_moved);

    if input.state.completed_at.is_some()
        || (input.request.is_dry_run && has_moved)
        || has_nothing_to_move(input)
    {
        let mut blockers = preconditions::blockers(verdict.findings.clone());
        blockers.extend(changed_roles(input));
        return Some(input.wait(Phase::Complete, blockers));
    }

    None
}

/// The next release may drop the former tables, which are the only record of the roles before the move.
fn changed_roles(input: &PlanInput<'_>) -> Option<Blocker> {
    let Some(difference @ Comparison::Differs(_)) = &input.state.run.migration.comparison else {
        return None;
    };

    let prefix = format!("{}@", Risk::ChangedRoles.name());
    let mut accepted = input.request.restarts.rollout.accept.iter();
    if accepted.any(|entry| entry.starts_with(&prefix)) || input.inventory.servers().is_some() {
        return None;
    }

    let wait = Wait::refused(CheckReason::ChangedMetadata(difference.clone()));
    status::word(input, wait).blockers.pop()
}

/// Whether pods of a release without a topology on Raft have their schema there, and no roll of
/// this object is to be finished. That is not stored, so the same object moves the topology on a
/// later release.
fn has_nothing_to_move(input: &PlanInput<'_>) -> bool {
    if input.inventory.servers().is_some() || input.state.run.roll.is_some() {
        return false;
    }

    let mut answers = input.inventory.answers().peekable();
    answers.peek().is_some()
        && answers.all(|node| node.facts.is_raft_optional() && node.has_moved_what_it_can())
}

pub(crate) fn decide(context: Context<'_>) -> Draft {
    // Only `spec.rollout` stores a job. A move has one roll, whose goal follows from the release.
    let mut run = context.run.clone();
    if run.roll.is_some() && run.job.is_none() {
        run.job = Some(jobs::requested(context, context.gossip_key().goal()));
    }

    let (run, returning) = progress::update(Context { run: &run, ..context });
    let context = Context { run: &run, returning: &returning, ..context };

    let steps = steps(context);
    let has_begun = context.has_topology_move_begun()
        || (approved_run::only_moves_schema(context) && context.has_schema_move_begun());

    let mut plan = next(context, &steps, has_begun);
    if has_begun && context.input.request.is_cancelled {
        plan.report.blockers.insert(0, Blocker::CancelRefused);
    }
    if plan.report.phase != Phase::Cancelled {
        plan.report.outlook =
            if has_begun { steps.outlook() } else { whole_outlook(context, &steps) };
    }

    plan
}

fn steps(context: Context<'_>) -> Steps<'_> {
    let has_begun = context.has_topology_move_begun();
    let mut steps = object::steps(context);
    steps.add(RemoveGossipKey { context, prolongs_move: has_begun });

    if approved_run::only_moves_schema(context) {
        steps.add_schema_move(AwaitRaftSchema {
            context,
            follows_roll: true,
            needs_every_answer: true,
        });
    } else {
        // On a release without this move, its preconditions say so.
        steps.add_roll(Goal::WithoutForcedGossip);
        steps.add(MoveTopology { context });
        steps.add(AwaitRaft { context });
        steps.add(CompareMetadata { context });

        // Without `spec.rollout`, the approval covers no schema change.
        let may_write = context.input.enabled_rollout().is_some();
        steps.add(VersionSchema { context, may_write });

        let is_cluster_ready = has_begun && context.verdict.outcome == Outcome::Ready;
        steps.add(Rest { context, is_cluster_ready });
        steps.add(AwaitViews { context });
    }

    steps.add(Verify::files(context));
    steps
}

fn next(context: Context<'_>, steps: &Steps<'_>, has_begun: bool) -> Draft {
    let input = context.input;
    if let Some(repair) = RepairAuth::owed(context) {
        return object::take(context, &repair);
    }

    if !has_begun && input.request.is_cancelled {
        return cancelled(context);
    }
    if !has_begun && input.state.cancelled_at.is_some() {
        return object::next_run(context);
    }

    if let Some(step) = steps.first() {
        return object::take(context, step);
    }

    let mut plan = object::wait(context, Phase::Complete, Wait::default());
    plan.state.run.point_of_no_return_at.get_or_insert(input.now);
    plan.state.completed_at = Some(input.now);
    plan
}

/// Ends the run, and gives up the ownership of the StatefulSets. A later run starts from the beginning.
fn cancelled(context: Context<'_>) -> Draft {
    let mut plan = context.input.wait(Phase::Cancelled, vec![Blocker::Cancelled]);
    plan.state.run = context.run.clone();
    plan.state.cancelled_at.get_or_insert(context.now());
    plan.actions = context.input.racks().map_or_default(Racks::disowning);
    plan
}

/// Describes what a person must do first, the steps, and the known defects of the move.
fn whole_outlook(context: Context<'_>, steps: &Steps<'_>) -> Vec<String> {
    let input = context.input;
    let mut lines = Vec::new();

    for finding in judge(&answers::nodes(input)).findings {
        let is_fixed_by_roll = input.enabled_roll().is_some()
            && matches!(finding.code, Code::GossipForced | Code::SchemaNotOnRaft);
        if !is_fixed_by_roll {
            lines.push(format!("{:?}: {}", finding.code, finding.message));
        }
    }

    lines.push(format!(
        "wait for approval: spec.approvedRunID must be {}",
        input.state.known.run_id
    ));
    lines.extend(steps.outlook());
    if steps.open.iter().any(|step| !step.order().is_empty()) {
        lines.extend(context.platform().gaps(false));
    }

    if let Some(release) = context.releases().min() {
        for defect in warnings::defects_of_move(release, context.may_use_cdc()) {
            lines.push(format!("known defect of the upgrade to Raft: {defect}"));
        }
    }

    lines
}
