//! Words the obstacles that only pods have.

use super::{audience::Audience, hazard};
use crate::{
    dialect::scylla::{
        roll::hazards::Hazard,
        upgrade::reason::pod::{CommitFault, PodObstacle, SetupFault},
    },
    model::{
        blocker::Blocker,
        finding::{Code, Finding, Outcome},
        journal::AuthVeto,
        request::Risk,
        text::meant,
    },
};

pub(crate) fn of_pod(obstacle: &PodObstacle) -> String {
    match obstacle {
        PodObstacle::HostWithoutPod => "its host answers in no pod".into(),
        PodObstacle::Unreadable(pod) => format!("{pod} cannot be read"),
        PodObstacle::InTransit(pod) => format!("the pod {pod} stops or starts"),
        PodObstacle::UnreadyPredecessor { pod, next, why } => format!(
            "with OrderedReady, Kubernetes would not recreate {next} while {pod} is not Ready: \
             {why}. Remove that cause. If the change is the cure, delete {pod} once `kubectl \
             group0 ok-to-stop {pod}` says yes"
        ),
        PodObstacle::UnreadyWithChange { pod, why } => format!(
            "{pod} has the change, and is not Ready: {why}. Remove that cause, or commit a \
             correction"
        ),
    }
}

pub(crate) fn of_setup(fault: SetupFault) -> Blocker {
    match fault {
        SetupFault::NoReadinessGate => {
            let why = "nothing holds a rollout of scylla-operator. Add readinessGates: \
                       [{conditionType: group0.dev/rollout}] to the ScyllaCluster, which restarts \
                       its pods";
            Blocker::RolloutUnguarded { why: why.into() }
        }
        SetupFault::NotOnDelete { namespace, set } => {
            let patch = r#"{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}"#;
            let why = format!(
                "Kubernetes rolls every change out by itself. Set the updateStrategy OnDelete in \
                 Git, after: kubectl patch -n {namespace} statefulset/{set} -p '{patch}'"
            );
            Blocker::RolloutUnguarded { why }
        }
        SetupFault::FixedSettings(why) => Blocker::StopNeedsChange { why: why.into() },
        SetupFault::FormerPlan => {
            let why = "the run was approved under a former release, whose plan did not move the \
                       schema. Remove spec.approvedRunID, and approve the plan again";
            Blocker::StopNeedsChange { why: why.into() }
        }
        SetupFault::ChangingAddresses(address) => {
            let why = format!(
                "{address}, which changes with an eviction. The schema's move to Raft would then \
                 hang. First let each node broadcast the ClusterIP of its own Service: `kubectl \
                 group0 explain scylladb/upgrade-kubernetes` has the steps"
            );
            Blocker::StopNeedsChange { why }
        }
        SetupFault::TooFewAuthReplicas { veto, statement } => {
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
        SetupFault::ReturnedGossipKey { key, file, nodes } => {
            let message = format!(
                "The node runs without {}, but {} has that key, so its next start would fail. \
                 First {}, and do the same in Git or any tool that writes it. No restart is \
                 needed.",
                key.setting(),
                file.as_deref().unwrap_or("its file"),
                key.change("that file")
            );
            let finding =
                Finding { code: Code::GossipForced, outcome: Outcome::Todo, nodes, message };
            Blocker::ClusterNotReady { finding }
        }
    }
}

pub(crate) fn of_commit(fault: &CommitFault, audience: Audience<'_>) -> String {
    const UNKNOWN_RELEASE: &str = "the new images do not all name one release. Give each \
                                   StatefulSet the same tag, such as 2026.2.5, or its pod \
                                   template the annotation group0.dev/release";
    const MOVE_FIRST: &str = "the new release needs a move to Raft first, and that needs restarts \
                              on the present one. Revert the image, approve the move, and then \
                              commit the image again";

    match fault {
        CommitFault::UnknownRelease => UNKNOWN_RELEASE.into(),
        CommitFault::TooLateForRollback { target, oldest } => format!(
            "it is too late for a rollback to {target}: every node that answers runs {oldest}, so \
             the cluster may have enabled features without which no node starts. Commit {oldest} \
             again. Only a backup leads back"
        ),
        CommitFault::NoUpgradePath { why, releases } => format!("{why} Commit {releases}"),
        CommitFault::RollbackNeedsTables(target) => {
            let cause = format!(
                "ScyllaDB's guide restores the system tables in a rollback from {target}, and a \
                 revert does not"
            );
            audience.overrule(&cause, Risk::NoRollback)
        }
        CommitFault::Cancelled => {
            "spec.cancel is set. Unset it. To roll back, revert the commit".into()
        }
        CommitFault::MemberWithoutPod(node) => format!(
            "the member {node} runs in none of the pods. A rollout needs all data centres in the \
             StatefulSets of one Group0Upgrade"
        ),
        CommitFault::NeedsMoveFirst => MOVE_FIRST.into(),
        CommitFault::EndsGossip(key) => format!(
            "it would also end {}, which cannot be undone. Keep that setting for now",
            key.setting()
        ),
        CommitFault::BadConfiguration(finding) => finding.message.clone(),
        CommitFault::Hazard { hazard, file } => {
            let hint = match hazard {
                Hazard::UnknownKey { key, known } => meant(key, known.iter().cloned()),
                _ => String::new(),
            };
            format!(
                "{}.{hint} Correct scylla.yaml in {file}, or {}",
                hazard::cause(hazard),
                audience.accept(Risk::RiskySetting)
            )
        }
    }
}
