//! Finds out on which Kubernetes nodes the volume of a pod can be used.

use super::pod;
use k8s_openapi::api::core::v1::{Node, NodeSelectorTerm, PersistentVolume};
use kube::ResourceExt as _;
use std::sync::Arc;

pub(super) const HOSTNAME: &str = "kubernetes.io/hostname";

/// A machine on which a volume lies. Drivers for local disks name it by a label of their own, such as
/// `local.csi.scylladb.com/node`.
pub(super) struct Home<'a> {
    label: &'a str,
    pub name: &'a str,
}

impl Home<'_> {
    /// A driver sets its own label only some time after its Kubernetes node has registered, and a node that is off
    /// may have lost it. So the name of the Node counts, too, unless that label has another value.
    pub fn is(&self, node: &impl kube::Resource) -> bool {
        match node.labels().get(self.label) {
            Some(value) => value == self.name,
            None => node.name_any() == self.name,
        }
    }
}

fn terms(volume: &PersistentVolume) -> &[NodeSelectorTerm] {
    let affinity =
        volume.spec.as_ref().and_then(|spec| spec.node_affinity.as_ref()?.required.as_ref());
    affinity.map_or_default(|affinity| affinity.node_selector_terms.as_slice())
}

fn names_machine(label: &str) -> bool {
    matches!(label.rsplit('/').next(), Some("hostname" | "node" | "nodename"))
}

/// Returns the machines that can use this volume. It returns none unless each term of its node affinity lists
/// machines by name: a volume of a whole zone may be in use on a machine whose Node object was deleted. The other
/// requirements of a term can only exclude some of the named machines, so they are ignored.
pub(super) fn homes(volume: &PersistentVolume) -> Vec<Home<'_>> {
    let mut homes = Vec::new();

    for term in terms(volume) {
        let mut requirements = term.match_expressions.iter().flatten();
        let pinning = requirements.find(|rule| names_machine(&rule.key) && rule.operator == "In");
        let Some((rule, names @ [_, ..])) =
            pinning.and_then(|rule| Some((rule, rule.values.as_deref()?)))
        else {
            return Vec::new();
        };
        homes.extend(names.iter().map(|name| Home { label: &rule.key, name }));
    }

    homes
}

/// Whether this volume is lost, because every Kubernetes node that can use it is out of service.
pub fn is_out_of_service(volume: &PersistentVolume, nodes: &[Arc<Node>]) -> bool {
    let is_out = |home: &Home<'_>| {
        let mut named = nodes.iter().filter(|node| home.is(&***node)).peekable();
        named.peek().is_some() && named.all(|node| pod::has_taint(node, pod::OUT_OF_SERVICE))
    };

    let homes = homes(volume);
    !homes.is_empty() && homes.iter().all(is_out)
}

/// Whether the volume names the machines that can use it, and none of them is a Kubernetes node.
pub(super) fn has_no_kubernetes_node(volume: &PersistentVolume, nodes: &[Arc<Node>]) -> bool {
    let exists =
        |home: &Home<'_>| nodes.iter().any(|node| home.is(&**node) || node.name_any() == home.name);

    let homes = homes(volume);
    !nodes.is_empty() && !homes.is_empty() && !homes.iter().any(exists)
}

/// Whether the volume lies on one machine.
pub(crate) fn is_local(volume: &PersistentVolume) -> bool {
    let is_on_disk =
        volume.spec.as_ref().is_some_and(|spec| spec.local.is_some() || spec.host_path.is_some());
    is_on_disk || !homes(volume).is_empty()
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
        assert!(lost(label("local.csi.scylladb.com/node", "In", &["w1"])));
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
