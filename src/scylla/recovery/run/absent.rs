//! Says why a survivor is unresponsive during a recovery, and which command brings it back.

use super::{context::Context, due, interrupted, pacing, report::Report, waits};
use crate::{
    crd::{DueCommand, DueKind, Phase},
    observation::{NodeName, PodState},
    plan::blocker::Blocker,
    scylla::{
        findings::finding::NodeTask,
        input::{Draft, PlanInput},
        observation,
        procedure::{
            request::{NodeRequest, Request},
            writes::LEADER_KEY,
        },
        recovery::{snapshot, steps::StepKind},
        release::Behavior,
    },
    stored::{
        journal::{DatabaseTask, LastTask, Mark},
        request::Target,
    },
    text::listed,
};
use k8s_openapi::jiff::SignedDuration;

/// A survivor that has not started after this time is reported like any other node that does not
/// answer.
const RESTART_PATIENCE: SignedDuration = SignedDuration::from_hours(1);
/// For this time after a restart, an answer that lacks tables counts as a connection that the server has closed.
const CLOSING: SignedDuration = SignedDuration::from_mins(1);
/// The time between two inspections of the server of an unresponsive survivor.
pub(super) const INSPECT_EVERY: SignedDuration = SignedDuration::from_secs(5);
/// A pod that ends for longer is reported.
const SLOW_STOP: SignedDuration = SignedDuration::from_secs(15);
/// The words with which a server refuses to start.
const REFUSALS: [&str; 2] = ["Startup failed", "Bad configuration"];

const CANNOT_START: &str =
    "a survivor cannot start by itself. Run the command in status.recovery.due";

/// Returns the wait for a survivor that has just been restarted, until it answers. A node that shuts
/// down can answer in part, and `is_unread` then.
pub(super) fn restarting(context: Context<'_>, is_unread: bool) -> Option<Draft> {
    let input = context.input;
    let last = context.state.last.as_ref()?;
    if !matches!(last.task, DatabaseTask::RestartPod { .. })
        || input.now.duration_since(last.at) >= RESTART_PATIENCE
    {
        return None;
    }

    let is_ending = input.inventory.incarnation(&last.node).is_none()
        || input.pod(&last.node).is_some_and(|pod| pod.state == PodState::Ending);
    let is_closing = input.now.duration_since(last.at) < CLOSING
        && input.node(&last.node).is_some_and(|node| !node.facts.unread.is_empty());

    let is_absent = is_unread || is_ending || is_closing || context.is_unresponsive(&last.node);
    is_absent.then(|| await_start(context, last))
}

/// Returns the wait for the survivors that this process has not read yet, as after its own start.
pub(super) fn first_reading(context: Context<'_>) -> Option<Draft> {
    let is_unasked = |node: &&NodeName| {
        context.inventory().pods().is_some_and(|pods| pods.unasked.contains(node))
            && context.surviving_host(node).is_some()
    };
    let nodes: Vec<_> =
        context.input.inventory.names().filter(is_unasked).map(|node| &node.name).collect();
    if nodes.is_empty() {
        return None;
    }

    let step = format!("read {}", listed(&nodes));
    Some(context.input.wait(Phase::Recovering, vec![Blocker::RecoveryStepRunning { step }]))
}

/// Says why a restarted survivor is unresponsive, with the command that lets it start, if one is known.
pub(super) fn await_start(context: Context<'_>, last: &LastTask) -> Draft {
    let input = context.input;
    let node = &last.node;
    let pod = input.pod(node);

    if let Some(command) = due::hiding(input) {
        return awaiting_command(context, waits::NO_SEED, Some(command));
    }

    // Release 0.2 let a node forget its group before its container had the key. After a crash, such a node
    // is unresponsive until the container restarts, so that command stays due.
    let is_still_due = context.needs_person(node, &last.task)
        && !context.state.has(&Mark::setting(&node.name, LEADER_KEY, None))
        && pod.is_some_and(|pod| pod.state == PodState::Running && pod.since < last.at);
    if is_still_due {
        let restart = due::restart(input, &NodeRequest::new(&node.name, Request::Restart));
        return awaiting_command(context, waits::IN_ITS_POD, restart);
    }

    let step = match pod.map(|pod| &pod.state) {
        Some(state @ PodState::Broken(why)) => {
            let why = if state.has_crashed() {
                "Kubernetes delays each further start of a container, also a planned one"
            } else {
                why
            };
            let log = observation::commands(input).remedy(&node.name, &NodeTask::Log).concat();
            format!("{node} does not run yet ({why}). If that lasts, read its log: {log}")
        }
        Some(PodState::Ending) if input.now.duration_since(last.at) > SLOW_STOP => {
            slow_stop(input, node)
        }
        _ => pacing::action(node, &last.task).to_string(),
    };
    input.wait(Phase::Recovering, vec![Blocker::RecoveryStepRunning { step }])
}

