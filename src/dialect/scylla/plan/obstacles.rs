//! The reasons outside of the database for which the operator refuses a recovery.

use super::due;
use crate::{
    dialect::scylla::{
        cluster::{facts::Migration, release::Behavior},
        node::PlanInput,
        recovery::refusal::{self, Refusal, RestartedPod},
    },
    model::{
        finding::RefusalCode,
        observe::{Part, PodName, Seeding},
        text::shell_word,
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

/// Returns a refusal for each lost pod without which a survivor or a new node finds no seed.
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
    let namespace = shell_word(&input.observed.object.namespace);
    let is_alone = input.observed.nodes.keys().filter(|it| !is_lost(it)).count() == 1;
    let lost = input.observed.reach.hosting.homes.iter().filter(|(name, _)| is_lost(name));
    lost.filter_map(|(name, home)| {
        let message = match home.seeding? {
            Seeding::InTemplate => format!(
                "The template names this lost pod as a seed, and a seed cannot replace a \
                 node. Name only a survivor there, and set updateStrategy.type to OnDelete: \
                 kubectl edit -n {namespace} statefulset/{}. Then delete the pods of the \
                 survivors, one after the other.",
                input.set_of(name.rack).ok()?.name
            ),
            Seeding::NoAddress if is_alone => format!(
                "The only survivor would not start again: scylla-operator takes the \
                 address of this lost pod as its seed, and the pod has none. Give up its \
                 data, so that it runs elsewhere: {} pod/{name}",
                due::deletion(input, &name.name, &home.claims).command
            ),
            Seeding::NoAddress => return None,
        };
        Some(Refusal::new(RefusalCode::NoSeed, vec![name.name.clone()], message))
    })
    .collect()
}
