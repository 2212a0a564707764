//! The pods of a plain StatefulSet, whose containers the kubelet runs.

use super::{Stop, Supervisor, Wording};
use crate::{
    crd::PERSON,
    observation::Set,
    plan::blocker::Blocker,
    scylla::{input::PlanInput, observation, procedure::pods},
    text::{
        outline::{Entry, Section},
        shell_word,
    },
};

pub(crate) const KUBELET: Supervisor = Supervisor {
    stop: Stop::Eviction,
    retries_starts: true,
    replaces_by_file: true,
    restarts_for_settings: true,
    shares_settings: true,
    keeps_places: true,
    has_templates: true,
    saves_schema: false,
    shows_progress_apart: false,
    wording: Wording {
        isolation: " If you isolate a pod with a NetworkPolicy, check that no other policy allows \
                        traffic to or from that pod. A NetworkPolicy cannot block traffic that \
                        another policy allows. It has no effect on a pod with hostNetwork: switch \
                        its server off.",
        add_nodes: "leave out --shrink, spec.recovery.replaceLostNodes and addNodes",
        resume: "edit a reason in spec.recovery.confirmDead",
        new_release: |target| {
            format!(
                "commit the image of {target} to each StatefulSet, with the updateStrategy OnDelete, \
                     and delete no pod. Then run `kubectl group0 recover --to {target}`"
            )
        },
    },

    disruptions,
    restarts_by_person: |_, _| false,
    can_inspect: |_, _| true,
    // The planner has judged the template.
    install_failure: |_, _| None,
    start_advice: |_, _| "and Kubernetes starts it again.".into(),
    to_undo,
};

fn disruptions(input: &PlanInput<'_>) -> Vec<Blocker> {
    let Some(racks) = input.racks() else { return Vec::new() };
    let mut blockers = Vec::from_iter(racks.scaled_to_zero(input.inventory.size()));

    for rack in 0..racks.len() {
        blockers.extend(racks.get(rack).and_then(|set| require_rolled_out(input, rack, set)).err());
    }

    for set in input.known_sets() {
        if let Some(remedy) = set.replaces_nodes.clone() {
            blockers.push(Blocker::NodesReplaced { set: set.name.clone(), remedy });
        }
    }

    blockers
}

/// Fails if the StatefulSet could recreate an outdated pod at any time.
fn require_rolled_out(input: &PlanInput<'_>, rack: usize, set: &Set) -> Result<(), Blocker> {
    // Only the operator restarts these.
    if set.on_delete && input.enabled_rollout().is_some() {
        return Ok(());
    }

    let mut names = input.inventory.names().filter(|name| name.rack == rack);
    let is_current =
        |name| input.pod(name).is_some_and(|pod| pod.template_hash == set.template_hash);
    if set.settled && names.all(is_current) {
        Ok(())
    } else {
        Err(Blocker::RollUnderWay { set: set.name.clone() })
    }
}

fn to_undo(input: &PlanInput<'_>) -> Vec<Section> {
    of_stateful_sets(input).into_iter().map(Section::text).chain(of_choices(input)).collect()
}

fn of_stateful_sets(input: &PlanInput<'_>) -> Vec<String> {
    let is_rolled = input.inventory.is_managed() || input.wants_rollouts();
    let mut tasks = Vec::new();

    for set in input.known_sets() {
        let service = pods::seed_service(&set.name);
        let mut arguments =
            input.inventory.each_instance().filter_map(|instance| instance.seed_argument.as_ref());
        if arguments.any(|(_, seeds)| seeds.rsplit('=').next() == Some(&service)) {
            tasks.push(format!(
                "If the Service {service} still selects only one pod, give it the selector of the \
                 StatefulSet {}. Otherwise no new node can join while that pod is down.",
                set.name
            ));
        }

        if set.on_delete && !is_rolled {
            tasks.push(format!(
                "The StatefulSet {} has the updateStrategy OnDelete, so no change reaches its \
                 pods. If you have set that for the recovery, undo it, or enable spec.rollout.",
                set.name
            ));
        }
    }

    tasks
}

fn of_choices(input: &PlanInput<'_>) -> Option<Section> {
    let spec = &input.request.recovery;
    let name = observation::commands(input).0.upgrade?;
    if spec.replace_lost_nodes && !spec.skip_snapshot && spec.to_release.is_none() {
        return None;
    }

    let patch =
        r#"{"spec":{"recovery":{"replaceLostNodes":null,"skipSnapshot":null,"toRelease":null}}}"#;
    let command = format!(
        "kubectl patch -n {} g0u/{} --field-manager {PERSON} --type merge -p '{patch}'",
        shell_word(input.inventory.namespace()),
        shell_word(&name)
    );
    Some(Section::new(
        "Withdraw the choices that would also hold for the next recovery:",
        [Entry::Command(command)],
    ))
}
