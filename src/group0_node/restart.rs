//! Restarts one pod at a time. A restart waits until the pod's template is updated. It also waits
//! until the health check ([`gate`]), `spec.pacing` and `spec.window` allow it. This code is used
//! for the rolling restart, for its rollback, and for restarts after the point of no return.

use super::{gate, input::PlanInput, node::NodeView};
use crate::{
    crd::Phase,
    observation::{NodeName, Part, Pod, PodState, Set, UpgradeState},
    plan::{Plan, blocker::Blocker, timing::after, window},
    stored::journal::{Action, Intent, Journal},
};
use k8s_openapi::jiff::Timestamp;
use std::{cmp::Reverse, time::Duration};

/// Returns a blocker for each pod that cannot be read, or `None` if all can be read. While a pod
/// cannot be read, the operator knows neither which pod to restart next nor whether all pods have
/// the Raft flag.
pub(super) fn unreadable_pods(input: &PlanInput<'_>) -> Option<Vec<Blocker>> {
    let unreadable = |(name, view): (&NodeName, &NodeView)| {
        let why = input.current_pod(name, view).err()?;
        Some(Blocker::NodeUnknown { node: name.clone(), why })
    };
    let waiting: Vec<_> = input.observed.nodes.iter().filter_map(unreadable).collect();
    (!waiting.is_empty()).then_some(waiting)
}

/// Returns the next pod to recreate, out of those for which `needs_recreation` returns `true`. Pods
/// whose node is down or did not become ready in time come first, because they need a restart in
/// any case. The others follow rack by rack, from the highest ordinal down.
pub(super) fn next_pod<'a>(
    input: &PlanInput<'a>,
    needs_recreation: impl Fn(&NodeName, &Pod) -> bool,
) -> Option<(&'a NodeName, &'a NodeView)> {
    let order = |name: &NodeName, view: &NodeView| {
        (!input.needs_restart(name, view), name.rack, Reverse(name.ordinal))
    };
    let candidates = input.observed.nodes.iter().filter(|(name, view)| {
        input.current_pod(name, view).is_ok_and(|pod| needs_recreation(name, pod))
    });
    candidates.min_by_key(|(name, view)| order(name, view))
}

/// Returns the reason why this node is unhealthy, which is usually that it is still starting.
/// Returns `None` if the node is healthy or needs a restart.
pub(super) fn still_starting(
    input: &PlanInput<'_>,
    name: &NodeName,
    view: &NodeView,
) -> Option<Blocker> {
    input.healthy(name, view).err().filter(|_| !input.needs_restart(name, view))
}

/// Recreates this pod as soon as the health check passes and both `spec.pacing` and `spec.window`
/// allow a restart. A pod that cannot start, for example because its image is missing, is recreated
/// at once, because it serves no clients.
pub(super) fn recreate_gated(
    input: &PlanInput<'_>,
    phase: Phase,
    (name, view): (&NodeName, &NodeView),
    allowed: &[UpgradeState],
) -> Plan {
    if view.pod.known().is_some_and(|pod| matches!(pod.state, PodState::Broken(_))) {
        return recreate(input, phase, name, view);
    }
    let mut waiting: Vec<_> = still_starting(input, name, view).into_iter().collect();
    waiting.extend(gate::blockers(input, Some(name), allowed));
    if !waiting.is_empty() {
        return wait_for_gate(input, phase, waiting);
    }
    let journal = gate_passed(input);
    let input = &input.with(&journal);
    paced(input, phase, true).unwrap_or_else(|| recreate(input, phase, name, view))
}

pub(super) fn wait_for_gate(input: &PlanInput<'_>, phase: Phase, waiting: Vec<Blocker>) -> Plan {
    let mut plan = input.wait(phase, waiting);
    plan.journal.gate_held_since = None;
    plan
}

pub(super) fn gate_passed(input: &PlanInput<'_>) -> Journal {
    Journal {
        gate_held_since: input.journal.gate_held_since.or(Some(input.now)),
        ..input.journal.clone()
    }
}

/// If `spec.pacing` or `spec.window` does not allow the next step yet, returns a plan that waits.
/// `between_nodes` says whether this step is a restart, because `pacing.minSecondsBetweenNodes`
/// applies only to restarts.
pub(super) fn paced(input: &PlanInput<'_>, phase: Phase, between_nodes: bool) -> Option<Plan> {
    let later = |at: Option<Timestamp>, seconds: u32| {
        let until = after(at?, Duration::from_secs(seconds.into()));
        (until > input.now).then_some(until)
    };
    let pacing = &input.spec.pacing;
    let baking = later(input.journal.gate_held_since, pacing.bake_seconds)
        .map(|until| (Blocker::Baking { until }, until));
    let last_restart = input.journal.last_restart_at.filter(|_| between_nodes);
    let pacing = || {
        let until = later(last_restart, pacing.min_seconds_between_nodes)?;
        Some((Blocker::Pacing { until }, until))
    };
    let (why, until) =
        baking.or_else(pacing).or_else(|| window::wait(input.spec.window.as_ref()?, input.now))?;
    Some(Plan { reconcile_at: until, ..input.wait(phase, vec![why]) })
}

