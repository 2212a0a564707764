//! The one place that plans for a ScyllaDB cluster: on servers and in pods, for the commands and
//! for the operator. It is pure, and makes a new plan from each inventory.

use super::{
    findings::STUCK_AFTER,
    health::assess,
    input::{Draft, PlanInput},
    inventory::{Inventory, Pods},
    observation::{answers, hosts},
    recovery::{
        self,
        run::{Outcome, due},
    },
    report::{self, stall},
    request::PlanRequest,
    state::State,
    upgrade,
};
use crate::{
    crd::Phase,
    plan::{Plan, blocker::Blocker, progress, racks::Racks, record::Nodes, writers},
    stored::journal::{Journal, TurnStage},
};
use k8s_openapi::jiff::Timestamp;
use std::{
    hash::{DefaultHasher, Hash as _},
    mem::discriminant,
};

pub(crate) fn plan(
    request: &PlanRequest,
    inventory: &Inventory<'_>,
    before: &Journal,
    now: Timestamp,
) -> Plan {
    let journal = &recorded(request, inventory, before, now);
    let input =
        &PlanInput { request, inventory, state: &State::load(journal, &request.recovery), now };

    let draft = match input.racks().and_then(Racks::taken) {
        Some(blockers) => input.wait(Phase::Failed, blockers),
        None => decide(input),
    };
    let mut plan = permitted(input, journal, stored(draft, journal));

    if let Some(pods) = inventory.pods() {
        writers::note_contest(&pods.observed, &plan.report.blockers, &mut plan.journal);
    }

    plan.record_progress(progress_of(inventory), journal, now);
    if let Some(deadline) = plan.set_deadline(request.no_progress) {
        stall::report(input, &mut plan, deadline);
    }

    plan.report_failure(will_repeat(&plan.journal));
    plan
}

/// Returns the journal with what this inventory shows.
fn recorded(
    request: &PlanRequest,
    inventory: &Inventory<'_>,
    before: &Journal,
    now: Timestamp,
) -> Journal {
    let mut journal = before.clone();

    if let Some(Pods { observed, .. }) = inventory.pods() {
        let nodes = Nodes::in_pods(observed, request.answer_max, now);
        nodes.record_with_object(observed, &request.recovery, &mut journal);

        // An approval that comes after this has seen the plan of this release.
        if !request.approves(&journal.run_id) {
            journal.logins.get_or_insert_default().refusal = None;
        }
    } else {
        Nodes::new(inventory.nodes(), request.answer_max, now).record(&mut journal);
    }

    hosts::record(inventory, &mut journal);
    recovery::run::automatic::record_proven_loss(request, inventory, &mut journal, now);
    upgrade::record_control(inventory, &mut journal);
    journal
}

/// Plans the next step of a recovery, or else of the upgrade, as if nothing held the planner back.
fn decide(input: &PlanInput<'_>) -> Draft {
    let cluster_facts = answers::cluster_facts(input);
    let health = assess(&cluster_facts, None, STUCK_AFTER);

    let mut draft = match recovery::run::decide(input) {
        Outcome::Recover(draft) => draft,
        Outcome::Continue { state, blockers, report } => {
            let mut draft = upgrade::decide(&input.with(&state), &health.readiness_to_move);
            draft.report.blockers.splice(0..0, blockers);
            if let Some(report) = report {
                report.attach(&mut draft);
            }
            draft
        }
    };

    if input.inventory.size() == 0
        && let Some(racks) = input.racks()
    {
        draft.report.blockers.splice(0..0, racks.all().find_map(Result::err));
    }
    upgrade::admit(input, &mut draft);
    due::leave_to_plugin(input, &mut draft);

    report::writers::report(input, &mut draft);
    draft.report.status.protection = report::protection(input, &cluster_facts, &health.findings);
    draft.report.status.pods = report::pods(input);
    draft.report.health = Some(health.status());
    report::remedies::add(&health.findings, &mut draft.report);

    // No work is left, but nobody must take that for a cluster that works.
    if draft.report.phase == Phase::Complete
        && report::has_quorum(input.inventory, &input.state.known.own_hosts) == Some(false)
    {
        draft.report.phase = Phase::Stalled;
    }

    draft
}

