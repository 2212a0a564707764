//! Converts a StatefulSet of Kubernetes into a [`Set`], and finds the budgets that select its pods.

use super::{pod::version, template};
use crate::{
    kubernetes::FIELD_MANAGER,
    observation::{Owner, Set},
};
use k8s_openapi::api::{apps::v1::StatefulSet, policy::v1::PodDisruptionBudget};
use kube::{
    ResourceExt as _,
    core::{Selector, SelectorExt as _},
};
use std::{collections::BTreeMap, ops::Range};

/// The annotation that says which upgrade owns a StatefulSet.
pub const OWNED_BY: &str = "group0.dev/owned-by";

/// Converts the StatefulSet into the planner's type. `exists` says whether there is an upgrade with
/// this UID.
pub fn observed(set: &StatefulSet, container: &str, exists: impl Fn(&str) -> bool) -> Set {
    let (flag, hold) = match template::pod_spec(set) {
        Some(pod) => template::flag_and_hold(&pod.containers, container),
        None => (false, false),
    };

    // Kubernetes defaults to `OrderedReady`.
    let policy = set.spec.as_ref().and_then(|spec| spec.pod_management_policy.as_deref());

    let owner = set.annotations().get(OWNED_BY).filter(|uid| !uid.is_empty());
    Set {
        name: set.name_any(),
        version: version(set.metadata.resource_version.as_ref()),
        replicas: replicas(set),
        flag,
        hold,
        kept: (flag || hold) && !is_ours(set),
        template_hash: template::of_set(set),
        replaces_nodes: None,
        on_delete: is_on_delete(set),
        parallel: policy == Some("Parallel"),
        settled: template::is_settled(set),
        owner: owner.map(|uid| Owner { uid: uid.clone(), exists: exists(uid) }),
    }
}

/// Kubernetes defaults to `RollingUpdate`.
pub(crate) fn is_on_delete(set: &StatefulSet) -> bool {
    let strategy = set.spec.as_ref().and_then(|spec| spec.update_strategy.as_ref());
    strategy.is_some_and(|strategy| strategy.type_.as_deref() == Some("OnDelete"))
}

/// Returns the number of pods that the StatefulSet should have. Kubernetes defaults to one.
pub(crate) fn replicas(set: &StatefulSet) -> u32 {
    let count = set.spec.as_ref().and_then(|spec| spec.replicas);
    count.and_then(|count| u32::try_from(count).ok()).unwrap_or(1)
}

/// Returns the ordinals of these pods. Kubernetes counts from zero by default.
pub(crate) fn ordinals(set: &StatefulSet) -> Range<u32> {
    let start = set.spec.as_ref().and_then(|spec| spec.ordinals.as_ref()?.start);
    let start = start.and_then(|start| u32::try_from(start).ok()).unwrap_or(0);
    start..start.saturating_add(replicas(set))
}

/// Whether the operator has set environment variables in the template of this StatefulSet. It sets
/// only two: `FLAG`, which is the Raft flag, and `HOLD`, which holds the upgrade back.
fn is_ours(set: &StatefulSet) -> bool {
    set.managed_fields().iter().any(|entry| {
        let has_spec =
            entry.fields_v1.as_ref().is_some_and(|fields| fields.0.get("f:spec").is_some());
        has_spec && entry.manager.as_deref() == Some(FIELD_MANAGER)
    })
}

/// Returns the names of the budgets that select any of these pods, by their labels.
pub fn budgets<'a>(
    budgets: impl IntoIterator<Item = &'a PodDisruptionBudget>,
    pods: &[BTreeMap<String, String>],
) -> Vec<String> {
    let mut names = Vec::new();
    for budget in budgets {
        // For Kubernetes, too, a missing or invalid selector selects no pod.
        let selector = budget.spec.as_ref().and_then(|spec| spec.selector.clone());
        let Some(Ok(selector)) = selector.map(Selector::try_from) else { continue };

        if pods.iter().any(|labels| selector.matches(labels)) {
            names.push(budget.name_any());
        }
    }

    names.sort();
    names
}

/// Returns the ordinal of a pod, if its name fits this StatefulSet.
pub(crate) fn ordinal(set: &str, pod: &str) -> Option<u32> {
    pod.strip_prefix(set)?.strip_prefix('-')?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crd::FLAG;
    use serde_json::json;

    #[test]
    fn a_set_is_read_with_its_strategy_policy_and_owner() {
        let set = json!({
            "metadata": {
                "name": "db",
                "resourceVersion": "12",
                "generation": 3,
                "annotations": {OWNED_BY: "u1"},
            },
            "spec": {
                "selector": {},
                "serviceName": "db",
                "replicas": 3,
                "podManagementPolicy": "Parallel",
                "updateStrategy": {"type": "OnDelete"},
                "template": {"metadata": {}, "spec": {"containers": []}},
            },
            "status": {"replicas": 3, "observedGeneration": 2},
        });
        let set = observed(&serde_json::from_value(set).unwrap(), "node", |uid| uid == "u1");
        assert!(set.on_delete && set.parallel && !set.settled && !set.flag);
        assert_eq!((set.replicas, set.version), (3, 12));
        assert_eq!(set.owner, Some(Owner { uid: "u1".into(), exists: true }));
    }

    #[test]
    fn settings_of_other_managers_are_kept() {
        let set = |manager: &str| {
            let env = json!([{"name": FLAG, "value": "true"}]);
            let set = json!({
                "metadata": {
                    "name": "db",
                    "managedFields": [{"manager": manager, "fieldsV1": {"f:spec": {}}}],
                },
                "spec": {
                    "selector": {},
                    "serviceName": "db",
                    "template": {
                        "metadata": {},
                        "spec": {"containers": [{"name": "node", "env": env}]},
                    },
                },
            });
            observed(&serde_json::from_value(set).unwrap(), "node", |_| false)
        };
        assert!(set("helm").kept && !set(FIELD_MANAGER).kept);
    }

    #[test]
    fn budgets_are_found_by_labels_and_expressions() {
        let budget = |name: &str, selector: serde_json::Value| {
            serde_json::from_value::<PodDisruptionBudget>(
                json!({"metadata": {"name": name}, "spec": {"selector": selector}}),
            )
            .unwrap()
        };
        let all = [
            budget("labels", json!({"matchLabels": {"app": "db"}})),
            budget("everything", json!({})),
            budget(
                "expression",
                json!({
                    "matchExpressions": [
                        {"key": "app", "operator": "In", "values": ["db", "web"]},
                    ],
                }),
            ),
            budget(
                "others",
                json!({"matchExpressions": [{"key": "app", "operator": "DoesNotExist"}]}),
            ),
        ];
        let pods = [BTreeMap::from([("app".to_owned(), "db".to_owned())])];
        assert_eq!(budgets(&all, &pods), ["everything", "expression", "labels"]);
        assert!(budgets(&all, &[]).is_empty());
    }
}
