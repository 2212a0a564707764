//! Words each reason as a blocker in the status of a `Group0Upgrade`.

use super::{
    audience::Audience, check_reason, client_plan, pending_reason, pod_reason, remedy,
    worded::Worded,
};
use crate::{
    plan::{
        RECONCILE_EVERY,
        blocker::{Approval, Blocker},
        patch,
    },
    scylla::{
        coverage::Check,
        input::PlanInput,
        procedure::pods::parallel_start,
        upgrade::{
            context::Context,
            reason::{CheckReason, HaltRemedy, PendingReason, Reason, wait::Wait},
        },
    },
    stored::{journal::Job, request::Risk},
    text::counted,
};
use serde_json::json;

pub(crate) fn word(input: &PlanInput<'_>, mut wait: Wait) -> Worded {
    if wait.reasons.is_empty() && wait.needs.traffic.is_some() {
        wait.reasons.push(PendingReason::ClientCount.into());
    }

    let audience = Audience::Status { run_id: &input.state.known.run_id };
    let has_rollout = input.enabled_rollout().is_some();
    let mut blockers = Vec::new();
    let mut remedies = Vec::new();
    let mut remark = if wait.reasons.iter().any(needs_nodes) { unborn_pod(input) } else { None };
    for reason in wait.reasons {
        let remedy = remedy::of(&reason, |risk| consent(input, risk));
        let blocker = match reason {
            Reason::Blocker(blocker) => blocker,
            Reason::UnnamedRelease { target, former } => {
                remark = Some(format!(
                    "But no commit names that release. To go back, commit the tag {former}. An \
                     approval gives {target} to all other pods"
                ));
                continue;
            }
            Reason::Pending(event) => {
                if let PendingReason::FailingClients(_) = event {
                    remark = Some(urgent_way(input, audience));
                }
                let waits = of_pending(&event, has_rollout);
                remedies.extend(waits.first().cloned().zip(remedy));
                blockers.extend(waits);
                continue;
            }
            Reason::StopCheck { reason, is_lasting: true } => {
                Blocker::StopNeedsChange { why: reason.in_status() }
            }
            Reason::StopCheck { reason, is_lasting: false } => {
                Blocker::StopRefused { why: reason.in_status() }
            }
            Reason::Held(cause) => {
                if matches!(cause, CheckReason::Unwatched) {
                    remark = Some(way_without_clients(input, audience));
                }
                Blocker::StopRefused { why: one_line(&cause, audience) }
            }
            Reason::Refused(cause) => Blocker::RolloutRefused { why: one_line(&cause, audience) },
            Reason::Unprepared(fault) => pod_reason::of_setup(fault),
            Reason::Halted(failure) if has_rollout => Blocker::RolloutHalted {
                why: check_reason::of_failure(&failure),
                way: audience.after_halt(&failure),
                remedy: remedy::of_halt(&failure).into(),
                pod: failure.node,
            },
            Reason::Halted(failure) => {
                let mut why = check_reason::of_failure(&failure);
                if let HaltRemedy::PinTag(_) = failure.remedy {
                    why += ". Give the image a tag that always names the same image";
                }
                Blocker::RollFailed { why, pod: failure.node }
            }
            Reason::LimitReached { done } => Blocker::StopNeedsChange {
                why: format!("the run is limited to {}", counted(done, "node")),
            },
            Reason::LastNodes { .. } => Blocker::AwaitingApproval {
                of: Approval::Run { run_id: input.state.known.run_id.clone() },
            },
        };
        remedies.extend(remedy.map(|remedy| (blocker.clone(), remedy)));
        blockers.push(blocker);
    }

    Worded {
        blockers,
        notice: None,
        remark,
        remedies,
        needs: wait.needs,
        pause: wait.pause.unwrap_or(RECONCILE_EVERY),
    }
}

/// Whether this wait can be one for a node that is down.
const fn needs_nodes(reason: &Reason) -> bool {
    matches!(reason, Reason::StopCheck { .. } | Reason::Blocker(Blocker::ClusterNotReady { .. }))
}