/// A request that waits for group 0 keeps a server from closing its connections.
fn slow_stop(input: &PlanInput<'_>, node: &NodeName) -> String {
    let log = input.inventory.inspection(node).and_then(|seen| seen.last_error.as_ref());
    let log = log.map_or_default(|line| format!(" Its log ends: {line}."));

    // No SIGKILL from inside a container reaches its first process. Under scylla-operator, that is its sidecar.
    let is_first_process = input.inventory.instance(node).is_some_and(|instance| {
        let release = instance.image.target().map(Target::release);
        !instance.is_managed
            && release.is_some_and(|release| Behavior::ServerIsFirstProcess.holds(release))
    });
    let commands = observation::commands(input);
    let kill = if is_first_process {
        commands.remedy(&node.name, &NodeTask::Kill).concat()
    } else {
        commands.as_owner(&node.name, "pkill -KILL -x scylla")
    };

    format!(
        "{node} is still stopping.{log} If that lasts, end its server, whose commit log keeps the \
         rows: {kill}"
    )
}

/// Replaces the reasons of a plan that waits, if a survivor refuses to start.
pub(super) fn explained(context: Context<'_>, mut waiting: Draft) -> Draft {
    let Context { input, state } = context;

    let was_restarted = |node: &NodeName| {
        let is_last = |last: &LastTask| {
            last.node == *node && matches!(last.task, DatabaseTask::RestartPod { .. })
        };
        state.without_group.contains(node) || state.last.as_ref().is_some_and(is_last)
    };
    let is_absent = |node: &&NodeName| {
        was_restarted(node) && context.surviving_host(node).is_some() && input.node(node).is_none()
    };
    let Some(node) = input.inventory.names().find(is_absent) else { return waiting };

    let supervisor = context.supervisor(node);
    if !supervisor.retries_starts && context.inventory().is_outdated(node, INSPECT_EVERY) {
        waiting.report.needs.machines.insert(node.clone());
    }

    // The log of a pod that ends has the errors of its former starts.
    if input.pod(node).is_some_and(|pod| pod.state == PodState::Ending) {
        return waiting;
    }

    // The rescue fixes a start that has lacked its key.
    let is_refusal = |error: &&String| {
        REFUSALS.iter().any(|words| error.contains(words)) && !error.contains(interrupted::NO_GROUP)
    };
    let error =
        context.inventory().inspection(node).and_then(interrupted::start_error).filter(is_refusal);
    let Some(error) = error.and_then(|error| error.lines().next()) else { return waiting };

    let why = format!(
        "The survivor fails to start: {}. Keep its data. Remove that cause, {}",
        error.trim_end_matches('.'),
        (supervisor.start_advice)(input, node)
    );
    waiting.report.blockers = vec![waits::would_not_start(node, why)];

    let mut report = Report::new(StepKind::AwaitSurvivors.name(), Some(state));
    report.sections = snapshot::from_safety_snapshots(state, &observation::commands(input));
    report.due = waiting.report.database_recovery.take().map_or_default(|former| former.due);
    report.attach(&mut waiting);

    waiting
}

/// Returns the plan that waits for a command, if a survivor would never start by itself.
pub(super) fn restarts_first(context: Context<'_>) -> Option<Draft> {
    let is_held_back = |pod: &NodeName| {
        let mut earlier = context
            .input
            .inventory
            .names()
            .filter(|other| other.rack == pod.rack && other.ordinal < pod.ordinal);
        earlier.any(|other| context.is_unresponsive(other))
    };

    for (pod, instance) in context.inventory().instances() {
        if let Some(command) = &instance.creation
            && context.is_missed(pod)
            && is_held_back(pod)
        {
            let due = DueCommand {
                kind: DueKind::CreatePod,
                pod: pod.name.clone(),
                command: command.clone(),
            };
            return Some(awaiting_command(context, CANNOT_START, Some(due)));
        }
    }

    None
}

fn awaiting_command(context: Context<'_>, why: &'static str, due: Option<DueCommand>) -> Draft {
    let mut plan =
        context.input.wait(Phase::Recovering, vec![Blocker::RecoveryNeedsCommand { why }]);

    if let Some(due) = due {
        let report = Report::new(StepKind::AwaitSurvivors.name(), Some(context.state));
        Report { due: vec![due], ..report }.attach(&mut plan);
    }

    plan
}
