//! Reacts to a stalled upgrade. An upgrade is stalled if it has made no progress for
//! `deadlines.noProgress`, regardless of its total duration. It is stalled at once if a node
//! reports an unknown upgrade state, or if nodes are permanently lost. As an exception, the
//! deadline still applies if only a minority is lost during the upgrade.
//!
//! The class of the stall decides what the operator may do:
//!
//! - If nodes are permanently lost, it may remove them or begin a recovery.
//! - If a node is still in recovery mode, it may end that mode.
//! - For a few other classes, it may restart each node once, one at a time.
//! - Otherwise it only reports the stall and waits.

use super::{
    diagnosis, hosts, input::PlanInput, intents::is_free, node::ObservedNode, recovery, removal,
};
use crate::{
    crd::{Phase, RecoveryMode},
    observation::{NodeName, Procedure},
    plan::{Plan, Stall, blocker::Blocker, timing::after, window},
    stored::journal::{Action, Intent, RecoveryStep, StallClass},
};
use k8s_openapi::jiff::Timestamp;

/// Reports a stall, if there is one, and adds the actions that its class allows.
pub(super) fn answer(
    input: &PlanInput<'_>,
    plan: &mut Plan,
    since: Timestamp,
    stalled_at: Timestamp,
) {
    let is_halted =
        plan.report.blockers.iter().any(|why| matches!(why, Blocker::CanaryFailed { .. }));
    let is_recovery = plan.journal.active_recovery().is_some();
    if !is_recovery {
        removal::replace(input, plan);
    }
    let found = if is_recovery {
        diagnosis::down(input, &plan.report.blockers)
    } else {
        diagnosis::find(input, plan)
    };
    // If the first restarted pod (the canary) has failed, a person has to decide what to do. Until
    // then only permanent losses are reported.
    if is_halted && !found.as_ref().is_some_and(|(class, _)| class.is_loss()) {
        return;
    }
    // Two kinds of stall are reported at once, without waiting for `deadlines.noProgress`:
    // - An unknown upgrade state, because only a newer operator release can handle it.
    // - A permanent loss, because the operator has already waited for `recovery.deadAfter`. The
    //   exception is the loss of a minority during the upgrade: the deadline still applies, because
    //   the other nodes may yet finish the upgrade.
    let is_at_once = match found {
        Some((StallClass::UnknownNodeState | StallClass::NodeLost | StallClass::QuorumLost, _)) => {
            true
        }
        Some((StallClass::MinorityLost, _)) => plan.report.phase == Phase::Complete,
        _ => false,
    };
    if input.now < stalled_at && !is_at_once {
        plan.reconcile_at = plan.reconcile_at.min(stalled_at);
        return;
    }
    let (class, evidence) =
        found.unwrap_or_else(|| (StallClass::Unclassified, plan.first_obstacle()));
    if is_recovery {
        plan.report.stall.get_or_insert(Stall { class, evidence, since });
        return;
    }
    let is_complete = plan.report.phase == Phase::Complete || plan.journal.rolls_out();
    plan.report.stall = Some(Stall { class, evidence, since });
    if !is_complete || class == StallClass::QuorumLost {
        plan.report.phase = Phase::Stalled;
    }
    act_on(input, plan, class, is_complete);
}

/// Adds the actions that this stall class allows. Once the upgrade is complete, a stall
/// restarts a node only to take it out of recovery mode or as part of a recovery plan.
fn act_on(input: &PlanInput<'_>, plan: &mut Plan, class: StallClass, is_complete: bool) {
    if let Some(stray) = diagnosis::stray(input) {
        end_stray_recovery(input, plan, stray);
    }
    match class {
        StallClass::QuorumLost => recover(input, plan, class),
        StallClass::NodeLost
            if input.quorum().is_some() || diagnosis::needs_a_lost_host_without_a_group(input) =>
        {
            recover(input, plan, class);
        }
        StallClass::NodeLost | StallClass::MinorityLost => {
            removal::follow(input, plan, class == StallClass::MinorityLost);
            // A removal needs the agreement of all other nodes, so their broken pods come first.
            plan.report.blockers.sort_by_key(|why| !is_broken_survivor(input, why));
        }
        StallClass::UpgradeFiberFailed if !is_complete => {
            let failed = input
                .members()
                .filter(|(_, node)| matches!(node.procedure, Procedure::Failed { .. }));
            restart_once(input, plan, failed.map(|(name, _)| name.clone()).collect());
        }
        StallClass::SchemaDisagreement if !is_complete => {
            restart_once(input, plan, input.observed.nodes.keys().cloned().collect());
        }
        StallClass::NoLeader if !is_complete => {
            let (leaders, others): (Vec<_>, Vec<_>) =
                input.members().partition(|(_, node)| node.is_leader());
            restart_once(
                input,
                plan,
                leaders.into_iter().chain(others).map(|(name, _)| name.clone()).collect(),
            );
        }
        _ => {}
    }
}

