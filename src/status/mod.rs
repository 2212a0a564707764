//! Converts plan and observation into the status of the object, and reads the journal back from it.

mod conditions;
mod eta;
mod journal;
mod nodes;
mod recovery;
mod recovery_report;
mod release_0_1;

pub use journal::{journal, write as write_journal};

use crate::{
    crd::{Group0UpgradeStatus, Phase, Run, Stall},
    manual::{self, is_for_scylla},
    observe::{Observation, ObservedNode, UpgradeState},
    plan::{Action, Blocker, Plan},
};
use k8s_openapi::{apimachinery::pkg::apis::meta::v1::Time, jiff::Timestamp};

/// The maximum number of characters of a message. The CRD allows slightly more.
const MAX_MESSAGE_CHARS: usize = 1000;
/// The maximum number of lines in `status.plan`, as in the CRD. That field has one line for each
/// safety check, rack and node, plus a few other lines.
const MAX_LINES: usize = 160;
/// The maximum length of a line in `status.plan`, as in the CRD.
const MAX_LINE_CHARS: usize = 256;
/// The number of runs in the history.
const MAX_RUNS: usize = 10;
/// The maximum number of characters of an approver's name, as in the CRD.
const MAX_APPROVER_CHARS: usize = 253;
/// The maximum number of overridden safety checks that the history keeps for each run.
const MAX_OVERRIDDEN: usize = 10;

