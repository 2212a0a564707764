//! All that pods add to the replacement of a lost minority. No survivor restarts, so only the
//! template of the new pod matters.

use super::{context::Context, due, file, rescue::ASKS_WITHIN, seeds};
use crate::{
    crd::{DueCommand, DueKind},
    observation::{NodeName, PodState},
    plan::finding::RefusalCode,
    scylla::{
        cluster::layout_reasons::LayoutReason,
        input::PlanInput,
        instance::{FileSource, Instance},
        procedure::pods::parallel_start,
        recovery::{RecoveryPlan, Situation, refusal::RecoveryReason},
        release::Release,
    },
    stored::journal::DatabaseTask,
    text::outline::Section,
};

/// Returns the reasons outside of the database for which no new pod could replace its host.
pub(super) fn obstacles(input: &PlanInput<'_>, situation: &Situation<'_>) -> Vec<RecoveryReason> {
    let names = situation.names_of_the_lost();
    let pods: Vec<_> =
        names.iter().filter_map(|pod| Some((pod, due::instance(input, pod)?))).collect();
    if pods.is_empty() || !situation.supervisor.has_templates {
        return Vec::new();
    }
    if pods.iter().any(|(_, instance)| instance.is_managed) {
        return pods.iter().map(|(pod, _)| of_scylla_operator(input, pod)).collect();
    }

    let mut refusals = seeds::refusals(input, situation, true);
    refusals.extend(pods.iter().filter_map(|(pod, instance)| of_release(situation, pod, instance)));
    refusals.extend(of_order(input, situation));

    // A person who only wants the plan writes the file by other means.
    if !situation.options.is_carried_out {
        return refusals;
    }

    if let Some(survivor) = input.inventory.names().find(|pod| input.node(pod).is_some()) {
        let cause = format!(
            "The new node needs replace_node_first_boot, but {}.",
            FileSource::NO_CONFIG_MAP
        );
        refusals.extend(file::refusals(input, survivor, &cause));
    }
    if let Some(reason) = input.inventory.pods().and_then(|pods| pods.refused_write.as_ref()) {
        let reason = LayoutReason::RefusedWrite(reason.clone());
        let message = format!("{} {}", reason.cause(), reason.remedy());
        refusals.push(RecoveryReason::new(RefusalCode::WriteRefused, Vec::new(), message));
    }

    refusals
}

fn of_scylla_operator(input: &PlanInput<'_>, pod: &str) -> RecoveryReason {
    let message = format!(
        "Group 0 has its majority, so scylla-operator can replace this node itself. It deletes the \
         PVC for that. Replace one node at a time, and repair the data afterwards: kubectl label \
         -n {} service/{pod} scylla/replace=",
        due::namespace(input)
    );

    RecoveryReason::new(RefusalCode::NodesReplaced, vec![pod.into()], message)
}

/// Refuses while Kubernetes would not create a new pod, because an earlier survivor is not Ready.
fn of_order(input: &PlanInput<'_>, situation: &Situation<'_>) -> Option<RecoveryReason> {
    let (lost, pods) = (situation.names_of_the_lost(), || input.inventory.names());

    let awaits_creation = |pod: &&NodeName| {
        let is_ordered = input.set_of(pod).is_some_and(|set| !set.parallel);
        let is_due = !situation.has_begun_with_leader() || input.pod(pod).is_none();
        is_ordered && is_due && lost.contains(&pod.name)
    };
    let holds_back = |other: &NodeName, pod: &NodeName| {
        let is_unready = input.inventory.readiness(other).is_some_and(Result::is_err);
        other.rack == pod.rack
            && other.ordinal < pod.ordinal
            && is_unready
            && input.node(other).is_some()
    };

    let (pod, unready) = pods()
        .filter(awaits_creation)
        .find_map(|pod| Some((pod, pods().find(|other| holds_back(other, pod))?)))?;

    let kubectl = format!("kubectl -n {}", due::namespace(input));
    let message = format!(
        "Kubernetes would not create the new pod, because {unready} is not Ready, and the \
         StatefulSet has podManagementPolicy OrderedReady. Make that pod Ready. Or suspend Flux or \
         Argo CD, put Parallel into Git, and recreate the StatefulSet, which keeps its pods and \
         PVCs: {}",
        parallel_start(&kubectl, &input.set_of(pod)?.name)
    );
    Some(RecoveryReason::new(RefusalCode::OrderedPods, vec![pod.name.clone()], message))
}

/// Refuses a release that no rollout has checked on any pod.
fn of_release(situation: &Situation<'_>, pod: &str, instance: &Instance) -> Option<RecoveryReason> {
    let next = instance.image.next_target()?;
    let running: Vec<Release> =
        situation.answers().filter_map(|facts| facts.version.parse().ok()).collect();
    if running.iter().any(|release| release.series() == next.series) {
        return None;
    }

    let message = format!(
        "The new pod would run {next}, which no survivor runs. Give its StatefulSet the image of {} \
         again. Commit the new image once the node is replaced.",
        running.iter().min()?
    );
    Some(RecoveryReason::new(RefusalCode::TemplatePending, vec![pod.into()], message))
}

/// Says what the approval means for a rollout that has not ended.
pub(super) fn warning(input: &PlanInput<'_>, plan: &RecoveryPlan) -> Option<Section> {
    (plan.keeps_group() && input.state.rolls_out() && input.state.run.roll.is_some()).then(|| {
        Section::text(
            "A rollout is under way, and waits for this plan. A new pod gets the present template \
             and scylla.yaml, so revert a bad commit first. Once no member with the former release \
             is left, the cluster enables any new features, and only a backup undoes that.",
        )
    })
}

/// Whether this fence would only isolate the empty disk of the one lost pod. With several lost
/// hosts, it also keeps an empty node from joining after the exclusion.
pub(super) fn is_needless(input: &PlanInput<'_>, plan: &RecoveryPlan, fence: &DueCommand) -> bool {
    let (Some(places), Some(led)) = (input.inventory.places(), &plan.led) else {
        return false;
    };
    if !plan.keeps_group() || led.fates.len() > 1 || fence.kind != DueKind::IsolatePod {
        return false;
    }

    led.fates.keys().all(|host| places.wiped.contains(host))
}

/// Says why the new pod does not start. No survivor has heard of such a node, so none shows its failure.
pub(super) fn failed_start(context: Context<'_>) -> Option<String> {
    let Context { input, state } = context;
    let (_, last) = state.replacing().filter(|_| state.keeps_group())?;
    let instance = context.inventory().instance(&last.node)?;

    // The task is stored before its requests, which may have failed. It is repeated then.
    if let DatabaseTask::Replace { pvcs, .. } = &last.task
        && pvcs.iter().any(|pvc| instance.pvcs.contains(pvc))
    {
        return None;
    }

    let began_at = instance.emptied_at?.max(last.at);
    if input.now.duration_since(began_at) < ASKS_WITHIN {
        return None;
    }

    let inspection = instance.inspection.as_ref();
    let crash =
        inspection.and_then(|seen| seen.start_failure.as_ref()).filter(|crash| crash.at > began_at);
    let symptom = match (&input.pod(&last.node)?.state, crash) {
        (_, Some(crash)) => &crash.text,
        (PodState::Broken(why), None) => why,
        (_, None) => return None,
    };

    let cause = inspection.and_then(|seen| seen.last_error.as_ref()).unwrap_or(symptom);
    Some(format!("{} does not start: {}", last.node, cause.trim_end_matches('.')))
}
