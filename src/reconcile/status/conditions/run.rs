//! The conditions about the operator's own work: a run, or a recovery.

use super::{Facts, State};
use crate::{
    crd::Phase,
    plan::blocker::{Approval, Blocker},
    reconcile::status::attention,
};

pub(super) fn ready(facts: Facts<'_>) -> State {
    let Facts { plan, cluster, .. } = facts;

    let lack = if cluster.has_quorum == Some(false) {
        "group 0 has no majority: see the condition QuorumHealthy"
    } else if is_stalled(facts) {
        "the operator cannot continue: see the condition Stalled"
    } else if !is_reached(facts) {
        "the operator has work left: see status.message"
    } else if !attention::is_whole(plan, cluster) {
        "the cluster is not fully available: see the conditions Degraded and Healthy"
    } else {
        return State::yes(facts.reason(), "the cluster works, and the operator has no work left");
    };

    State::no(facts.reason(), lack)
}

pub(super) fn reconciling(facts: Facts<'_>) -> State {
    let is_suspended = matches!(facts.plan.report.phase, Phase::Paused | Phase::Cancelled);

    if is_reached(facts) || is_suspended || is_stalled(facts) {
        return State::no("Idle", "the operator has no step that it could take now");
    }
    State::yes(facts.reason(), facts.message)
}

pub(super) fn stalled(facts: Facts<'_>) -> State {
    if is_stalled(facts) {
        return State::yes(facts.reason(), facts.message);
    }
    State::no("NotStalled", "no step is stuck")
}

pub(super) fn preflight(facts: Facts<'_>) -> State {
    let journal = &facts.plan.journal;

    if journal.preflight_passed_at.is_some() || journal.point_of_no_return_at.is_some() {
        return State::yes("ChecksPassed", "the safety checks before this run have passed");
    }
    State::no("ChecksNotPassed", "no run has passed its safety checks")
}

pub(super) fn complete(facts: Facts<'_>) -> State {
    let phase = facts.plan.report.phase;
    State::new(Some(phase == Phase::Complete), phase.to_string(), format!("the phase is {phase}"))
}

pub(super) fn approval(facts: Facts<'_>) -> State {
    let Some(blocker) = facts.blocker(|why| matches!(why, Blocker::AwaitingApproval { .. })) else {
        return State::no("NoApprovalDue", "nothing waits for an approval");
    };

    match facts.approval {
        Some(command) => State::yes(
            blocker.reason(),
            format!("read status.message and the plan. To approve, run: {command}"),
        ),
        None => State::because_of(blocker),
    }
}

pub(super) fn paused(facts: Facts<'_>) -> State {
    if facts.plan.report.phase == Phase::Paused {
        return State::yes("Paused", "the operator begins no action until spec.paused is unset");
    }
    State::no("NotPaused", "spec.paused is not in effect")
}

pub(super) fn recovery_required(facts: Facts<'_>) -> State {
    let journal = &facts.plan.journal;
    let requires_recovery = |blocker: &Blocker| {
        matches!(
            blocker,
            Blocker::RecoveryRequired { .. }
                | Blocker::RecoveryByHand { .. }
                | Blocker::AwaitingApproval { of: Approval::DatabaseRecovery { .. } }
        )
    };
    let has_plan = journal.active_recovery().is_some_and(|recovery| recovery.verified_at.is_none())
        || journal.active_database_recovery().is_some();

    if has_plan {
        State::yes(facts.reason(), "the recovery in status.recovery has not ended yet")
    } else if let Some(blocker) = facts.blocker(requires_recovery) {
        State::yes(blocker.reason(), "nodes are permanently lost: see status.recovery")
    } else {
        State::no("NoRecoveryDue", "no known node loss requires a recovery")
    }
}

pub(super) fn recovery_blocked(facts: Facts<'_>) -> State {
    match facts.blocker(Blocker::refuses_recovery) {
        Some(blocker) => State::because_of(blocker),
        None => State::no("NoRefusal", "no safety check refuses a recovery"),
    }
}

pub(super) fn recovering(facts: Facts<'_>) -> State {
    if facts.plan.report.phase != Phase::Recovering {
        return State::no("NotRecovering", "no recovery is running");
    }

    let message = match &facts.cluster.recovery {
        Some(recovery) => format!("the recovery is in the step {}", recovery.step),
        None => "a recovery is running".into(),
    };
    State::yes(facts.reason(), message)
}

pub(super) fn fields_without_effect(facts: Facts<'_>) -> Option<State> {
    let report = &facts.plan.report;
    if report.without_effect.is_empty() {
        return None;
    }

    let fields = report.without_effect.join(", ");
    let mut message =
        format!("these fields of spec have no effect on this dialect, so remove them: {fields}");
    if facts.cluster.preparation.is_none() {
        message += ". If the pods run ScyllaDB, delete this object instead, and create it with \
                    clusterRef.dialect: ScyllaDB";
    }

    Some(State::yes("OtherDialect", message))
}

fn is_reached(facts: Facts<'_>) -> bool {
    facts.plan.report.phase == Phase::Complete || attention::only_watches(facts.plan)
}

pub(super) fn is_stalled(Facts { plan, cluster, .. }: Facts<'_>) -> bool {
    let is_requested = |blocker: &Blocker| {
        matches!(
            blocker,
            Blocker::Paused
                | Blocker::AwaitingApproval {
                    of: Approval::Run { .. }
                        | Approval::Topology { .. }
                        | Approval::Roll { .. }
                        | Approval::Schema { .. }
                        | Approval::Release { .. }
                }
                | Blocker::Cancelled
        )
    };
    let needs_repair =
        plan.report.blockers.iter().any(|why| why.needs_human() && !is_requested(why));

    plan.report.stall.is_some()
        || attention::is_broken(plan, cluster)
        || (needs_repair && !attention::only_watches(plan))
}