/// Creates the status of the `Group0Upgrade` from the plan and the observation. `before` is the
/// status that is stored now. The new status keeps the history from `before`. It also keeps the
/// last reported values of each node that does not answer now.
pub fn render(
    plan: &Plan,
    observed: &Observation,
    before: &Group0UpgradeStatus,
    now: Timestamp,
) -> Group0UpgradeStatus {
    let first = plan.report.blockers.first();
    let mut status = Group0UpgradeStatus {
        phase: plan.report.phase,
        progress: progress(plan, observed),
        step: step(plan),
        blocked_by: first.map_or_else(String::new, |why| why.code().into()),
        message: first.map_or_else(|| message(plan), |why| with_runbook(plan, why)),
        leader: nodes::leader(observed),
        observed_generation: observed.object.generation,
        synchronize_window_millis: synchronize_window_millis(observed)
            .or(before.synchronize_window_millis),
        nodes: nodes::all(plan, observed, before),
        stall: plan.report.stall.as_ref().map(stall),
        deadline_at: plan.report.deadline.map(Time),
        eta: eta::eta(plan, observed, now).map(Time),
        plan: plan
            .report
            .outlook
            .iter()
            .take(MAX_LINES)
            .map(|line| cut(line, MAX_LINE_CHARS))
            .collect(),
        recovery: recovery::shown(plan, observed),
        history: history(plan, observed, before, now),
        ..Group0UpgradeStatus::default()
    };
    journal::write(&plan.journal, &mut status);
    status.conditions = conditions::all(plan, observed, before, observed.object.generation, now);
    status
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
    observed: &Observation,
    before: &Group0UpgradeStatus,
    now: Timestamp,
) -> Vec<Run> {
    let mut history = before.history.clone();
    let ended = [
        plan.journal.recovery.as_ref().and_then(|it| recovery::ended(&plan.journal.run_id, it)),
        run(plan, now),
    ];
    let approver = |run: &Run| {
        observed.object.approvals.get(if run.plan_hash.is_empty() {
            &run.run_id
        } else {
            &run.plan_hash
        })
    };
    for run in ended.into_iter().flatten() {
        // If the history is full and contains only newer runs, this run has already been dropped
        // from the history. It must not be added again.
        let is_past = history.len() >= MAX_RUNS
            && history.iter().all(|known| known.ended_at.0 > run.ended_at.0);
        if !is_past && history.iter().all(|known| known.run_id != run.run_id) {
            let approved_by =
                approver(&run).map_or_else(String::new, |by| cut(by, MAX_APPROVER_CHARS));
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
        Phase::Complete => ("Complete", journal.completed_at),
        Phase::Cancelled => ("Cancelled", journal.cancelled_at),
        _ => return None,
    };
    Some(Run {
        run_id: journal.run_id.clone(),
        started_at: Time(journal.started_at.unwrap_or(now)),
        ended_at: Time(ended_at.unwrap_or(now)),
        result: result.into(),
        approved_by: String::new(),
        overridden: journal.overridden.iter().take(MAX_OVERRIDDEN).cloned().collect(),
        plan_hash: String::new(),
        excluded: Vec::new(),
        schema_changes_off_millis: None,
        waiting_for_proof_millis: None,
    })
}

/// Returns how many of the nodes are done, as text such as `2/3`. Before the point of no return, a
/// node counts as done if its pod has the Raft flag. After that point, a node counts as done if it
/// has completed the upgrade. ScyllaDB nodes need no flag, so only the second rule applies to them.
fn progress(plan: &Plan, observed: &Observation) -> String {
    let is_final = |node: &ObservedNode| node.state == Ok(UpgradeState::PostRaft);
    let on_request = observed
        .nodes
        .values()
        .any(|view| view.node.known().is_some_and(|node| node.database.is_some()));
    let done = if on_request
        || plan.journal.point_of_no_return_at.is_some()
        || plan.report.phase == Phase::Complete
    {
        observed.nodes.values().filter(|view| view.node.known().is_some_and(is_final)).count()
    } else {
        observed.nodes.values().filter(|view| view.pod.known().is_some_and(|pod| pod.flag)).count()
    };
    format!("{done}/{}", observed.nodes.len())
}

fn step(plan: &Plan) -> String {
    match plan.actions.as_slice() {
        [] => plan.report.blockers.first().map_or_else(String::new, |why| waiting_for(why.code())),
        [Action::Proceed { .. }, _, ..] => "allow all nodes to begin the upgrade (Proceed)".into(),
        [action, ..] => action.to_string(),
    }
}

/// Returns the text of `status.step` while the run only waits for this reason.
pub fn waiting_for(reason: &str) -> String {
    format!("waiting: {reason}")
}

fn message(plan: &Plan) -> String {
    match plan.report.phase {
        Phase::Cancelled => "no node has the setting consistent_cluster_management any more".into(),
        Phase::Complete => "every node has completed the upgrade and belongs to the same group 0: \
                            the operator has nothing left to do"
            .into(),
        _ => plan.actions.first().map_or_else(String::new, ToString::to_string),
    }
}

/// Returns how long schema changes were refused during the upgrade. This period begins when the
/// first node stores the state `synchronize`, and ends when the last node has completed the
/// upgrade. Returns `None` until every node has reported its upgrade timestamps.
fn synchronize_window_millis(observed: &Observation) -> Option<i64> {
    let upgrade_times: Option<Vec<_>> =
        observed.nodes.values().map(|view| view.node.known()?.upgrade_times).collect();
    let upgrade_times = upgrade_times?;
    let from = upgrade_times.iter().map(|f| f.synchronize).min()?;
    let to = upgrade_times.iter().map(|f| f.finished).max()?;
    i64::try_from(to.duration_since(from).as_millis()).ok()
}

/// The text of the blocker, with a link to the manual.
fn with_runbook(plan: &Plan, why: &Blocker) -> String {
    // The pages about stalls are those of `group0-node`.
    let of_scylla =
        plan.report.blockers.iter().filter_map(Blocker::how_to).find(|it| is_for_scylla(it));
    let page = of_scylla.map(str::to_owned).or_else(|| plan.runbook());
    let page = page.or_else(|| why.how_to().map(str::to_owned));
    let link = page.map_or_else(String::new, |page| format!("; see {}", manual::link(&page)));
    let text = why.to_string();
    let text = if link.is_empty() { &text } else { text.trim_end_matches('.') };
    cut(text, MAX_MESSAGE_CHARS - link.len()) + &link
}

/// The text, cut to the maximum length of a message.
fn bounded(text: &str) -> String {
    cut(text, MAX_MESSAGE_CHARS)
}

/// Returns the first characters of a text. Control codes become escapes, because `kubectl get` shows
/// the status on a terminal.
fn cut(text: &str, chars: usize) -> String {
    crate::text::printable(text).chars().take(chars).collect()
}

#[cfg(test)]
mod tests;