/// Returns the actions that update the pod templates before pods are recreated. If `flag` is
/// `true`, the actions add the Raft flag (`consistent_cluster_management`); otherwise they remove
/// it. The operator does not remove a flag that somebody else has set in a template.
pub(super) fn templates(input: &PlanInput<'_>, flag: bool) -> Vec<Action> {
    let is_other = |set: &&Set| {
        if flag { !(set.flag && set.hold) } else { (set.flag || set.hold) && !set.kept }
    };
    let others = input.observed.sets.iter().filter_map(Part::known).filter(is_other);
    others
        .map(|set| Action::SetTemplate { set: set.name.clone(), version: set.version, flag })
        .collect()
}

/// Returns a plan that updates the pod templates and waits until Kubernetes has processed the
/// update. Without this wait, a pod could be recreated from the old template and would need a
/// second restart. Returns `None` if there is nothing to update or wait for.
///
/// If a StatefulSet cannot be read, the plan only waits and updates nothing, because another
/// `Group0Upgrade` may own that StatefulSet by now.
pub(super) fn templates_first(input: &PlanInput<'_>, phase: Phase, flag: bool) -> Option<Plan> {
    let sets: Vec<_> =
        (0..input.spec.cluster_ref.stateful_sets.len()).map(|rack| input.set_of(rack)).collect();
    let unknown: Vec<_> = sets.iter().filter_map(|set| set.as_ref().err()).cloned().collect();
    if !unknown.is_empty() {
        return Some(input.wait(phase, unknown));
    }
    let actions = templates(input, flag);
    let blocker = |set: &&Set| match set {
        set if set.kept && !flag => Some(Blocker::FlagOfOthers { set: set.name.clone() }),
        set => (!set.settled).then(|| Blocker::TemplateUnsettled { set: set.name.clone() }),
    };
    let waiting: Vec<_> = sets.iter().flatten().filter_map(blocker).collect();
    (!actions.is_empty() || !waiting.is_empty())
        .then(|| Plan { actions, ..input.wait(phase, waiting) })
}

/// Returns the plan that recreates this pod, and records the restart in the journal.
pub(super) fn recreate(
    input: &PlanInput<'_>,
    phase: Phase,
    name: &NodeName,
    view: &NodeView,
) -> Plan {
    let mut plan = input.wait(phase, Vec::new());
    let Some(pod) = view.pod.known() else { return plan };
    plan.journal.last_restart_at = Some(input.now);
    plan.journal.gate_held_since = None;
    if phase == Phase::Rolling {
        plan.journal.halted = None;
        plan.journal.canary =
            flagged(input).next().is_none().then(|| name.clone()).or(plan.journal.canary);
    }
    let action =
        Action::Recreate { node: name.clone(), uid: pod.uid.clone(), version: pod.version };
    plan.journal.last_restart =
        Some(Intent { action: action.clone(), epoch: input.journal.epoch, at: input.now });
    plan.actions.push(action);
    plan
}

pub(super) fn flagged<'a>(input: &PlanInput<'a>) -> impl Iterator<Item = &'a Pod> {
    input.observed.nodes.values().filter_map(|view| view.pod.known()).filter(|pod| pod.flag)
}

/// Returns the plan that recreates a pod which could not run, once the template of this pod has
/// changed.
pub(super) fn recreate_corrected(input: &PlanInput<'_>, phase: Phase) -> Option<Plan> {
    let is_correctable = |(name, view): &(&NodeName, &NodeView)| {
        let (Ok(pod), Ok(set)) = (input.current_pod(name, view), input.set_of(name.rack)) else {
            return false;
        };
        matches!(pod.state, PodState::Broken(_))
            && set.settled
            && set.template_hash != pod.template_hash
    };
    let (name, view) = input.observed.nodes.iter().find(is_correctable)?;
    let mut plan = recreate(input, phase, name, view);
    plan.journal.template_hash = Some(hash_with_correction(input, name.rack)?);
    plan.journal.halted = None;
    Some(plan)
}

/// Returns the journal's hash of the templates, with the present template of this rack. The templates of
/// the other racks may have changed as well, and nobody has checked those changes.
pub(super) fn hash_with_correction(input: &PlanInput<'_>, corrected: usize) -> Option<String> {
    let present = Some(input.racks().template_hash()).filter(|hash| !hash.contains('?'))?;
    let former = input.journal.template_hash.as_deref().unwrap_or(&present).split(' ');
    let both = former.zip(present.split(' ')).enumerate();
    let hashes =
        both.map(|(rack, (former, present))| if rack == corrected { present } else { former });
    Some(hashes.collect::<Vec<_>>().join(" "))
}
