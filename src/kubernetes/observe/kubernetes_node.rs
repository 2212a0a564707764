//! Reads the state of a pod's Kubernetes node, and how a person can fence a lost node there.

use super::{
    pod::{OUT_OF_SERVICE, address, has_taint, node_name},
    reader::Reader,
};
use crate::scylla::instance::Fence;
use k8s_openapi::api::core::v1::{Node, Pod};
use kube::ResourceExt as _;

/// The Kubernetes node of a pod.
pub(crate) enum Machine {
    /// The pod has none yet.
    Unscheduled,
    /// A person has deleted the Node, or has marked it as out of service, and so has vouched that
    /// it is off. Kubernetes deletes the pod within a minute.
    Off,
    /// The kubelet of the Node with this name does not report.
    Unresponsive(String),
    Running,
    /// The Nodes cannot be read.
    Unknown,
}

impl Machine {
    pub fn of_pod(reader: &Reader, pod: &Pod) -> Self {
        let Some(name) = node_name(pod) else { return Self::Unscheduled };

        match reader.cluster_caches.kubernetes_nodes.get(None, name) {
            Ok(node) => Self::of(node.as_deref()),
            Err(_) => Self::Unknown,
        }
    }

    fn of(node: Option<&Node>) -> Self {
        let Some(node) = node else { return Self::Off };
        if has_taint(node, OUT_OF_SERVICE) {
            return Self::Off;
        }

        let mut conditions = node.status.iter().flat_map(|status| &status.conditions).flatten();
        if conditions.any(|condition| condition.type_ == "Ready" && condition.status == "Unknown") {
            return Self::Unresponsive(node.name_any());
        }

        Self::Running
    }

    /// Returns what is left to do so that a lost node on this machine cannot return.
    pub fn fence(self, needs_policy: bool) -> Option<Fence> {
        match self {
            Self::Unscheduled | Self::Off => None,
            Self::Unresponsive(name) => Some(Fence::Machine(name)),
            // A machine that we cannot see may still run the pod.
            Self::Running | Self::Unknown => needs_policy.then_some(Fence::Policy),
        }
    }
}

/// The address of a pod on a machine that is off would vanish in the middle of a recovery.
pub(crate) fn lacks_address(pod: &Pod, machine: &Machine) -> bool {
    address(pod).is_none() || matches!(machine, Machine::Off)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    #[test]
    fn the_fence_takes_the_address_of_a_pod_that_still_shows_one() {
        let pod = serde_json::from_value(json!({"status": {"podIP": "10.0.0.1"}})).unwrap();
        let silent = json!({"conditions": [{"type": "Ready", "status": "Unknown"}]});
        let out = json!({"taints": [{"key": OUT_OF_SERVICE, "effect": "NoExecute"}]});
        for (node, is_lacking, fence) in [
            (json!({}), false, Some(Fence::Policy)),
            (
                json!({"metadata": {"name": "m"}, "status": silent}),
                false,
                Some(Fence::Machine("m".into())),
            ),
            (json!({"spec": out, "status": silent}), true, None),
            (Value::Null, true, None),
        ] {
            let node: Option<Node> = serde_json::from_value(node).unwrap();
            let machine = Machine::of(node.as_ref());
            assert_eq!((lacks_address(&pod, &machine), machine.fence(true)), (is_lacking, fence));
        }
    }
}
