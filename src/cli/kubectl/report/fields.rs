//! Lists the fields of Kubernetes objects that a report takes. Everything else may hold a secret:
//! people and tools put them into annotations, probes, arguments and volumes.
//!
//! An entry is a path of keys, separated by spaces. It passes through lists. `a|b` stands for either
//! key, and a final `*` for any rest of a key. The value at the end of a path is taken whole.

use serde_json::Value;

/// The fields of one kind, besides [`METADATA`].
pub type Fields = &'static [&'static str];

const METADATA: Fields = &[
    "apiVersion|kind",
    "metadata name|namespace|uid|generation|creationTimestamp|deletionTimestamp|finalizers",
    "metadata ownerReferences kind|name|uid",
    "metadata labels app.kubernetes.io/*|group0.dev/*|scylla/*|controller-revision-hash",
    "metadata annotations group0.dev/owned-by|group0.dev/epoch",
];

pub const UPGRADE: Fields = &["spec|status"];

pub const POD: Fields = &[
    "spec nodeName|terminationGracePeriodSeconds",
    "spec containers|initContainers name|image|resources",
    "spec containers|initContainers env name",
    "spec containers|initContainers ports name|containerPort",
    "spec volumes persistentVolumeClaim",
    "status phase|reason|podIP|startTime|conditions",
    "status containerStatuses|initContainerStatuses name|ready|restartCount",
    "status containerStatuses|initContainerStatuses state|lastState * reason|exitCode|startedAt|finishedAt",
];

pub const STATEFUL_SET: Fields = &[
    "spec replicas|ordinals|updateStrategy|podManagementPolicy|minReadySeconds",
    "spec persistentVolumeClaimRetentionPolicy",
    "spec template spec containers name|image|resources",
    "spec template spec containers env name",
    "spec volumeClaimTemplates metadata name",
    "status",
];

pub const BUDGET: Fields =
    &["spec minAvailable|maxUnavailable|unhealthyPodEvictionPolicy", "status"];

pub const PVC: Fields =
    &["spec accessModes|resources|storageClassName|volumeName", "status phase|capacity"];

pub const EVENT: Fields = &[
    "type|reason|action|note|reportingController|eventTime|series",
    "deprecatedCount|deprecatedFirstTimestamp|deprecatedLastTimestamp",
    "regarding kind|name",
];

pub const NODE: Fields = &[
    "metadata labels topology.kubernetes.io/*",
    "spec unschedulable",
    "spec taints key|effect|timeAdded",
    "status allocatable",
    "status conditions type|status|reason|lastTransitionTime",
    "status nodeInfo architecture|kubeletVersion|containerRuntimeVersion",
];

/// Removes all fields that are not listed from an object, or from a list of objects.
pub fn retain(objects: &mut Value, fields: Fields) {
    let paths: Vec<_> = METADATA.iter().chain(fields).copied().collect();
    retain_paths(objects, &paths);
}

fn retain_paths(value: &mut Value, paths: &[&str]) {
    match value {
        _ if paths.contains(&"") => {}
        Value::Array(items) => items.iter_mut().for_each(|item| retain_paths(item, paths)),
        Value::Object(fields) => fields.retain(|key, field| {
            let rests: Vec<_> = paths.iter().filter_map(|path| after(key, path)).collect();
            retain_paths(field, &rests);
            !rests.is_empty()
        }),
        _ => {}
    }
}

/// The rest of a path, if it begins with this key.
fn after<'a>(key: &str, path: &'a str) -> Option<&'a str> {
    let (first, rest) = path.split_once(' ').unwrap_or((path, ""));
    let fits = |name: &str| name.strip_suffix('*').map_or(name == key, |it| key.starts_with(it));
    first.split('|').any(fits).then_some(rest)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_listed_fields_stay() {
        let probe = json!({"httpGet": {"httpHeaders": [{"name": "Authorization", "value": "x"}]}});
        let mut pods = json!([{
            "metadata": {"name": "db-0", "labels": {"group0.dev/rack": "a", "key": "x"},
                "annotations": {"url": "x", "group0.dev/run-approval": "x"}},
            "spec": {"containers": [{"name": "node", "args": ["x"], "livenessProbe": probe,
                "env": [{"name": "A", "value": "x"}]}], "new": "x"},
            "status": {"containerStatuses": [{"state": {"terminated": {"exitCode": 1, "message": "x"}}}]},
        }]);
        retain(&mut pods, POD);
        let expected = json!([{
            "metadata": {"name": "db-0", "labels": {"group0.dev/rack": "a"}, "annotations": {}},
            "spec": {"containers": [{"name": "node", "env": [{"name": "A"}]}]},
            "status": {"containerStatuses": [{"state": {"terminated": {"exitCode": 1}}}]},
        }]);
        assert_eq!(pods, expected);
    }
}
