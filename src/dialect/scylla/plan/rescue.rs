//! Brings back a survivor that has neither a group id nor `recovery_leader`. No check can prevent that: another
//! writer may remove the key while the node stops.

use super::{absent, task};
use crate::{
    dialect::scylla::{node::PlanInput, procedure::runner, recovery::writes::LEADER_KEY},
    model::{
        crd::{Phase, RecoveryMode},
        journal::{DatabaseRecovery, DatabaseTask, LastTask},
        observe::{HostId, PodName, Service},
        plan::Plan,
    },
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeSet;
use uuid::Uuid;

/// The time between two inspections of the machine of a silent survivor.
const INSPECT_EVERY: SignedDuration = SignedDuration::from_secs(5);
/// A service that is still down this long after its restart is started again.
const RESTART_AGAIN_AFTER: SignedDuration = SignedDuration::from_mins(1);
/// A server that has ended after so many starts has another problem, or a person keeps it off.
const STARTS_MAX: u32 = 3;
/// A container may keep the file of its start. It is restarted if its node is silent this long after the repair.
const POD_PATIENCE: SignedDuration = SignedDuration::from_mins(1);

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
    if input.observed.reach.hosting.is_outdated(node, INSPECT_EVERY) {
        waiting.report.guidance.needs.machines.insert(node.clone());
    }
    let Some(task) = remedy(input, recovery, led.leader, node) else { return waiting };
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
        *plan.journal.changes.entry(starts(node)).or_default() += 1;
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

/// Names the count of the starts of this survivor.
fn starts(node: &PodName) -> String {
    format!("start {node} with {LEADER_KEY}")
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
    // A run may be killed between the record of a restart and its request.
    let is_overdue = |it: &LastTask| {
        matches!(it.task, DatabaseTask::RestartPod { .. })
            && it.node == *node
            && input.journal.changes.get(&starts(node)).is_none_or(|it| *it < STARTS_MAX)
            && input.observed.reach.hosting.is_on_machines
            && input.now.duration_since(it.at) >= RESTART_AGAIN_AFTER
    };
    let repair = recovery.last.as_ref().filter(|it| it.task == naming || is_overdue(it))?;
    let pod = input.pod(node)?;
    let is_down = if input.observed.reach.hosting.is_on_machines {
        matches!(seen.service, Some(Service::Ended(_)))
    } else {
        pod.since <= repair.at && input.now.duration_since(repair.at) >= POD_PATIENCE
    };
    // A survivor that starts before the leader finds the former group, and crashes.
    let may_start = input.journal.node(node).host == Some(leader)
        || input.observed.answers().any(|it| {
            it.facts.host_id == leader.0 && it.facts.group.is_some_and(|it| it != recovery.group.0)
        });
    (is_down && may_start).then(|| DatabaseTask::RestartPod { uid: pod.uid.clone() })
}
