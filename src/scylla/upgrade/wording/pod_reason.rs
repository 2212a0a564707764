//! Words the reasons that only pods have.

use super::audience::Audience;
use crate::{
    plan::{
        blocker::Blocker,
        finding::{Code, FindingSummary, Outcome},
    },
    scylla::{
        cluster::layout_reasons::NAME_CONTAINER,
        facts::gossip_key::GossipKey,
        procedure::pods::parallel_start,
        stop_check::room::gigabytes,
        upgrade::reason::pod::{PodReason, SetupReason, UnreadyPod},
    },
    stored::{journal::AuthVeto, request::Risk},
    text::shell_word,
};

pub(crate) fn of_pod(reason: &PodReason, audience: Audience<'_>) -> String {
    match reason {
        PodReason::HostWithoutPod => "its host answers in no pod".into(),
        PodReason::Unreadable(pod) => format!("{pod} cannot be read"),
        PodReason::InTransit(pod) => format!("the pod {pod} is stopping or starting"),
        PodReason::LittleSpace { pod, free, needed, is_estimate } => {
            let source = if *is_estimate { ", by the capacity of its PVC" } else { "" };
            let cause = format!(
                "{pod} has {} of free space{source}, and its snapshot can grow to {}. Enlarge the \
                 PVC, delete snapshots that you do not need, or set \
                 spec.rollout.snapshotOnlySystem",
                gigabytes(*free),
                gigabytes(*needed)
            );
            audience.overrule(&cause, Risk::LittleSpace)
        }
        PodReason::UnknownSpace { pod, why } => {
            let cause = format!(
                "the free space of {pod} is unknown: {why}. Its snapshot can grow to the size of \
                 its data, so compare `nodetool status` with `df` in each pod"
            );
            audience.overrule(&cause, Risk::LittleSpace)
        }
        PodReason::UnreadyPredecessor { pod, next } => format!(
            "with OrderedReady, Kubernetes would not recreate {next} while {} is not Ready: {}",
            pod.name,
            of_unready(pod)
        ),
        PodReason::Unready(pod) => format!("{} is not Ready: {}", pod.name, of_unready(pod)),
        PodReason::Deadlock { pod, down } => format!(
            "{down} is down, and with OrderedReady it returns only once {name} is Ready: {why}. \
             Remove that cause. If the change is the fix, delete {name}, although clients may then \
             lack a quorum until it is back: `{command}`",
            name = pod.name,
            why = pod.why,
            command = deletion(pod)
        ),
        PodReason::BehindLostVolume { pod, emptied, set } => format!(
            "{name} has failed, and lacks the change. With OrderedReady it would not return before \
             {emptied}, which has lost its volume. Put podManagementPolicy: Parallel into Git, and \
             recreate the StatefulSet, which keeps its pods and PVCs: {command}",
            name = pod.name,
            command = parallel_start(&format!("kubectl -n {}", shell_word(&pod.namespace)), set)
        ),
        PodReason::Stray { pod, ends_rollback } => {
            let cost = if *ends_rollback {
                ". Its new image may end the rollback of a release"
            } else {
                ""
            };
            format!(
                "{} has failed, and lacks the change. The operator restarts only a node that it \
                 knows from the answers of the cluster{cost}. To give it the change, run `{}`{}",
                pod.name,
                deletion(pod),
                departure(pod)
            )
        }
    }
}

/// Says why a pod is not Ready, and what to do.
pub(super) fn of_unready(pod: &UnreadyPod) -> String {
    let why = &pod.why;
    if pod.is_emptied {
        let namespace = shell_word(&pod.namespace);
        let advice = match &pod.lost_name {
            Some(name) => format!(
                "If that data is lost, run `kubectl group0 recover -n {namespace} --lost {name}`"
            ),
            None => format!("`kubectl group0 health -n {namespace}` has the next step"),
        };
        return format!(
            "{why}. It has lost the volume of its node, which no commit fixes. {advice}"
        );
    }
    if !pod.has_failed {
        return format!("{why}. If that lasts, remove the cause, or commit a correction");
    }

    let evidence = match &pod.diagnostic {
        Some(line) => format!(" ({line})"),
        None => String::new(),
    };
    format!(
        "{why}, and its server does not run{evidence}. If a commit is the cause, commit a correction. \
         Otherwise remove the cause, and run `{}`{}",
        deletion(pod),
        departure(pod)
    )
}

