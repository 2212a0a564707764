//! Says why a survivor is silent during a recovery, and which command brings it back.

use super::{due, interrupted, task};
use crate::{
    dialect::scylla::{
        findings::finding::Remedy,
        node::PlanInput,
        observation,
        procedure::{
            request::{NodeRequest, Request},
            writes::LEADER_KEY,
        },
        recovery::{snapshot, steps::StepKind},
    },
    model::{
        blocker::Blocker,
        crd::{DueCommand, DueKind, Phase},
        finding::RefusalCode,
        journal::{DatabaseTask, LastTask},
        observe::{PodName, PodState},
        plan::{DatabaseRecoveryReport, Plan},
    },
};
use k8s_openapi::jiff::SignedDuration;

/// The time between two inspections of the machine of a silent survivor.
pub(super) const INSPECT_EVERY: SignedDuration = SignedDuration::from_secs(5);
/// A pod that ends for longer is reported.
const SLOW_STOP: SignedDuration = SignedDuration::from_secs(15);
/// The words with which a server refuses to start.
const REFUSALS: [&str; 2] = ["Startup failed", "Bad configuration"];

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
        (_, Some(PodState::Ending)) if input.now.duration_since(last.at) > SLOW_STOP => {
            (Blocker::RecoveryStepRunning { step: slow_stop(input, &last.node) }, None)
        }
        _ => (
            Blocker::RecoveryStepRunning { step: task::action(&last.node, &last.task).to_string() },
            None,
        ),
    };
    waiting(input, blocker, due)
}

/// A request that waits for group 0 keeps a server from closing its connections.
fn slow_stop(input: &PlanInput<'_>, node: &PodName) -> String {
    let log = input.observed.reach.hosting.inspection(node).and_then(|it| it.last_error.as_ref());
    let log = log.map(|line| format!(" Its log ends: {line}.")).unwrap_or_default();
    let kill = observation::commands(input).as_owner(&node.name, "pkill -KILL -x scylla");

    format!(
        "{node} still stops.{log} If that lasts, end its server, whose commit log keeps the rows: {kill}"
    )
}

/// Replaces the reasons of a plan that waits, if a survivor refuses to start.
pub(super) fn explained(input: &PlanInput<'_>, mut waiting: Plan) -> Plan {
    let Some(recovery) = input.journal.active_database_recovery() else { return waiting };
    let hosting = &input.observed.reach.hosting;

    let is_silent = |name: &&PodName| {
        let is_restarted = recovery.without_group.contains(name)
            || recovery.last.as_ref().is_some_and(|last| {
                last.node == **name && matches!(last.task, DatabaseTask::RestartPod { .. })
            });
        let survives =
            input.journal.node(name).host.is_some_and(|host| !recovery.lost.contains(&host));

        is_restarted && survives && input.node(name).is_none()
    };
    let Some(node) = input.observed.nodes.keys().find(is_silent) else { return waiting };

    if hosting.is_on_machines && hosting.is_outdated(node, INSPECT_EVERY) {
        waiting.report.guidance.needs.machines.insert(node.clone());
    }

    // The rescue cures a start that has lacked its key.
    let is_refusal = |error: &&String| {
        REFUSALS.iter().any(|words| error.contains(words)) && !error.contains(interrupted::NO_GROUP)
    };
    let error = hosting.inspection(node).and_then(interrupted::start_error).filter(is_refusal);
    let Some(error) = error.and_then(|error| error.lines().next()) else { return waiting };

    let start = if hosting.is_on_machines {
        format!(
            "and start it: {}.",
            observation::commands(input).remedy(&node.name, &Remedy::Start).concat()
        )
    } else {
        "and Kubernetes starts it again.".into()
    };
    let why = format!(
        "The survivor fails to start: {}. Keep its data. Remove that cause, {start}",
        error.trim_end_matches('.')
    );
    let nodes = vec![node.to_string()];
    waiting.report.blockers =
        vec![Blocker::RecoveryRefused { code: RefusalCode::WouldNotStart, nodes, why }];

    let due = waiting.report.database_recovery.take().map(|report| report.due);
    waiting.report.database_recovery = Some(DatabaseRecoveryReport {
        step: StepKind::AwaitSurvivors.name(),
        lines: snapshot::from_net(recovery),
        since: Some(recovery.began_at),
        due: due.unwrap_or_default(),
        ..DatabaseRecoveryReport::default()
    });
    waiting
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
