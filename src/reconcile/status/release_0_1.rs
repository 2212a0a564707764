//! Reads a journal written by release 0.1.0. That release spread the journal over many fields of
//! `status`. Later releases store it in `status.journal`.

use crate::{
    crd::{
        FrozenStatus, Group0UpgradeStatus, IntentStatus, NodeStatus, RecoveryStatus,
        UnresponsiveHostStatus,
    },
    observation::{HostId, NodeName},
    stored::journal::{
        Action, Commit, Donor, Halt, Intent, Journal, KnownNode, Loss, LossEvidence, Progress,
        Recovery, RecoveryPlan, RecoveryStep, ReplanEvent, ReplanReason, StallClass, Step,
        UnresponsiveHost,
    },
};
use k8s_openapi::{apimachinery::pkg::apis::meta::v1::Time, jiff::Timestamp};
use std::collections::BTreeSet;

type Member<'a> = &'a dyn Fn(&str) -> Option<NodeName>;

/// Returns the journal that a status of release 0.1.0 contains. Entries about pods that are no
/// longer members are dropped. The record of the last failed action is dropped as well: release
/// 0.1.0 stored it only as text, and the next action overwrites it anyway.
pub(super) fn journal<'a>(
    status: &Group0UpgradeStatus,
    members: impl IntoIterator<Item = &'a NodeName>,
) -> Journal {
    let members: Vec<&NodeName> = members.into_iter().collect();
    let member = |name: &str| {
        members.iter().find(|member| member.name == name).map(|member| (*member).clone())
    };
    let progress = status.progress_marker.clone().zip(at(status.last_progress_at.as_ref()));
    let halt = status.halted.as_ref();
    let commit = status.known_commit.as_ref();
    Journal {
        roll: None,
        declarations: Vec::new(),
        changes: std::collections::BTreeMap::new(),
        maintenance: None,
        rollout: None,
        rollout_default: None,
        proven_loss: None,
        contested: None,
        logins: None,
        comparison: None,
        run_id: status.run_id.clone(),
        epoch: u64::try_from(status.epoch).unwrap_or_default(),
        started_at: at(status.started_at.as_ref()),
        preflight_passed_at: at(status.preflight_passed_at.as_ref()),
        template_hash: status.template_hash.clone(),
        canary: status.canary.as_deref().and_then(member),
        halted: halt.and_then(|it| {
            Some(Halt {
                node: member(&it.pod_name)?,
                why: it.why.clone(),
                generation: it.generation,
            })
        }),
        last_restart_at: at(status.last_restart_at.as_ref()),
        gate_held_since: at(status.gate_held_since.as_ref()),
        backed_up_at: at(status.backed_up_at.as_ref()),
        point_of_no_return_at: at(status.point_of_no_return_at.as_ref()),
        completed_at: at(status.completed_at.as_ref()),
        own_hosts: [].into(),
        cancelled_at: at(status.cancelled_at.as_ref()),
        intents: status.intents.iter().filter_map(|stored| intent(stored, &member)).collect(),
        failed_action: None,
        last_restart: status.taken.as_ref().and_then(|stored| intent(stored, &member)),
        sets: status.sets.iter().map(|set| (set.name.clone(), set.version)).collect(),
        nodes: status
            .nodes
            .iter()
            .filter_map(|node| Some((member(&node.pod_name)?, known(node))))
            .collect(),
        progress: progress.map(|(marker, since)| Progress { marker, since }),
        overridden: status.overridden.clone(),
        commit: commit
            .and_then(|it| Some(Commit { group: it.group_id.parse().ok()?, index: it.index })),
        unresponsive: status.silent.iter().filter_map(|host| unresponsive(host, &member)).collect(),
        recovery: status.recovery.as_ref().and_then(|stored| recovery(stored, &member)),
        database_recovery: None,
    }
}

fn at(time: Option<&Time>) -> Option<Timestamp> {
    time.map(|time| time.0)
}

fn host(text: &str) -> Option<HostId> {
    text.parse().ok()
}

fn known(node: &NodeStatus) -> KnownNode {
    KnownNode {
        host: node.host_id.as_deref().and_then(host),
        pod_version: node.pod_version,
        sequence: node.status_seq,
        host_pod: node.host_pod_uid.clone(),
        backed_up: node.backed_up,
        retries: node.attempts,
        restarts: node.restarts,
        last_attempt_at: at(node.last_attempt_at.as_ref()),
    }
}

