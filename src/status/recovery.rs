//! `status.recovery`, and the entry of a recovery in the history.

use super::{cut, recovery_report};
use crate::{
    crd::{RecoveryStatus, Run},
    observe::Observation,
    plan::{Blocker, DatabaseRecoveryReport, Plan, Recovery, Step, plan_hash},
};
use k8s_openapi::{apimachinery::pkg::apis::meta::v1::Time, jiff::SignedDuration};

/// The limits of the CRD.
const MAX_LINES: usize = 256;
const MAX_LINE_CHARS: usize = 512;
const MAX_BLOCKED: usize = 32;
const MAX_STEP_CHARS: usize = 64;
/// The maximum number of characters that a recovery id takes from the run id. A recovery id
/// consists of these characters and the number of the recovery plan.
const MAX_RUN_ID_CHARS: usize = 40;

/// The status of the present or the last recovery, or of one that is refused. `None` if there was
/// none.
pub(super) fn shown(plan: &Plan, observed: &Observation) -> Option<RecoveryStatus> {
    let refusals = plan.report.blockers.iter().filter(|blocker| blocker.refuses_recovery());
    let text = |blocker: &Blocker| cut(&format!("{}: {blocker}", blocker.code()), MAX_LINE_CHARS);
    let blocked_by: Vec<_> = refusals.map(text).take(MAX_BLOCKED).collect();
    if let Some(report) = &plan.report.database_recovery {
        return Some(of_database(report));
    }
    let recovery = plan.journal.recovery.as_ref();
    if recovery.is_none() && blocked_by.is_empty() {
        return None;
    }
    let lines = recovery_report::lines(plan, observed)
        .into_iter()
        .take(MAX_LINES)
        .map(|line| cut(&line, MAX_LINE_CHARS));
    let step = recovery.filter(|recovery| recovery.is_active() || blocked_by.is_empty());
    Some(RecoveryStatus {
        step: step.map_or(Step::Freeze, |recovery| recovery.step).name(),
        plan: lines.collect(),
        plan_hash: recovery.map_or_else(String::new, |recovery| plan_hash(&recovery.plan)),
        blocked_by,
        started_at: recovery.map(|recovery| Time(recovery.frozen_at)),
        frozen: None,
    })
}

fn of_database(report: &DatabaseRecoveryReport) -> RecoveryStatus {
    let mut plan: Vec<_> = report.lines.iter().map(|line| cut(line, MAX_LINE_CHARS)).collect();
    if plan.len() > MAX_LINES {
        plan.truncate(MAX_LINES - 1);
        plan.push("the plan is truncated; run group0-operator recovery-plan to see it all".into());
    }
    RecoveryStatus {
        step: cut(&report.step, MAX_STEP_CHARS),
        plan,
        plan_hash: report.hash.clone(),
        started_at: report.since.map(Time),
        ..RecoveryStatus::default()
    }
}

/// A recovery that has ended, for history.
pub(super) fn ended(run_id: &str, recovery: &Recovery) -> Option<Run> {
    let ended_at = recovery.ended_at?;
    let is_withdrawn = recovery.withdrawn.is_some();
    let millis = |duration: SignedDuration| i64::try_from(duration.as_millis()).unwrap_or(i64::MAX);
    Some(Run {
        run_id: format!("{}/plan-{}", cut(run_id, MAX_RUN_ID_CHARS), recovery.plan.number),
        started_at: Time(recovery.frozen_at),
        ended_at: Time(ended_at),
        result: if is_withdrawn { "Withdrawn" } else { "Recovered" }.into(),
        approved_by: String::new(),
        overridden: Vec::new(),
        plan_hash: plan_hash(&recovery.plan),
        excluded: recovery.plan.excluded.iter().map(ToString::to_string).collect(),
        schema_changes_off_millis: recovery.outage().map(millis),
        waiting_for_proof_millis: recovery.outage().map(|_| millis(recovery.wait_for_proof())),
    })
}
