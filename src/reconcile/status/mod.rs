//! Renders the plan and the report on the cluster as the status, and reads the journal back from it.

mod attention;
mod conditions;
pub(super) mod faults;
mod journal;
mod members;
mod message;
mod next_steps;
mod nodes;
mod outage;
mod recovery;
mod release_0_1;
mod summary;

pub(crate) use journal::stored as stored_journal;
pub use journal::{journal, write as write_journal};

use super::database::Database;
use crate::{
    crd::{FindingStatus, Group0UpgradeStatus, Phase, Protection, Run, Stall},
    members::Census,
    observation::{NodeName, Object},
    plan::{Plan, blocker::Blocker, report::ClusterReport},
    stored::journal::{Action, Work},
};
use conditions::Facts;
use k8s_openapi::{apimachinery::pkg::apis::meta::v1::Time, jiff::Timestamp};
use next_steps::Causes;

/// The maximum number of characters of a message. The CRD allows slightly more.
const MAX_MESSAGE_CHARS: usize = 1000;
/// The maximum number of lines in `status.plan`, as in the CRD. That field has one line for each
/// safety check, rack and node, plus a few other lines.
const MAX_LINES: usize = 160;
/// The maximum length of a line in `status.plan`, as in the CRD.
const MAX_LINE_CHARS: usize = 256;
/// The maximum number of findings, as in the CRD.
const MAX_FINDINGS: usize = 16;
/// The maximum number of entries in `status.protection`, as in the CRD.
const MAX_PROTECTIONS: usize = 32;
/// The maximum length of each list of hosts, as in the CRD.
const MAX_HOSTS: usize = 200;
/// The number of runs in the history.
const MAX_RUNS: usize = 10;
/// The maximum number of characters of an approver's name or a revision, as in the CRD.
const MAX_NAME_CHARS: usize = 253;
/// The maximum number of overridden safety checks that the history keeps for each run.
const MAX_OVERRIDDEN: usize = 10;

/// Creates the status of the `Group0Upgrade` from the plan and the observation. `before` is the
/// status that is stored now. The new status keeps the history from `before`. It also keeps the
/// last reported values of each node that does not answer now.
pub fn render(
    plan: &Plan,
    database: &impl Database,
    before: &Group0UpgradeStatus,
    now: Timestamp,
) -> Group0UpgradeStatus {
    let observed = database.observation();
    let cluster = &database.report(plan, now);
    let mut status = of_report(plan, cluster, &observed.object, before, now);
    status.operator_lease.clone_from(&observed.environment.lease);

    nodes::add_diagnostics(&mut status.nodes, &observed.environment.diagnostics);
    status.cluster = status.nodes.iter().map(nodes::summary).collect();
    status.message = message::of(plan, cluster, &status.nodes);

    let approval = message::approval(plan, observed);
    let facts = Facts { plan, cluster, message: &status.message, approval: approval.as_deref() };
    status.conditions = conditions::all(facts, before, observed.object.generation, now);

    let census = Census::of(observed, cluster, &plan.journal.own_hosts, now);
    let expected_end = status.recovery.as_ref().and_then(|it| Some(it.expected_end.as_ref()?.0));
    let causes = Causes {
        facts,
        observed,
        census: census.as_ref(),
        nodes: &status.nodes,
        expected_end,
        now,
    };
    status.next_steps = causes.next_steps();

    if let Some(census) = census {
        members::add(&census, plan, &mut status, before, now);
    } else {
        // The record of the volumes is the proof of a later loss.
        status.members.clone_from(&before.members);
        status.former_members.clone_from(&before.former_members);
        status.admission.clone_from(&before.admission);
    }

    if let Some(cause) = &observed.environment.unusable_secret {
        faults::Conditions { status: &mut status, before, now }.add_unusable_secret(cause);
    }

    status
}

/// Returns the pod whose node was decommissioned, if it is the only pod that does not serve.
pub(super) fn departed_pod(
    plan: &Plan,
    database: &impl Database,
    now: Timestamp,
) -> Option<NodeName> {
    let observed = database.observation();
    if plan.report.blockers.is_empty() && observed.answers().count() == observed.nodes.len() {
        return None;
    }

    let cluster = database.report(plan, now);
    let census = Census::of(observed, &cluster, &plan.journal.own_hosts, now)?;
    let (host, pod) = census.departed()?;

    // The pod of a lost host needs a new node instead.
    let journal = &plan.journal;
    let was_lost = journal.declarations.iter().any(|declaration| declaration.host == host)
        || journal.recovery.iter().any(|recovery| recovery.plan.excluded.contains(&host));
    (!was_lost).then(|| pod.clone())
}

