//! The reasons outside of the database for which the operator refuses a recovery.

use super::{context, due, file, images, seeds};
use crate::{
    observation::NodeName,
    plan::finding::RefusalCode,
    scylla::{
        cluster::layout_reasons::{self, LayoutReason},
        input::PlanInput,
        observation::answers,
        recovery::{
            Situation,
            refusal::{self, RecoveryReason, RestartedPod},
            version_upgrade,
        },
    },
    stored::request::Target,
};
use std::collections::BTreeMap;

const ORDER_FOLLOWS: &str = "The StatefulSet also needs the podManagementPolicy Parallel, but only \
                             after the change of its seeds. This refusal then has the command.";

/// Returns the reasons why the operator must not restart the survivors' pods. For example, a pod's
/// template may have changed after the pod was created.
pub(super) fn of(input: &PlanInput<'_>, situation: &Situation<'_>) -> Vec<RecoveryReason> {
    let restarts = Restarts::new(input, situation);
    let names = || input.inventory.names();

    let pods: Vec<_> = names().map(|name| restarts.pod(name)).collect();
    let mut refusals =
        refusal::against_restarts(&pods, &format!("kubectl -n {}", due::namespace(input)));

    // A parallel StatefulSet starts its missing pods at once, so none of them may be a seed then.
    let of_seeds = seeds::refusals(input, situation, restarts.is_led);
    let is_premature = |refusal: &mut RecoveryReason| {
        !of_seeds.is_empty() && refusal.code == RefusalCode::OrderedPods
    };
    let of_order: Vec<_> = refusals.extract_if(.., is_premature).collect();

    refusals.extend(restarts.of_images());
    refusals.extend(restarts.unsettled());
    refusals.extend(of_seeds);
    refusals.extend(
        of_order
            .into_iter()
            .map(|refusal| RecoveryReason { message: ORDER_FOLLOWS.into(), ..refusal }),
    );
    refusals.extend(of_layouts(
        input,
        situation,
        restarts.is_led,
        names().find(|name| restarts.survives(name)),
    ));

    if let Some(why) = input.inventory.answers().find_map(|node| node.rehearsal.as_ref()?.denial())
    {
        let message = format!("The plan could not be carried out: {why}.");
        refusals.push(RecoveryReason::new(RefusalCode::MissingRights, vec![], message));
    }

    refusals
}

/// The restarts that a recovery would make.
struct Restarts<'a> {
    input: &'a PlanInput<'a>,
    situation: &'a Situation<'a>,
    new_release: Option<Target>,
    /// The version upgrade that a refusal offers. Its obstacles come with that refusal.
    offered: Option<Target>,
    /// Whether the procedure has a leader.
    is_led: bool,
}

impl<'a> Restarts<'a> {
    fn new(input: &'a PlanInput<'a>, situation: &'a Situation<'a>) -> Self {
        let new_release = situation.new_release();
        let offered = version_upgrade::needed(situation);

        // scylla-operator permits no version upgrade.
        let may_change_release = offered.is_some() && !input.inventory.is_managed();
        let needs_leader =
            layout_reasons::needs_leader(input.inventory.answers().map(|node| &node.facts));

        Self {
            input,
            situation,
            new_release,
            offered,
            is_led: new_release.is_some() || may_change_release || needs_leader,
        }
    }

    fn survives(&self, name: &NodeName) -> bool {
        let node = self.input.fresh_node(name);
        node.is_some_and(|node| !self.situation.lost.contains(&node.facts.host_id))
    }

    /// Whether the pod is known, and its StatefulSet has seen its last change.
    fn is_settled(&self, name: &NodeName) -> bool {
        self.input.pod(name).is_some() && self.input.set_of(name).is_some_and(|set| set.settled)
    }

    /// Whether the template of this survivor can be judged now.
    fn has_template(&self, name: &NodeName) -> bool {
        self.situation.supervisor.has_templates && self.survives(name) && self.is_settled(name)
    }

    fn gets_patch(&self, name: &NodeName) -> bool {
        !self.is_led && images::gets_patch(self.input, name)
    }

