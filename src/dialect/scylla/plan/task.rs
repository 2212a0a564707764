//! Chooses the next task of an approved recovery, or waits until the effect of the last one shows.

use super::answers;
use crate::{
    dialect::scylla::{
        cluster::view::View,
        gate::room::lack_of_space,
        node::PlanInput,
        placement::Placement,
        recovery::{
            self,
            next::next,
            steps::{NodeRequest, Request, StepKind},
        },
    },
    model::{
        blocker::Blocker,
        crd::Phase,
        journal::{Action, Advance, DatabaseRecovery, DatabaseTask, LastTask},
        observe::{Claim, HostId, NodeFacts, PodName},
        plan::{Plan, RECONCILE_EVERY},
        setback::Setback,
        timing::fresh,
    },
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};

/// If a task shows no effect, it is repeated after this time. Each task may be carried out twice.
const REPEAT_AFTER: SignedDuration = SignedDuration::from_secs(30);

/// The time after which a request to remove a host is repeated while the node seems to work on it. A
/// removal may take hours. Meanwhile, the node refuses each repeated request and logs it.
const REPEAT_REMOVAL_AFTER: SignedDuration = SignedDuration::from_mins(5);

/// The same for a task that has failed, or that asks how far a long one is.
const ASK_AGAIN_AFTER: SignedDuration = SignedDuration::from_secs(3);

/// The leader collects the figures of the disks once a minute.
const DISKS_MAX: SignedDuration = SignedDuration::from_mins(5);
const IN_ITS_POD: &str = "it restarts a container, because scylla-operator would not recreate the \
                          pod while one with a lower ordinal is lost";
const NO_POD: &str = "it replaces a lost host whose pod the operator has never seen";
const BY_A_PERSON: &str = "it gives a lost pod an empty disk. The operator deletes only the \
                           claims that the approved plan names, and only with \
                           spec.recovery.deleteLostClaims";

/// Why nothing is done now, and for how long at most.
type Wait = (Box<Blocker>, SignedDuration);

/// Returns the action for a task.
pub(super) fn action(node: &PodName, task: &DatabaseTask) -> Action {
    Action::RecoverDatabase { node: node.clone(), task: task.clone() }
}

/// Whether the leader has founded the new group 0. Its crash passes that point of no return, too.
pub(super) fn has_founded(plan: &recovery::RecoveryPlan) -> bool {
    plan.steps.iter().any(|step| step.kind == StepKind::RestartLeader && step.is_done())
}

pub(super) fn plan(
    input: &PlanInput<'_>,
    plan: &recovery::RecoveryPlan,
    mut recovery: DatabaseRecovery,
) -> Plan {
    recovery.is_irreversible |= has_founded(plan);
    recovery
        .served
        .extend(input.observed.answers().filter(|_| plan.led.is_some()).map(NodeFacts::host));
    let (blockers, actions, until) = match choose(input, plan, &mut recovery) {
        Ok(action) => (Vec::new(), vec![action], RECONCILE_EVERY),
        Err((blocker, pause)) => (vec![*blocker], Vec::new(), pause.min(RECONCILE_EVERY)),
    };
    let mut planned = Plan {
        actions,
        reconcile_at: input.now + until,
        ..input.wait(Phase::Recovering, blockers)
    };
    planned.journal.database_recovery = Some(recovery);
    planned
}

