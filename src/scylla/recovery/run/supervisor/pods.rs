//! The pods of a plain StatefulSet, whose containers the kubelet runs.

use super::Supervisor;
use crate::{
    crd::PERSON,
    observation::{HostId, PodName, Pvc},
    scylla::{
        input::PlanInput,
        observation,
        recovery::run::{
            context::Context,
            due, interrupted, seeds,
            waits::{self, by_a_person},
        },
        upgrade::Wait,
    },
    stored::journal::{DatabaseTask, LastTask},
    text::{
        outline::{Entry, Section},
        shell_word,
    },
};
use k8s_openapi::jiff::SignedDuration;

/// A container may keep the file of its start. It is restarted if its node is silent this long after the repair.
const PATIENCE: SignedDuration = SignedDuration::from_mins(1);

pub(super) struct Pods;

impl Supervisor for Pods {
    fn can_inspect(&self, _: Context<'_>, _: &PodName) -> bool {
        true
    }

    /// The obstacles of the plan have judged the template.
    fn may_install(&self, _: Context<'_>, _: &PodName) -> Result<(), Wait> {
        Ok(())
    }

    fn restarts_by_person(&self, _: &PlanInput<'_>, _: &PodName) -> bool {
        false
    }

    fn retries_starts(&self) -> bool {
        true
    }

    /// The kubelet may also have given a new pod the former ConfigMap.
    fn needs_start(&self, context: Context<'_>, node: &PodName, repair: &LastTask) -> bool {
        let input = context.input;
        let has_former_file = interrupted::has_lacked_key(context, node)
            || input.pod(node).is_some_and(|pod| pod.since <= repair.at);

        has_former_file && input.now.duration_since(repair.at) >= PATIENCE
    }

    fn start_advice(&self, _: &PlanInput<'_>, _: &PodName) -> String {
        "and Kubernetes starts it again.".into()
    }

    fn replaces_by_file(&self) -> bool {
        true
    }

    /// The key comes before the empty disk, with which a seed would found a cluster of its own.
    fn before_replace_key(&self, context: Context<'_>, node: &PodName) -> Result<(), Wait> {
        due::known_instance(context.input, node).map(drop)
    }

    fn replacement(
        &self,
        context: Context<'_>,
        node: &PodName,
        host: HostId,
    ) -> Result<Option<DatabaseTask>, Wait> {
        let pvcs = pvcs_to_delete(context, node)?;

        // Without a claim to delete, nothing else ends a pod that began without the lost host's id.
        if pvcs.is_empty()
            && let Some(pod) = context.input.pod(node)
            && context.state.restarted.get(node) == Some(&pod.uid)
        {
            return Ok(Some(DatabaseTask::RestartPod { uid: pod.uid.clone() }));
        }

        Ok(Some(DatabaseTask::Replace { host, pvcs }))
    }

    fn to_undo(&self, input: &PlanInput<'_>) -> Vec<Section> {
        of_stateful_sets(input).into_iter().map(Section::text).chain(of_choices(input)).collect()
    }
}

/// Returns the approved claims of a lost pod, unless they are gone. Fails if a person must act first.
pub(super) fn pvcs_to_delete(context: Context<'_>, pod: &PodName) -> Result<Vec<Pvc>, Wait> {
    let Context { input, state } = context;
    let instance = due::fenced_instance(input, pod)?;
    let mut fates = state.led.iter().flat_map(|led| led.fates.values());

    let Some(fate) = fates.find(|fate| fate.pvcs.iter().any(|pvc| instance.pvcs.contains(pvc)))
    else {
        // Release 0.2 named no claims of a pod that it had never seen. Such a claim is older than the plan.
        if instance.emptied_at.is_some_and(|at| at + SignedDuration::from_mins(1) < state.began_at)
        {
            return Err(by_a_person(
                waits::UNAPPROVED,
                Some(due::deletion(input, &pod.name, &instance.pvcs)),
            ));
        }
        return Ok(Vec::new());
    };

    if context.powers().deletes_pvcs {
        return Ok(fate.pvcs.clone());
    }

    let left: Vec<_> =
        instance.pvcs.iter().filter(|pvc| fate.pvcs.contains(pvc)).cloned().collect();
    Err(by_a_person(waits::BY_A_PERSON, Some(due::deletion(input, &pod.name, &left))))
}

fn of_stateful_sets(input: &PlanInput<'_>) -> Vec<String> {
    let is_rolled = input.inventory.is_managed() || input.wants_rollouts();
    let mut tasks = Vec::new();

    for set in input.known_sets() {
        let service = seeds::service_of(&set.name);
        let mut arguments =
            input.inventory.each_instance().filter_map(|instance| instance.seed_argument.as_ref());
        if arguments.any(|(_, seeds)| seeds.rsplit('=').next() == Some(&service)) {
            tasks.push(format!(
                "The seed {service} may lead to one pod only, without which no new node joins. \
                 Give that Service the selector of the StatefulSet {}.",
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
        due::namespace(input),
        shell_word(&name)
    );
    Some(Section::new(
        "Withdraw the choices that would also hold for the next recovery:",
        [Entry::Command(command)],
    ))
}
