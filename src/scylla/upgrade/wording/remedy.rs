//! Chooses the remedy of each reason for the status of a `Group0Upgrade`. The reason has the details.

use crate::{
    plan::remedy::{Evidence, Remedy},
    scylla::upgrade::reason::{
        CheckReason, HaltRemedy, NodeFailure, PendingReason, Reason, ReleaseChange,
        pod::{CommitReason, PodReason, Undo, UnreadyPod},
    },
    stored::request::Risk,
};

/// Returns `None` if the released code of the reason has the remedy. `consent` returns the command
/// that accepts a risk.
pub(super) fn of(reason: &Reason, consent: impl Fn(Risk) -> Option<String>) -> Option<Remedy> {
    let accept = |text: &str, risk| Remedy::change(text).running(consent(risk));

    Some(match reason {
        Reason::Pending(PendingReason::Readiness(pod)) => return of_unready(pod),
        Reason::Held(cause) | Reason::Refused(cause) => match cause {
            CheckReason::Unwatched => {
                accept("start the clients. To continue without them instead", Risk::Unwatched)
            }
            CheckReason::UnreadableMetrics(_) => accept(
                "let the operator reach port 9180 of the pods. To continue without that instead",
                Risk::Unwatched,
            ),
            CheckReason::ClientErrors(_) => {
                Remedy::revert("revert the change, which harms clients")
            }
            CheckReason::RunningRepair(_) => Remedy::wait("wait for the end of the repair"),
            CheckReason::ChangedMetadata(_) => accept(
                "restore what the reason lists, in cqlsh. To continue despite the difference",
                Risk::ChangedRoles,
            ),
            CheckReason::Commit(reason) => of_commit(reason, accept),
            CheckReason::Pod(reason) => return of_pod(reason),
            CheckReason::BrokenCheck(_)
            | CheckReason::UnreadableAfterRestart(_)
            | CheckReason::Servers { .. }
            | CheckReason::Command(_) => return None,
        },
        _ => return None,
    })
}

pub(super) fn of_halt(failure: &NodeFailure) -> Remedy {
    let pod = &failure.node;

    match failure.remedy {
        HaltRemedy::Revert => {
            Remedy::revert(format!("revert the change with which {pod} has failed, or correct it"))
        }
        HaltRemedy::PinTag(ReleaseChange { expected, .. }) => {
            Remedy::revert(format!("give the image the tag {expected}, which goes back"))
        }
        HaltRemedy::Replace => Remedy::replace(pod, Evidence::LostVolume),
        HaltRemedy::RunAgain | HaltRemedy::Correct | HaltRemedy::Fix => Remedy::change(format!(
            "find out why {pod} fails. Then correct the manifest, or remove the cause and delete \
             the pod"
        ))
        .describing(pod),
        HaltRemedy::DeletePod => Remedy::change(format!(
            "keep the version, remove the cause for which {pod} fails, and then delete the pod"
        ))
        .kubectl("delete", format!("pod/{pod}")),
    }
}

fn of_commit(reason: &CommitReason, accept: impl Fn(&str, Risk) -> Remedy) -> Remedy {
    match reason {
        CommitReason::Cancelled => Remedy::change("unset spec.cancel"),
        CommitReason::Downgrade { oldest, .. } => {
            Remedy::revert(format!("give the image the tag {oldest} again"))
        }
        CommitReason::RollbackNeedsTables(_) => {
            accept("keep the present release. To go back all the same", Risk::NoRollback)
        }
        CommitReason::MemberWithoutPod(_) => Remedy::change("do what the reason says"),
        CommitReason::AfterSpread(_, spread) if matches!(spread.undo, Undo::Impossible) => {
            Remedy::change("leave the version as it is, take a backup, and ask ScyllaDB's support")
        }
        CommitReason::StopHook { .. } => Remedy::change("remove the stop hook, as the reason says"),
        CommitReason::UnknownRelease
        | CommitReason::NoUpgradePath { .. }
        | CommitReason::NewerRelease(_)
        | CommitReason::RefusedStart(..)
        | CommitReason::NeedsMoveFirst
        | CommitReason::EndsGossip(_)
        | CommitReason::NewStopHook(_)
        | CommitReason::OtherOwner(_)
        | CommitReason::BadConfiguration(_)
        | CommitReason::Setting { .. }
        | CommitReason::AfterSpread(..) => {
            Remedy::revert("revert the change, or correct it as the reason says")
        }
    }
}

fn of_pod(reason: &PodReason) -> Option<Remedy> {
    match reason {
        PodReason::Unready(pod) | PodReason::UnreadyPredecessor { pod, .. } => of_unready(pod),
        PodReason::LittleSpace { pod, .. } => Some(Remedy::change(format!(
            "enlarge the PVC of {pod}, or delete the snapshots that you do not need"
        ))),
        PodReason::UnknownSpace { .. }
        | PodReason::Deadlock { .. }
        | PodReason::BehindLostVolume { .. }
        | PodReason::Stray { .. } => Some(Remedy::change("do what the reason says")),
        PodReason::HostWithoutPod | PodReason::Unreadable(_) | PodReason::InTransit(_) => None,
    }
}

/// A pod that only starts needs nobody, and one without its volume has the remedy of its loss.
fn of_unready(pod: &UnreadyPod) -> Option<Remedy> {
    let name = &pod.name.name;
    let text = format!(
        "if a change of the manifest keeps {name} from running, revert or correct it. Otherwise \
         remove the cause, and then delete the pod. To see the cause"
    );
    (pod.has_failed && !pod.is_emptied).then(|| Remedy::change(text).describing(name))
}
