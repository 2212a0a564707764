//! The reasons outside of the database for which the operator refuses a recovery.

use super::{due, file, seeds};
use crate::{
    dialect::scylla::{
        cluster::impediments::{self, Impediment},
        node::PlanInput,
        observation::answers,
        recovery::{
            RecoveryInput,
            refusal::{self, Refusal, RestartedPod},
        },
    },
    model::{
        finding::RefusalCode,
        observe::{Part, PodName},
        timing::fresh,
    },
};

/// Returns the reasons why the operator must not restart the survivors' pods. For example, a pod's
/// template may have changed after the pod was created.
pub(super) fn of(input: &PlanInput<'_>, read: &RecoveryInput) -> Vec<Refusal> {
    let (lost, homes) = (&read.lost, &input.observed.reach.hosting.homes);
    let answers = |name: &PodName| {
        let view = input.observed.nodes.get(name);
        let node = view.and_then(|view| fresh(input.spec, &view.node).ok());
        node.is_some_and(|node| !lost.contains(&node.facts.host_id))
    };
    // With a leader, a person may restart the container in a pod of scylla-operator.
    let is_led = impediments::needs_leader(input.observed.answers().map(|node| &node.facts));
    let stays = |name| is_led && homes.get(name).is_some_and(|it| it.is_managed);
    let (mut unknown, mut pods) = (Vec::new(), Vec::new());
    for (name, view) in &input.observed.nodes {
        let known = input.set_of(name.rack).ok().zip(view.pod.known());
        unknown.extend((answers(name) && known.is_none()).then(|| name.name.clone()));
        let is_same = homes.get(name).is_some_and(|it| it.differs_only_in_seeds);
        pods.push(RestartedPod {
            name: name.name.clone(),
            place: (
                input.spec.cluster_ref.stateful_sets.get(name.rack).cloned().unwrap_or_default(),
                name.ordinal.into(),
            ),
            answers: answers(name),
            is_outdated: known.is_some_and(|(set, pod)| {
                !set.settled || (pod.template_hash != set.template_hash && !is_same)
            }),
            is_ordered: known.is_some_and(|(set, _)| !set.parallel) && !stays(name),
        });
    }
    let mut found =
        refusal::against_restarts(&pods, &format!("kubectl -n {}", due::namespace(input)));
    let of_seeds = seeds::refusals(input, read, is_led);
    // A parallel StatefulSet starts its missing pods at once, so none of them may be a seed then.
    found.retain(|it| of_seeds.is_empty() || it.code != RefusalCode::OrderedPods);
    if !unknown.is_empty() {
        let message = "This pod or its StatefulSet cannot be read now, so the operator cannot \
                       tell whether a restart would change the pod's ScyllaDB release. Wait, or \
                       check that both exist.";
        found.push(Refusal::new(RefusalCode::TemplatePending, unknown, message));
    }
    found.extend(of_seeds);
    let survivor = input.observed.nodes.keys().find(|name| answers(name));
    found.extend(of_impediments(input, is_led, survivor));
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

/// Refuses for the reasons that `health` names while the cluster is whole.
fn of_impediments(input: &PlanInput<'_>, is_led: bool, survivor: Option<&PodName>) -> Vec<Refusal> {
    let sets = input.observed.sets.iter().filter_map(Part::known);
    let mut refusals = refusal::replaced(
        sets.filter_map(|set| Some((set.name.clone(), set.replaces_nodes.clone()?))),
    );

    // A person who only wants the plan writes the file by other means.
    let writes = input.spec.recovery.carry_out;
    for (impediment, mut pods) in impediments::of(&answers::pods(input), is_led) {
        let code = match impediment {
            Impediment::UnknownServer(_) => RefusalCode::UnknownState,
            Impediment::StopHook(_) => {
                // A lost pod's hook reaches no node.
                let mut names = input.observed.nodes.keys();
                if !names.any(|name| pods.contains(&name.name) && input.node(name).is_some()) {
                    continue;
                }
                RefusalCode::WouldNotStart
            }
            Impediment::RefusedWrite(_) if writes => {
                pods.clear();
                RefusalCode::WriteRefused
            }
            Impediment::FixedFile if writes => {
                refusals.extend(survivor.into_iter().flat_map(|pod| file::refusals(input, pod)));
                continue;
            }
            Impediment::RefusedWrite(_) | Impediment::FixedFile | Impediment::ReplacedNodes(_) => {
                continue;
            }
        };

        let message = format!("{} {}", impediment.cause(), impediment.remedy());
        refusals.push(Refusal::new(code, pods, message));
    }

    refusals
}
