//! Refuses a recovery in pods while a survivor would not start with its seeds, or an empty node would be its own.

use super::due;
use crate::{
    observation::{NodeName, PodState},
    plan::finding::RefusalCode,
    scylla::{
        facts::node::Facts,
        input::PlanInput,
        instance::{Instance, Seeding},
        procedure::pods::{NAME_LABEL, seed_service},
        recovery::{Situation, refusal::RecoveryReason},
    },
    text::shell_word,
};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

/// With more bytes of names, the patch would not fit into a line of the status.
const NAMES_MAX: usize = 200;

/// Each refusal ends with one command at most. A person runs these in their order.
pub(super) fn refusals(
    input: &PlanInput<'_>,
    situation: &Situation<'_>,
    is_led: bool,
) -> Vec<RecoveryReason> {
    let answering: BTreeSet<_> = situation.answers().map(|facts| facts.host_id).collect();
    let is_lost =
        |pod: &NodeName| input.state.host_of(pod).is_none_or(|host| !answering.contains(&host.0));
    let survivors: Vec<_> = input.inventory.names().filter(|pod| !is_lost(pod)).collect();
    let Some(survivor) = survivors.first() else { return Vec::new() };

    // The advice deletes data, so it needs every unresponsive member to be declared lost.
    let mut members = situation.answers().flat_map(Facts::member_ids);
    if members.any(|host| situation.lost.contains(&host) == answering.contains(&host)) {
        return Vec::new();
    }

    let is_new = situation.begun.is_none();
    let adds_nodes = situation.options.adds_nodes;
    let mut refusals = Vec::new();
    let mut in_template = Vec::new();

    for (pod, instance) in input.inventory.instances() {
        let is_bad_seed = if is_led {
            // A surviving seed only risks a crash, which is no reason to halt a recovery that has begun.
            is_new || is_lost(pod)
        } else {
            // A node does not start with a seed whose name has no address.
            let runs = input.pod(pod).is_some_and(|pod| pod.state == PodState::Running);
            is_new && is_lost(pod) && (!runs || adds_nodes)
        };

        match instance.seeding {
            Some(Seeding::NoAddress) if is_led && survivors.len() == 1 && is_lost(pod) => {
                refusals.push(without_address(input, pod, instance));
            }
            Some(Seeding::InTemplate) if is_bad_seed => in_template.push(pod),
            None if !is_led && is_bad_seed && instance.is_own_seed && adds_nodes => {
                let message = format!(
                    "scylla.yaml names this pod as a seed. With an empty disk, it would bootstrap \
                     a new cluster. Make {survivor} the only seed in that ConfigMap, and in Git."
                );
                refusals.push(RecoveryReason::new(
                    RefusalCode::NoSeed,
                    vec![pod.name.clone()],
                    message,
                ));
            }
            _ => {}
        }
    }

    let pods: Vec<_> = in_template.iter().map(ToString::to_string).collect();
    let steps = in_template.first().and_then(|seed| change_template(input, seed, survivor));
    refusals.extend(
        steps
            .into_iter()
            .flatten()
            .map(|step| RecoveryReason::new(RefusalCode::NoSeed, pods.clone(), step)),
    );

    refusals
}

fn without_address(input: &PlanInput<'_>, name: &NodeName, instance: &Instance) -> RecoveryReason {
    let message = format!(
        "The only survivor would not start again: scylla-operator takes the address of this lost \
         pod as its seed, and the pod has none, or loses it with its Node. Delete its data, so \
         that it runs elsewhere: {}",
        due::deletion_with_pod(input, &name.name, &instance.pvcs).command
    );
    RecoveryReason::new(RefusalCode::NoSeed, vec![name.name.clone()], message)
}

/// A Service is no node's own address. That matters for a survivor, too: ScyllaDB refuses to start as its own seed
/// while the shared `scylla.yaml` names a host to replace.
fn change_template(
    input: &PlanInput<'_>,
    seed: &NodeName,
    survivor: &NodeName,
) -> Option<Vec<String>> {
    let (sets, namespace) = (&input.request.stateful_sets, due::namespace(input));
    let service = seed_service(sets.get(seed.rack)?);
    let mut steps = vec![format!(
        "The template names this pod as a seed. With an empty disk, a seed bootstraps a new \
         cluster. It cannot replace a node, and no node starts while its name has no address. \
         First let a Service lead to a survivor: kubectl expose -n {namespace} pod/{survivor} \
         --name {service} --port 7000,7001 --selector {NAME_LABEL}={survivor}"
    )];

    let instances = input.inventory.instances();
    let arguments: BTreeMap<_, _> =
        instances.map(|(name, instance)| (name.rack, &instance.seed_argument)).collect();

    for (rack, argument) in arguments {
        let set = format!("-n {namespace} statefulset/{}", sets.get(rack)?);
        let command = argument
            .as_ref()
            .filter(|(_, seeds)| set.len() + service.len() + seeds.len() <= NAMES_MAX)
            .map_or_else(
                || format!("edit {set}"),
                |argument| format!("patch {set} --type json -p {}", patch(argument, &service)),
            );
        steps.push(format!(
            "Then make {service} the only seed, with the updateStrategy OnDelete, so that no pod \
             restarts. If Flux or Argo CD writes the StatefulSet, make that change in Git, too: \
             kubectl {command}"
        ));
    }

    Some(steps)
}

/// The patch fails if the argument has changed since it was read.
fn patch((path, present): &(String, String), seed: &str) -> String {
    let name = if present.starts_with("--seeds=") { "--seeds=" } else { "" };
    let operations = json!([
        {"op": "test", "path": path, "value": present},
        {"op": "replace", "path": path, "value": format!("{name}{seed}")},
        {"op": "add", "path": "/spec/updateStrategy", "value": {"type": "OnDelete"}},
    ]);
    shell_word(&operations.to_string())
}
