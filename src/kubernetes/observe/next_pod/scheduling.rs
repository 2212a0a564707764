//! Says whether one Kubernetes node would take a pod. The scheduler has no dry run, so this repeats those
//! of its rules that need no other pod.

use super::resources::{self, Kind};
use crate::kubernetes::observe::quantity::millis;
use k8s_openapi::api::core::v1::{Node, NodeSelectorRequirement, Pod, PodSpec, Taint, Toleration};
use kube::ResourceExt as _;

const CORDON: &str = "node.kubernetes.io/unschedulable";

/// Returns why this Kubernetes node, which has the volume of the present pod, would not take the next one.
pub(super) fn obstacle(node: &Node, present: &Pod, next: &Pod) -> Option<String> {
    let spec = next.spec.as_ref()?;
    let cause =
        taint(node, present, spec).or_else(|| labels(node, spec)).or_else(|| size(node, next))?;

    Some(format!("its volume is on the Kubernetes node {}, which {cause}", node.name_any()))
}

fn taint(node: &Node, present: &Pod, next: &PodSpec) -> Option<String> {
    let spec = node.spec.as_ref()?;

    // Admission adds tolerations that no template shows.
    let pods = present.spec.iter().chain([next]);
    let tolerations: Vec<_> = pods.flat_map(|pod| &pod.tolerations).flatten().collect();
    let repels = |taint: &Taint| {
        taint.effect != "PreferNoSchedule" && !tolerations.iter().any(|it| tolerates(it, taint))
    };

    let cordon = Taint { key: CORDON.into(), effect: "NoSchedule".into(), ..Taint::default() };
    if spec.unschedulable == Some(true) && repels(&cordon) {
        return Some("is cordoned".into());
    }

    // The taint of a cordon outlasts it for a moment.
    let taint = spec.taints.iter().flatten().find(|taint| taint.key != CORDON && repels(taint))?;
    Some(format!("has the taint {}:{}", taint.key, taint.effect))
}

/// An empty key or effect stands for every one.
fn tolerates(toleration: &Toleration, taint: &Taint) -> bool {
    let covers = |own: &Option<String>, other: &str| {
        own.as_deref().is_none_or(|own| own.is_empty() || own == other)
    };
    let has_value = toleration.operator.as_deref().is_some_and(|operator| operator != "Equal")
        || toleration.value.as_deref().unwrap_or("") == taint.value.as_deref().unwrap_or("");

    covers(&toleration.key, &taint.key) && covers(&toleration.effect, &taint.effect) && has_value
}

fn labels(node: &Node, next: &PodSpec) -> Option<String> {
    let mut selector = next.node_selector.iter().flatten();
    if let Some((key, value)) = selector.find(|(key, value)| node.labels().get(*key) != Some(value))
    {
        return Some(format!("lacks the label {key}={value} of the nodeSelector"));
    }

    let affinity = next.affinity.as_ref()?.node_affinity.as_ref()?;
    let terms =
        &affinity.required_during_scheduling_ignored_during_execution.as_ref()?.node_selector_terms;
    let fits = terms.iter().any(|term| {
        term.match_expressions
            .iter()
            .flatten()
            .all(|rule| holds(rule, node.labels().get(&rule.key)))
            && term
                .match_fields
                .iter()
                .flatten()
                .all(|rule| holds(rule, node.metadata.name.as_ref()))
    });

    (!fits).then(|| "does not match the node affinity".into())
}

fn holds(rule: &NodeSelectorRequirement, value: Option<&String>) -> bool {
    let is_listed = rule.values.iter().flatten().any(|listed| Some(listed) == value);

    match rule.operator.as_str() {
        "In" => is_listed,
        "NotIn" => !is_listed,
        "DoesNotExist" => value.is_none(),
        // `Gt` and `Lt` need the label, too. Their numbers are left to the scheduler.
        _ => value.is_some(),
    }
}

fn size(node: &Node, next: &Pod) -> Option<String> {
    let mut allocatable = node.status.as_ref()?.allocatable.as_ref()?.iter();
    let (resource, amount) = allocatable.find(|(resource, amount)| {
        millis(&amount.0)
            .is_some_and(|most| resources::of_pod(next, Kind::Requests, resource) > most)
    })?;

    Some(format!("offers only {} of {resource}", amount.0))
}

#[test]
fn the_kubernetes_node_of_a_local_volume_must_take_the_next_pod() {
    use serde_json::{Value, json};

    let cause = |node_spec: Value, mut spec: Value| {
        let node = json!({
            "metadata": {"name": "w1", "labels": {"pool": "a"}},
            "spec": node_spec,
            "status": {"allocatable": {"memory": "2Gi"}},
        });
        if spec["containers"].is_null() {
            spec["containers"] = json!([]);
        }

        let next = serde_json::from_value(json!({"spec": spec})).unwrap();
        let text = obstacle(&serde_json::from_value(node).unwrap(), &Pod::default(), &next)?;
        Some(text.split_once("which ")?.1.to_owned())
    };
    let tainted = json!({"taints": [{"key": "db", "value": "only", "effect": "NoSchedule"}]});
    let affinity = |operator| {
        let term =
            json!({"matchExpressions": [{"key": "pool", "operator": operator, "values": ["a"]}]});
        let required = json!({"nodeSelectorTerms": [term]});
        json!({"affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": required}}})
    };
    let large = json!({"containers": [{"name": "db", "resources": {"limits": {"memory": "3Gi"}}}]});

    for (node, pod, expected) in [
        (json!({"unschedulable": true}), json!({}), Some("is cordoned")),
        (json!({"unschedulable": true}), json!({"tolerations": [{"operator": "Exists"}]}), None),
        (
            tainted.clone(),
            json!({"tolerations": [{"key": "db"}]}),
            Some("has the taint db:NoSchedule"),
        ),
        (tainted, json!({"tolerations": [{"key": "db", "value": "only"}]}), None),
        (
            json!({}),
            json!({"nodeSelector": {"pool": "b"}}),
            Some("lacks the label pool=b of the nodeSelector"),
        ),
        (json!({}), affinity("NotIn"), Some("does not match the node affinity")),
        (json!({}), affinity("In"), None),
        (json!({}), large, Some("offers only 2Gi of memory")),
    ] {
        assert_eq!(cause(node, pod).as_deref(), expected);
    }
}
