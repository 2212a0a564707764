//! Reads whether a pod is Ready, apart from our own readiness gate.

use super::pod::{GATE, has_condition};
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};

/// Fails with the part of the pod that keeps it out of its Services.
pub(super) fn of(pod: Option<&Pod>) -> Result<(), String> {
    let Some(pod) = pod else {
        return Err("the pod is missing".into());
    };
    if has_condition(pod, "Ready") {
        return Ok(());
    }

    // An init container is ready once it has completed, or while it serves as a sidecar.
    let mut containers = pod
        .status
        .iter()
        .flat_map(|status| [&status.init_container_statuses, &status.container_statuses])
        .flatten()
        .flatten();
    if let Some(container) = containers.find(|container| !container.ready) {
        return Err(format!("the container {} {}", container.name, activity(container)));
    }

    let gates = pod.spec.iter().flat_map(|spec| &spec.readiness_gates).flatten();
    let closed: Vec<_> = gates
        .map(|gate| gate.condition_type.as_str())
        .filter(|gate| !has_condition(pod, gate))
        .collect();
    if let Some(gate) = closed.iter().find(|gate| **gate != GATE) {
        return Err(format!("the readiness gate {gate} is closed"));
    }

    // Our gate opens after the trial, so the trial must not wait for it.
    if closed == [GATE] && has_condition(pod, "ContainersReady") {
        return Ok(());
    }

    Err("its kubelet has not reported it Ready".into())
}

fn activity(container: &ContainerStatus) -> String {
    let Some(state) = &container.state else {
        return "has not started".into();
    };

    if let Some(waiting) = &state.waiting {
        format!("waits with {}", waiting.reason.as_deref().unwrap_or("no reason"))
    } else if let Some(ended) = &state.terminated {
        format!("has ended with code {}", ended.exit_code)
    } else {
        "does not pass its readiness probe".into()
    }
}

#[test]
fn only_our_own_gate_may_be_closed() {
    use serde_json::{Value, json};

    let read = |gate: &str, status: Value| {
        let spec = json!({"containers": [], "readinessGates": [{"conditionType": gate}]});
        of(Some(&serde_json::from_value(json!({"spec": spec, "status": status})).unwrap()))
    };
    let started = json!({"conditions": [{"type": "ContainersReady", "status": "True"}]});
    let sidecar = json!({"name": "agent", "state": {"waiting": {"reason": "ErrImagePull"}}});

    assert_eq!(read(GATE, started.clone()), Ok(()));
    assert_eq!(read("lb", started), Err("the readiness gate lb is closed".into()));
    assert_eq!(
        read(GATE, json!({"initContainerStatuses": [sidecar]})),
        Err("the container agent waits with ErrImagePull".into())
    );
    assert!(read(GATE, json!({})).is_err());
}