/// Names a cause of a failed start that no commit fixes. The object knows for certain only the
/// former members that it has seen in their pods.
const fn departure(pod: &UnreadyPod) -> &'static str {
    if pod.has_no_member {
        ". No member of the cluster runs in this pod. If its node was decommissioned or removed, it \
         can never start with that data: tasks/add-or-remove-node in the manual has the steps"
    } else {
        ""
    }
}

fn deletion(pod: &UnreadyPod) -> String {
    format!("kubectl delete -n {} pod/{}", shell_word(&pod.namespace), pod.name)
}

pub(crate) fn of_setup(reason: SetupReason) -> Blocker {
    match reason {
        SetupReason::NoReadinessGate => {
            let why = "group0 cannot pause a rollout of scylla-operator. Add readinessGates: \
                       [{conditionType: group0.dev/rollout}] to the ScyllaCluster, which restarts \
                       its pods";
            Blocker::RolloutUnguarded { why: why.into() }
        }
        SetupReason::HeldBack { held, missing } => {
            let why = format!(
                "{missing} is missing, and Kubernetes does not create it while the hold keeps {held} \
                 unready. So the cluster lacks a node for as long as the hold lasts. End the hold: \
                 `kubectl group0 approve` lets scylla-operator upgrade the last pod, and the entry \
                 urgent@RUN in spec.rollout.accept passes a closed window"
            );
            Blocker::StopNeedsChange { why }
        }
        SetupReason::NotOnDelete { namespace, set } => {
            let patch = r#"{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}"#;
            let why = format!(
                "Kubernetes rolls every change out by itself. Set the updateStrategy OnDelete in \
                 Git, after: kubectl patch -n {namespace} statefulset/{set} -p '{patch}'"
            );
            Blocker::RolloutUnguarded { why }
        }
        SetupReason::UnknownServer(reason) => {
            Blocker::RolloutUnguarded { why: format!("{reason}. {NAME_CONTAINER}") }
        }
        SetupReason::FixedSettings(cause, key) => {
            let why = format!(
                "{cause}. Mount one, or with spec.rollout, give the server the argument {}. No pod \
                 gets that without your approval",
                argument_for_raft(key)
            );
            Blocker::StopNeedsChange { why }
        }
        SetupReason::GossipArgument(key) => {
            let why = format!(
                "an argument of the server gives it {}, and wins over scylla.yaml. Change it to {} \
                 in the pod template. With spec.rollout, no pod gets that without your approval",
                key.setting(),
                argument_for_raft(key)
            );
            Blocker::StopNeedsChange { why }
        }
        SetupReason::FormerPlan => {
            let why = "the run was approved under a former release, whose plan did not upgrade the \
                       schema. Remove spec.approvedRunID, and approve the plan again";
            Blocker::StopNeedsChange { why: why.into() }
        }
        SetupReason::ChangingAddresses(address) => {
            let why = format!(
                "{address}, which changes with an eviction. The schema's upgrade to Raft would \
                 then hang. First let each node broadcast the ClusterIP of its own Service: \
                 `kubectl group0 explain scylladb/layouts#stable-addresses` has the steps"
            );
            Blocker::StopNeedsChange { why }
        }
        SetupReason::TooFewAuthReplicas { veto, statement } => {
            let cause = match &veto {
                AuthVeto::FormerPlan => {
                    "it was approved under a former release, whose plan did not change system_auth"
                }
                AuthVeto::Refused(error) => error,
            };
            let why = format!(
                "a restart would lock users out, and the run cannot prevent that: {cause}. Remove \
                 spec.approvedRunID, and approve the plan again. Or run this in cqlsh, and at \
                 once `nodetool repair system_auth` in every pod: {}",
                statement.trim_end_matches(';')
            );
            Blocker::StopNeedsChange { why }
        }
        SetupReason::ReturnedGossipKey { key, file, nodes } => {
            let message = format!(
                "The node runs without {}, but {} has that key, so its next start would fail. \
                 First {}, and do the same in Git or any tool that writes it. No restart is \
                 needed.",
                key.setting(),
                file.as_deref().unwrap_or("its file"),
                key.change("that file")
            );
            let finding =
                FindingSummary { code: Code::GossipForced, outcome: Outcome::Todo, nodes, message };
            Blocker::ClusterNotReady { finding }
        }
    }
}

fn argument_for_raft(key: GossipKey) -> String {
    let allows_raft = key == GossipKey::Schema;
    format!("--{} {allows_raft}", key.name().replace('_', "-"))
}