/// Returns the next action, and records it. Otherwise returns why and for how long to wait.
fn choose(
    input: &PlanInput<'_>,
    plan: &recovery::RecoveryPlan,
    recovery: &mut DatabaseRecovery,
) -> Result<Action, Wait> {
    let has_restarted = |node: &str| {
        let restarted = recovery.restarted.iter().find(|(name, _)| name.name == node);
        restarted.is_some_and(|(name, uid)| input.pod(name).is_some_and(|pod| pod.uid != *uid))
    };
    let running = |step: &str| {
        (Box::new(Blocker::RecoveryStepRunning { step: step.to_owned() }), RECONCILE_EVERY)
    };
    let (step, order) = next(plan, has_restarted)
        .ok_or_else(|| running("check that every survivor is in the new group 0"))?;
    // After a start of this program, the first reconciles know no replicas and no tables.
    if placement(input).is_some() {
        recovery.advance = step
            .left
            .clone()
            .map(|(unit, left)| advanced(recovery.advance.as_ref(), unit, left, input.now));
    }
    if let Some(setback) = step.setback.clone() {
        return Err(failed(setback));
    }
    let (away, advance) = (away(input, recovery), recovery.advance.clone());
    let pending = || {
        running(&match (&away, &advance) {
            (Some(node), _) => format!(
                "{node} has served during this recovery, and does not answer now. Start it. If it \
                 is lost, too, declare that"
            ),
            (_, Some(advance)) => format!("{}: {advance}", step.title),
            _ => format!("{}. {}", step.title, step.note),
        })
    };
    let NodeRequest { node, request, .. } = order.ok_or_else(pending)?;
    let name = input.observed.nodes.keys().find(|name| name.name == *node);
    let name = name.ok_or_else(|| match request {
        Request::Replace { .. } => {
            (Box::new(Blocker::RecoveryNeedsCommand { why: NO_POD }), RECONCILE_EVERY)
        }
        _ => pending(),
    })?;
    // The pod of a lost node may be missing.
    let uid = input.pod(name).map(|pod| pod.uid.clone());
    let uid = uid
        .or((step.kind == StepKind::ReplaceHosts).then(String::new))
        .ok_or_else(|| running(&step.title))?;
    let task = request.task(recovery.group, &uid, recovery.led.as_ref()).ok_or_else(pending)?;
    if recovery.led.is_some() && !is_whole(input, recovery) {
        return Err(pending());
    }
    if matches!(task, DatabaseTask::Repair { .. }) && placement(input).is_none() {
        return Err(pending());
    }
    let task = by_table(input, recovery, name, task);
    if let DatabaseTask::RemoveExcluded { host } = task {
        has_room(input, recovery, host)?;
    }
    if let DatabaseTask::Replace { claims, .. } = &task {
        let is_allowed = input.spec.recovery.delete_lost_claims && !claims.is_empty();
        if !is_allowed && !input.observed.reach.hosting.is_on_machines {
            // A person who repeats the command would wipe the new node.
            if are_renewed(input, name, claims) {
                return Err(running(&format!(
                    "{name} has an empty disk, and its new node must join. Do not delete it \
                     again. If a NetworkPolicy still isolates the pod, delete that"
                )));
            }
            return Err((
                Box::new(Blocker::RecoveryNeedsCommand { why: BY_A_PERSON }),
                RECONCILE_EVERY,
            ));
        }
    }
    // Until the leader restarts, its group id can be written back.
    let can_be_undone = recovery.led.is_some() && step.kind == StepKind::ForgetGroup;
    if matches!(task, DatabaseTask::RestartPod { .. }) && would_stay_away(input, name) {
        // The status then explains the silence of the node. The same task is recorded only once.
        let last = recovery.last.take().filter(|last| last.task == task);
        recovery.last = last.or(Some(LastTask { node: name.clone(), task, at: input.now }));
        return Err((Box::new(Blocker::RecoveryNeedsCommand { why: IN_ITS_POD }), RECONCILE_EVERY));
    }
    let action = action(name, &task);
    if let Some(last) =
        recovery.last.as_ref().filter(|last| last.node == *name && last.task == task)
    {
        await_effect(input, last, &action, recovery.advance.as_ref())?;
    }
    recovery.is_irreversible |= !step.reversible && !can_be_undone;
    if *request == Request::Rejoin {
        recovery.restarted.insert(name.clone(), uid);
    } else {
        recovery.restarted.remove(name);
    }
    recovery.last = Some(LastTask { node: name.clone(), task, at: input.now });
    Ok(action)
}

fn failed(setback: Setback) -> Wait {
    (Box::new(Blocker::RecoveryStepFailed { setback }), RECONCILE_EVERY)
}

fn advanced(before: Option<&Advance>, unit: String, left: usize, now: Timestamp) -> Advance {
    match before.filter(|it| it.unit == unit) {
        Some(same) if same.left == left => same.clone(),
        before => {
            Advance { total: before.map_or(left, |it| it.total.max(left)), unit, left, at: now }
        }
    }
}

/// Returns a member that has served, and is silent now for another reason than its restart.
fn away(input: &PlanInput<'_>, recovery: &DatabaseRecovery) -> Option<String> {
    if matches!(recovery.last, Some(LastTask { task: DatabaseTask::RestartPod { .. }, .. })) {
        return None;
    }
    let is_needed =
        |host: HostId| recovery.served.contains(&host) && !recovery.lost.contains(&host);
    let mut silent =
        input.observed.nodes.iter().filter(|(_, view)| input.fresh(&view.node).is_err());
    silent
        .find(|(name, _)| input.journal.node(name).host.is_some_and(is_needed))
        .map(|(name, _)| name.to_string())
}

fn placement<'a>(input: &'a PlanInput<'_>) -> Option<&'a Placement> {
    input.observed.answers().find_map(|it| it.details.as_ref()?.placement.as_deref())
}

/// Returns the next table of a repair. Without the REST API a person may have to run each task, so the
/// repair then stays whole.
fn by_table(
    input: &PlanInput<'_>,
    recovery: &DatabaseRecovery,
    node: &PodName,
    task: DatabaseTask,
) -> DatabaseTask {
    let DatabaseTask::Repair { tablets } = task else { return task };
    let has_rest = input
        .observed
        .nodes
        .get(node)
        .and_then(|it| it.node.known())
        .is_some_and(|it| it.api.mode.is_some());
    let has_begun =
        matches!(&recovery.last, Some(LastTask { task: DatabaseTask::RepairTable { .. }, .. }));
    let all = placement(input).filter(|_| has_rest || has_begun).map(|it| it.to_repair(tablets));
    let mut left = recovery.unrepaired(&node.name, tablets, all.unwrap_or_default());
    left.pop_first().map_or(task, |table| DatabaseTask::RepairTable {
        tablets,
        table,
        is_last: left.is_empty(),
    })
}