fn of_report(
    plan: &Plan,
    cluster: &ClusterReport,
    object: &Object,
    before: &Group0UpgradeStatus,
    now: Timestamp,
) -> Group0UpgradeStatus {
    let first = plan.report.blockers.first();
    let mut recovered = cluster.recovery.as_ref().and_then(|recovery| recovery.ended.clone());
    let schema_outage = outage::measure(plan, cluster, before, recovered.as_mut(), now);
    let is_upgraded = plan.report.phase == Phase::Stalled && plan.journal.completed_at.is_some();

    let mut status = Group0UpgradeStatus {
        verdict: Some(summary::verdict(plan, cluster).into()),
        activity: Some(summary::activity(plan).into()),
        phase: plan.report.phase,
        alarm: (is_upgraded && cluster.has_quorum == Some(false)).then(|| "NoQuorum".into()),
        schema_outage,
        progress: format!("{}/{}", cluster.done, cluster.nodes.len()),
        step: step(plan),
        blocked_by: first.map_or_else(String::new, |why| why.code().into()),
        findings: plan
            .report
            .blockers
            .iter()
            .filter_map(|why| finding(plan, why))
            .take(MAX_FINDINGS)
            .collect(),
        health: plan.report.health.clone(),
        other_writers: plan.report.other_writers.clone(),
        leader: nodes::leader(cluster),
        observed_generation: object.generation,
        synchronize_window_millis: cluster
            .synchronize_window_millis
            .or(before.synchronize_window_millis),
        nodes: nodes::all(plan, cluster, before),
        stall: plan.report.stall.as_ref().map(stall),
        deadline_at: plan.report.deadline.map(Time),
        eta: cluster.eta.map(Time),
        plan: lines(plan),
        protection: protection(plan),
        recovery: recovery::shown(plan, cluster, before),
        history: history(plan, recovered, object, before, now),
        ..Group0UpgradeStatus::default()
    };
    status.release = cluster.release.clone().or_else(|| before.release.clone());
    if let Some(rollout) = &plan.journal.rollout {
        status.change = rollout.history.change.as_deref().map(bounded);
        status.unwatched = rollout.history.unwatched.as_deref().map(bounded);
    }
    if status.phase == Phase::Complete
        && plan.journal.rollout.as_ref().is_some_and(|it| it.history.work == Work::Nothing)
    {
        status.completed_release.clone_from(&cluster.release);
        status.completed_revision = cluster.revision.as_ref().map(|it| cut(it, MAX_NAME_CHARS));
    }
    journal::write(&plan.journal, &mut status);
    status
}

/// Returns the steps to come, and then what is guarded.
fn lines(plan: &Plan) -> Vec<String> {
    let mut lines = plan.report.outlook.clone();
    for entry in &plan.report.status.protection {
        lines.push(entry.line());
        lines.extend(entry.fix.iter().map(|fix| format!("fix: {fix}")));
    }

    lines.iter().take(MAX_LINES).map(|line| cut(line, MAX_LINE_CHARS)).collect()
}

fn protection(plan: &Plan) -> Vec<Protection> {
    let entries = plan.report.status.protection.iter().take(MAX_PROTECTIONS);
    let fitted = |entry: &Protection| Protection {
        message: bounded(&entry.message),
        fix: entry.fix.as_deref().map(bounded),
        ..entry.clone()
    };

    entries.map(fitted).collect()
}

fn finding(plan: &Plan, why: &Blocker) -> Option<FindingStatus> {
    let (code, _) = why.finding()?;
    let transient =
        matches!(why, Blocker::ClusterNotReady { finding } if attention::passes(plan, finding));
    Some(FindingStatus { code: code.into(), message: bounded(&why.to_string()), transient })
}

fn stall(stall: &crate::plan::Stall) -> Stall {
    Stall {
        class: stall.class.to_string(),
        evidence: bounded(&stall.evidence),
        since: Time(stall.since),
    }
}

