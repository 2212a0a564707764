//! Brings back a survivor that has neither a group id nor `recovery_leader`. No check can prevent that: another
//! writer may remove the key while the node stops. The same can happen to the key of a replacement.

use super::{absent, interrupted, task};
use crate::{
    dialect::scylla::{
        node::PlanInput,
        procedure::{
            runner,
            writes::{LEADER_KEY, REPLACE_KEY},
        },
    },
    model::{
        blocker::Blocker,
        crd::{Phase, RecoveryMode},
        journal::{DatabaseRecovery, DatabaseTask, LastTask, change_key},
        observe::{HostId, PodName, Service},
        plan::Plan,
    },
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeSet;
use uuid::Uuid;

/// A service that is still down this long after its restart is started again.
const RESTART_AGAIN_AFTER: SignedDuration = SignedDuration::from_mins(1);
/// A server that has ended after so many starts has another problem, or a person keeps it off.
const STARTS_MAX: u32 = 3;
/// A container may keep the file of its start. It is restarted if its node is silent this long after the repair.
const POD_PATIENCE: SignedDuration = SignedDuration::from_mins(1);
/// A new node usually asks for its replacement within this time after it has got its disk.
const ASKS_WITHIN: SignedDuration = SignedDuration::from_secs(45);

/// Records which survivors have no group id, as long as they can say so.
pub(super) fn note(input: &PlanInput<'_>, recovery: &mut DatabaseRecovery) {
    for (name, view) in input
        .observed
        .nodes
        .iter()
        .filter(|_| recovery.led.is_some() && recovery.ended_at.is_none())
    {
        match view.node.known().filter(|it| it.facts.unread.is_empty()).map(|it| it.facts.group) {
            Some(None) => drop(recovery.without_group.insert(name.clone())),
            Some(Some(group)) if group != recovery.group.0 => {
                recovery.without_group.retain(|it| it != name);
            }
            _ => {}
        }
    }
}

/// Returns the plan that helps such a survivor, or else `waiting`.
pub(super) fn plan(input: &PlanInput<'_>, declared: &BTreeSet<Uuid>, mut waiting: Plan) -> Plan {
    let spec = &input.spec.recovery;
    let may_act = |it: &&DatabaseRecovery| {
        let is_ordered = spec.carry_out
            && spec.mode != RecoveryMode::Disabled
            && spec.approved_plan_hash.as_ref() == Some(&it.plan_hash);
        (it.is_irreversible || is_ordered)
            && it.lost.iter().map(|it| &it.0).eq(declared)
            && input.observed.answers().all(|it| !declared.contains(&it.facts.host_id))
    };
    let Some(recovery) = input.journal.active_database_recovery().filter(may_act) else {
        return waiting;
    };
    let is_silent = |name: &&PodName| {
        input.node(name).is_none()
            && input.journal.node(name).host.is_some_and(|it| !declared.contains(&it.0))
    };
    let Some((node, led)) =
        recovery.without_group.iter().find(is_silent).zip(recovery.led.as_ref())
    else {
        return waiting;
    };
    if input.observed.reach.hosting.is_outdated(node, absent::INSPECT_EVERY) {
        waiting.report.guidance.needs.machines.insert(node.clone());
    }
    if let Some(refusal) = interrupted::failed_start(input, recovery, node) {
        (waiting.report.blockers, waiting.report.database_recovery) = (vec![refusal], None);
        return waiting;
    }
    let Some(task) = remedy(input, recovery, led.leader, node) else {
        let is_repaired = |it: &LastTask| {
            it.node == *node
                && matches!(it.task, DatabaseTask::Configure { .. })
                && input.now.duration_since(it.at) < 5 * POD_PATIENCE
        };
        if recovery.last.as_ref().is_some_and(is_repaired)
            && !input.observed.reach.hosting.is_on_machines
        {
            let step = format!(
                "another writer has removed {LEADER_KEY}, which is back now. {node} must start \
                 with it"
            );
            waiting.report.blockers = vec![Blocker::RecoveryStepRunning { step }];
        }
        return waiting;
    };
    let last = LastTask { node: node.clone(), task, at: input.now };
    let mut plan = if task::would_stay_away(input, node, &last.task) {
        absent::await_start(input, &last)
    } else {
        runner::plan(
            input,
            Phase::Recovering,
            runner::uncontested(input, task::action(node, &last.task)),
        )
    };
    if matches!(last.task, DatabaseTask::RestartPod { .. }) && !plan.actions.is_empty() {
        *plan.journal.changes.entry(change_key::of_start(node)).or_default() += 1;
    }
    if let Some(recovery) = &mut plan.journal.database_recovery {
        recovery.is_irreversible |= matches!(last.task, DatabaseTask::RestartPod { .. });
        // A change that is no longer repeated keeps its time.
        if !plan.actions.is_empty() || recovery.last.as_ref().is_none_or(|it| it.task != last.task)
        {
            recovery.last = Some(last);
        }
    }
    plan
}

fn remedy(
    input: &PlanInput<'_>,
    recovery: &DatabaseRecovery,
    leader: HostId,
    node: &PodName,
) -> Option<DatabaseTask> {
    let seen = input.observed.reach.hosting.inspection(node).filter(|it| it.age.is_zero())?;
    let naming =
        DatabaseTask::Configure { key: LEADER_KEY.into(), value: Some(leader.to_string()) };
    if !seen.file()?.has(LEADER_KEY, Some(&leader.to_string())) {
        return Some(naming);
    }
    // The kubelet may have given a new pod the former ConfigMap.
    let lacked_key = seen.last_error.as_ref().is_some_and(|it| it.contains(interrupted::NO_GROUP));
    // A run may be killed between the record of a restart and its request.
    let is_overdue = |it: &LastTask| {
        matches!(it.task, DatabaseTask::RestartPod { .. })
            && it.node == *node
            && input
                .journal
                .changes
                .get(&change_key::of_start(node))
                .is_none_or(|it| *it < STARTS_MAX)
            && (input.observed.reach.hosting.is_on_machines || lacked_key)
            && input.now.duration_since(it.at) >= RESTART_AGAIN_AFTER
    };
    let repair = recovery.last.as_ref().filter(|it| it.task == naming || is_overdue(it))?;
    let pod = input.pod(node)?;
    let is_down = if input.observed.reach.hosting.is_on_machines {
        matches!(seen.service, Some(Service::Ended(_)))
    } else {
        (lacked_key || pod.since <= repair.at)
            && input.now.duration_since(repair.at) >= POD_PATIENCE
    };
    // A survivor that starts before the leader finds the former group, and crashes.
    let may_start = input.journal.node(node).host == Some(leader)
        || input.observed.answers().any(|it| {
            it.facts.host_id == leader.0 && it.facts.group.is_some_and(|it| it != recovery.group.0)
        });
    (is_down && may_start).then(|| DatabaseTask::RestartPod { uid: pod.uid.clone() })
}

/// Says why no replacement has begun, if its key was gone for a moment. Without the key, a new node may have founded or
/// joined a cluster, so only an empty disk helps.
pub(super) fn unbegun_replacement(input: &PlanInput<'_>) -> Option<String> {
    let recovery = input.journal.active_database_recovery()?;
    let (host, last) =
        recovery.replacing().filter(|it| recovery.done.contains(&task::revert_mark(it.0)))?;
    let home = input.observed.reach.hosting.homes.get(&last.node)?;
    let file = home
        .inspection
        .as_ref()?
        .file()
        .filter(|it| it.has(REPLACE_KEY, Some(&host.to_string())))?;
    let activity = input.observed.answers().find_map(|it| it.samples.activity.as_ref())?;
    let is_idle = activity.replaced.is_empty()
        && activity.requests.iter().all(|it| it.ended.is_some() || it.is_abandoned);
    (is_idle && input.now.duration_since(home.emptied_at?) >= ASKS_WITHIN).then(|| {
        let writer = file
            .shared
            .as_ref()
            .map_or_else(|| "another writer".into(), |it| it.writer.to_string());
        format!(
            "{writer} has removed {REPLACE_KEY} while {} started, and that node has not asked for \
             the replacement. Its log shows whether it is only slow",
            last.node
        )
    })
}
