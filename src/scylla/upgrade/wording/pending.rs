//! Words the events for which a run waits. Each text follows "waits for".

use super::pod_obstacle;
use crate::scylla::upgrade::reason::Pending;

pub(crate) fn texts(pending: &Pending) -> Vec<String> {
    let text = match pending {
        Pending::Return { nodes, .. } => return nodes.iter().map(ToString::to_string).collect(),
        Pending::ClientCount => "a count of the clients' requests".into(),
        Pending::ClientVerdict(why) => format!("the clients: {why}"),
        Pending::FailingClients(failed) => {
            format!("a count of the clients' requests. Before this change, {failed}")
        }
        Pending::Pacing => "pacing.minSecondsBetweenNodes".into(),
        Pending::RestOfCommit => "the rest of the commit".into(),
        Pending::Revision(revision) => format!(
            "pod templates with the annotation group0.dev/revision: {revision}, as \
             spec.rollout.revision demands"
        ),
        Pending::Readiness(pod) => {
            format!("{} to become Ready: {}", pod.name, pod_obstacle::of_unready(pod))
        }
        Pending::LateEviction(pod) => {
            format!("the last eviction of {pod}, which may still take place")
        }
        Pending::ScyllaOperator => "scylla-operator to replace the next pod".into(),
        Pending::LastStart(node) => format!("{node} to finish its start"),
        Pending::PodForRepair(pod) => {
            format!("{pod} to run again, because the repair of system_auth needs it")
        }
        Pending::StatefulSets => "the present state of the StatefulSets".into(),
        Pending::FreeSpace => "a reading of the free space".into(),
        Pending::SystemConfig => "a reading of system.config".into(),
    };

    vec![text]
}
