//! The commands by which people isolate, restart and replace pods in a recovery.

use super::writes::LEADER_KEY;
use crate::stored::names::Pvc;
use std::net::{IpAddr, SocketAddr};
use uuid::Uuid;

/// Where a container of scylla-operator sees the user's part of `scylla.yaml`.
const MANAGED_FILE: &str = "/mnt/scylla-config/scylla.yaml";

/// The label of a pod's Service with which scylla-operator starts the pod as the replacement of that host.
/// It also opens the bootstrap barrier, and no other pod sees it.
pub(crate) const REPLACING_LABEL: &str =
    "internal.scylla-operator.scylladb.com/replacing-node-hostid";

/// The label with the name of a StatefulSet's pod.
pub(crate) const NAME_LABEL: &str = "statefulset.kubernetes.io/pod-name";

/// The volume by which a person gives `scylla.yaml` to pods that have no ConfigMap.
pub(crate) const FILE_VOLUME: &str = "scylla-yaml";

/// Returns the script that restarts a container of scylla-operator. A change of the ConfigMap takes a minute
/// to reach the pod, so it first waits until `recovery_leader` is there, or is gone.
pub(crate) fn restart_script(has_leader: Option<bool>, drain: &str) -> String {
    let wait = has_leader.map(|has| {
        format!(
            "{} grep -qs '^ *{LEADER_KEY}:' {MANAGED_FILE}; do sleep 2; done; ",
            if has { "until" } else { "while" }
        )
    });
    format!("{}{drain}; kill 1", wait.unwrap_or_default())
}

/// The first fields of the manifest that isolates a pod.
const POLICY_TYPE: &str = r#""apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy""#;

/// Returns the name of the Service that the advice makes the only seed.
pub(crate) fn seed_service(set: &str) -> String {
    format!("{set}-seed")
}

/// Whether this command of a stored plan applies that manifest.
pub(crate) fn is_isolation(command: &str) -> bool {
    command.contains(POLICY_TYPE)
}

/// Returns the name of the NetworkPolicy that isolates a pod.
pub(crate) fn policy_of(pod: &str) -> String {
    format!("lost-{pod}")
}

/// Whether this node name is a pod name. If a node's pod is unknown, the node is named by its IP
/// address or its host id instead.
pub fn is_pod(name: &str) -> bool {
    name.parse::<IpAddr>().is_err()
        && name.parse::<SocketAddr>().is_err()
        && name.parse::<Uuid>().is_err()
}

/// Returns the command that creates a NetworkPolicy to block all traffic to and from a pod. The
/// policy takes effect only if the network plugin enforces such policies.
/// `kubectl` has its options, and the namespace is a word of the shell. Kubernetes
/// allows no character in the name of a pod that JSON or the shell would act on. Kubernetes deletes
/// the policy once these claims are gone, because the lost node can return only with them.
pub(crate) fn isolation_by(kubectl: &str, namespace: &str, pod: &str, pvcs: &[Pvc]) -> String {
    let owner = |Pvc { name, uid }: &Pvc| serde_json::json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "name": name, "uid": uid});
    let owners: serde_json::Value = pvcs.iter().map(owner).collect();
    let owners =
        if pvcs.is_empty() { String::new() } else { format!(r#", "ownerReferences": {owners}"#) };
    let name = policy_of(pod);
    let pods = format!(r#"{{"matchLabels": {{"{NAME_LABEL}": "{pod}"}}}}"#);
    let spec = format!(r#"{{"podSelector": {pods}, "policyTypes": ["Ingress", "Egress"]}}"#);
    let policy =
        format!(r#"{{{POLICY_TYPE}, "metadata": {{"name": "{name}"{owners}}}, "spec": {spec}}}"#);
    format!("{kubectl} apply -n {namespace} -f - <<<'{policy}'")
}

/// Returns the command after which a change of this pod's template restarts no pod.
pub(crate) fn without_rollout(kubectl: &str, namespace: &str, pod: &str) -> String {
    const PATCH: &str = r#"{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}"#;
    let set = pod.rsplit_once('-').map_or(pod, |(set, _)| set);
    format!("{kubectl} patch -n {namespace} statefulset/{set} -p '{PATCH}'")
}

/// Returns the command that recreates a StatefulSet around its pods, because its policy is immutable. The file
/// keeps the manifest in case the creation fails.
pub(crate) fn parallel_start(kubectl: &str, set: &str) -> String {
    const PATCH: &str = r#"{"spec":{"podManagementPolicy":"Parallel"}}"#;
    format!(
        "{kubectl} patch statefulset/{set} --dry-run=client -o yaml -p '{PATCH}' \
         >{set}-parallel.yaml && {kubectl} replace --force --cascade=orphan -f {set}-parallel.yaml"
    )
}

/// Returns the commands that start a new node in this pod. The NetworkPolicy that isolates the pod
/// is deleted last, because the lost node can return as long as its volume claim exists.
pub(crate) fn replacement(kubectl: &str, namespace: &str, pod: &str) -> Vec<String> {
    emptying(kubectl, namespace, pod, [format!("data-{pod}").as_str()])
}

/// The same with the names of its claims.
pub(crate) fn emptying<'a>(
    kubectl: &str,
    namespace: &str,
    pod: &str,
    pvcs: impl IntoIterator<Item = &'a str>,
) -> Vec<String> {
    let pvcs: Vec<_> = pvcs.into_iter().map(|pvc| format!("pvc/{pvc} ")).collect();
    let delete = format!("{kubectl} delete -n {namespace} {}pod/{pod}", pvcs.concat());
    vec![delete, end_of_isolation(kubectl, namespace, pod)]
}

/// Returns the command that deletes the NetworkPolicy of [`isolation_by`].
pub(crate) fn end_of_isolation(kubectl: &str, namespace: &str, pod: &str) -> String {
    format!("{kubectl} delete -n {namespace} networkpolicy/{} --ignore-not-found", policy_of(pod))
}

/// Returns the line of `scylla.yaml` by which a new node ignores these lost hosts, if there are any.
pub(crate) fn ignore_setting(hosts: &[Uuid]) -> Option<String> {
    let ids: Vec<_> = hosts.iter().map(Uuid::to_string).collect();
    (!ids.is_empty()).then(|| format!("{}: {}", super::writes::IGNORE_KEY, ids.join(",")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lost_pod_is_cut_off_in_both_directions() {
        let command = isolation_by("kubectl", "scylla", "db-1", &[]);
        let text = command.strip_prefix("kubectl apply -n scylla -f - <<<'").unwrap();
        let policy: serde_json::Value =
            serde_json::from_str(text.strip_suffix('\'').unwrap()).unwrap();
        assert_eq!(policy["spec"]["policyTypes"], serde_json::json!(["Ingress", "Egress"]));
        let labels = &policy["spec"]["podSelector"]["matchLabels"];
        assert_eq!(labels["statefulset.kubernetes.io/pod-name"], "db-1", "{command}");
    }
}
