//! Demands that pods are Ready. `OnDelete` switches off the same checks of Kubernetes.

use crate::{
    crd::Diagnostic,
    observation::{HostId, NodeName, PodState},
    scylla::{
        coverage::Check,
        upgrade::{
            context::{ActiveRoll, Context},
            reason::{
                pod::{PodReason, UnreadyPod},
                returning::ReturnReason,
                wait::Wait,
            },
            roll::{Batch, HaltReason},
        },
    },
    stored::journal::{Turn, TurnStage},
};
use uuid::Uuid;

/// Says why the pod of this host is not Ready. Kubernetes also gives a reason for a missing pod.
pub(crate) fn failure(context: Context<'_>, host: Uuid) -> Option<&str> {
    failure_of_pod(context, context.node(host)?)
}

fn failure_of_pod<'a>(context: Context<'a>, name: &NodeName) -> Option<&'a str> {
    if !context.covers(Check::Readiness) {
        return None;
    }

    // A deleted pod leaves its Services at once, although its condition follows later.
    let pod = context.input.pod(name);
    if pod.is_some_and(|pod| matches!(pod.state, PodState::Ending | PodState::Hanging(_))) {
        return Some("the pod is being deleted");
    }

    Some(context.inventory().readiness(name)?.as_ref().err()?)
}

/// Whether the server of this pod has failed, or its container cannot start. One that only starts
/// slowly, or joins, has not.
pub(crate) fn has_failed(context: Context<'_>, name: &NodeName) -> bool {
    let Some(pod) = context.input.pod(name).filter(|_| context.input.node(name).is_none()) else {
        return false;
    };
    let inspection = context.inventory().inspection(name);

    match pod.state {
        PodState::Broken(_) => true,
        PodState::Running => {
            inspection.is_some_and(|inspection| inspection.start_failure.is_some())
        }
        _ => pod.state.has_crashed(),
    }
}

/// Whether this pod has lost the volume of its member, so that no restart and no commit fixes it.
pub(crate) fn is_emptied(context: Context<'_>, name: &NodeName) -> bool {
    let Some(view) = context.view.filter(|_| context.input.node(name).is_none()) else {
        return false;
    };
    let places = context.inventory().places();

    view.members.iter().any(|member| {
        let is_wiped = places.is_some_and(|places| places.wiped.contains(&HostId(member.host_id)));
        let is_empty = is_wiped || view.cluster_facts.has_empty_disk(&name.name);
        (is_empty && member.node == name.name)
            || view.cluster_facts.emptied_pods(&member.node, member.heard).contains(&&name.name)
    })
}

/// Returns the word for `--lost` that means the member of this emptied pod, unless several members may be meant.
fn lost_name(context: Context<'_>, pod: &NodeName) -> Option<String> {
    let dead = context.view?.those(|member| member.state.is_dead());

    match dead[..] {
        _ if dead.iter().any(|member| member.certain_name() == pod.name) => Some(pod.name.clone()),
        [only] => Some(only.host_id.to_string()),
        _ => None,
    }
}

/// Whether each member answers in another pod. The node of this pod has then left, or never joined.
fn has_no_member(context: Context<'_>, name: &NodeName) -> bool {
    let Some(view) = context.view.filter(|view| !view.members.is_empty()) else { return false };

    view.members.iter().all(|member| {
        let pod = context.node(member.host_id);
        pod.is_some_and(|pod| pod != name && context.input.node(pod).is_some())
    })
}

fn diagnostic<'a>(context: Context<'a>, name: &NodeName) -> Option<&'a Diagnostic> {
    context.inventory().pods()?.observed.environment.diagnostics.get(&name.name)?.worst()
}

/// Returns the pods that are not Ready, in the order of their StatefulSets.
pub(crate) fn unready(context: Context<'_>) -> Vec<UnreadyPod> {
    let mut pods = Vec::new();
    for name in context.input.inventory.names() {
        if let Some(why) = failure_of_pod(context, name) {
            pods.push(UnreadyPod {
                namespace: context.input.inventory.namespace().into(),
                name: name.clone(),
                why: why.into(),
                has_failed: has_failed(context, name),
                diagnostic: diagnostic(context, name).cloned(),
                is_emptied: is_emptied(context, name),
                lost_name: lost_name(context, name),
                has_no_member: has_no_member(context, name),
            });
        }
    }

    pods
}