fn is_broken_survivor(input: &PlanInput<'_>, blocker: &Blocker) -> bool {
    let Blocker::PodBroken { node, .. } = blocker else {
        return false;
    };
    !input.cluster.dead.iter().any(|lost| lost.pod.as_ref() == Some(node))
}

/// Reports a node that is in recovery mode while group 0 works without it.
///
/// With `recovery.mode: Automatic`, the operator also ends recovery mode once the stall has lasted
/// for `recovery.deadAfter`. It waits that long because a person may be working on the node. To end
/// the mode, it deletes the node's stored `recovery` state and restarts the node. The node stays in
/// its group.
fn end_stray_recovery(
    input: &PlanInput<'_>,
    plan: &mut Plan,
    (name, node): (&NodeName, &ObservedNode),
) {
    let is_stored = node.evidence.recovery_stored;
    plan.report.blockers.insert(0, Blocker::StrayMarker { node: name.clone(), is_stored });
    let since = plan.report.stall.as_ref().map_or(input.now, |stall| stall.since);
    let due = after(since, input.spec.recovery.dead_after.into());
    let may_act = input.spec.recovery.mode == RecoveryMode::Automatic
        && !input.spec.paused
        && !input.spec.dry_run;
    if !may_act || !is_free(input, plan) {
        return;
    }
    if is_stored && input.now < due {
        plan.reconcile_at = plan.reconcile_at.min(due);
        return;
    }
    if is_stored {
        plan.actions.push(Action::Recover {
            node: name.clone(),
            plan: 0,
            verb: RecoveryStep::LiftFence,
        });
        return;
    }
    restart(input, plan, name, node);
}

fn recover(input: &PlanInput<'_>, plan: &mut Plan, class: StallClass) {
    plan.report
        .blockers
        .insert(0, Blocker::RecoveryRequired { lost: hosts::names(input.cluster.dead.iter()) });
    recovery::begin(input, plan, class);
}

/// Restarts one of these nodes in place, to end a stall. Each node is restarted for this purpose at
/// most once per run; the first eligible node is chosen. Does nothing unless all nodes serve
/// clients, `spec.window` is open, and no earlier action can still take effect.
fn restart_once(input: &PlanInput<'_>, plan: &mut Plan, candidates: Vec<NodeName>) {
    let all_serve =
        input.observed.nodes.iter().all(|(name, view)| input.healthy(name, view).is_ok());
    let first = candidates.into_iter().find(|name| input.journal.node(name).restarts == 0);
    let may_act = is_free(input, plan) && all_serve;
    let Some((name, node)) =
        first.filter(|_| may_act).and_then(|name| Some((name.clone(), input.node(&name)?)))
    else {
        return;
    };
    if let Some((closed, _)) =
        input.spec.window.as_ref().and_then(|window| window::wait(window, input.now))
    {
        plan.report.blockers.push(closed);
        return;
    }
    let known = plan.journal.nodes.entry(name.clone()).or_default();
    known.restarts += 1;
    known.last_attempt_at = Some(input.now);
    plan.journal.last_restart_at = Some(input.now);
    restart(input, plan, &name, node);
}

fn restart(input: &PlanInput<'_>, plan: &mut Plan, name: &NodeName, node: &ObservedNode) {
    let action = Action::Restart { node: name.clone(), generation: node.generation };
    plan.journal.last_restart =
        Some(Intent { action: action.clone(), epoch: input.journal.epoch, at: input.now });
    plan.actions.push(action);
}
