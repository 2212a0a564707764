//! `status.recovery`.

use super::cut;
use crate::model::{
    blocker::Blocker,
    crd::RecoveryStatus,
    outline::{Line, command},
    plan::Plan,
    report::ClusterReport,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;

/// The limits of the CRD.
const MAX_LINES: usize = 256;
const MAX_LINE_CHARS: usize = 512;
const MAX_DUE: usize = 100;
const MAX_TABLES: usize = 1000;
const MAX_BLOCKED: usize = 32;

/// The status of the present or the last recovery, or of one that is refused. `None` if there was
/// none.
pub(super) fn shown(plan: &Plan, cluster: &ClusterReport) -> Option<RecoveryStatus> {
    let recovery = cluster.recovery.as_ref()?;
    let refusals = plan.report.blockers.iter().filter(|blocker| blocker.refuses_recovery());
    let text = |blocker: &Blocker| cut(&format!("{}: {blocker}", blocker.reason()), MAX_LINE_CHARS);
    let mut lines: Vec<_> = recovery.lines.iter().map(|line| fitted(line)).collect();
    if lines.len() > MAX_LINES {
        lines.truncate(MAX_LINES - 1);
        lines.push(
            "the rest does not fit here; for ScyllaDB, group0-operator recovery-plan prints it"
                .into(),
        );
    }
    Some(RecoveryStatus {
        step: recovery.step.clone(),
        plan: lines,
        plan_hash: recovery.hash.clone(),
        blocked_by: refusals.map(text).take(MAX_BLOCKED).collect(),
        started_at: recovery.started_at.map(Time),
        frozen: None,
        due: recovery.due.iter().take(MAX_DUE).cloned().collect(),
        to_restore: recovery
            .to_restore
            .iter()
            .take(MAX_TABLES)
            .map(|it| cut(it, MAX_LINE_CHARS))
            .collect(),
    })
}

/// Returns a line within the limit. A command that is cut could do something else, so it is left out.
fn fitted(line: &str) -> String {
    match Line::read(line) {
        Line::Command(_) if line.chars().count() > MAX_LINE_CHARS => {
            command("# this command does not fit here: group0-operator recovery-plan prints it")
        }
        _ => cut(line, MAX_LINE_CHARS),
    }
}