/// Names a pod that `OrderedReady` holds back. The pre-stop check and the findings only know that its node is
/// down.
fn unborn_pod(input: &PlanInput<'_>) -> Option<String> {
    let pods = || input.inventory.names();

    let missing = pods().find(|pod| input.pod(pod).is_none())?;
    let unready = pods().find(|pod| {
        let is_earlier = pod.rack == missing.rack && pod.ordinal < missing.ordinal;
        let is_plain = input.inventory.instance(pod).is_some_and(|instance| !instance.is_managed);
        is_earlier && is_plain && input.inventory.readiness(pod).is_some_and(Result::is_err)
    })?;
    let set = input.set_of(missing).filter(|set| !set.parallel)?;

    let kubectl = format!("kubectl -n {}", input.inventory.namespace());
    Some(format!(
        "With OrderedReady, Kubernetes creates {missing} only once {unready} is Ready. If that cannot \
         happen, put Parallel into Git, and recreate the StatefulSet, which keeps its pods and PVCs: {}",
        parallel_start(&kubectl, &set.name)
    ))
}

fn urgent_way(input: &PlanInput<'_>, audience: Audience<'_>) -> String {
    let way = way_to_accept(input, audience, Risk::Urgent);
    format!("If it is the fix, skip the canary analysis and all pauses. To do so, {way}")
}

fn way_without_clients(input: &PlanInput<'_>, audience: Audience<'_>) -> String {
    format!(
        "If this cluster never has clients, set spec.rollout.requireClients to false. To continue \
         without them once, {}",
        way_to_accept(input, audience, Risk::Unwatched)
    )
}

fn way_to_accept(input: &PlanInput<'_>, audience: Audience<'_>, risk: Risk) -> String {
    consent(input, risk).map_or_else(|| audience.accept(risk), |command| format!("run: {command}"))
}

/// Returns the command that accepts this risk for the present run.
fn consent(input: &PlanInput<'_>, risk: Risk) -> Option<String> {
    // The list has a limit, and the entries of earlier runs have no effect.
    let of_this_run = format!("@{}", input.state.known.run_id);
    let entries = input.request.restarts.rollout.accept.iter();
    let mut accepted: Vec<_> =
        entries.filter(|entry| entry.ends_with(&of_this_run)).cloned().collect();
    accepted.push(format!("{}{of_this_run}", risk.name()));

    let spec = json!({"rollout": {"accept": accepted}});
    patch::command(&input.inventory.pods()?.observed, &spec)
}

/// `RollWaits` can become a stall. `RolloutWaits` is intended, or ends in a halt.
fn of_pending(event: &PendingReason, has_rollout: bool) -> Vec<Blocker> {
    let can_stall = match event {
        PendingReason::Return { is_refused, .. } => *is_refused || !has_rollout,
        PendingReason::LastStart(_)
        | PendingReason::PodForRepair(_)
        | PendingReason::Readiness(_)
        | PendingReason::StatefulSets
        | PendingReason::FreeSpace
        | PendingReason::SystemConfig => true,
        PendingReason::ClientCount
        | PendingReason::ClientVerdict(_)
        | PendingReason::FailingClients(_)
        | PendingReason::Pacing
        | PendingReason::RestOfCommit
        | PendingReason::Revision(_)
        | PendingReason::LateEviction(_)
        | PendingReason::ScyllaOperator => false,
    };

    let blocker =
        |why| if can_stall { Blocker::RollWaits { why } } else { Blocker::RolloutWaits { why } };
    pending_reason::texts(event).into_iter().map(blocker).collect()
}

fn one_line(cause: &CheckReason, audience: Audience<'_>) -> String {
    let lines: Vec<_> = check_reason::entries(cause, audience)
        .iter()
        .map(|entry| entry.line().text().trim().to_owned())
        .collect();
    lines.join(" ")
}

/// Says why no client judges the change, if that is known.
pub(crate) fn without_clients(context: Context<'_>) -> Option<String> {
    if !context.covers(Check::Clients) {
        return Some("scylla-operator stops the pods".into());
    }
    if context.accepts(Risk::Urgent) {
        return Some("the run is urgent".into());
    }
    if context.request.bake_time.is_zero() {
        return Some("spec.rollout.watchSeconds is 0".into());
    }

    let audience = Audience::Status { run_id: &context.input.state.known.run_id };
    client_plan::absence(&context.run.clients, audience)
}

/// Says why no client has tested the change of this job, unless some have.
pub(crate) fn unwatched(context: Context<'_>, job: &Job) -> Option<String> {
    if job.undoes.is_some() || job.canary.has_tested() {
        return None;
    }

    Some(without_clients(context).unwrap_or("the changed pods have got too few requests".into()))
}