    fn wrong_image(&self, name: &NodeName) -> Option<(RefusalCode, String)> {
        if !self.has_template(name) || self.gets_patch(name) {
            return None;
        }

        images::of_pod(self.input, self.new_release, name)
    }

    fn pod(&self, name: &NodeName) -> RestartedPod {
        let input = self.input;
        let instance = input.inventory.instance(name);
        let known = input.set_of(name).zip(input.pod(name));

        // The consent to a version upgrade covers the whole template, which may need another user.
        let is_excused = self.wrong_image(name).is_some()
            || self.gets_patch(name)
            || context::lacks_release(input, self.new_release, name)
            || instance.is_some_and(|instance| instance.differs_only_in_seeds);
        // With a leader, a person may restart the container in a pod of scylla-operator.
        let stays = self.is_led && instance.is_some_and(|instance| instance.is_managed);

        let set = input.request.stateful_sets.get(name.rack).cloned().unwrap_or_default();
        RestartedPod {
            name: name.name.clone(),
            place: (set, name.ordinal.into()),
            answers: self.survives(name),
            is_outdated: known.is_some_and(|(set, pod)| {
                set.settled && pod.template_hash != set.template_hash && !is_excused
            }),
            is_ordered: known.is_some_and(|(set, _)| !set.parallel && !stays),
        }
    }

    fn of_images(&self) -> Vec<RecoveryReason> {
        let mut refusals = BTreeMap::new();

        for name in self.input.inventory.names() {
            let of_owner = match self.new_release.or(self.offered) {
                Some(target) if self.has_template(name) => {
                    images::of_owner(self.input, target, name)
                }
                _ => None,
            };

            for (code, message) in self.wrong_image(name).into_iter().chain(of_owner) {
                let refusal = refusals
                    .entry(message.clone())
                    .or_insert_with(|| RecoveryReason::new(code, Vec::new(), message));
                refusal.nodes.push(name.name.clone());
            }
        }

        refusals.into_values().collect()
    }

    fn unsettled(&self) -> Option<RecoveryReason> {
        self.input.inventory.pods()?;

        let names = self
            .input
            .inventory
            .names()
            .filter(|name| self.survives(name) && !self.is_settled(name));
        let pods: Vec<_> = names.map(|name| name.name.clone()).collect();

        let message = "This pod or its StatefulSet has just changed, or cannot be read now. So the \
                       operator cannot tell what a restart would change. Wait, or check that both \
                       exist.";
        (!pods.is_empty()).then(|| RecoveryReason::new(RefusalCode::TemplatePending, pods, message))
    }
}

/// Refuses for the reasons that `health` names while the cluster is whole.
fn of_layouts(
    input: &PlanInput<'_>,
    situation: &Situation<'_>,
    is_led: bool,
    survivor: Option<&NodeName>,
) -> Vec<RecoveryReason> {
    let sets = input.known_sets();
    let mut refusals = refusal::replaced(
        sets.filter_map(|set| Some((set.name.clone(), set.replaces_nodes.clone()?))),
    );

    // A person who only wants the plan writes the file by other means.
    let writes = situation.options.is_carried_out;
    for (reason, mut pods) in layout_reasons::of(&answers::pods(input), is_led) {
        let code = match reason {
            LayoutReason::UnknownServer(_) => RefusalCode::UnknownState,
            LayoutReason::StopHook(_) => {
                // A lost pod's hook reaches no node.
                let mut names = input.inventory.names();
                if !names.any(|name| pods.contains(&name.name) && input.node(name).is_some()) {
                    continue;
                }
                RefusalCode::WouldNotStart
            }
            LayoutReason::RefusedWrite(_) if writes => {
                pods.clear();
                RefusalCode::WriteRefused
            }
            LayoutReason::FixedFile if writes => {
                refusals.extend(
                    survivor
                        .into_iter()
                        .flat_map(|pod| file::refusals(input, pod, &reason.cause())),
                );
                continue;
            }
            LayoutReason::RefusedWrite(_)
            | LayoutReason::FixedFile
            | LayoutReason::ReplacedNodes(_) => {
                continue;
            }
        };

        let message = format!("{} {}", reason.cause(), reason.remedy());
        refusals.push(RecoveryReason::new(code, pods, message));
    }

    refusals
}