/// Returns the history. Adds a run or a recovery when it ends, and only once.
fn history(
    plan: &Plan,
    recovered: Option<Run>,
    object: &Object,
    before: &Group0UpgradeStatus,
    now: Timestamp,
) -> Vec<Run> {
    let mut history = before.history.clone();
    let ended = [recovered, rollout(plan), run(plan, now)];
    let approver = |run: &Run| {
        object.approvals.get(if run.plan_hash.is_empty() { &run.run_id } else { &run.plan_hash })
    };
    for run in ended.into_iter().flatten() {
        // If the history is full and contains only newer runs, this run has already been dropped
        // from the history. It must not be added again.
        let is_past = history.len() >= MAX_RUNS
            && history.iter().all(|known| known.ended_at.0 > run.ended_at.0);
        // The id of a recovery begins with that of the run, and a later run may have begun.
        let is_same = |known: &Run| {
            known.run_id == run.run_id
                || (plan.journal.rollout.is_some()
                    && !run.plan_hash.is_empty()
                    && known.plan_hash == run.plan_hash)
        };
        if !is_past && !history.iter().any(is_same) {
            let approved_by = approver(&run).map_or_else(String::new, |by| cut(by, MAX_NAME_CHARS));
            history.push(Run { approved_by, ..run });
        }
    }
    let surplus = history.len().saturating_sub(MAX_RUNS);
    history.drain(..surplus);
    history
}

/// The run, if it has ended.
fn run(plan: &Plan, now: Timestamp) -> Option<Run> {
    let journal = &plan.journal;
    let (result, ended_at) = match plan.report.phase {
        // Without that time, the run has found nothing to do, and may still get work.
        Phase::Complete => ("Complete", Some(journal.completed_at?)),
        Phase::Cancelled => ("Cancelled", journal.cancelled_at),
        _ => return None,
    };
    Some(Run {
        overridden: journal.overridden.iter().take(MAX_OVERRIDDEN).cloned().collect(),
        ..entry(&journal.run_id, journal.started_at.unwrap_or(now), ended_at.unwrap_or(now), result)
    })
}

fn rollout(plan: &Plan) -> Option<Run> {
    let last = plan.journal.rollout.as_ref()?.history.ended.as_ref()?;
    let result = if last.is_rollback { "RolledBack" } else { "RolledOut" };

    Some(Run {
        unwatched: last.unwatched.as_deref().map(bounded),
        ..entry(&last.run_id, last.started_at, last.at, result)
    })
}

fn entry(run_id: &str, started_at: Timestamp, ended_at: Timestamp, result: &str) -> Run {
    Run {
        run_id: run_id.into(),
        started_at: Time(started_at),
        ended_at: Time(ended_at),
        result: result.into(),
        unwatched: None,
        approved_by: String::new(),
        overridden: Vec::new(),
        plan_hash: String::new(),
        excluded: Vec::new(),
        schema_changes_off_millis: None,
        waiting_for_proof_millis: None,
    }
}

fn step(plan: &Plan) -> String {
    match plan.actions.as_slice() {
        [] => {
            plan.report.blockers.first().map_or_else(String::new, |why| waiting_for(why.reason()))
        }
        [Action::Proceed { .. }, _, ..] => "allow all nodes to begin the upgrade (Proceed)".into(),
        [action, ..] => action.to_string(),
    }
}

/// Returns the text of `status.step` while the run only waits for this reason.
pub fn waiting_for(reason: &str) -> String {
    format!("waiting: {reason}")
}

/// Cuts a list of hosts to the limit of the CRD. A cluster can have many more members in other
/// places, so the hosts of our own pods stay.
fn bounded_hosts<T>(hosts: impl Iterator<Item = T>, has_pod: impl Fn(&T) -> bool) -> Vec<T> {
    let mut hosts: Vec<_> = hosts.collect();
    if hosts.len() > MAX_HOSTS {
        hosts.sort_by_key(|host| !has_pod(host));
        hosts.truncate(MAX_HOSTS);
    }
    hosts
}

/// The text, cut to the maximum length of a message.
fn bounded(text: &str) -> String {
    cut(text, MAX_MESSAGE_CHARS)
}

/// Returns the first characters of a text. Control codes become escapes, because `kubectl get` shows
/// the status on a terminal. A part of a command could do something else, so it is left out.
fn cut(text: &str, chars: usize) -> String {
    let text = crate::text::printable(text);
    let Some((end, _)) = text.char_indices().nth(chars) else { return text };
    let kept = &text[..end];
    let sentence = kept.rfind(". ").unwrap_or_default();
    let command = kept[sentence..].find("kubectl ");
    command.map_or_else(|| kept.into(), |start| format!("{}…", &kept[..sentence + start]))
}

pub(crate) mod estimate;
#[cfg(test)]
mod tests;
