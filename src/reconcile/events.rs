//! Chooses the events of one reconcile, by the difference between two statuses.

use super::status::faults::SECRET_UNUSABLE;
use crate::{
    crd::{Group0Upgrade, Group0UpgradeStatus, HealthFinding, HealthStatus, NodeStatus, Run},
    members::faults,
    observation::UpgradeState,
    plan::{
        Plan,
        act::Event,
        approval::Approval,
        blocker::{Blocker, BlockerKind},
        finding::{Code, Severity},
    },
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;

/// Returns an event if the most important blocker has changed. A blocker causes an event only if it
/// needs a person or is part of a recovery.
pub(super) fn of_waits(plan: &Plan, before: &Group0UpgradeStatus) -> Vec<Event> {
    let deserves_event = |blocker: &&Blocker| blocker.needs_human() || blocker.is_of_recovery();
    let first = plan
        .report
        .blockers
        .first()
        .filter(deserves_event)
        .filter(|blocker| blocker.reason() != before.reason());
    let event = |why: &Blocker| Event {
        reason: why.reason(),
        pod: why.node().map(|pod| pod.name.clone()),
        message: why.to_string(),
        is_warning: why.needs_human() && !is_planned_approval(why),
    };
    let is_new = before.recovery.as_ref().is_none_or(|it| it.to_restore.is_empty());
    let loss = plan.report.restore_needed().filter(|_| is_new);
    let loss =
        loss.map(|message| Event { reason: "RestoreNeeded", pod: None, message, is_warning: true });
    first.map(event).into_iter().chain(loss).chain(health_events(plan, before)).collect()
}

/// A healthy run asks for its approval, too. Only a recovery asks after a fault.
fn is_planned_approval(why: &Blocker) -> bool {
    let Blocker::AwaitingApproval { of } = why else { return false };
    !matches!(
        of,
        Approval::DatabaseRecovery { .. } | Approval::Plan { .. } | Approval::Removal { .. }
    )
}

/// Returns an event for each new fault of the members or of a Secret.
pub(super) fn of_members(before: &Group0UpgradeStatus, now: &Group0UpgradeStatus) -> Vec<Event> {
    let message = |status: &Group0UpgradeStatus, reason: &str| {
        let mut faults = status.conditions.iter().filter(|condition| condition.status == "True");
        Some(faults.find(|condition| condition.reason == reason)?.message.clone())
    };

    let mut events = Vec::new();
    for reason in faults::REASONS.into_iter().chain([SECRET_UNUSABLE]) {
        if let (None, Some(message)) = (message(before, reason), message(now, reason)) {
            let is_warning = BlockerKind::of(&now.blocked_by) != Some(BlockerKind::ScaleDownDue);
            events.push(Event { reason, pod: None, message, is_warning });
        }
    }

    events
}

/// Returns an event for each new problem of the cluster's health, and one when the last has ended.
fn health_events(plan: &Plan, before: &Group0UpgradeStatus) -> Vec<Event> {
    let problems = |health: Option<&'_ HealthStatus>| -> Vec<HealthFinding> {
        let findings = health.into_iter().flat_map(|health| &health.findings);
        findings.filter(|it| it.severity == Severity::Problem.name()).cloned().collect()
    };
    let (now, known) = (problems(plan.report.health.as_ref()), problems(before.health.as_ref()));
    let new = now
        .iter()
        .filter(|it| !known.iter().any(|old| (&old.code, &old.hosts) == (&it.code, &it.hosts)));
    let warning = |finding: &HealthFinding| {
        let reason = Code::ALL.iter().map(|code| code.name()).find(|it| *it == finding.code)?;
        Some(Event { reason, pod: None, message: finding.message.clone(), is_warning: true })
    };
    let has_ended = now.is_empty() && !known.is_empty();
    let ended = has_ended.then(|| Event {
        reason: "ProblemsEnded",
        pod: None,
        message: "the cluster is healthy again".into(),
        is_warning: false,
    });
    new.filter_map(warning).chain(ended).collect()
}

