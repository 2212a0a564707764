//! Converts a pod of Kubernetes into a [`Pod`].

use super::template;
use crate::model::observe::{KubernetesNode, Pod, PodState};
use k8s_openapi::{
    api::core::v1::{ContainerStateWaiting, ContainerStatus, Node, Pod as ApiPod},
    apimachinery::pkg::apis::meta::v1::Time,
    jiff::{SignedDuration, Timestamp},
};

/// The taint that marks a Kubernetes node as shut down. A person or the cloud's controller sets
/// this taint. Kubernetes then deletes the pods of that node, and their volumes can be used on
/// other Kubernetes nodes.
pub(super) const OUT_OF_SERVICE: &str = "node.kubernetes.io/out-of-service";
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
    let containers = pod.spec.as_ref().map(|spec| spec.containers.as_slice()).unwrap_or_default();
    let (flag, hold) = template::flag_and_hold(containers, &context.container);
    Pod {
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

/// Returns the resource version as a number, which grows with every change of the object.
pub fn version(text: Option<&String>) -> u64 {
    text.and_then(|text| text.parse().ok()).unwrap_or_default()
}

pub(super) fn address(pod: &ApiPod) -> Option<&String> {
    pod.status.as_ref()?.pod_ip.as_ref()
}

fn container_status<'a>(pod: &'a ApiPod, container: &str) -> Option<&'a ContainerStatus> {
    let statuses = pod.status.as_ref()?.container_statuses.as_ref()?;
    statuses.iter().find(|status| status.name == container)
}

/// The readiness gate by which the operator holds a rollout of scylla-operator.
pub(super) const GATE: &str = "group0.dev/rollout";

pub(super) fn has_condition(pod: &ApiPod, kind: &str) -> bool {
    pod.status
        .iter()
        .flat_map(|it| &it.conditions)
        .flatten()
        .any(|it| it.type_ == kind && it.status == "True")
}

/// Returns `None` for a pod without our gate.
pub(super) fn is_admitted(pod: &ApiPod) -> Option<bool> {
    let gates = pod.spec.as_ref()?.readiness_gates.as_ref()?;
    gates.iter().any(|it| it.condition_type == GATE).then(|| has_condition(pod, GATE))
}

/// Returns the time and the exit code of the container's last failure.
pub(super) fn last_failure(pod: &ApiPod, container: &str) -> Option<(Timestamp, i32)> {
    let status = container_status(pod, container)?;
    let ended = [&status.state, &status.last_state]
        .into_iter()
        .find_map(|it| it.as_ref()?.terminated.as_ref())?;
    let has_failed = ended.exit_code != 0 && pod.metadata.deletion_timestamp.is_none();
    has_failed.then_some((ended.finished_at.as_ref()?.0, ended.exit_code))
}

pub fn is_running(pod: &ApiPod, container: &str) -> bool {
    // Without that container, its name is wrong, and nothing is known.
    let exists = pod.spec.iter().flat_map(|it| &it.containers).any(|it| it.name == container);
    !exists
        || container_status(pod, container)
            .and_then(|it| it.state.as_ref())
            .is_some_and(|it| it.running.is_some())
}

fn state(pod: &ApiPod, context: &PodContext) -> PodState {
    if let Some(Time(ends)) = pod.metadata.deletion_timestamp {
        let kubernetes_node = pod.spec.as_ref().and_then(|spec| spec.node_name.clone());
        let is_late = context.now.duration_since(ends) > DELETED_WITHIN;
        return match kubernetes_node.filter(|_| is_late) {
            Some(kubernetes_node) => PodState::Hanging(kubernetes_node),
            None => PodState::Ending,
        };
    }
    let phase = pod.status.as_ref().and_then(|status| status.phase.as_deref()).unwrap_or_default();
    match phase {
        "Failed" | "Succeeded" => {
            return PodState::Down(format!("its pod has {}", phase.to_lowercase()));
        }
        "Unknown" => return PodState::Down("its Kubernetes node does not answer".into()),
        _ => {}
    }
    let state = container_status(pod, &context.container).and_then(|status| status.state.as_ref());
    if state.is_some_and(|state| state.running.is_some()) {
        return PodState::Running;
    }
    if let Some(ended) = state.and_then(|state| state.terminated.as_ref()) {
        return PodState::Down(format!("{} with code {}", PodState::ENDED, ended.exit_code));
    }
    let waits = || state?.waiting.as_ref().and_then(broken);
    let finds_none = || unschedulable(pod, context.now).filter(|_| state.is_none());
    waits()
        .or_else(|| broken_before(pod))
        .or_else(finds_none)
        .map_or(PodState::Changing, PodState::Broken)
}

