//! Reads whether a pod is Ready, apart from our own readiness gate.

use super::pod::{GATE, has_condition};
use k8s_openapi::{
    api::core::v1::{ContainerStatus, Pod},
    jiff::{SignedDuration, Timestamp},
};

/// A container that has crashed within this time of its start must run as long to count as ready.
const STEADY_AFTER: SignedDuration = SignedDuration::from_secs(30);

/// Fails with the part of the pod that keeps it out of its Services.
pub(crate) fn of(pod: Option<&Pod>, now: Timestamp) -> Result<(), String> {
    let Some(pod) = pod else {
        return Err("the pod is missing".into());
    };

    // An init container is ready once it has completed, or while it serves as a sidecar.
    let mut containers = pod
        .status
        .iter()
        .flat_map(|status| [&status.init_container_statuses, &status.container_statuses])
        .flatten()
        .flatten();
    if let Some(container) = containers.clone().find(|it| is_between_crashes(it, now)) {
        return Err(format!(
            "the container {} has just crashed, and started again",
            container.name
        ));
    }
    if has_condition(pod, "Ready") {
        return Ok(());
    }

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

    // Our gate opens after the bake time, so the bake time must not wait for it.
    if closed == [GATE] && has_condition(pod, "ContainersReady") {
        return Ok(());
    }

    Err("its kubelet has not reported it Ready".into())
}

/// Without a probe, a container in a crash loop is ready for a moment after each start.
fn is_between_crashes(container: &ContainerStatus, now: Timestamp) -> bool {
    let runs = || {
        let started = container.state.as_ref()?.running.as_ref()?.started_at.as_ref()?.0;
        let last = container.last_state.as_ref()?.terminated.as_ref()?;
        let last_run = last.finished_at.as_ref()?.0.duration_since(last.started_at.as_ref()?.0);
        Some([last_run, now.duration_since(started)])
    };

    runs().is_some_and(|runs| runs.iter().all(|length| *length < STEADY_AFTER))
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
        let pod = serde_json::from_value(json!({"spec": spec, "status": status})).unwrap();
        of(Some(&pod), Timestamp::UNIX_EPOCH)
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

#[test]
fn a_container_is_not_ready_between_two_crashes() {
    let at = |second| Timestamp::from_second(second).unwrap();
    let judge = |last_start, now| {
        let pod = serde_json::json!({"status": {
            "conditions": [{"type": "Ready", "status": "True"}],
            "containerStatuses": [{
                "name": "agent", "image": "", "imageID": "", "ready": true, "restartCount": 1,
                "state": {"running": {"startedAt": at(1_010)}},
                "lastState": {"terminated": {
                    "exitCode": 1, "startedAt": at(last_start), "finishedAt": at(1_000),
                }},
            }],
        }});
        of(Some(&serde_json::from_value(pod).unwrap()), at(now))
    };

    assert!(judge(999, 1_011).unwrap_err().contains("agent has just crashed"));
    assert_eq!((judge(999, 1_041), judge(0, 1_011)), (Ok(()), Ok(())));
}
