//! Quotes the status of a pod, and that of its Kubernetes node.

use crate::{
    crd::{Diagnostic, Level},
    kubernetes::observe::pod::{condition, start_failure, unschedulable},
    observation::diagnostics::KUBERNETES_NODE,
};
use k8s_openapi::{
    api::core::v1::{ContainerStateTerminated, ContainerStatus, Node, Pod},
    jiff::Timestamp,
};

fn containers(pod: &Pod) -> impl Iterator<Item = &ContainerStatus> {
    let lists =
        pod.status.iter().flat_map(|it| [&it.init_container_statuses, &it.container_statuses]);
    lists.flatten().flatten()
}

pub(super) fn has_restarted(pod: &Pod, container: &str) -> bool {
    containers(pod).any(|status| status.name == container && status.restart_count > 0)
}

/// Joins a reason and its message, of which Kubernetes may leave out either.
fn explained(reason: Option<&String>, message: Option<&String>) -> String {
    let parts: Vec<_> = reason.into_iter().chain(message).map(String::as_str).collect();
    parts.join(": ")
}

pub(super) fn of_pod(pod: &Pod, server: &str, now: Timestamp) -> Vec<Diagnostic> {
    let mut lines = Vec::new();

    if let Some(deadline) = &pod.metadata.deletion_timestamp {
        let text = format!("it is being deleted, with a grace period until {}", deadline.0);
        lines.push(Diagnostic::new(Level::Info, "pod", &text));
    }
    if let Some(status) = pod.status.as_ref().filter(|status| status.reason.is_some()) {
        let text = explained(status.reason.as_ref(), status.message.as_ref());
        lines.push(Diagnostic::new(Level::Error, "pod", &text));
    }

    if let Some(scheduling) = condition(pod, "PodScheduled").filter(|it| it.status == "False") {
        // An autoscaler often adds a Kubernetes node within the first minute.
        let level = if unschedulable(pod, now).is_some() { Level::Fault } else { Level::Error };
        let text = explained(scheduling.reason.as_ref(), scheduling.message.as_ref());
        lines.push(Diagnostic::new(level, "scheduler", &text));
    }

    // The server cannot start before the init containers, but it serves without a sidecar.
    let is_initializing =
        pod.status.as_ref().is_some_and(|it| it.phase.as_deref() == Some("Pending"));
    for container in containers(pod) {
        let is_server = container.name == server;
        if is_server || !container.ready {
            lines.extend(of_container(container, is_server || is_initializing));
        }
    }

    lines
}

fn of_container(container: &ContainerStatus, is_needed: bool) -> Vec<Diagnostic> {
    let name = &container.name;
    let line = |level, text: String| Diagnostic::new(level, "container", &format!("{name} {text}"));
    let Some(state) = &container.state else { return Vec::new() };

    let mut lines = Vec::new();
    if let Some(failure) = start_failure(state) {
        let level = if is_needed { Level::Fault } else { Level::Error };
        lines.push(line(level, format!("waits with {failure}")));
    } else if let Some(started) = state.running.as_ref().and_then(|it| it.started_at.as_ref()) {
        lines.push(line(Level::Info, format!("has run since {}", started.0)));
    } else if let Some(reason) = state.waiting.as_ref().and_then(|it| it.reason.as_ref()) {
        lines.push(line(Level::Info, format!("waits with {reason}")));
    }

    let mut states = [Some(state), container.last_state.as_ref()].into_iter().flatten();
    if let Some(end) = states.find_map(|state| state.terminated.as_ref()) {
        let level = if end.exit_code == 0 { Level::Info } else { Level::Error };
        lines.push(line(level, termination(end)));
    }

    lines
}

fn termination(end: &ContainerStateTerminated) -> String {
    let mut text = format!("has ended with code {}", end.exit_code);
    text.extend(end.finished_at.iter().map(|at| format!(" at {}", at.0)));

    match explained(end.reason.as_ref(), end.message.as_ref()) {
        reason if reason.is_empty() => text,
        reason => format!("{text} ({reason})"),
    }
}

/// `node` is `None` if it is known not to exist. A pod may run on without its Node, so that is no fault.
pub(super) fn of_kubernetes_node(name: &str, node: Option<&Node>) -> Vec<Diagnostic> {
    let line = |text: String| Diagnostic::new(Level::Error, KUBERNETES_NODE, &text);
    let Some(node) = node else { return vec![line(format!("{name} does not exist"))] };

    // Each condition but `Ready` names a problem. A silent kubelet makes all of them unknown.
    let conditions = node.status.iter().flat_map(|status| &status.conditions).flatten();
    let problems = conditions.filter(|it| (it.type_ == "Ready") != (it.status == "True"));

    let mut lines = Vec::new();
    for problem in problems {
        let detail = explained(problem.reason.as_ref(), problem.message.as_ref());
        lines.push(line(format!("{name} has {}={} ({detail})", problem.type_, problem.status)));
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn lines(status: &Value) -> Vec<(Level, String)> {
        let pod = serde_json::from_value(json!({"status": status})).unwrap();
        let all = of_pod(&pod, "db", "2026-01-01T01:00:00Z".parse().unwrap());
        all.into_iter().map(|line| (line.level, line.to_string())).collect()
    }

    #[test]
    fn a_crash_loop_shows_its_last_termination_and_a_sidecar_is_no_fault() {
        let container = |name| {
            json!({
                "name": name, "image": "", "imageID": "", "ready": false, "restartCount": 3,
                "state": {"waiting": {"reason": "CrashLoopBackOff"}},
                "lastState": {"terminated": {"exitCode": 137, "reason": "OOMKilled"}},
            })
        };
        let status =
            json!({"phase": "Running", "containerStatuses": [container("db"), container("agent")]});

        assert_eq!(
            lines(&status)[..3],
            [
                (Level::Fault, "container: db waits with CrashLoopBackOff".into()),
                (Level::Error, "container: db has ended with code 137 (OOMKilled)".into()),
                (Level::Error, "container: agent waits with CrashLoopBackOff".into()),
            ]
        );
    }

    #[test]
    fn the_scheduler_is_quoted_at_once_and_proves_a_fault_after_a_minute() {
        for (since, level) in [("00:59:50", Level::Error), ("00:58:00", Level::Fault)] {
            let status = json!({"conditions": [{
                "type": "PodScheduled", "status": "False", "message": "0/3 nodes",
                "lastTransitionTime": format!("2026-01-01T{since}Z"),
            }]});
            assert_eq!(lines(&status), [(level, "scheduler: 0/3 nodes".into())]);
        }
    }

    #[test]
    fn a_silent_kubelet_is_quoted_once() {
        let unknown =
            |kind| json!({"type": kind, "status": "Unknown", "reason": "NodeStatusUnknown"});
        let node = json!({"status": {"conditions": [unknown("DiskPressure"), unknown("Ready")]}});
        let lines = of_kubernetes_node("w1", Some(&serde_json::from_value(node).unwrap()));

        let messages: Vec<_> = lines.iter().map(|line| &line.message).collect();
        assert_eq!(messages, ["w1 has Ready=Unknown (NodeStatusUnknown)"]);
    }
}
