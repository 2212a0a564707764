//! Converts a pod of Kubernetes into a [`Pod`].

use super::template;
use crate::observation::{KubernetesNode, Pod, PodState};
use k8s_openapi::{
    api::core::v1::{
        Container, ContainerState, ContainerStatus, Node, Pod as ApiPod, PodCondition,
    },
    apimachinery::pkg::apis::meta::v1::Time,
    jiff::{SignedDuration, Timestamp},
};
use std::net::IpAddr;

/// The taint that marks a Kubernetes node as shut down. A person or the cloud's controller sets
/// this taint. Kubernetes then deletes the pods of that node, and their volumes can be used on
/// other Kubernetes nodes.
pub(crate) const OUT_OF_SERVICE: &str = "node.kubernetes.io/out-of-service";
/// How long a deleted pod may still exist after its grace period. After this time the pod counts as
/// hanging: its Kubernetes node has failed to confirm that the pod has ended.
const DELETED_WITHIN: SignedDuration = SignedDuration::from_secs(60);
/// If a container waits for one of these reasons, its pod counts as broken. In most cases, a person
/// has to correct the pod template.
const BROKEN: [&str; 8] = [
    PodState::BACK_OFF,
    "ImagePullBackOff",
    "ErrImagePull",
    "InvalidImageName",
    "ErrImageNeverPull",
    "CreateContainerConfigError",
    "CreateContainerError",
    "RunContainerError",
];
/// A pod without a Kubernetes node counts as broken after this many seconds.
const SCHEDULING_SECONDS: i64 = 60;

/// The data that is needed, besides the pod itself, to convert it.
#[derive(Clone, Debug)]
pub struct PodContext {
    /// The hash of the template that it was created from.
    pub template_hash: String,
    /// The state of its Kubernetes node.
    pub kubernetes_node: KubernetesNode,
    /// Whether its volume is permanently lost.
    pub volume_gone: bool,
    /// The container whose environment gets the Raft flag (`consistent_cluster_management`).
    pub container: String,
    /// The present time.
    pub now: Timestamp,
}

/// Converts the pod into the planner's type.
pub fn observed(pod: &ApiPod, context: PodContext) -> Pod {
    let (flag, hold) = template::flag_and_hold(containers(pod), &context.container);

    Pod {
        // The API server gives every object a UID. An empty one would meet no precondition.
        uid: pod.metadata.uid.clone().unwrap_or_default(),
        version: version(pod.metadata.resource_version.as_ref()),
        state: state(pod, &context),
        since: since(pod, &context.container),
        flag,
        hold,
        template_hash: context.template_hash,
        kubernetes_node: context.kubernetes_node,
        volume_gone: context.volume_gone,
    }
}

pub(crate) fn containers(pod: &ApiPod) -> &[Container] {
    pod.spec.as_ref().map_or(&[], |spec| &spec.containers)
}

/// Returns the name of the pod's Kubernetes node, once the pod is scheduled.
pub(crate) fn node_name(pod: &ApiPod) -> Option<&str> {
    pod.spec.as_ref()?.node_name.as_deref()
}

/// Returns the resource version as a number, which grows with every change of the object.
/// A version that is no number becomes 0, which no stored object has.
pub fn version(text: Option<&String>) -> u64 {
    text.and_then(|text| text.parse().ok()).unwrap_or_default()
}

/// Returns the IP of the pod. A new pod has none at first.
pub(crate) fn address(pod: &ApiPod) -> Option<IpAddr> {
    pod.status.as_ref()?.pod_ip.as_ref()?.parse().ok()
}

/// The same, unless the pod has ended. Its status then keeps the address, which any other pod may have by now.
pub(crate) fn present_address(pod: &ApiPod) -> Option<IpAddr> {
    let has_ended = matches!(pod.status.as_ref()?.phase.as_deref(), Some("Failed" | "Succeeded"));
    if has_ended { None } else { address(pod) }
}

fn container_status<'a>(pod: &'a ApiPod, container: &str) -> Option<&'a ContainerStatus> {
    let statuses = pod.status.as_ref()?.container_statuses.as_ref()?;
    statuses.iter().find(|status| status.name == container)
}

/// The readiness gate by which the operator holds a rollout of scylla-operator.
pub(crate) const GATE: &str = "group0.dev/rollout";

/// Whether this condition is `True`. A missing one is not, as for Kubernetes itself.
pub(crate) fn has_condition(pod: &ApiPod, kind: &str) -> bool {
    condition(pod, kind).is_some_and(|condition| condition.status == "True")
}