/// Returns `None` for an action on a pod that is no longer a member.
fn intent(stored: &IntentStatus, member: Member<'_>) -> Option<Intent> {
    let IntentStatus { verb, target, uid, version, epoch, at } = stored;
    let (set, version, uid) = (target.clone(), *version, uid.clone());
    let action = match verb.as_str() {
        "Own" => Action::Own { set, version },
        "Disown" => Action::Disown { set, version },
        "TouchSet" => Action::TouchSet { set, version },
        "SetFlag" => Action::SetTemplate { set, version, flag: true },
        "UnsetFlag" => Action::SetTemplate { set, version, flag: false },
        verb => {
            let node = member(target)?;
            match verb {
                "TouchPod" => Action::TouchPod { node, uid },
                "ClaimEpoch" => Action::ClaimEpoch { node },
                "Recreate" => Action::Recreate { node, uid, version },
                "Restart" => Action::Restart { node, generation: version },
                "Backup" => Action::Backup { node },
                "Proceed" => Action::Proceed { node },
                "RetryUpgrade" => Action::RetryUpgrade { node },
                "Replace" => Action::Replace { node, uid },
                "RemoveHost" => Action::RemoveHost { node, host: host(&uid)?, ignore: Vec::new() },
                verb => Action::Recover { node, plan: version, verb: recovery_verb(verb, &uid)? },
            }
        }
    };
    Some(Intent { action, epoch: *epoch, at: at.0 })
}

fn recovery_verb(name: &str, donor: &str) -> Option<RecoveryStep> {
    Some(match name {
        "PrepareFence" => RecoveryStep::PrepareFence,
        "Fence" => RecoveryStep::Fence,
        "LiftFence" => RecoveryStep::LiftFence,
        "EnterRecovery" => RecoveryStep::EnterRecovery,
        "RollForward" => RecoveryStep::RollForward { donor: host(donor)? },
        "ResetGroup0" => RecoveryStep::ResetGroup0,
        "LeaveRecovery" => RecoveryStep::LeaveRecovery,
        "CloseRecovery" => RecoveryStep::CloseRecovery,
        _ => return None,
    })
}

/// Returns `None` if the record cannot be read. The operator then takes the plan over from the
/// nodes.
fn recovery(status: &RecoveryStatus, member: Member<'_>) -> Option<Recovery> {
    let frozen: &FrozenStatus = status.frozen.as_ref()?;
    let hosts = |texts: &[String]| {
        texts.iter().map(|text| host(text)).collect::<Option<BTreeSet<HostId>>>()
    };
    let pods = frozen
        .excluded
        .iter()
        .map(|it| Some((host(&it.host_id)?, member(&it.pod_name))))
        .collect::<Option<Vec<_>>>()?;
    let plan = RecoveryPlan {
        number: frozen.number,
        survivors: hosts(&frozen.survivors)?,
        excluded: pods.iter().map(|(host, _)| *host).collect(),
        text: frozen.text.clone(),
    };
    let donor = |text: &str| {
        if text.is_empty() { Some(Donor::Nobody) } else { host(text).map(Donor::Host) }
    };
    Some(Recovery {
        plan,
        trigger: StallClass::named(&frozen.trigger)?,
        pods: pods.into_iter().collect(),
        step: Step::named(&status.step)?,
        step_since: frozen.step_since.0,
        frozen_at: frozen.frozen_at.0,
        lost_at: frozen.lost_at.0,
        proven_at: frozen.proven_at.0,
        needs_human: frozen.needs_human,
        forward_only: frozen.forward_only,
        replan_reason: frozen.because.as_deref().and_then(replan_reason),
        approved_at: at(frozen.approved_at.as_ref()),
        donor: frozen.donor.as_deref().and_then(donor),
        reset_at: at(frozen.reset_at.as_ref()),
        leaving_at: at(frozen.leaving_at.as_ref()),
        verified_at: at(frozen.verified_at.as_ref()),
        emptied: None,
        replaced: frozen.replaced.iter().filter_map(|name| member(name)).collect(),
        withdrawn: frozen.withdrawn.clone(),
        ended_at: at(frozen.ended_at.as_ref()),
    })
}

/// Parses a reason that is stored as `EVENT: text`.
fn replan_reason(stored: &str) -> Option<ReplanReason> {
    let (event, text) = stored.split_once(": ")?;
    let event = match event {
        "SurvivorLost" => ReplanEvent::SurvivorLost,
        "DonorLost" => ReplanEvent::DonorLost,
        "Returned" => ReplanEvent::Returned,
        _ => return None,
    };
    Some(ReplanReason { event, text: text.into() })
}

fn unresponsive(
    status: &UnresponsiveHostStatus,
    member: Member<'_>,
) -> Option<(HostId, UnresponsiveHost)> {
    let loss = match status.gone.as_str() {
        "Machine" => Some(Loss::Machine),
        "Volume" => Some(Loss::Volume),
        _ => None,
    };
    let evidence = loss.zip(at(status.gone_at.as_ref()));
    let evidence =
        evidence.map(|(loss, at)| LossEvidence { loss, pod_uid: status.gone_pod_uid.clone(), at });
    let (pod, since) = (member(&status.pod_name), at(status.since.as_ref()));
    Some((
        host(&status.host_id)?,
        UnresponsiveHost { pod, since, evidence, replaced: status.given_up, approval: None },
    ))
}
