//! Says why a survivor is silent during a recovery, and which command brings it back.

use super::{due, task};
use crate::{
    dialect::scylla::{
        findings::finding::Remedy,
        node::PlanInput,
        observation,
        procedure::{
            request::{NodeRequest, Request},
            writes::LEADER_KEY,
        },
        recovery::steps::StepKind,
    },
    model::{
        blocker::Blocker,
        crd::{DueCommand, DueKind, Phase},
        journal::{DatabaseTask, LastTask},
        observe::{PodName, PodState},
        plan::{DatabaseRecoveryReport, Plan},
    },
};

const STRANDED: &str = "a survivor cannot start by itself. Run the command in status.recovery.due";

/// Says why a restarted survivor is silent, with the command that lets it start, if one is known.
pub(super) fn await_start(input: &PlanInput<'_>, last: &LastTask) -> Plan {
    let (pod, recovery) = (input.pod(&last.node), input.journal.active_database_recovery());
    // Release 0.2 let a node forget its group before its container had the key. After a crash, such a node
    // is silent until the container restarts, so that command stays due.
    let removal =
        DatabaseTask::Configure { key: LEADER_KEY.into(), value: None }.mark(&last.node.name);
    let is_still_due = task::would_stay_away(input, &last.node, &last.task)
        && recovery.zip(removal).is_some_and(|(it, removal)| !it.done.contains(&removal))
        && pod.is_some_and(|it| it.state == PodState::Running && it.since < last.at);
    let (blocker, due) = match (due::hiding(input), pod.map(|it| &it.state)) {
        (Some(due), _) => (Blocker::RecoveryNeedsCommand { why: task::NO_SEED }, Some(due)),
        _ if is_still_due => (
            Blocker::RecoveryNeedsCommand { why: task::IN_ITS_POD },
            due::restart(input, &NodeRequest::new(&last.node.name, Request::Restart)),
        ),
        (_, Some(state @ PodState::Broken(why))) => {
            let why = if state.has_crashed() {
                "Kubernetes delays each further start of a container, also a planned one"
            } else {
                why
            };
            let log = observation::commands(input).remedy(&last.node.name, &Remedy::Log).concat();
            let step = format!(
                "{} does not run yet ({why}). If that lasts, read its log: {log}",
                last.node
            );
            (Blocker::RecoveryStepRunning { step }, None)
        }
        _ => (
            Blocker::RecoveryStepRunning { step: task::action(&last.node, &last.task).to_string() },
            None,
        ),
    };
    waiting(input, blocker, due)
}

/// Returns the plan that waits for a command, if a survivor would never start by itself.
pub(super) fn stranded(input: &PlanInput<'_>) -> Option<Plan> {
    let recovery = input.journal.active_database_recovery()?;
    let is_silent = |name: &PodName| {
        input.observed.nodes.get(name).is_some_and(|it| input.fresh(&it.node).is_err())
    };
    let due = input.observed.reach.hosting.homes.iter().filter(|it| is_silent(it.0)).find_map(
        |(name, home)| {
            input
                .journal
                .node(name)
                .host
                .filter(|it| recovery.served.contains(it) && !recovery.lost.contains(it))?;
            let is_held_back = input
                .observed
                .nodes
                .keys()
                .any(|it| it.rack == name.rack && it.ordinal < name.ordinal && is_silent(it));
            let command = home.creation.clone().filter(|_| is_held_back)?;
            Some(DueCommand { kind: DueKind::CreatePod, pod: name.name.clone(), command })
        },
    )?;
    Some(waiting(input, Blocker::RecoveryNeedsCommand { why: STRANDED }, Some(due)))
}

fn waiting(input: &PlanInput<'_>, blocker: Blocker, due: Option<DueCommand>) -> Plan {
    let recovery = input.journal.active_database_recovery();
    let mut plan = input.wait(Phase::Recovering, vec![blocker]);
    plan.report.database_recovery = due.map(|due| DatabaseRecoveryReport {
        step: StepKind::AwaitSurvivors.name(),
        since: recovery.map(|it| it.began_at),
        due: vec![due],
        ..DatabaseRecoveryReport::default()
    });
    plan
}
