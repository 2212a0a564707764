//! Brings a new pod template to a cluster that has completed its upgrade. It uses the restarts of
//! [`restart`], and halts while a changed pod is bad. A revert or a correction replaces that pod first.

use super::{gate, input::PlanInput, node::NodeView, restart};
use crate::{
    crd::Phase,
    observation::{NodeName, Pod, PodState, UpgradeState},
    plan::{Plan, blocker::Blocker, remedy::Remedy, report::child_run_id, timing::after},
    stored::journal::{Ended, Journal, Work},
};
use std::time::Duration;

/// The default of `spec.rollout.watchSeconds`.
const WATCH_SECONDS: u32 = 15;
/// Fewer voters have no majority while one of them restarts.
const VOTERS_MIN: usize = 3;

/// The restarts get this phase, because `Rolling` means the restarts of the upgrade to them.
const UPGRADED: Phase = Phase::Complete;

/// `upgraded` is the plan of the completed upgrade. Its blockers say what the cluster lacks.
pub(super) fn follow(input: &PlanInput<'_>, mut upgraded: Plan) -> Plan {
    if !input.spec.restarts().rolls_out(input.journal.rollout_default) {
        upgraded.journal.rollout = None;
        return upgraded;
    }

    // A lost host comes first. With `RollingUpdate`, Kubernetes restarts the pods itself.
    let is_ours = input.racks().all().all(|set| set.is_ok_and(|set| set.on_delete));
    if !is_ours || input.cluster.removable().next().is_some() {
        return upgraded;
    }

    let lacks = std::mem::take(&mut upgraded.report.blockers);
    let journal = recorded(input, upgraded.journal, lacks.is_empty());
    let input = &input.with(&journal);

    let mut plan = if let Some(wait) = awaited_revision(input) {
        input.wait(UPGRADED, vec![wait])
    } else if journal.rolls_out() {
        next(input, lacks)
    } else {
        return input.wait(UPGRADED, lacks);
    };

    plan.report.phase = Phase::Rolling;
    plan
}

/// Returns the pods that lack the present template, in the order of their names.
pub(super) fn outdated<'a>(
    input: &PlanInput<'a>,
) -> impl Iterator<Item = (&'a NodeName, &'a NodeView)> {
    let nodes = input.observed.nodes.iter();
    nodes.filter(|(name, view)| view.pod.known().is_some_and(|pod| is_outdated(input, name, pod)))
}

fn is_outdated(input: &PlanInput<'_>, name: &NodeName, pod: &Pod) -> bool {
    input.set_of(name.rack).is_ok_and(|set| set.template_hash != pod.template_hash)
}

/// Returns the template that all pods of this rack had before the rollout, if the operator has seen that.
fn former_template<'a>(input: &PlanInput<'a>, name: &NodeName) -> Option<&'a str> {
    let former = &input.journal.rollout.as_ref()?.history.former;
    former.split(' ').nth(name.rack).filter(|hash| !hash.is_empty())
}

/// Whether this pod has got a new template in this rollout. A rack without a change has no such pod.
fn has_new_template(input: &PlanInput<'_>, name: &NodeName, view: &NodeView) -> bool {
    view.pod.known().is_some_and(|pod| {
        !is_outdated(input, name, pod) && former_template(input, name) != Some(&pod.template_hash)
    })
}

/// Begins a rollout when a pod is outdated, and ends it when none is and the cluster is whole.
fn recorded(input: &PlanInput<'_>, mut journal: Journal, is_whole: bool) -> Journal {
    let run_id = journal.run_id.clone();
    let has_restarted = journal.last_restart.is_none();
    let history = &mut journal.rollout.get_or_insert_default().history;
    history.wanted = input.racks().template_hash();

    if outdated(input).next().is_some() {
        history.work = Work::Change;
        history.started_at.get_or_insert(input.now);
        let is_rollback = history.wanted == history.former;
        history.change =
            Some(if is_rollback { "their former template" } else { "a new pod template" }.into());
    } else if is_whole && has_restarted {
        if let Some(started_at) = history.started_at.take() {
            history.ended = Some(Ended {
                run_id: child_run_id(&run_id, &format!("rollout-{}", started_at.as_second())),
                started_at,
                at: input.now,
                is_rollback: history.wanted == history.former,
                unwatched: None,
            });
        }
        history.work = Work::Nothing;
        history.change = None;
        history.former.clone_from(&history.wanted);
    }

    journal
}

