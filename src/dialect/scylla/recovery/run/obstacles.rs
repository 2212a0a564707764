//! The reasons outside of the database for which the operator refuses a recovery.

use super::{due, file, jump, seeds};
use crate::{
    dialect::scylla::{
        cluster::{
            impediments::{self, Impediment},
            jump::Target,
        },
        node::PlanInput,
        observation::answers,
        recovery::{
            self, RecoveryInput,
            refusal::{self, Refusal, RestartedPod},
        },
    },
    model::{
        finding::RefusalCode,
        observe::{Part, PodName},
        timing::fresh,
    },
};
use std::collections::BTreeMap;

const ORDER_FOLLOWS: &str = "The StatefulSet also needs the podManagementPolicy Parallel, but only \
                             after the change of its seeds. This refusal then has the command.";

/// Returns the reasons why the operator must not restart the survivors' pods. For example, a pod's
/// template may have changed after the pod was created.
pub(super) fn of(
    input: &PlanInput<'_>,
    read: &RecoveryInput,
    target: Option<Target>,
) -> Vec<Refusal> {
    let (lost, homes) = (&read.lost, &input.observed.reach.hosting.homes);
    let answers = |name: &PodName| {
        let view = input.observed.nodes.get(name);
        let node = view.and_then(|view| fresh(input.spec, &view.node).ok());
        node.is_some_and(|node| !lost.contains(&node.facts.host_id))
    };
    // The obstacles to a jump come with the refusal that offers it. scylla-operator permits none.
    let offered = recovery::jump::needed(read);
    let may_jump = offered.is_some() && homes.values().all(|it| !it.is_managed);
    // With a leader, a person may restart the container in a pod of scylla-operator.
    let is_led = target.is_some()
        || may_jump
        || impediments::needs_leader(input.observed.answers().map(|node| &node.facts));
    let stays = |name| is_led && homes.get(name).is_some_and(|it| it.is_managed);
    let (mut unknown, mut pods) = (Vec::new(), Vec::new());
    let mut of_images = BTreeMap::<_, Vec<_>>::new();
    for (name, view) in &input.observed.nodes {
        let known = input.set_of(name.rack).ok().zip(view.pod.known());
        let is_settled = known.is_some_and(|(set, _)| set.settled);
        unknown.extend((answers(name) && !is_settled).then(|| name.name.clone()));

        // The consent to a jump covers the whole template, which may need another user.
        let gets_patch = !is_led && jump::gets_patch(input, name);
        let of_image = jump::of_pod(input, target, name)
            .filter(|_| answers(name) && is_settled && !gets_patch);
        let is_excused = of_image.is_some()
            || gets_patch
            || jump::is_due(input, target, name)
            || homes.get(name).is_some_and(|it| it.differs_only_in_seeds);
        let of_owner = match target.or(offered) {
            Some(target) if answers(name) && is_settled => jump::of_owner(input, target, name),
            _ => None,
        };
        for (code, message) in of_image.into_iter().chain(of_owner) {
            of_images.entry(message).or_default().push((code, name.name.clone()));
        }

        pods.push(RestartedPod {
            name: name.name.clone(),
            place: (
                input.spec.cluster_ref.stateful_sets.get(name.rack).cloned().unwrap_or_default(),
                name.ordinal.into(),
            ),
            answers: answers(name),
            is_outdated: known.is_some_and(|(set, pod)| {
                set.settled && pod.template_hash != set.template_hash && !is_excused
            }),
            is_ordered: known.is_some_and(|(set, _)| !set.parallel) && !stays(name),
        });
    }
    let mut found =
        refusal::against_restarts(&pods, &format!("kubectl -n {}", due::namespace(input)));
    let of_seeds = seeds::refusals(input, read, is_led);
    // A parallel StatefulSet starts its missing pods at once, so none of them may be a seed then.
    let mut later = Vec::new();
    if !of_seeds.is_empty() {
        later.extend(found.extract_if(.., |it| it.code == RefusalCode::OrderedPods));
    }
    for (message, pods) in of_images {
        let code = pods[0].0;
        found.push(Refusal::new(code, pods.into_iter().map(|(_, pod)| pod).collect(), message));
    }
    if !unknown.is_empty() {
        let message = "This pod or its StatefulSet has just changed, or cannot be read now. So the \
                       operator cannot tell what a restart would change. Wait, or check that both \
                       exist.";
        found.push(Refusal::new(RefusalCode::TemplatePending, unknown, message));
    }
    found.extend(of_seeds);
    found.extend(later.into_iter().map(|it| Refusal { message: ORDER_FOLLOWS.into(), ..it }));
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
