//! The reasons outside of the database for which the operator refuses a recovery.

use super::due;
use crate::{
    dialect::scylla::{
        cluster::{facts::Migration, release::Behavior},
        node::PlanInput,
        recovery::{
            pods::NAME_LABEL,
            refusal::{self, Refusal, RestartedPod},
        },
    },
    model::{
        finding::RefusalCode,
        observe::{Part, PodName, Seeding},
        timing::fresh,
    },
};
use std::collections::BTreeSet;
use uuid::Uuid;

/// Returns the reasons why the operator must not restart the survivors' pods. For example, a pod's
/// template may have changed after the pod was created.
pub(super) fn of(input: &PlanInput<'_>, lost: &BTreeSet<Uuid>) -> Vec<Refusal> {
    let answers = |name: &PodName| {
        let view = input.observed.nodes.get(name);
        let node = view.and_then(|view| fresh(input.spec, &view.node).ok());
        node.is_some_and(|node| !lost.contains(&node.facts.host_id))
    };
    // With a leader, a person may restart the container in a pod of scylla-operator.
    let is_led = input
        .observed
        .answers()
        .all(|it| it.facts.has(Behavior::RecoveryLeader) && it.facts.topology == Migration::Raft);
    let stays = |name| {
        is_led && input.observed.reach.hosting.homes.get(name).is_some_and(|it| it.is_managed)
    };
    let (mut unknown, mut pods) = (Vec::new(), Vec::new());
    for (name, view) in &input.observed.nodes {
        let known = input.set_of(name.rack).ok().zip(view.pod.known());
        unknown.extend((answers(name) && known.is_none()).then(|| name.name.clone()));
        pods.push(RestartedPod {
            name: name.name.clone(),
            place: (name.rack.to_string(), name.ordinal.into()),
            answers: answers(name),
            is_outdated: known
                .is_some_and(|(set, pod)| !set.settled || pod.template_hash != set.template_hash),
            is_ordered: known.is_some_and(|(set, _)| !set.parallel) && !stays(name),
        });
    }
    let mut found = refusal::against_restarts(&pods);
    if !unknown.is_empty() {
        let message = "This pod or its StatefulSet cannot be read now, so the operator cannot \
                       tell whether a restart would change the pod's ScyllaDB release. Wait, or \
                       check that both exist.";
        found.push(Refusal::new(RefusalCode::TemplatePending, unknown, message));
    }
    let sets = input.observed.sets.iter().filter_map(Part::known);
    found.extend(refusal::replaced(
        sets.filter_map(|it| Some((it.name.clone(), it.replaces_nodes.clone()?))),
    ));
    found.extend(of_seeds(input, lost).into_iter().filter(|_| is_led));
    found.extend(of_writes(input).filter(|_| is_led));
    let denied = input.observed.answers().find_map(|node| node.rehearsal.as_ref()?.denial());
    found.extend(denied.map(|why| {
        Refusal::new(
            RefusalCode::MissingRights,
            vec![],
            format!("The plan could not be carried out: {why}."),
        )
    }));
    found
}

fn of_writes(input: &PlanInput<'_>) -> Option<Refusal> {
    let why = input.observed.reach.hosting.refused_write.as_ref()?;
    let message = format!(
        "The recovery would fail at one of its writes: {why}. Remove that cause. If the operator \
         lacks a right, upgrade its chart, with scylla.portForward=true."
    );
    Some(Refusal::new(RefusalCode::WriteRefused, vec![], message))
}

/// Returns the refusals for seeds with which a survivor or a new node would not start.
fn of_seeds(input: &PlanInput<'_>, lost: &BTreeSet<Uuid>) -> Vec<Refusal> {
    // The advice deletes data, so it needs every silent member to be declared lost.
    let survivors: BTreeSet<_> = input.observed.all_answers().map(|it| it.facts.host_id).collect();
    let is_declared = !survivors.is_empty()
        && input
            .observed
            .answers()
            .flat_map(|it| it.facts.member_ids())
            .all(|it| lost.contains(&it) != survivors.contains(&it));
    let is_lost = |name: &PodName| {
        is_declared && input.journal.node(name).host.is_none_or(|it| !survivors.contains(&it.0))
    };
    let is_alone = input.observed.nodes.keys().filter(|it| !is_lost(it)).count() == 1;
    let pods = |seeding| {
        input.observed.reach.hosting.homes.iter().filter(move |it| it.1.seeding == Some(seeding))
    };
    let stranding = pods(Seeding::NoAddress).filter(|it| is_alone && is_lost(it.0));
    let stranding = stranding.map(|(name, home)| {
        let message = format!(
            "The only survivor would not start again: scylla-operator takes the address of this \
             lost pod as its seed, and the pod has none, or loses it with its Node. Give up its \
             data, so that it runs elsewhere: {} pod/{name}",
            due::deletion(input, &name.name, &home.claims).command
        );
        Refusal::new(RefusalCode::NoSeed, vec![name.name.clone()], message)
    });
    // A surviving seed only risks a crash, which is no reason to halt a recovery that has begun.
    let is_new = is_declared && input.journal.active_database_recovery().is_none();
    let seeds = pods(Seeding::InTemplate).map(|it| it.0).filter(|it| is_new || is_lost(it));
    let survivor = input.observed.nodes.keys().find(|it| !is_lost(it));
    stranding
        .chain(survivor.and_then(|it| in_template(input, &seeds.collect::<Vec<_>>(), it)))
        .collect()
}

/// ScyllaDB refuses to start as its own seed while the shared `scylla.yaml` names a host to replace.
fn in_template(input: &PlanInput<'_>, seeds: &[&PodName], survivor: &PodName) -> Option<Refusal> {
    let (set, namespace) = (&input.set_of(seeds.first()?.rack).ok()?.name, due::namespace(input));
    let message = format!(
        "The template names a pod as a seed. A seed does not start during a replacement, neither \
         as the new node nor after a crash. Make the Service {set}-seed the only seed in each \
         template, and set updateStrategy.type to OnDelete. Then delete the pods of the survivors, \
         one after the other. This lets that Service lead to a survivor, and opens the template: \
         kubectl expose -n {namespace} pod/{survivor} --name {set}-seed --port 7000,7001 \
         --selector {NAME_LABEL}={survivor}; kubectl edit -n {namespace} statefulset/{set}"
    );
    Some(Refusal::new(
        RefusalCode::NoSeed,
        seeds.iter().map(|it| it.name.clone()).collect(),
        message,
    ))
}
