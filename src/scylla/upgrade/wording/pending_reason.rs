//! Words the events for which a run waits. Each text follows "waits for".

use super::pod_reason;
use crate::scylla::upgrade::reason::PendingReason;

pub(crate) fn texts(pending: &PendingReason) -> Vec<String> {
    let text = match pending {
        PendingReason::Return { nodes, .. } => {
            return nodes.iter().map(ToString::to_string).collect();
        }
        PendingReason::ClientCount => "a count of the clients' requests".into(),
        PendingReason::ClientVerdict(why) => format!("the clients: {why}"),
        PendingReason::FailingClients(failed) => {
            format!("a count of the clients' requests. Before this change, {failed}")
        }
        PendingReason::Pacing => "pacing.minSecondsBetweenNodes".into(),
        PendingReason::RestOfCommit => "the rest of the commit".into(),
        PendingReason::Revision(revision) => format!(
            "pod templates with the annotation group0.dev/revision: {revision}, as \
             spec.rollout.revision demands"
        ),
        PendingReason::Readiness(pod) => {
            format!("{} to become Ready: {}", pod.name, pod_reason::of_unready(pod))
        }
        PendingReason::LateEviction(pod) => {
            format!("the last eviction of {pod}, which may still take place")
        }
        PendingReason::ScyllaOperator => "scylla-operator to replace the next pod".into(),
        PendingReason::LastStart(node) => format!("{node} to finish its start"),
        PendingReason::PodForRepair(pod) => {
            format!("{pod} to run again, because the repair of system_auth needs it")
        }
        PendingReason::StatefulSets => "the present state of the StatefulSets".into(),
        PendingReason::FreeSpace => "the free space to be read".into(),
        PendingReason::SystemConfig => "system.config to be read".into(),
    };

    vec![text]
}
