//! Carries a recovery out, for the operator and for `recover` on servers. Without an approval,
//! by a person or by the mode [`automatic`], it only shows the plan.
//!
//! Each reconcile refreshes the [`RecoveryState`], finds its [`stage`], and takes the first open one of
//! its [`steps`]. The [`approval`] says whether a plan may be followed. The [`Supervisor`] knows what
//! differs between servers, plain pods and scylla-operator.

mod absent;
mod approval;
pub(in crate::scylla) mod automatic;
mod changes;
mod cleanup;
mod context;
pub(in crate::scylla) mod due;
mod expiry;
mod file;
mod hash;
mod images;
mod interrupted;
mod minority;
mod obstacles;
mod outcome;
mod pacing;
mod progress;
mod repair;
mod replacement;
mod report;
mod rescue;
mod safeguard;
mod seeds;
mod situation;
mod stage;
mod steps;
mod summary;
mod unresponsive;
mod waits;

pub(in crate::scylla) use outcome::Outcome;

use super::{Situation, refusal::RecoveryReason};
use crate::{
    observation::{HostId, NodeFacts},
    plan::{blocker::Blocker, finding::RefusalCode},
    scylla::{
        consent::Consent,
        findings,
        input::{Draft, PlanInput},
        observation::{addresses, answers},
        state::State,
        supervisor::Supervisor,
    },
    stored::journal::{Contradiction, Journal, RecoveryState},
    text::listed,
};
use context::Context;
use stage::Stage;
use std::collections::BTreeSet;

/// Decides whether a recovery is needed, and what to do for it now.
pub(in crate::scylla) fn decide(whole: &PlanInput<'_>) -> Outcome {
    let input = &PlanInput {
        inventory: &whole.inventory.without_strangers(&whole.state.known.own_hosts),
        ..*whole
    };
    let stored = input.state.recovery.clone();
    let declared = declared_hosts(input);

    // The facts still show which unresponsive pods run a stranger.
    if let Some(ended) = stored.as_ref().filter(|state| has_settled(state, &declared)) {
        let cluster_facts = answers::cluster_facts(whole);
        return summary::end(
            input,
            &situation::of(input, &cluster_facts, &declared, None, Consent::of(&ended.plan_hash)),
            Some(ended.clone()),
        );
    }

    let lost = lost_hosts(stored.as_ref(), with_living_hosts(input, declared));
    let recovery =
        stored.filter(|state| !is_void(state, &lost)).map(|state| refreshed(input, state));
    let mut next = State { recovery, ..input.state.clone() };
    let active = next.active_recovery().cloned();
    if let Some(state) = &active
        && let Some(contradiction) = &state.contradiction
    {
        let input = &input.with(&next);
        return refused(input, Some(state), vec![contradicted(input, contradiction)]);
    }
    if lost.is_empty() {
        return Outcome::without_recovery(next, Vec::new(), None);
    }

    let cluster_facts = answers::cluster_facts(whole);
    let consent = match &active {
        Some(state) => Consent::of(&state.plan_hash),
        None => approval::consent(&input.with(&next), &cluster_facts, &lost),
    };
    let mut situation = situation::of(&input.with(&next), &cluster_facts, &lost, active, consent);
    if let Some(state) = safeguard::with_dropped(input, &situation) {
        next.recovery = Some(state.clone());
        situation.begun = Some(state);
    }

    proceed(&input.with(&next), &situation)
}

/// A recovery keeps a host that has returned, because the journal must outlast its finished steps. It
/// takes no further step until a person declares that host again.
fn declared_hosts(input: &PlanInput<'_>) -> BTreeSet<HostId> {
    let mut hosts = input.state.known.declared_lost.clone();
    if let Some(state) = input.state.active_recovery() {
        hosts.extend(Context { input, state }.returned_hosts());
    }

    hosts
}

/// A plan for the other hosts would rely on one that the spec still calls lost, and that a person may be
/// about to switch off. So while it answers, it stays in the list, and the recovery is refused.
fn with_living_hosts(input: &PlanInput<'_>, mut declared: BTreeSet<HostId>) -> BTreeSet<HostId> {
    if declared.is_empty() || input.state.active_recovery().is_some() {
        return declared;
    }

    let answering: BTreeSet<_> = input.inventory.answers().map(NodeFacts::host).collect();
    declared.extend(input.request.recovery.declared_dead().filter(|host| answering.contains(host)));
    declared
}

/// Whether this recovery has ended, and covers every host that is still declared lost.
fn has_settled(state: &RecoveryState, declared: &BTreeSet<HostId>) -> bool {
    state.ended_at().is_some() && !declared.is_empty() && declared.is_subset(&state.settled_hosts())
}

/// Past the point of no return, nobody can withdraw a declaration.
fn lost_hosts(stored: Option<&RecoveryState>, declared: BTreeSet<HostId>) -> BTreeSet<HostId> {
    let Some(state) = stored else { return declared };

    let mut lost = &declared - &state.settled_hosts();
    if state.ended_at().is_none() && state.is_irreversible() {
        lost.extend(&state.lost);
    }

    lost
}

/// Whether a change of the declared hosts has ended the approval of this recovery.
fn is_void(state: &RecoveryState, lost: &BTreeSet<HostId>) -> bool {
    if state.ended_at().is_some() || state.is_irreversible() {
        return false;
    }

    // A leader that may have forgotten its group 0 must stay the leader of the next plan.
    if state.led.is_some() { !state.lost.is_subset(lost) } else { state.lost != *lost }
}

