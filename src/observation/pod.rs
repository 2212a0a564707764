//! The observed state of a pod.

use k8s_openapi::jiff::Timestamp;

/// A pod. Without Kubernetes, a local process takes its place.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pod {
    /// The UID. A recreated pod has another one.
    pub uid: String,
    /// Grows with every change of the pod, by any client.
    pub version: u64,
    /// Whether it runs.
    pub state: PodState,
    /// When its container last started, or else when the pod was created.
    pub since: Timestamp,
    /// Whether its environment sets the Raft flag (`consistent_cluster_management`).
    pub flag: bool,
    /// Whether its environment has the setting that holds the upgrade back.
    pub hold: bool,
    /// The hash of the template that it was created from, without the operator's variables.
    pub template_hash: String,
    /// The state of its Kubernetes node.
    pub kubernetes_node: KubernetesNode,
    /// Whether its volume is permanently lost.
    pub volume_gone: bool,
}

/// The state of a pod's Kubernetes node, as far as the API server knows it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum KubernetesNode {
    /// The Kubernetes node exists. It may be unreachable.
    #[default]
    Exists,
    /// The Kubernetes node has the taint `out-of-service`, and the pod has no volume of its own
    /// that another Kubernetes node could use. So the host's data is lost.
    OutOfService,
    /// The pod's volume is lost: it can be used only on certain Kubernetes nodes, and all of them
    /// are out of service. The pod itself may already run on another Kubernetes node.
    VolumeOutOfService,
    /// The Node object was deleted. Containers may still run there.
    Deleted,
}

/// Whether a pod runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PodState {
    /// The container runs. The node itself reports whether it is ready.
    Running,
    /// The pod is being started or stopped.
    Changing,
    /// The pod was deleted and has not ended yet.
    Ending,
    /// The pod was deleted and should have terminated by now, but its Kubernetes node has not
    /// confirmed the termination. The string is the name of that Kubernetes node. Kubernetes keeps
    /// the pod until the Kubernetes node answers, or until a person declares that the machine is
    /// off.
    Hanging(String),
    /// The container does not run, for this reason. It is started again without the operator.
    Down(String),
    /// The pod cannot run as it is. The string gives the reason: for example, the image cannot be
    /// pulled, or the pod cannot be scheduled.
    Broken(String),
}

impl PodState {
    /// The starts of the reasons that a container gets after it has run.
    pub(crate) const BACK_OFF: &str = "CrashLoopBackOff";
    pub(crate) const ENDED: &str = "its container has ended";

    /// Whether the container has run, and has ended. A planned restart in its pod looks the same.
    pub(crate) fn has_crashed(&self) -> bool {
        matches!(self, Self::Down(why) | Self::Broken(why) if why.starts_with(Self::BACK_OFF) || why.starts_with(Self::ENDED))
    }
}