/// Returns an event for each change of the phase, of a stall and of the quorum.
pub(super) fn of_transitions(
    before: &Group0UpgradeStatus,
    now: &Group0UpgradeStatus,
) -> Vec<Event> {
    let mut events = Vec::new();
    let mut add = |reason, is_warning, message| {
        events.push(Event { reason, pod: None, message, is_warning });
    };

    if before.phase != now.phase {
        let message = format!("the phase has changed from {} to {}", before.phase, now.phase);
        add("PhaseChanged", false, message);
    }

    let class = |status: &Group0UpgradeStatus| status.stall.clone().map(|stall| stall.class);
    let was_stalled = condition(before, "Stalled").is_some_and(|stalled| stalled.status == "True");
    match condition(now, "Stalled").filter(|stalled| stalled.status == "True") {
        Some(stalled) if !was_stalled || class(before) != class(now) => {
            let cause = class(now).unwrap_or_else(|| stalled.reason.clone());
            add("Stalled", true, format!("{cause}: {}", stalled.message));
        }
        None if was_stalled => add("StallEnded", false, "the stall has ended".into()),
        _ => {}
    }

    let former = condition(before, "QuorumHealthy").map_or("Unknown", |quorum| &quorum.status);
    if let Some(quorum) = condition(now, "QuorumHealthy").filter(|quorum| quorum.status != former) {
        let message = quorum.message.clone();
        let mut findings = now.health.iter().flat_map(|health| &health.findings);

        match quorum.status.as_str() {
            "True" => add("QuorumReached", false, message),
            // That finding has an event of its own.
            "False" if findings.any(|finding| finding.code == Code::QuorumLost.name()) => {}
            // A group that is being formed has had no quorum to lose.
            "False" if former != "True" && now.nodes.iter().any(is_upgrading) => {}
            "False" => add("QuorumLost", true, message),
            _ => add("QuorumUnknown", false, message),
        }
    }

    events
}

fn is_upgrading(node: &NodeStatus) -> bool {
    let states = [UpgradeState::PreRaft, UpgradeState::Synchronize].map(UpgradeState::name);
    node.upgrade_state.as_deref().is_some_and(|state| states.contains(&state))
}

fn condition<'a>(status: &'a Group0UpgradeStatus, kind: &str) -> Option<&'a Condition> {
    status.conditions.iter().find(|condition| condition.type_ == kind)
}

/// Marks the course of a run: its change, its approval, its point of no return and its end.
pub(super) fn milestones(object: &Group0Upgrade, now: &Group0UpgradeStatus) -> Vec<Event> {
    let Some(before) = &object.status else { return Vec::new() };
    let run = &now.run_id;

    let mut events = Vec::new();
    let mut add = |reason, is_warning, message| {
        events.push(Event { reason, pod: None, message, is_warning });
    };

    if let Some(change) = &now.change
        && (before.run_id != *run || (before.change.is_none() && now.health.is_none()))
    {
        add("RolloutBegan", false, format!("run {run} brings the pods {change}"));
    }
    if let Some(why) = &now.unwatched
        && before.unwatched.is_none()
    {
        add("RolloutUnwatched", true, format!("no client tests the change of run {run}: {why}"));
    }

    let awaits = |status: &Group0UpgradeStatus| {
        condition(status, "AwaitingApproval").is_some_and(|approval| approval.status == "True")
    };
    if let Some(user) = object.approvals().get(run)
        && awaits(before)
        && !awaits(now)
    {
        add("Approved", false, format!("run {run} is approved by {user}"));
    }
    if before.point_of_no_return_at.is_none() && now.point_of_no_return_at.is_some() {
        add("PointOfNoReturn", false, format!("run {run} can no longer be undone"));
    }

    for entry in &object.spec.recovery.confirm_dead {
        let has_ended = |status: &Group0UpgradeStatus| {
            status.journal.as_ref().is_some_and(|journal| journal.has_outlived(entry))
        };
        if has_ended(now) && !has_ended(before) {
            let message = format!(
                "host {} is alive, so it no longer counts as lost. Remove it from \
                 spec.recovery.confirmDead",
                entry.host_id
            );
            add("DeclarationEnded", true, message);
        }
    }

    let is_new = |ended: &&Run| before.history.iter().all(|old| old.run_id != ended.run_id);
    for ended in now.history.iter().filter(is_new) {
        let result = format!("run {} has ended: {}", ended.run_id, ended.result);
        match &ended.unwatched {
            Some(why) => add("RunEnded", true, format!("{result}. No client has tested it: {why}")),
            None => add("RunEnded", false, result),
        }
    }

    events
}