/// Records what this observation shows, and a later one may not.
fn refreshed(input: &PlanInput<'_>, mut state: RecoveryState) -> RecoveryState {
    state
        .contradiction
        .take_if(|contradiction| contradiction.generation != input.request.generation);

    if state.led.is_some() && !state.keeps_group() && state.ended_at().is_none() {
        rescue::note(input, &mut state);
        interrupted::note(input, &mut state);
    }

    state
}

fn proceed(input: &PlanInput<'_>, situation: &Situation<'_>) -> Outcome {
    let unread = situation.unread();
    if !unread.is_empty() {
        let reading = format!("read the keyspaces and the Raft log of {}", listed(&unread));
        return Outcome::waiting(input, vec![Blocker::RecoveryStepRunning { step: reading }]);
    }

    if let Some(state) = &situation.begun
        && state.keeps_group()
        && situation.has_lost_majority()
    {
        return summary::without_majority(Context { input, state }, situation);
    }

    match Stage::of(situation, input.state.recovery.is_some()) {
        Stage::Plan => follow_plan(input, situation),
        Stage::AwaitRaft => await_raft(input),
        Stage::Complete => summary::complete(input, situation),
    }
}

fn follow_plan(input: &PlanInput<'_>, situation: &Situation<'_>) -> Outcome {
    let outcome = match situation.plan() {
        Ok(plan) => approval::follow(input, situation, &plan),
        Err(objections) => refused(input, situation.begun.as_ref(), objections),
    };

    // The cause of a wait may be a survivor that cannot start.
    match (outcome, &situation.begun) {
        (Outcome::Recover(waiting), Some(state)) if waiting.actions.is_empty() => {
            let context = Context { input, state };
            let waiting =
                absent::explained(context, absent::restarts_first(context).unwrap_or(waiting));
            let waiting = with_barrier(situation, waiting);
            Outcome::Recover(rescue::plan(context, &situation.lost, waiting))
        }
        (outcome, _) => outcome,
    }
}

/// Names the audit writes for which a step that seems to run really waits.
fn with_barrier(situation: &Situation<'_>, mut waiting: Draft) -> Draft {
    if let Some(reason @ Blocker::RecoveryStepRunning { .. }) = waiting.report.blockers.first_mut()
        && situation.begun.as_ref().is_some_and(RecoveryState::moves_data)
        && let Some(why) = findings::of_audit_barrier(situation.cluster_facts)
    {
        *reason = Blocker::RecoveryAwaitsAuditWrites { why };
    }

    waiting
}

fn await_raft(input: &PlanInput<'_>) -> Outcome {
    let mut step = "the survivors upgrade their schema to Raft in the new group 0".to_owned();
    if let Some(cause) = addresses::changing(input) {
        step = format!(
            "{step}. On 5.2 and 5.4 that can hang, because {cause}: `kubectl group0 explain \
             scylladb/layouts#stable-addresses` has the fix"
        );
    }

    Outcome::waiting(input, vec![Blocker::RecoveryStepRunning { step }])
}

/// Explains ScyllaDB's answer that a lost host is alive.
fn contradicted(input: &PlanInput<'_>, contradiction: &Contradiction) -> RecoveryReason {
    let message = format!(
        "ScyllaDB answers that a host which is declared lost is alive ({}). The recovery has \
         stopped. The cluster may now be split in two: change neither schema nor topology, and run \
         `nodetool status` on a survivor. If those hosts have served clients all along, keep them \
         running, and ask ScyllaDB's support. Only if you accept the loss of their data, switch \
         them off, and {}.",
        contradiction.answer,
        Supervisor::of(input.inventory).wording.resume
    );

    RecoveryReason::new(RefusalCode::LostNodeAlive, vec![], message)
}

/// Reports why no plan can be made now.
fn refused(
    input: &PlanInput<'_>,
    active: Option<&RecoveryState>,
    objections: Vec<RecoveryReason>,
) -> Outcome {
    let are_all = |code| objections.iter().all(|objection| objection.code == code);
    let is_needless = are_all(RefusalCode::NotNeeded);

    // A restart that has just begun is the likely cause, so the report names that instead.
    if let Some(state) = active {
        let context = Context { input, state };
        let waiting = absent::restarting(context, are_all(RefusalCode::NoSurvivor));
        if let Some(waiting) = waiting.or_else(|| absent::first_reading(context)) {
            return Outcome::Recover(waiting);
        }
        if let Some(step) = unresponsive::instead_of(context, &objections) {
            return Outcome::waiting(input, vec![Blocker::RecoveryStepRunning { step }]);
        }
    }

    let blocker = |RecoveryReason { code, nodes, message, .. }| Blocker::RecoveryRefused {
        code,
        nodes,
        why: message,
    };
    let lacks_declaration =
        objections.iter().any(|objection| objection.code == RefusalCode::NotDeclaredLost);
    let mut blockers: Vec<_> = objections.into_iter().map(blocker).collect();
    if lacks_declaration {
        let declared = input.request.recovery.declared_dead();
        let returned: Vec<_> =
            declared.filter(|host| input.state.known.returned.contains(host)).collect();
        blockers.extend(approval::after_return(&returned));
    }

    match active {
        Some(_) => Outcome::waiting(input, blockers),
        None if is_needless => Outcome::without_recovery(input.state.clone(), Vec::new(), None),
        None => Outcome::without_recovery(input.state.clone(), blockers, None),
    }
}

/// Whether the last task of the recovery has failed and will be repeated.
pub(in crate::scylla) fn will_repeat(journal: &Journal) -> bool {
    let last = journal.active_database_recovery().and_then(|recovery| recovery.last.as_ref());
    let Some((last, failed)) = last.zip(journal.failed_action.as_ref()) else { return false };

    failed.action == pacing::action(&last.node, &last.task).request()
}