fn stored(draft: Draft, journal: &Journal) -> Plan {
    let Draft { actions, state, report, reconcile_at, new_run } = draft;
    let mut journal = journal.clone();
    state.store(&mut journal);

    Plan { actions, journal, report, reconcile_at, new_epoch: false, new_run }
}

/// Returns the part of the plan that may be carried out now. A paused run and a dry run have no
/// actions, except that a dry run has those of an approved recovery.
fn permitted(input: &PlanInput<'_>, before: &Journal, mut plan: Plan) -> Plan {
    let request = input.request;
    if request.is_paused {
        return plan.paused(before);
    }
    if request.is_dry_run && !request.recovery.may_act_in_dry_run(before) {
        return plan.dry_run(before);
    }

    let is_recovering = plan.report.phase == Phase::Recovering;
    let is_approved = is_recovering && plan.journal.active_database_recovery().is_some();
    if !request.is_dry_run || is_approved {
        return with_ownership(input, before, plan);
    }

    // The dry run stores the recovery, and does not hide what that waits for.
    let recovery = plan.journal.database_recovery.take();
    let is_of_recovery =
        |why: &Blocker| why.refuses_recovery() || matches!(why, Blocker::RecoveryByHand { .. });
    let mut plan = if is_recovering || plan.report.blockers.iter().any(is_of_recovery) {
        plan.suspended(before, None)
    } else {
        plan.dry_run(before)
    };
    plan.journal.database_recovery = recovery;
    plan
}

/// Takes the StatefulSets before any other action.
fn with_ownership(input: &PlanInput<'_>, before: &Journal, mut plan: Plan) -> Plan {
    if plan.report.phase == Phase::Failed {
        return plan;
    }

    let owning = match input.racks() {
        Some(racks) if before.cancelled_at.is_none() => racks.owning(),
        _ => Vec::new(),
    };
    if !owning.is_empty() {
        plan = Plan { actions: owning, journal: before.clone(), new_run: false, ..plan };

        // The journal lacks this plan's run so far, so the next reconcile could void its approval.
        if plan.report.phase == Phase::Preflight {
            plan.report.blockers.retain(|why| !matches!(why, Blocker::AwaitingApproval { .. }));
        }
    }

    // No action does harm when it takes place late, so none is awaited.
    plan.journal.intents.clear();
    plan
}

/// Hashes the facts that change when the cluster makes progress.
fn progress_of(inventory: &Inventory<'_>) -> DefaultHasher {
    let hash_nodes = |hasher: &mut DefaultHasher| {
        for node in inventory.answers() {
            let facts = &node.facts;
            let moved = (discriminant(&facts.schema), discriminant(&facts.topology));
            (facts.group, facts.recovery_leader, &*facts.in_topology).hash(hasher);
            (node.generation(), moved, facts.voters.len(), node.is_normal()).hash(hasher);
        }
    };

    let mut hasher = DefaultHasher::new();
    match inventory.pods() {
        Some(pods) => progress::hash_pods(&pods.observed, &mut hasher, hash_nodes),
        None => hash_nodes(&mut hasher),
    }
    hasher
}

/// Whether the last failed action will be repeated, although this plan does not have it.
fn will_repeat(journal: &Journal) -> bool {
    let mut restarting = journal.roll.iter().flat_map(|roll| roll.in_stage(TurnStage::Restarting));
    let refused = journal.failed_action.as_ref().and_then(|failed| failed.action.disrupts());

    restarting.any(|turn| refused.is_some_and(|pod| pod.name == turn.node))
        || recovery::run::will_repeat(journal)
}