/// Whether Kubernetes creates the later pod only while the earlier one is Ready.
pub(crate) fn holds_back(context: Context<'_>, earlier: &NodeName, later: &NodeName) -> bool {
    // A StatefulSet that cannot be read may have the default policy.
    let is_ordered = !context.input.set_of(later).is_some_and(|set| set.parallel);

    is_ordered && earlier.rack == later.rack && earlier.ordinal < later.ordinal
}

/// Whether this pod is missing, and cannot come before an earlier one is Ready.
pub(crate) fn awaits_predecessor(context: Context<'_>, name: &NodeName) -> bool {
    context.input.pod(name).is_none()
        && unready(context).iter().any(|pod| holds_back(context, &pod.name, name))
}

/// Returns what a pod in its bake time lacks. Fails once its node has served for too long without that.
pub(crate) fn judge(
    active: ActiveRoll<'_>,
    turn: &Turn,
) -> Result<Option<ReturnReason>, HaltReason> {
    let (TurnStage::Restarting, Some(why)) = (turn.stage, failure(active.context, turn.host))
    else {
        return Ok(None);
    };

    let deadline = active.context.request.ready_within;
    if turn.back_at.is_some_and(|at| active.view.age(at).abs() >= deadline) {
        let why = format!("its node serves, but its pod is not Ready: {why}");
        return Err(HaltReason { why, alarm: None });
    }

    Ok(Some(ReturnReason::Readiness(why.into())))
}

/// Fails if another pod is not Ready, unless the next one is not Ready either, and would return.
pub(crate) fn of_others(active: ActiveRoll<'_>, batch: &Batch) -> Result<(), Wait> {
    let context = active.context;
    let (next_host, next) = context.first_of(batch)?;

    let is_ready = failure(context, next_host).is_none();
    let is_fix = context.is_rollback()
        || !active.serves(next_host)
        || active.roll.turns.iter().any(|turn| turn.is_suspect && turn.host == next_host);
    let outdated = context.nodes(active.order());

    for pod in unready(context).into_iter().filter(|pod| pod.name != *next) {
        if holds_back(context, &pod.name, next) {
            return Err(Wait::held(PodReason::UnreadyPredecessor { pod, next: next.clone() }));
        }

        // A pod that has the change may be unready because of it.
        let has_change = !outdated.contains(&pod.name) && !awaits_predecessor(context, &pod.name);
        if is_ready || (!is_fix && has_change) {
            return Err(Wait::held(PodReason::Unready(pod)));
        }
    }

    Ok(())
}

/// Finds an unready pod that needs its restart, and a pod behind it that is down. The first must not
/// stop before the second is back, and the second does not return before the first is Ready.
pub(crate) fn deadlock(active: ActiveRoll<'_>) -> Option<(Uuid, PodReason)> {
    let context = active.context;

    // A pod that has never joined costs no vote. A member may run in one that we cannot identify.
    let pods_of_members: Vec<_> =
        active.view.members.iter().map(|member| context.node(member.host_id)).collect();
    let is_member = |name| pods_of_members.contains(&None) || pods_of_members.contains(&Some(name));

    let needs_restart = |turn: &&Turn| turn.awaits_stop() && active.job.chosen.contains(&turn.host);
    let waiting: Vec<_> = active.roll.turns.iter().filter(needs_restart).collect();

    let pods = unready(context);
    let needs_creation = |pod: &&UnreadyPod| {
        let is_outdated = waiting.iter().any(|turn| context.node(turn.host) == Some(&pod.name));
        let is_stray = !pods_of_members.contains(&Some(&pod.name));
        context.input.pod(&pod.name).is_none() || (pod.has_failed && (is_outdated || is_stray))
    };
    let down = pods.iter().filter(needs_creation).find(|pod| is_member(&pod.name))?;
    let first = pods.iter().find(|pod| holds_back(context, &pod.name, &down.name))?;

    let host = waiting.iter().find(|turn| context.node(turn.host) == Some(&first.name))?.host;
    let obstacle = PodReason::Deadlock { pod: first.clone(), down: down.name.clone() };
    (active.serves(host) && failure(context, host).is_some()).then_some((host, obstacle))
}
