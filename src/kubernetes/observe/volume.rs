//! Finds out on which Kubernetes nodes the volume of a pod can be used.

use super::pod;
use crate::observation::KubernetesNode;
use k8s_openapi::api::core::v1::{Node, NodeSelectorTerm, PersistentVolume};
use kube::ResourceExt as _;
use std::sync::Arc;

pub(super) const HOSTNAME: &str = "kubernetes.io/hostname";

/// Whether this volume is lost, because every Kubernetes node that can use it is out of service.
///
/// Only a volume whose node affinity lists Kubernetes nodes by name, such as a local volume, can
/// count as lost. A volume that is available to a whole zone cannot: the zone may contain a machine
/// that still uses the volume although its Node object was deleted.
pub fn is_out_of_service(volume: &PersistentVolume, nodes: &[Arc<Node>]) -> bool {
    let affinity =
        volume.spec.as_ref().and_then(|spec| spec.node_affinity.as_ref()?.required.as_ref());
    let terms = affinity.map_or_default(|affinity| affinity.node_selector_terms.as_slice());
    let is_out = |name: &String| {
        let mut named =
            nodes.iter().filter(|node| node.labels().get(HOSTNAME) == Some(name)).peekable();
        named.peek().is_some()
            && named.all(|node| {
                pod::kubernetes_node(Some(name), Some(node), false) == KubernetesNode::OutOfService
            })
    };
    !terms.is_empty()
        && terms
            .iter()
            .all(|term| kubernetes_nodes(term).is_some_and(|names| names.iter().all(is_out)))
}

/// Whether the volume names the machines that can use it, and none of them is a Kubernetes node.
pub(super) fn has_no_kubernetes_node(volume: &PersistentVolume, nodes: &[Arc<Node>]) -> bool {
    let affinity =
        volume.spec.as_ref().and_then(|spec| spec.node_affinity.as_ref()?.required.as_ref());
    let Some(terms) = affinity.map(|affinity| &affinity.node_selector_terms) else { return false };

    // A driver sets its own label only some time after its Kubernetes node has registered.
    let exists = |key: &str, name: &String| {
        nodes.iter().any(|node| node.name_any() == *name || node.labels().get(key) == Some(name))
    };
    let is_orphaned = |term: &NodeSelectorTerm| {
        term.match_expressions.iter().flatten().any(|requirement| {
            let names = requirement.values.as_deref().unwrap_or_default();
            names_machine(&requirement.key)
                && requirement.operator == "In"
                && !names.is_empty()
                && !names.iter().any(|name| exists(&requirement.key, name))
        })
    };

    !nodes.is_empty() && !terms.is_empty() && terms.iter().all(is_orphaned)
}

fn names_machine(label: &str) -> bool {
    matches!(label.rsplit('/').next(), Some("hostname" | "node" | "nodename"))
}

/// Whether the volume lies on one machine. Drivers for local disks name it by a label of their own, such as
/// `local.csi.scylladb.com/node`.
pub(crate) fn is_local(volume: &PersistentVolume) -> bool {
    let Some(spec) = &volume.spec else { return false };
    let terms = spec
        .node_affinity
        .iter()
        .flat_map(|it| &it.required)
        .flat_map(|it| &it.node_selector_terms);
    let mut labels = terms.flat_map(|it| &it.match_expressions).flatten();
    spec.local.is_some()
        || spec.host_path.is_some()
        || labels.any(|label| names_machine(&label.key))
}

/// Returns the hostname of the one Kubernetes node that can use this volume, if it names one.
pub(super) fn hostname(volume: &PersistentVolume) -> Option<&String> {
    let required = volume.spec.as_ref()?.node_affinity.as_ref()?.required.as_ref()?;
    let [term] = &required.node_selector_terms[..] else { return None };
    let [name] = &kubernetes_nodes(term)?[..] else { return None };
    Some(name)
}