/// Helm may apply the object before the StatefulSets.
fn awaited_revision(input: &PlanInput<'_>) -> Option<Blocker> {
    let wanted = input.spec.rollout.as_ref()?.revision.as_ref()?;

    (input.observed.environment.revision.as_ref() != Some(wanted)).then(|| Blocker::RolloutWaits {
        why: format!("each pod template to have the annotation group0.dev/revision: {wanted}"),
    })
}

fn next(input: &PlanInput<'_>, mut lacks: Vec<Blocker>) -> Plan {
    let unsettled = input.racks().known().filter(|set| !set.settled);
    let unsettled: Vec<_> =
        unsettled.map(|set| Blocker::TemplateUnsettled { set: set.name.clone() }).collect();
    if !unsettled.is_empty() {
        return input.wait(UPGRADED, unsettled);
    }
    if let Some(plan) = replace_failed_pod(input) {
        return plan;
    }
    if let Some(halt) = halt(input) {
        lacks.insert(0, halt);
        return restart::wait_for_gate(input, UPGRADED, lacks);
    }

    let next = restart::next_pod(input, |name, pod| is_outdated(input, name, pod));
    lacks.retain(|why| next.is_none_or(|(name, _)| why.node() != Some(name)));
    let Some(next) = next.filter(|_| lacks.is_empty()) else {
        return restart::wait_for_gate(input, UPGRADED, lacks);
    };

    if input.observed.nodes.len() < VOTERS_MIN && input.healthy(next.0, next.1).is_ok() {
        let why = format!(
            "with fewer than {VOTERS_MIN} nodes, group 0 has no majority during a restart. Add \
             nodes, or delete the pods yourself, one at a time"
        );
        return input.wait(UPGRADED, vec![Blocker::RolloutRefused { why }]);
    }

    let restarting = restart::recreate_gated(input, UPGRADED, next, &[UpgradeState::PostRaft]);
    match watch_first_pod(input) {
        Some(watching) if !restarting.actions.is_empty() => watching,
        _ => restarting,
    }
}

/// Recreates a pod that has failed with a change that was reverted or corrected since. It serves no
/// client, so it waits for neither the window nor the pacing.
fn replace_failed_pod(input: &PlanInput<'_>) -> Option<Plan> {
    let has_failed = |(name, view): &(&NodeName, &NodeView)| {
        let Ok(pod) = input.current_pod(name, view) else { return false };
        let is_changed = former_template(input, name).is_some_and(|hash| hash != pod.template_hash);

        is_changed && pod.state != PodState::Ending && input.healthy(name, view).is_err()
    };

    let (name, view) = outdated(input).find(has_failed)?;
    let others_serve = gate::blockers(input, Some(name), &[UpgradeState::PostRaft]).is_empty();
    others_serve.then(|| restart::recreate(input, UPGRADED, name, view))
}

fn halt(input: &PlanInput<'_>) -> Option<Blocker> {
    const WAY: &str = "Revert the change, as with `helm rollback`, or correct it. The operator then \
                       replaces this pod first";

    let is_bad = |(name, view): &(&NodeName, &NodeView)| {
        has_new_template(input, name, view) && input.needs_restart(name, view)
    };
    let (name, view) = input.observed.nodes.iter().find(is_bad)?;

    // The text of a broken pod has advice of its own.
    let why = match input.healthy(name, view).err()? {
        Blocker::PodBroken { why, .. } => why,
        other => other.to_string(),
    };

    Some(Blocker::RolloutHalted {
        pod: name.name.clone(),
        why,
        way: WAY.into(),
        remedy: Remedy::revert("revert the change, as with `helm rollback`, or correct it").into(),
    })
}

/// Returns the wait until the first changed pod has stayed healthy for `rollout.watchSeconds`.
fn watch_first_pod(input: &PlanInput<'_>) -> Option<Plan> {
    let nodes = input.observed.nodes.iter();
    let changed = nodes.filter(|(name, view)| has_new_template(input, name, view)).count();
    let seconds = input.spec.restarts().rollout.watch_seconds.unwrap_or(WATCH_SECONDS);

    let journal = restart::gate_passed(input);
    let until = after(journal.gate_held_since?, Duration::from_secs(seconds.into()));
    if changed != 1 || until <= input.now {
        return None;
    }

    let why = format!("the first changed pod to stay healthy until {until:.0}");
    let waiting = input.with(&journal).wait(UPGRADED, vec![Blocker::RolloutWaits { why }]);
    Some(Plan { reconcile_at: until, ..waiting })
}
