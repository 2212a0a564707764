//! Brings back a survivor that has neither a group id nor `recovery_leader`. No check can prevent that: another
//! writer may remove the key while the node stops. The same can happen to the key of a replacement.

use super::{absent, context::Context, interrupted, pacing};
use crate::{
    crd::RecoveryMode,
    observation::{HostId, NodeName},
    plan::blocker::Blocker,
    scylla::{
        input::{Draft, PlanInput},
        instance::Service,
        procedure::writes::{LEADER_KEY, REPLACE_KEY},
        upgrade,
    },
    stored::journal::{DatabaseTask, LastTask, Mark, Milestone, RecoveryState, change_key},
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeSet;
use uuid::Uuid;

/// A service that is still down this long after its restart is started again.
const RESTART_AGAIN_AFTER: SignedDuration = SignedDuration::from_mins(1);
/// A server that has ended after so many starts has another problem, or a person keeps it off.
const STARTS_MAX: u32 = 3;
/// For so long, the repair of the key explains why a pod is unresponsive.
const REPAIR_SHOWN_FOR: SignedDuration = SignedDuration::from_mins(5);
/// A container may keep the file of its start. It is restarted if its node is unresponsive this long after the repair.
const STARTS_WITHIN: SignedDuration = SignedDuration::from_mins(1);
/// A new node usually asks for its replacement within this time after it has got its disk.
pub(super) const ASKS_WITHIN: SignedDuration = SignedDuration::from_secs(45);

/// Records which survivors have no group id, as long as they can say so.
pub(super) fn note(input: &PlanInput<'_>, state: &mut RecoveryState) {
    for (name, answer) in input.inventory.nodes() {
        let Some(node) = answer.known().filter(|node| node.facts.unread.is_empty()) else {
            continue;
        };

        if node.facts.group.is_none() {
            state.without_group.insert(name.clone());
        } else if node.facts.group != Some(state.group.0) {
            state.without_group.remove(name);
        }
    }
}

/// Returns the plan that helps such a survivor, or else `waiting`.
pub(super) fn plan(context: Context<'_>, declared: &BTreeSet<Uuid>, mut waiting: Draft) -> Draft {
    let Context { input, state } = context;

    let is_absent =
        |node: &&NodeName| input.node(node).is_none() && context.surviving_host(node).is_some();
    let (Some(node), Some(led)) = (state.without_group.iter().find(is_absent), &state.led) else {
        return waiting;
    };
    if !may_act(context, declared) {
        return waiting;
    }

    if context.inventory().is_outdated(node, absent::INSPECT_EVERY) {
        waiting.report.needs.machines.insert(node.clone());
    }
    if let Some(refusal) = interrupted::failed_start(context, node) {
        waiting.report.blockers = vec![refusal];
        waiting.report.database_recovery = None;
        return waiting;
    }

    if let Some(task) = remedy(context, led.leader, node) {
        return begin(context, LastTask { node: node.clone(), task, at: input.now });
    }

    let is_repair = |last: &LastTask| {
        last.node == *node
            && matches!(last.task, DatabaseTask::Configure { .. })
            && input.now.duration_since(last.at) < REPAIR_SHOWN_FOR
    };
    if state.last.as_ref().is_some_and(is_repair) && context.supervisor(node).retries_starts {
        let step = format!(
            "another writer has removed {LEADER_KEY}, which is back now. {node} must start with it"
        );
        waiting.report.blockers = vec![Blocker::RecoveryStepRunning { step }];
    }

    waiting
}

/// Whether the approval still holds, and no lost host answers.
fn may_act(context: Context<'_>, declared: &BTreeSet<Uuid>) -> bool {
    let Context { input, state } = context;
    let spec = &input.request.recovery;
    let is_approved = context.powers().carries_out
        && context.returned_hosts().is_empty()
        && spec.mode != RecoveryMode::Disabled
        && spec.approved_plan_hash.as_ref() == Some(&state.plan_hash);

    (state.is_irreversible() || is_approved)
        && state.lost.iter().map(|host| &host.0).eq(declared)
        && input.inventory.answers().all(|node| !declared.contains(&node.facts.host_id))
}

fn begin(context: Context<'_>, begun: LastTask) -> Draft {
    let input = context.input;
    let LastTask { node, task, .. } = &begun;

    let mut plan = if context.needs_person(node, task) {
        absent::await_start(context, &begun)
    } else {
        upgrade::recovering(input, upgrade::uncontested(input, pacing::action(node, task)))
    };
    let acts = !plan.actions.is_empty();

    let mut state = context.state.clone();
    if matches!(task, DatabaseTask::RestartPod { .. }) {
        state.pass(Milestone::NoReturn);
        if acts {
            *plan.state.changes.entry(change_key::of_start(node)).or_default() += 1;
        }
    }

    // A change that is no longer repeated keeps its time.
    if acts || state.last.as_ref().is_none_or(|last| last.task != *task) {
        state.last = Some(begun);
    }

    plan.state.recovery = Some(state);
    plan
}

fn remedy(context: Context<'_>, leader: HostId, node: &NodeName) -> Option<DatabaseTask> {
    let Context { input, state } = context;
    let supervisor = context.supervisor(node);

    let seen = context.inventory().inspection(node).filter(|seen| seen.age.is_zero())?;
    let naming =
        DatabaseTask::Configure { key: LEADER_KEY.into(), value: Some(leader.to_string()) };
    if !seen.file()?.has(LEADER_KEY, Some(&leader.to_string())) {
        return Some(naming);
    }

    // A run may be killed between the record of a restart and its request.
    let last = state.last.as_ref()?;
    let starts = input.state.changes.get(&change_key::of_start(node)).copied().unwrap_or_default();
    let is_overdue = matches!(last.task, DatabaseTask::RestartPod { .. })
        && last.node == *node
        && starts < STARTS_MAX
        && (!supervisor.retries_starts || interrupted::has_lacked_key(context, node))
        && input.now.duration_since(last.at) >= RESTART_AGAIN_AFTER;
    if last.task != naming && !is_overdue {
        return None;
    }

    // A survivor that starts before the leader finds the former group, and crashes.
    let has_founded = context
        .leader()
        .and_then(|leader| leader.facts.group)
        .is_some_and(|group| group != state.group.0);
    let may_start = has_founded || input.state.host_of(node) == Some(leader);

    let uid = input.inventory.incarnation(node)?;
    (may_start && needs_start(context, node, last)).then_some(DatabaseTask::RestartPod { uid })
}

/// Whether an unresponsive survivor needs a restart to get the key that this task has put back.
fn needs_start(context: Context<'_>, node: &NodeName, repair: &LastTask) -> bool {
    let input = context.input;
    if !context.supervisor(node).retries_starts {
        let seen = context.inventory().inspection(node);
        return seen.is_some_and(|seen| matches!(seen.service, Some(Service::Ended(_))));
    }

    // The kubelet may also have given a new pod the former ConfigMap.
    let has_former_file = interrupted::has_lacked_key(context, node)
        || input.pod(node).is_some_and(|pod| pod.since <= repair.at);
    has_former_file && input.now.duration_since(repair.at) >= STARTS_WITHIN
}

/// Says why no replacement has begun, if its key was gone for a moment. Without the key, a new node may have founded or
/// joined a cluster, so only an empty disk helps.
pub(super) fn unbegun_replacement(context: Context<'_>) -> Option<String> {
    let Context { input, state } = context;
    let (host, last) =
        state.replacing().filter(|(host, _)| state.has(&Mark::RevertedKey(*host)))?;
    let instance = context.inventory().instance(&last.node)?;
    let file = instance
        .inspection
        .as_ref()?
        .file()
        .filter(|file| file.has(REPLACE_KEY, Some(&host.to_string())))?;

    let activity = input.inventory.answers().find_map(|node| node.samples.activity.as_ref())?;
    let is_idle = activity.replaced.is_empty()
        && activity.requests.iter().all(|request| request.ended.is_some() || request.is_abandoned);
    if !is_idle || input.now.duration_since(instance.emptied_at?) < ASKS_WITHIN {
        return None;
    }

    let writer = file
        .shared
        .as_ref()
        .map_or_else(|| "another writer".into(), |shared| shared.writer.to_string());
    Some(format!(
        "{writer} has removed {REPLACE_KEY} while {} started, and that node has not asked for \
         the replacement. Its log shows whether it is only slow",
        last.node
    ))
}