/// Returns the names of the Kubernetes nodes that this selector term allows, or `None` if the term
/// names none. Other requirements of the term are ignored, because they can only exclude some of
/// the named Kubernetes nodes.
fn kubernetes_nodes(term: &NodeSelectorTerm) -> Option<&Vec<String>> {
    let mut requirements = term.match_expressions.iter().flatten();
    requirements
        .find(|it| it.key == HOSTNAME && it.operator == "In")?
        .values
        .as_ref()
        .filter(|names| !names.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn node(name: &str, zone: &str, is_out: bool) -> Arc<Node> {
        let taints = if is_out {
            json!([{"key": "node.kubernetes.io/out-of-service", "effect": "NoExecute"}])
        } else {
            json!([])
        };
        let labels = json!({"kubernetes.io/hostname": name, "zone": zone});
        let node =
            json!({"metadata": {"name": name, "labels": labels}, "spec": {"taints": taints}});
        Arc::new(serde_json::from_value(node).unwrap())
    }

    fn volume(terms: &Value) -> PersistentVolume {
        let spec = json!({"nodeAffinity": {"required": {"nodeSelectorTerms": terms}}});
        serde_json::from_value(json!({"metadata": {"name": "pv"}, "spec": spec})).unwrap()
    }

    fn label(key: &str, operator: &str, values: &[&str]) -> Value {
        json!([{"matchExpressions": [{"key": key, "operator": operator, "values": values}]}])
    }

    #[test]
    fn a_volume_is_lost_with_all_its_kubernetes_nodes() {
        let nodes = [node("w1", "a", true), node("w2", "a", false), node("w3", "b", true)];
        let lost = |terms: Value| is_out_of_service(&volume(&terms), &nodes);
        assert!(lost(label(HOSTNAME, "In", &["w1"])) && lost(label(HOSTNAME, "In", &["w1", "w3"])));
        assert!(
            !lost(label(HOSTNAME, "In", &["w2"])) && !lost(label(HOSTNAME, "In", &["w1", "w2"]))
        );
        let either = |second: Value| json!([label(HOSTNAME, "In", &["w1"])[0], second[0]]);
        assert!(
            lost(either(label(HOSTNAME, "In", &["w3"])))
                && !lost(either(label(HOSTNAME, "In", &["w2"])))
        );
    }

    #[test]
    fn only_a_local_volume_goes_with_its_deleted_kubernetes_node() {
        let nodes = [node("w1", "a", false)];
        let is_orphaned = |terms: Value| has_no_kubernetes_node(&volume(&terms), &nodes);
        let driver = "local.csi.scylladb.com/node";

        assert!(is_orphaned(label(HOSTNAME, "In", &["gone"])));
        assert!(is_orphaned(label(driver, "In", &["gone"])));
        for terms in [
            label(HOSTNAME, "In", &["w1", "gone"]),
            label(driver, "In", &["w1"]),
            label("zone", "In", &["empty"]),
            label(HOSTNAME, "NotIn", &["gone"]),
            json!([]),
        ] {
            assert!(!is_orphaned(terms.clone()), "{terms}");
        }
        assert!(!has_no_kubernetes_node(&volume(&label(HOSTNAME, "In", &["gone"])), &[]));
    }

    /// A volume must count as lost only if all of its Kubernetes nodes are known to be out of
    /// service. A deleted Node object is not enough, because containers may still run on that
    /// machine.
    #[test]
    fn unknown_kubernetes_nodes_do_not_prove_a_loss() {
        let nodes = [node("w1", "a", true), node("w3", "b", true)];
        let unbound: PersistentVolume =
            serde_json::from_value(json!({"metadata": {"name": "pv"}, "spec": {}})).unwrap();
        assert!(!is_out_of_service(&unbound, &nodes));
        let zone = label("zone", "In", &["b"]);
        for terms in [
            zone,
            label(HOSTNAME, "In", &["w1", "gone"]),
            label(HOSTNAME, "NotIn", &["w2"]),
            label(HOSTNAME, "In", &[]),
            json!([{}]),
            json!([]),
        ] {
            assert!(!is_out_of_service(&volume(&terms), &nodes), "{terms}");
        }
    }
}
