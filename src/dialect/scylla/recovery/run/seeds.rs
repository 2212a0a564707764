//! Refuses a recovery in pods while a survivor would not start with its seeds, or an empty node would be its own.

use super::due;
use crate::{
    dialect::scylla::{
        node::PlanInput,
        procedure::pods::NAME_LABEL,
        recovery::{RecoveryInput, refusal::Refusal},
    },
    model::{
        finding::RefusalCode,
        observe::{Home, PodName, PodState, Seeding},
        text::shell_word,
    },
};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

/// With more bytes of names, the patch would not fit into a line of the status.
const NAMES_MAX: usize = 200;

/// Each refusal ends with one command at most. A person runs these in their order.
pub(super) fn refusals(input: &PlanInput<'_>, read: &RecoveryInput, is_led: bool) -> Vec<Refusal> {
    let answers = || read.nodes.iter().flat_map(|it| &it.answer);
    let survivors: BTreeSet<_> = answers().map(|it| it.host_id).collect();
    // The advice deletes data, so it needs every silent member to be declared lost.
    let is_declared = answers()
        .all(|it| it.member_ids().all(|it| read.lost.contains(&it) != survivors.contains(&it)));
    let is_lost =
        |name: &PodName| input.journal.node(name).host.is_none_or(|it| !survivors.contains(&it.0));
    let left: Vec<_> = input.observed.nodes.keys().filter(|it| !is_lost(it)).collect();
    let Some(survivor) = left.first().filter(|_| is_declared) else { return Vec::new() };
    let is_new = input.journal.active_database_recovery().is_none();
    let (mut found, mut in_template) = (Vec::new(), Vec::new());
    for (name, home) in &input.observed.reach.hosting.homes {
        let is_bad = if is_led {
            // A surviving seed only risks a crash, which is no reason to halt a recovery that has begun.
            is_new || is_lost(name)
        } else {
            // A node does not start with a seed whose name has no address.
            let runs = input.pod(name).is_some_and(|it| it.state == PodState::Running);
            is_new && is_lost(name) && (!runs || input.spec.recovery.add_nodes)
        };
        match home.seeding {
            Some(Seeding::NoAddress) if is_led && left.len() == 1 && is_lost(name) => {
                found.push(without_address(input, name, home));
            }
            Some(Seeding::InTemplate) if is_bad => in_template.push(name),
            None if !is_led && is_bad && home.is_own_seed && input.spec.recovery.add_nodes => {
                let message = format!(
                    "scylla.yaml names this pod as a seed. With an empty disk, it would found a \
                     new cluster. Make {survivor} the only seed in that ConfigMap, and in Git."
                );
                found.push(Refusal::new(RefusalCode::NoSeed, vec![name.name.clone()], message));
            }
            _ => {}
        }
    }
    let pods: Vec<_> = in_template.iter().map(ToString::to_string).collect();
    let changes = in_template.first().and_then(|it| change_template(input, it, survivor));
    found.extend(
        changes.into_iter().flatten().map(|it| Refusal::new(RefusalCode::NoSeed, pods.clone(), it)),
    );
    found
}

fn without_address(input: &PlanInput<'_>, name: &PodName, home: &Home) -> Refusal {
    let message = format!(
        "The only survivor would not start again: scylla-operator takes the address of this lost \
         pod as its seed, and the pod has none, or loses it with its Node. Give up its data, so \
         that it runs elsewhere: {} pod/{name}",
        due::deletion(input, &name.name, &home.claims).command
    );
    Refusal::new(RefusalCode::NoSeed, vec![name.name.clone()], message)
}

/// Returns the name of the Service that the advice makes the only seed.
pub(super) fn service_of(set: &str) -> String {
    format!("{set}-seed")
}

/// A Service is no node's own address. That matters for a survivor, too: ScyllaDB refuses to start as its own seed
/// while the shared `scylla.yaml` names a host to replace.
fn change_template(
    input: &PlanInput<'_>,
    seed: &PodName,
    survivor: &PodName,
) -> Option<Vec<String>> {
    let (sets, namespace) = (&input.spec.cluster_ref.stateful_sets, due::namespace(input));
    let service = service_of(sets.get(seed.rack)?);
    let mut steps = vec![format!(
        "The template names this pod as a seed. With an empty disk, a seed founds a new cluster. \
         It cannot replace a node, and no node starts while its name has no address. First let a \
         Service lead to a survivor: kubectl expose -n {namespace} pod/{survivor} --name \
         {service} --port 7000,7001 --selector {NAME_LABEL}={survivor}"
    )];
    let homes = input.observed.reach.hosting.homes.iter();
    let arguments: BTreeMap<_, _> =
        homes.map(|(name, home)| (name.rack, &home.seed_argument)).collect();
    for (rack, argument) in arguments {
        let set = format!("-n {namespace} statefulset/{}", sets.get(rack)?);
        let command = argument
            .as_ref()
            .filter(|it| set.len() + service.len() + it.1.len() <= NAMES_MAX)
            .map_or_else(
                || format!("edit {set}"),
                |it| format!("patch {set} --type json -p {}", patch(it, &service)),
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
