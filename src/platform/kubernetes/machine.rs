//! Reads the state of a pod's Kubernetes node, and how a person can fence a lost node there.

use super::{
    observed::Reader,
    pod::{OUT_OF_SERVICE, address},
};
use crate::model::observe::Fence;
use k8s_openapi::api::core::v1::{Node, Pod};
use kube::ResourceExt as _;

/// The Kubernetes node of a pod.
pub(super) enum Machine {
    /// The pod is not scheduled.
    None,
    /// A person has deleted the Node, or has marked it as out of service, and so has vouched that it is
    /// off. Kubernetes deletes the pod within a minute.
    Off,
    Silent(String),
    /// It works, or cannot be read.
    Other,
}

impl Machine {
    fn of(node: Option<&Node>) -> Self {
        let is_in_service = |node: &&Node| {
            node.spec.iter().flat_map(|it| &it.taints).flatten().all(|it| it.key != OUT_OF_SERVICE)
        };
        let Some(node) = node.filter(is_in_service) else { return Self::Off };
        let mut conditions = node.status.iter().flat_map(|it| &it.conditions).flatten();
        if conditions.any(|it| it.type_ == "Ready" && it.status == "Unknown") {
            Self::Silent(node.name_any())
        } else {
            Self::Other
        }
    }

    pub(super) fn fence(self, needs_policy: bool) -> Option<Fence> {
        match self {
            Self::None | Self::Off => None,
            Self::Silent(name) => Some(Fence::Machine(name)),
            Self::Other => needs_policy.then_some(Fence::Policy),
        }
    }
}

pub(super) fn machine(reader: &Reader, pod: &Pod) -> Machine {
    let Some(name) = pod.spec.as_ref().and_then(|it| it.node_name.as_ref()) else {
        return Machine::None;
    };
    let node = reader.cluster_caches.kubernetes_nodes.get(None, name);
    node.map_or(Machine::Other, |it| Machine::of(it.as_deref()))
}

/// The address of a pod on a machine that is off would vanish in the middle of a recovery.
pub(super) fn lacks_address((pod, machine): (&Pod, &Machine)) -> bool {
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
            assert_eq!((lacks_address((&pod, &machine)), machine.fence(true)), (is_lacking, fence));
        }
    }
}