/// Fails until the disks of the survivors were read, and have room for the tablets of this host.
fn has_room(input: &PlanInput<'_>, recovery: &DatabaseRecovery, host: HostId) -> Result<(), Wait> {
    let survey = answers::survey(input);
    let (view, placement) = (View::of(&survey), placement(input));
    let is_removing =
        recovery.last.as_ref().is_some_and(|it| it.task == DatabaseTask::RemoveExcluded { host })
            && view.as_ref().is_some_and(|it| !it.operations().is_empty());
    if is_removing || placement.is_some_and(|it| !it.names(host.0)) {
        return Ok(());
    }
    let is_read = |(view, placement): &(View<'_>, &Placement)| {
        view.members
            .iter()
            .all(|it| it.failure.is_some() || it.disk.is_some() || !placement.stores(it.host_id))
    };
    let why = match view.zip(placement).filter(is_read) {
        Some((view, placement)) => lack_of_space(&view, placement, host.0),
        None if recovery
            .advance
            .as_ref()
            .is_some_and(|it| input.now.duration_since(it.at) > DISKS_MAX) =>
        {
            Some("system.load_per_node does not show the disks of the survivors.".into())
        }
        None => {
            return Err((
                Box::new(Blocker::RecoveryStepRunning {
                    step: "read the free disk space of the survivors".into(),
                }),
                ASK_AGAIN_AFTER,
            ));
        }
    };
    why.map_or(Ok(()), |why| Err(failed(Setback::NoRoom { host, why })))
}

/// Whether scylla-operator's StatefulSet would not recreate this pod. The operator has no right to run
/// a command in a pod, so a person restarts its container.
fn would_stay_away(input: &PlanInput<'_>, pod: &PodName) -> bool {
    let is_managed =
        input.observed.reach.hosting.homes.get(pod).is_some_and(|home| home.is_managed);
    let mut before = input
        .observed
        .nodes
        .iter()
        .filter(|(it, _)| it.rack == pod.rack && it.ordinal < pod.ordinal);
    is_managed && before.any(|(_, view)| fresh(input.spec, &view.node).is_err())
}

/// Whether new claims of the pod have taken the place of all these.
fn are_renewed(input: &PlanInput<'_>, pod: &PodName, former: &[Claim]) -> bool {
    let present = input.observed.reach.hosting.homes.get(pod).map_or(&[][..], |home| &home.claims);
    let is_renewed =
        |old: &Claim| present.iter().any(|it| it.name == old.name && it.uid != old.uid);
    !former.is_empty() && former.iter().all(is_renewed)
}

/// Whether every member that is not lost answers. One that does not may be a replacement that
/// rebuilds its data.
fn is_whole(input: &PlanInput<'_>, recovery: &DatabaseRecovery) -> bool {
    let answers =
        || input.observed.nodes.values().filter_map(|view| fresh(input.spec, &view.node).ok());
    let mut members = answers().flat_map(|node| node.facts.member_ids());
    members.all(|host| {
        recovery.lost.iter().any(|lost| lost.0 == host)
            || answers().any(|it| it.facts.host_id == host)
    })
}

/// Fails while the same task, which was begun before, may still show its effect.
fn await_effect(
    input: &PlanInput<'_>,
    last: &LastTask,
    action: &Action,
    advance: Option<&Advance>,
) -> Result<(), Wait> {
    let failure =
        input.journal.failed_action.as_ref().filter(|failed| failed.action == action.request());
    let is_running = failure.is_some_and(|failed| failed.is_running);
    let pause = match last.task {
        DatabaseTask::RemoveHost { .. } if !is_idle(input, &last.node) => REPEAT_REMOVAL_AFTER,
        DatabaseTask::Exclude { .. } if failure.is_some() => ASK_AGAIN_AFTER,
        _ if is_running => ASK_AGAIN_AFTER,
        _ => REPEAT_AFTER,
    };
    let left = (last.at + pause).duration_since(input.now);
    if !left.is_positive() {
        return Ok(());
    }
    let blocker = failure.filter(|_| !is_running).map_or_else(
        || Blocker::RecoveryStepRunning {
            step: advance.map_or_else(|| action.to_string(), |it| format!("{action}: {it}")),
        },
        |failed| Blocker::NotDone { action: action.clone(), why: failed.error.clone() },
    );
    Err((Box::new(blocker), left))
}

/// Whether the node reports that no host is leaving and no repair runs. A request to remove a host
/// was then refused, or has never reached the node.
fn is_idle(input: &PlanInput<'_>, name: &PodName) -> bool {
    let node = input.observed.nodes.get(name).and_then(|view| fresh(input.spec, &view.node).ok());
    node.is_some_and(|it| it.under_way.is_empty())
}
