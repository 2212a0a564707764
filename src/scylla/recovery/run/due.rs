//! Writes the commands that the operator leaves to a person in Kubernetes.

use super::{
    context::newest_replacement,
    waits::{self, by_a_person, running},
};
use crate::{
    crd::{DueCommand, DueKind, PERSON},
    observation::NodeName,
    plan::{blocker::Blocker, step_failure::StepFailure},
    scylla::{
        input::{Draft, PlanInput},
        instance::{Fence, Instance},
        observation::commands,
        procedure::{
            pods,
            request::{NodeRequest, Request},
        },
        upgrade::Wait,
    },
    stored::names::Pvc,
    text::shell_word,
};
use std::collections::BTreeSet;

pub(super) fn instance<'a>(input: &'a PlanInput<'_>, pod: &str) -> Option<&'a Instance> {
    input.inventory.instances().find(|(name, _)| name.name == pod).map(|(_, instance)| instance)
}

/// Fails until the PVCs of this pod are read.
pub(super) fn known_instance<'a>(
    input: &'a PlanInput<'_>,
    pod: &NodeName,
) -> Result<&'a Instance, Wait> {
    instance(input, &pod.name).ok_or_else(|| running(format!("read the PVCs of {pod}")))
}

/// Also fails while this lost pod cannot end, because its Kubernetes node does not answer.
pub(super) fn fenced_instance<'a>(
    input: &'a PlanInput<'_>,
    pod: &NodeName,
) -> Result<&'a Instance, Wait> {
    match fence(input, &pod.name) {
        Some(command) if command.kind == DueKind::DeleteNode => {
            Err(by_a_person(waits::ON_A_DEAD_KUBERNETES_NODE, Some(command)))
        }
        _ => known_instance(input, pod),
    }
}

pub(super) fn namespace(input: &PlanInput<'_>) -> String {
    shell_word(input.inventory.namespace())
}

/// Returns what is left to do to keep the lost node of this pod out.
fn fence(input: &PlanInput<'_>, pod: &str) -> Option<DueCommand> {
    let instance = instance(input, pod)?;
    let (kind, command) = match instance.fence.as_ref()? {
        Fence::Machine(name) => {
            (DueKind::DeleteNode, format!("kubectl delete node {}", shell_word(name)))
        }
        Fence::Policy => (
            DueKind::IsolatePod,
            pods::isolation_by("kubectl", &namespace(input), pod, &instance.pvcs),
        ),
    };

    Some(DueCommand { kind, pod: pod.into(), command })
}

/// The same for several pods. Those on one Kubernetes node need its command only once.
pub(super) fn fences<'a>(
    input: &PlanInput<'_>,
    pods: impl Iterator<Item = &'a str>,
) -> Vec<DueCommand> {
    let mut seen = BTreeSet::new();
    pods.filter_map(|pod| fence(input, pod))
        .filter(|due| seen.insert(due.command.clone()))
        .collect()
}

/// With no other ready node, scylla-operator 1.21 takes the pod of a job for a seed, and the container fails at
/// each start. Without its label, that pod is no candidate, and its job goes on.
pub(super) fn hiding(input: &PlanInput<'_>) -> Option<DueCommand> {
    let pods = &input.inventory.pods()?.job_pods;
    let pod = pods.first().filter(|_| input.inventory.answers().count() < 2)?.clone();
    let command = format!("kubectl label -n {} pod/{pod} scylla/cluster-", namespace(input));
    Some(DueCommand { kind: DueKind::HideJob, pod, command })
}

pub(super) fn restart(input: &PlanInput<'_>, order: &NodeRequest) -> Option<DueCommand> {
    let kind = match order.request {
        Request::RestartWithoutLeader => DueKind::RestartWithoutLeader,
        _ => DueKind::RestartWithLeader,
    };

    // The other lines only wait.
    let command = commands(input).of(order, true).into_iter().next()?;
    Some(DueCommand { kind, pod: order.node.clone(), command })
}

/// The operator deletes the pod afterwards, which frees the PVCs.
pub(super) fn deletion(input: &PlanInput<'_>, pod: &str, pvcs: &[Pvc]) -> DueCommand {
    let names = pvcs.iter().flat_map(|pvc| [" ".into(), shell_word(&format!("pvc/{}", pvc.name))]);
    let names: String = names.collect();
    let command = format!("kubectl delete -n {} --wait=false{names}", namespace(input));
    DueCommand { kind: DueKind::DeleteClaims, pod: pod.into(), command }
}

/// The same for a pod that the operator does not delete.
pub(super) fn deletion_with_pod(input: &PlanInput<'_>, pod: &str, pvcs: &[Pvc]) -> DueCommand {
    let due = deletion(input, pod, pvcs);
    DueCommand { command: format!("{} pod/{pod}", due.command), ..due }
}

/// Returns the next step after a step has failed.
pub(super) fn after(input: &PlanInput<'_>, step_failure: &StepFailure) -> Option<DueCommand> {
    match step_failure {
        StepFailure::ReplacementEnded { host, node } => {
            let entry = serde_json::json!({"hostID": host, "reason": "the replacement has ended"});
            let (pointer, value) = if input.request.recovery.confirm_dead.is_empty() {
                ("/spec/recovery/confirmDead", serde_json::json!([entry]))
            } else {
                ("/spec/recovery/confirmDead/-", entry)
            };
            let patch = serde_json::json!([{"op": "add", "path": pointer, "value": value}]);
            let name = shell_word(&commands(input).0.upgrade?);
            Some(DueCommand {
                kind: DueKind::DeclareLost,
                pod: input.state.name_of(*host).map_or(node, |pod| &pod.name).clone(),
                command: format!(
                    "kubectl patch -n {} g0u/{name} --field-manager {PERSON} --type json -p {}",
                    namespace(input),
                    shell_word(&patch.to_string())
                ),
            })
        }
        StepFailure::ReplacementFailed { .. } => {
            let state = input.state.active_recovery()?;
            let (_, last) = state.replacing()?;

            // A barrier can hold the rollback, and must not catch the next attempt, too.
            if newest_replacement(input).is_some_and(|request| request.ended.is_none()) {
                return None;
            }
            let instance =
                instance(input, &last.node.name).filter(|instance| !instance.pvcs.is_empty())?;

            Some(DueCommand {
                kind: DueKind::RetryReplacement,
                ..deletion_with_pod(input, &last.node.name, &instance.pvcs)
            })
        }
        StepFailure::NoRoom { .. } | StepFailure::SettingIgnored { .. } => None,
    }
}

/// No person has to act while `kubectl group0 recover` runs the command that is due.
pub(in crate::scylla) fn leave_to_plugin(input: &PlanInput<'_>, plan: &mut Draft) {
    if input.inventory.pods().is_some_and(|pods| pods.is_attended)
        && let Some(due) =
            plan.report.database_recovery.as_ref().and_then(|report| report.due.first())
        && due.kind.is_run_by_plugin()
        && let Some(why @ Blocker::RecoveryNeedsCommand { .. }) = plan.report.blockers.first_mut()
    {
        *why = Blocker::RecoveryStepRunning {
            step: format!("kubectl group0 recover does this: {}", due.text()),
        };
    }
}