pub(super) fn condition<'a>(pod: &'a ApiPod, kind: &str) -> Option<&'a PodCondition> {
    let conditions = pod.status.as_ref()?.conditions.as_ref()?;
    conditions.iter().find(|condition| condition.type_ == kind)
}

/// Returns `None` for a pod without our gate.
pub(crate) fn is_admitted(pod: &ApiPod) -> Option<bool> {
    let gates = pod.spec.as_ref()?.readiness_gates.as_ref()?;
    if !gates.iter().any(|gate| gate.condition_type == GATE) {
        return None;
    }

    Some(has_condition(pod, GATE))
}

/// Returns the time and the exit code of the container's last failure.
pub(crate) fn last_failure(pod: &ApiPod, container: &str) -> Option<(Timestamp, i32)> {
    // The kubelet may kill the container of a deleted pod, which is no failure of the server.
    if pod.metadata.deletion_timestamp.is_some() {
        return None;
    }

    let status = container_status(pod, container)?;
    let mut history = status.state.iter().chain(&status.last_state);
    let termination = history.find_map(|state| state.terminated.as_ref())?;
    if termination.exit_code == 0 {
        return None;
    }

    Some((termination.finished_at.as_ref()?.0, termination.exit_code))
}

/// Whether the server may be running in this pod.
pub fn is_running(pod: &ApiPod, container: &str) -> bool {
    // Without that container, its name is wrong, and the server may run in any other.
    if !containers(pod).iter().any(|other| other.name == container) {
        return true;
    }

    // The kubelet reports no state before it has taken the pod.
    container_state(pod, container).is_some_and(|state| state.running.is_some())
}

/// Whether this container runs, or has run in this pod.
pub(crate) fn has_started(pod: &ApiPod, container: &str) -> bool {
    let has_ended = container_status(pod, container).is_some_and(|status| {
        let mut states = status.state.iter().chain(&status.last_state);
        status.restart_count > 0 || states.any(|state| state.terminated.is_some())
    });

    has_ended || is_running(pod, container)
}

fn container_state<'a>(pod: &'a ApiPod, container: &str) -> Option<&'a ContainerState> {
    container_status(pod, container)?.state.as_ref()
}

fn state(pod: &ApiPod, context: &PodContext) -> PodState {
    if let Some(Time(deadline)) = pod.metadata.deletion_timestamp {
        let is_late = context.now.duration_since(deadline) > DELETED_WITHIN;
        return match node_name(pod) {
            Some(name) if is_late => PodState::Hanging(name.to_owned()),
            _ => PodState::Ending,
        };
    }

    match pod.status.as_ref().and_then(|status| status.phase.as_deref()) {
        Some("Failed") => return PodState::Down("its pod has failed".into()),
        Some("Succeeded") => return PodState::Down("its pod has succeeded".into()),
        Some("Unknown") => return PodState::Down("its Kubernetes node does not answer".into()),
        _ => {}
    }

    let fault = match container_state(pod, &context.container) {
        Some(ContainerState { running: Some(_), .. }) => return PodState::Running,
        Some(ContainerState { terminated: Some(end), .. }) => {
            return PodState::Down(format!("{} with code {}", PodState::ENDED, end.exit_code));
        }
        Some(state) => start_failure(state).or_else(|| init_failure(pod)),
        None => init_failure(pod).or_else(|| unschedulable(pod, context.now)),
    };

    // Without a known fault, the container is still on its way.
    fault.map_or(PodState::Changing, PodState::Broken)
}

/// Returns why a container cannot start, if waiting does not help.
pub(super) fn start_failure(state: &ContainerState) -> Option<String> {
    let waiting = state.waiting.as_ref()?;
    let reason = waiting.reason.as_deref()?;
    if !BROKEN.contains(&reason) {
        return None;
    }

    match &waiting.message {
        Some(message) => Some(format!("{reason}: {message}")),
        None => Some(reason.to_owned()),
    }
}

/// Returns the reason if an init container of this pod cannot run. The main container then waits
/// for the init container, but its own status does not show the reason.
fn init_failure(pod: &ApiPod) -> Option<String> {
    let statuses = pod.status.as_ref()?.init_container_statuses.as_ref()?;
    statuses.iter().find_map(|status| {
        let reason = start_failure(status.state.as_ref()?)?;
        Some(format!("init container {}: {reason}", status.name))
    })
}