/// Returns why a container cannot start, if waiting does not help.
fn broken(waiting: &ContainerStateWaiting) -> Option<String> {
    let reason = waiting.reason.clone().filter(|reason| BROKEN.contains(&reason.as_str()))?;
    Some(
        waiting
            .message
            .as_ref()
            .map_or_else(|| reason.clone(), |message| format!("{reason}: {message}")),
    )
}

/// Returns the reason if an init container of this pod cannot run. The main container then waits
/// for the init container, but its own status does not show the reason.
fn broken_before(pod: &ApiPod) -> Option<String> {
    let statuses = pod.status.as_ref()?.init_container_statuses.as_ref()?;
    let waits = |status: &ContainerStatus| broken(status.state.as_ref()?.waiting.as_ref()?);
    statuses
        .iter()
        .find_map(|status| Some(format!("init container {}: {}", status.name, waits(status)?)))
}

fn unschedulable(pod: &ApiPod, now: Timestamp) -> Option<String> {
    let conditions = pod.status.as_ref()?.conditions.as_ref()?;
    let scheduled =
        conditions.iter().find(|it| it.type_ == "PodScheduled" && it.status == "False")?;
    let since = scheduled.last_transition_time.as_ref().map_or(now, |time| time.0);
    let message = scheduled.message.clone().unwrap_or_default();
    (now.duration_since(since).as_secs() >= SCHEDULING_SECONDS)
        .then(|| format!("no Kubernetes node can take it: {message}"))
}

/// When its container last started, or else when the pod was created.
fn since(pod: &ApiPod, container: &str) -> Timestamp {
    let started = container_status(pod, container)
        .and_then(|status| status.state.as_ref()?.running.as_ref()?.started_at.clone());
    let made = pod.metadata.creation_timestamp.clone();
    started.or(made).map_or(Timestamp::UNIX_EPOCH, |time| time.0)
}

/// Returns the volume claims that the StatefulSet has created for this pod alone, from its
/// `volumeClaimTemplates`. Claims that the pod shares with other pods are left out. The operator
/// must not delete a shared claim, and the loss of a shared claim does not mean that this host is
/// lost.
pub fn own_claims(pod: &ApiPod) -> impl Iterator<Item = &str> {
    let volumes = pod.spec.iter().flat_map(|spec| spec.volumes.iter().flatten());
    let name = pod.metadata.name.as_deref().unwrap_or_default();
    volumes.filter_map(move |volume| {
        let claim = volume.persistent_volume_claim.as_ref()?.claim_name.as_str();
        let is_own = claim.strip_prefix(volume.name.as_str())?.strip_prefix('-')? == name;
        is_own.then_some(claim)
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
    has_claims: bool,
) -> KubernetesNode {
    match (node_name, node) {
        (None, _) => KubernetesNode::Exists,
        (Some(_), None) => KubernetesNode::Deleted,
        (Some(_), Some(node)) => {
            let taints = node.spec.as_ref().and_then(|spec| spec.taints.as_ref());
            let is_out =
                taints.is_some_and(|taints| taints.iter().any(|taint| taint.key == OUT_OF_SERVICE));
            if is_out && !has_claims {
                KubernetesNode::OutOfService
            } else {
                KubernetesNode::Exists
            }
        }
    }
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
        let pod = json!({"metadata": {"name": "db-0", "uid": "u", "resourceVersion": "17"}, "status": status});
        observed(&serde_json::from_value(pod).unwrap(), context()).state
    }

    fn waiting(reason: &str) -> Value {
        json!({"phase": "Pending", "containerStatuses": [{"name": "node", "image": "", "imageID": "", "ready": false,
            "restartCount": 0, "state": {"waiting": {"reason": reason}}}]})
    }

    #[test]
    fn shared_volume_claims_are_not_the_pods_own() {
        let claim = |volume: &str, claim: &str| json!({"name": volume, "persistentVolumeClaim": {"claimName": claim}});
        let volumes = [
            claim("data", "data-db-0"),
            claim("backups", "backups"),
            claim("other", "data-db-1"),
            json!({"name": "tmp"}),
        ];
        let pod =
            json!({"metadata": {"name": "db-0"}, "spec": {"containers": [], "volumes": volumes}});
        let pod = serde_json::from_value(pod).unwrap();
        assert_eq!(own_claims(&pod).collect::<Vec<_>>(), ["data-db-0"]);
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
        let pod = json!({"metadata": {"name": "db-0", "deletionTimestamp": "2026-01-01T00:00:00Z"}, "status": {"phase": "Running"}});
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
        let init = json!([{"name": "seeds", "image": "", "imageID": "", "ready": false, "restartCount": 0,
            "state": {"waiting": {"reason": "ImagePullBackOff", "message": "no such image"}}}]);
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
