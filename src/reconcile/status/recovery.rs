//! `status.recovery`.

use super::{cut, estimate::Estimate};
use crate::{
    crd::{Group0UpgradeStatus, RecoveryStatus},
    plan::{Plan, blocker::Blocker, report::ClusterReport},
    stored::journal::{Advance, Journal},
    text::{
        fold::fitted_into,
        outline::{Line, Section},
        printable,
    },
};
use k8s_openapi::{apimachinery::pkg::apis::meta::v1::Time, jiff::Timestamp};

/// The limits of the CRD.
const MAX_LINES: usize = 256;
const MAX_LINE_CHARS: usize = 512;
const MAX_DUE: usize = 100;
const MAX_TABLES: usize = 1000;
const MAX_RUNNING_CHARS: usize = 1024;
const MAX_BLOCKED: usize = 32;

/// The status of the present or the last recovery, or of one that is refused. `None` if there was
/// none.
pub(super) fn shown(
    plan: &Plan,
    cluster: &ClusterReport,
    before: &Group0UpgradeStatus,
) -> Option<RecoveryStatus> {
    let recovery = cluster.recovery.as_ref()?;
    let refusals = plan.report.blockers.iter().filter(|blocker| blocker.refuses_recovery());
    let text = |blocker: &Blocker| pieces(blocker.reason(), &blocker.to_string());
    let way = "For ScyllaDB, group0-operator recovery-plan prints all.";
    let sections = fitted_into(&recovery.sections, MAX_LINES, way);
    let mut lines: Vec<_> = Section::lines(&sections).iter().map(fitted).collect();
    if lines.len() > MAX_LINES {
        lines.truncate(MAX_LINES - 1);
        lines.push(
            "the rest does not fit here; for ScyllaDB, group0-operator recovery-plan prints it"
                .into(),
        );
    }
    let running = match plan.report.blockers.first() {
        Some(Blocker::RecoveryStepRunning { step }) => Some(cut(step, MAX_RUNNING_CHARS)),
        _ => None,
    };
    Some(RecoveryStatus {
        running,
        expected_end: expected_end(plan, before).map(Time),
        keeps_group: plan.report.status.keeps_group,
        step: recovery.step.clone(),
        plan: lines,
        plan_hash: recovery.hash.clone(),
        blocked_by: refusals.flat_map(text).take(MAX_BLOCKED).collect(),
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

fn expected_end(plan: &Plan, before: &Group0UpgradeStatus) -> Option<Timestamp> {
    let end = before.recovery.as_ref().and_then(|recovery| recovery.expected_end.as_ref());
    let former = before.journal.as_deref().and_then(advance);
    let former =
        former.map(|advance| Estimate { advance: advance.clone(), end: end.map(|end| end.0) });

    Estimate::after(former.as_ref(), advance(&plan.journal)?).end
}

fn advance(journal: &Journal) -> Option<&Advance> {
    journal.active_database_recovery()?.advance.as_ref()
}

/// Returns a line within the limit. A command that is cut could do something else, so it is left out.
fn fitted(line: &Line) -> String {
    const TOO_LONG: &str =
        "# this command does not fit here: group0-operator recovery-plan prints it";

    let text = line.to_string();
    match line {
        Line::Command(_) if text.chars().count() > MAX_LINE_CHARS => {
            Line::Command(TOO_LONG.into()).to_string()
        }
        _ => cut(&text, MAX_LINE_CHARS),
    }
}

/// Returns a refusal as lines within the limit, each with its reason. A long one is divided after a sentence
/// or before a command.
fn pieces(reason: &str, text: &str) -> Vec<String> {
    let (text, room) = (printable(text), MAX_LINE_CHARS - reason.len() - ": ".len());
    let (mut rest, mut lines) = (text.as_str(), Vec::new());
    while let Some((end, _)) = rest.char_indices().nth(room)
        && let Some(at) = rest[..end].rfind(". ").max(rest[..end].rfind(": kubectl "))
    {
        lines.push(&rest[..=at]);
        rest = &rest[at + 2..];
    }
    lines.into_iter().chain([rest]).map(|it| format!("{reason}: {}", cut(it, room))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_of_any_length_has_its_command_whole_or_not_at_all() {
        let command = |words| format!("kubectl delete{}", " pvc/data-db-10".repeat(words));
        for count in 0..600 {
            let why = "ü".repeat(count % 300) + ". " + &"x".repeat(count / 2);
            let lines = pieces("NoSeed", &format!("{why}: {}", command(20)));
            assert!(lines.iter().all(|it| it.chars().count() <= MAX_LINE_CHARS), "{lines:?}");
            assert!(lines.last().unwrap().ends_with(&command(20)), "{lines:?}");
        }
        assert_eq!(pieces("NoSeed", &format!("Do: {}", command(40))), ["NoSeed: Do:", "NoSeed: …"]);
    }
}