/// Returns the init container that has failed, and so keeps the others from starting.
pub(crate) fn failing_init_container(pod: &ApiPod) -> Option<String> {
    let statuses = pod.status.as_ref()?.init_container_statuses.as_ref()?;
    let has_failed = |status: &&ContainerStatus| !status.ready && status.restart_count > 0;
    statuses.iter().find(has_failed).map(|status| status.name.clone())
}

pub(super) fn unschedulable(pod: &ApiPod, now: Timestamp) -> Option<String> {
    let scheduling = condition(pod, "PodScheduled")?;
    if scheduling.status != "False" {
        return None;
    }

    // A refusal without a time may be new, so the scheduler gets more time.
    let Time(since) = scheduling.last_transition_time.as_ref()?;
    if now.duration_since(*since).as_secs() < SCHEDULING_SECONDS {
        return None;
    }

    let message = scheduling.message.as_deref().unwrap_or_default();
    Some(format!("no Kubernetes node can take it: {message}"))
}

/// When its container last started, or else when the pod was created.
fn since(pod: &ApiPod, container: &str) -> Timestamp {
    let running = container_state(pod, container).and_then(|state| state.running.as_ref());
    let start = running.and_then(|running| running.started_at.as_ref());

    match start.or(pod.metadata.creation_timestamp.as_ref()) {
        Some(Time(time)) => *time,
        // A pod of unknown age gets none of the patience that a starting one has.
        None => Timestamp::UNIX_EPOCH,
    }
}

/// Returns the volume claims that the StatefulSet has created for this pod alone, from its
/// `volumeClaimTemplates`. Claims that the pod shares with other pods are left out. The operator
/// must not delete a shared claim, and the loss of a shared claim does not mean that this host is
/// lost.
pub fn own_pvcs(pod: &ApiPod) -> impl Iterator<Item = &str> {
    let volumes = pod.spec.iter().flat_map(|spec| spec.volumes.iter().flatten());
    let name = pod.metadata.name.as_deref().unwrap_or_default();
    volumes.filter_map(move |volume| {
        let pvc = volume.persistent_volume_claim.as_ref()?.claim_name.as_str();
        let is_own = pvc.strip_prefix(volume.name.as_str())?.strip_prefix('-')? == name;
        is_own.then_some(pvc)
    })
}

/// Returns the condition of a pod's Kubernetes node: existing, deleted or out of service. Returns
/// `Exists` if the pod has no Kubernetes node yet.
///
/// Also returns `Exists` for an out-of-service Kubernetes node if the pod has volume claims of its
/// own (`has_claims`). Such volumes may move to another Kubernetes node, so the data may survive.
/// [`super::volume`] handles volumes that cannot move.
pub fn kubernetes_node(
    node_name: Option<&str>,
    node: Option<&Node>,
    has_pvcs: bool,
) -> KubernetesNode {
    if node_name.is_none() {
        return KubernetesNode::Exists;
    }

    match node {
        None => KubernetesNode::Deleted,
        Some(node) if has_taint(node, OUT_OF_SERVICE) && !has_pvcs => KubernetesNode::OutOfService,
        Some(_) => KubernetesNode::Exists,
    }
}

