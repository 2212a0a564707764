//! Chooses the events of one reconcile, by the difference between two statuses.

use crate::model::{
    act::Event,
    blocker::Blocker,
    crd::{Group0Upgrade, Group0UpgradeStatus, HealthFinding, HealthStatus},
    finding::{Code, Severity},
    plan::Plan,
};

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
        is_warning: why.needs_human(),
    };
    let is_new = before.recovery.as_ref().is_none_or(|it| it.to_restore.is_empty());
    let loss = plan.report.restore_needed().filter(|_| is_new);
    let loss =
        loss.map(|message| Event { reason: "RestoreNeeded", pod: None, message, is_warning: true });
    first.map(event).into_iter().chain(loss).chain(health_events(plan, before)).collect()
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
        message: "the cluster has no problem any more".into(),
        is_warning: false,
    });
    new.filter_map(warning).chain(ended).collect()
}

/// Marks the approval, the point of no return and the end of a run on ScyllaDB.
pub(super) fn milestones(object: &Group0Upgrade, now: &Group0UpgradeStatus) -> Vec<Event> {
    let (Some(before), Some(_)) = (&object.status, &now.health) else { return Vec::new() };
    let (run, mut all) = (&now.run_id, Vec::new());
    let awaits = |it: &Group0UpgradeStatus| {
        it.conditions.iter().any(|it| it.type_ == "AwaitingApproval" && it.status == "True")
    };
    if let Some(user) = object.approvals().get(run)
        && awaits(before)
        && !awaits(now)
    {
        all.push(("Approved", format!("run {run} is approved by {user}")));
    }
    if before.point_of_no_return_at.is_none() && now.point_of_no_return_at.is_some() {
        all.push(("PointOfNoReturn", format!("run {run} can no longer be undone")));
    }
    let ended =
        now.history.iter().filter(|it| before.history.iter().all(|old| old.run_id != it.run_id));
    all.extend(ended.map(|it| ("RunEnded", format!("run {} has ended: {}", it.run_id, it.result))));
    all.into_iter()
        .map(|(reason, message)| Event { reason, pod: None, message, is_warning: false })
        .collect()
}
