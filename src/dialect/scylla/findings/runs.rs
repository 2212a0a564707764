//! Findings about unfinished runs of `roll`, `upgrade` and `recover`.

use super::finding::ExplainedFinding;
use crate::model::{finding::Code, open_run::OpenRun};

pub(super) fn of(run: &OpenRun) -> ExplainedFinding {
    let OpenRun { what, progress, by, .. } = run;
    let (code, message) = match &run.halt {
        Some(why) => (
            Code::RunHalted,
            format!("A halt holds {what}: {}. {progress}", why.trim_end_matches('.')),
        ),
        None => (Code::RunOpen, format!("The cluster is in the middle of {what}. {progress}")),
    };
    let remedy = match run.command {
        _ if run.is_running => "A command works on it now. Start and stop no node by hand.",
        None => "Run `health` as a user with sudo.",
        Some(_) if run.has_own_commands => {
            "No command works on it now. It had commands of its user, such as --restart or --check: add those to go on."
        }
        Some(_) => "No command works on it now. Anybody can go on, from any computer.",
    };
    let evidence = run.at.map(|at| format!("recorded at {at:.0} by {by}")).unwrap_or_default();
    ExplainedFinding::new(code, message).shown_by(evidence).remedy(remedy)
}

/// Replaces the advice to bring dead nodes back or to give them up, if a run holds one of them.
pub(super) fn defer(finding: &mut ExplainedFinding) {
    if matches!(finding.code, Code::QuorumLost | Code::SchemaMoving | Code::OperationBlocked) {
        finding.remedy =
            "First end the unfinished run. NodeDown says what to do for each node.".into();
        finding.operations.clear();
    }
}

#[test]
fn nobody_is_told_to_start_a_node_that_drains_or_that_a_run_holds() {
    use super::finding::Remedy;
    use crate::dialect::scylla::cluster::{
        survey::{Probe, Survey},
        view::View,
    };
    let file: serde_json::Value =
        serde_json::from_str(include_str!("../../../../examples/dead-node.json")).unwrap();
    let starts = |change: fn(&mut Survey)| {
        let mut survey = serde_json::from_value(file["clusters"][0]["survey"].clone()).unwrap();
        change(&mut survey);
        let findings = super::of(&View::of(&survey).unwrap(), super::STUCK_AFTER);
        findings
            .iter()
            .flat_map(|it| &it.operations)
            .any(|it| matches!(it.1, Remedy::Start | Remedy::Restart))
    };
    assert!(starts(|_| {}));
    assert!(!starts(|it| it.runs.push(OpenRun {
        held: it.nodes.iter().filter_map(|it| it.host_id).collect(),
        ..OpenRun::default()
    })));
    assert!(!starts(|it| drop(it.probes.insert(
        "10.0.0.3".into(),
        Probe::Runs { mode: "DRAINING".into(), since: None, serves_cql: None, host: None }
    ))));
}

#[test]
fn an_unfinished_recovery_is_the_only_way_on_for_a_node_without_its_group() {
    use crate::{
        dialect::scylla::cluster::{survey::Survey, view::View},
        model::open_run::RunCommand,
    };

    let file: serde_json::Value =
        serde_json::from_str(include_str!("../../../../examples/dead-node.json")).unwrap();
    let message = |command| {
        let mut survey: Survey =
            serde_json::from_value(file["clusters"][0]["survey"].clone()).unwrap();
        survey.nodes[0].answer.as_mut().unwrap().group = None;
        survey.runs.push(OpenRun { command: Some(command), ..OpenRun::default() });

        let findings = super::of(&View::of(&survey).unwrap(), super::STUCK_AFTER);
        findings.iter().find(|it| it.code == Code::NoGroup0).unwrap().message.clone()
    };

    assert!(message(RunCommand::Roll).ends_with("manual procedure."));
    assert!(message(RunCommand::Recover).ends_with("Leave it to that run."));
}

#[test]
fn an_unfinished_recovery_is_the_only_way_on_for_an_excluded_member() {
    use crate::{
        dialect::scylla::cluster::{survey::Survey, view::View},
        model::open_run::RunCommand,
    };

    let file: serde_json::Value =
        serde_json::from_str(include_str!("../../../../examples/dead-node.json")).unwrap();
    let remedy = |command| {
        let mut survey: Survey =
            serde_json::from_value(file["clusters"][0]["survey"].clone()).unwrap();
        for facts in survey.nodes.iter_mut().filter_map(|node| node.answer.as_mut().ok()) {
            let dead = facts.members.iter().filter(|member| !member.up);
            facts.excluded = dead.filter_map(|member| member.host_id).collect();
        }
        survey.runs.push(OpenRun { command: Some(command), ..OpenRun::default() });

        let findings = super::of(&View::of(&survey).unwrap(), super::STUCK_AFTER);
        findings.iter().find(|it| it.code == Code::Excluded).unwrap().remedy.clone()
    };

    assert!(remedy(RunCommand::Roll).contains("recover --lost"));
    assert!(remedy(RunCommand::Recover).ends_with("continue the recovery."));
}