pub(crate) fn has_taint(node: &Node, key: &str) -> bool {
    let mut taints = node.spec.iter().flat_map(|spec| &spec.taints).flatten();
    taints.any(|taint| taint.key == key)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn context() -> PodContext {
        PodContext {
            template_hash: "abc".into(),
            kubernetes_node: KubernetesNode::Exists,
            volume_gone: false,
            container: "node".into(),
            now: "2026-01-01T01:00:00Z".parse().unwrap(),
        }
    }

    fn state_of(status: &Value) -> PodState {
        let pod = json!({
            "metadata": {"name": "db-0", "uid": "u", "resourceVersion": "17"},
            "status": status,
        });
        observed(&serde_json::from_value(pod).unwrap(), context()).state
    }

    fn waiting(reason: &str) -> Value {
        json!({
            "phase": "Pending",
            "containerStatuses": [
                {
                    "name": "node",
                    "image": "",
                    "imageID": "",
                    "ready": false,
                    "restartCount": 0,
                    "state": {"waiting": {"reason": reason}},
                },
            ],
        })
    }

    #[test]
    fn shared_volume_claims_are_not_the_pods_own() {
        let pvc = |volume: &str, pvc: &str| {
            let source = json!({"claimName": pvc});
            json!({"name": volume, "persistentVolumeClaim": source})
        };
        let volumes = [
            pvc("data", "data-db-0"),
            pvc("backups", "backups"),
            pvc("other", "data-db-1"),
            json!({"name": "tmp"}),
        ];
        let pod =
            json!({"metadata": {"name": "db-0"}, "spec": {"containers": [], "volumes": volumes}});
        let pod = serde_json::from_value(pod).unwrap();
        assert_eq!(own_pvcs(&pod).collect::<Vec<_>>(), ["data-db-0"]);
    }

    #[test]
    fn a_pod_whose_container_cannot_start_is_broken() {
        assert_eq!(state_of(&waiting("ContainerCreating")), PodState::Changing);
        assert_eq!(
            state_of(&waiting("ImagePullBackOff")),
            PodState::Broken("ImagePullBackOff".into())
        );
        assert_eq!(
            state_of(&waiting("CrashLoopBackOff")),
            PodState::Broken("CrashLoopBackOff".into())
        );
    }

    #[test]
    fn an_unschedulable_pod_is_broken_after_a_minute() {
        let pending = |since: &str| {
            json!({"phase": "Pending", "conditions": [{"type": "PodScheduled", "status": "False",
            "lastTransitionTime": since, "message": "0/3 nodes are available"}]})
        };
        assert_eq!(state_of(&pending("2026-01-01T00:59:30Z")), PodState::Changing);
        let PodState::Broken(why) = state_of(&pending("2026-01-01T00:58:00Z")) else {
            panic!("it is to be broken")
        };
        assert_eq!(why, "no Kubernetes node can take it: 0/3 nodes are available");
    }

    #[test]
    fn a_deleted_pod_without_confirmed_end_is_hanging() {
        let state = |ends: &str| {
            let pod = json!({"metadata": {"name": "db-0", "deletionTimestamp": ends},
                "spec": {"containers": [], "nodeName": "worker"}, "status": {"phase": "Running"}});
            observed(&serde_json::from_value(pod).unwrap(), context()).state
        };
        let before = |seconds| (context().now - SignedDuration::from_secs(seconds)).to_string();
        assert_eq!(state(&before(50)), PodState::Ending);
        assert_eq!(state(&before(70)), PodState::Hanging("worker".into()));
    }

    #[test]
    fn a_deleted_pod_is_ending_while_its_container_runs() {
        let pod = json!({
            "metadata": {"name": "db-0", "deletionTimestamp": "2026-01-01T00:00:00Z"},
            "status": {"phase": "Running"},
        });
        assert_eq!(
            observed(&serde_json::from_value(pod).unwrap(), context()).state,
            PodState::Ending
        );
    }

    /// If an init container cannot run, the pod must count as broken, because its main container
    /// waits for the init container. If the main container runs, the pod must count as running.
    #[test]
    fn a_pod_whose_init_container_cannot_start_is_broken() {
        let mut status = waiting("PodInitializing");
        let init = json!([{
            "name": "seeds",
            "image": "",
            "imageID": "",
            "ready": false,
            "restartCount": 0,
            "state": {"waiting": {"reason": "ImagePullBackOff", "message": "no such image"}},
        }]);
        status["initContainerStatuses"] = init;
        let why = "init container seeds: ImagePullBackOff: no such image";
        assert_eq!(state_of(&status), PodState::Broken(why.into()));
        status["containerStatuses"][0]["state"] = json!({"running": {}});
        assert_eq!(state_of(&status), PodState::Running);
    }

    #[test]
    fn only_the_taint_marks_a_kubernetes_node_as_out_of_service() {
        let node = |taints: Value| {
            serde_json::from_value::<Node>(json!({"metadata": {}, "spec": {"taints": taints}}))
                .unwrap()
        };
        assert_eq!(kubernetes_node(None, None, false), KubernetesNode::Exists);
        assert_eq!(kubernetes_node(Some("w"), None, false), KubernetesNode::Deleted);
        let unreachable =
            node(json!([{"key": "node.kubernetes.io/unreachable", "effect": "NoExecute"}]));
        assert_eq!(kubernetes_node(Some("w"), Some(&unreachable), false), KubernetesNode::Exists);
        let out =
            node(json!([{"key": OUT_OF_SERVICE, "value": "nodeshutdown", "effect": "NoExecute"}]));
        assert_eq!(kubernetes_node(Some("w"), Some(&out), false), KubernetesNode::OutOfService);
        // Another Kubernetes node may use the volumes of the pod's own claims.
        assert_eq!(kubernetes_node(Some("w"), Some(&out), true), KubernetesNode::Exists);
    }
}
