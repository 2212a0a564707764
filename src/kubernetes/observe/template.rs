//! Reads pod templates. Finds out whether a template sets the operator's two environment variables
//! ([`FLAG`] and [`HOLD`]), and computes a hash of everything else in the template.
//!
//! The present template is in the `spec` of the StatefulSet. The template from which a pod was
//! created is in a ControllerRevision. Both are hashed in the same way. So equal hashes mean that
//! the two templates differ at most in the operator's variables.

use crate::{
    crd::{FLAG, HOLD},
    scylla::procedure::pods::FILE_VOLUME,
};
use k8s_openapi::api::{
    apps::v1::{ControllerRevision, StatefulSet},
    core::v1::{ConfigMapVolumeSource, Container, Pod, PodSpec, PodTemplateSpec},
};
use kube::ResourceExt as _;
use serde_json::Value;
use sha2::{Digest as _, Sha256};

/// The label by which a pod names the revision that it was made from.
pub(crate) const REVISION: &str = "controller-revision-hash";

/// The number of hexadecimal digits in the hash of a pod template. Seven digits are enough to
/// distinguish the templates of one StatefulSet. A short hash keeps the journal small: it stores
/// one hash for each of up to 16 StatefulSets.
const DIGITS: usize = 7;

/// Whether this variable is `true` in this container.
pub fn is_on(containers: &[Container], container: &str, variable: &str) -> bool {
    let named = containers.iter().filter(|other| other.name == container);
    let entries = named.flat_map(|container| &container.env).flatten();
    let mut values = entries.filter(|entry| entry.name == variable).flat_map(|entry| &entry.value);
    values.any(|value| value.eq_ignore_ascii_case("true"))
}

pub(crate) fn pod_spec(set: &StatefulSet) -> Option<&PodSpec> {
    set.spec.as_ref()?.template.spec.as_ref()
}

/// Returns the ConfigMap behind the volume with this name, or `None` for another kind of volume.
pub(crate) fn config_map<'a>(
    set: &'a StatefulSet,
    name: &str,
) -> Option<&'a ConfigMapVolumeSource> {
    let volumes = pod_spec(set)?.volumes.as_ref()?;
    volumes.iter().find(|volume| volume.name == name)?.config_map.as_ref()
}

/// Returns whether [`FLAG`] and whether [`HOLD`] is `true` in this container.
pub fn flag_and_hold(containers: &[Container], container: &str) -> (bool, bool) {
    (is_on(containers, container, FLAG), is_on(containers, container, HOLD))
}

/// The hash of a StatefulSet's present template.
pub fn of_set(set: &StatefulSet) -> String {
    hash(set.spec.as_ref().map(|spec| &spec.template))
}

/// Whether the status describes the present spec. A missing status does not.
pub(crate) fn is_settled(set: &StatefulSet) -> bool {
    set.status.as_ref().and_then(|status| status.observed_generation) >= set.metadata.generation
}

/// Returns the name of the pod's ControllerRevision, unless that is known to have the present
/// template. Only such a revision needs to be read.
pub(crate) fn former_revision<'a>(set: &StatefulSet, pod: &'a Pod) -> Option<&'a String> {
    let own = pod.labels().get(REVISION)?;
    let present = set.status.as_ref().and_then(|status| status.update_revision.as_ref());

    // An outdated status may hide a new template.
    let is_present = is_settled(set) && present == Some(own);
    (!is_present).then_some(own)
}

/// Returns the template from which a pod was created. `revision` is its [`former_revision`].
pub(crate) fn origin(
    set: &StatefulSet,
    pod: &Pod,
    revision: Option<&ControllerRevision>,
) -> Result<PodTemplateSpec, String> {
    if !pod.labels().contains_key(REVISION) {
        return Err(format!("its pod has no label {REVISION}"));
    }

    match former_revision(set, pod) {
        Some(name) => revision
            .and_then(stored)
            .ok_or_else(|| format!("there is no ControllerRevision {name}")),
        None => Ok(set.spec.as_ref().ok_or("its StatefulSet has no spec")?.template.clone()),
    }
}

/// Returns the hash of that template. A newer Kubernetes release may have added fields that this
/// program does not know. Neither this function nor [`of_set`] includes such fields in the hash.
pub(crate) fn of_pod(
    set: &StatefulSet,
    pod: &Pod,
    revision: Option<&ControllerRevision>,
) -> Result<String, String> {
    Ok(hash(Some(&origin(set, pod, revision)?)))
}

/// Whether the successor of a pod would have another template. The planner compares the same hashes.
pub(crate) fn is_outdated(
    set: &StatefulSet,
    pod: &Pod,
    revision: Option<&ControllerRevision>,
) -> Result<bool, String> {
    Ok(of_pod(set, pod, revision)? != of_set(set))
}

/// Returns a pod as a template, with all that admission has added.
pub(crate) fn like(pod: &Pod) -> PodTemplateSpec {
    PodTemplateSpec { metadata: Some(pod.metadata.clone()), spec: pod.spec.clone() }
}

/// Returns the JSON pointer to the value of `--seeds` in a StatefulSet, and the argument there.
pub(crate) fn seed_argument(set: &StatefulSet) -> Option<(String, String)> {
    let is_option = |argument: &String| argument == "--seeds" || argument.starts_with("--seeds=");

    for (number, container) in pod_spec(set)?.containers.iter().enumerate() {
        let Some(arguments) = &container.args else { continue };
        let Some(option) = arguments.iter().rposition(is_option) else { continue };

        let at = if arguments[option] == "--seeds" { option + 1 } else { option };
        if let Some(argument) = arguments.get(at) {
            let pointer = format!("/spec/template/spec/containers/{number}/args/{at}");
            return Some((pointer, argument.clone()));
        }
    }

    None
}

/// Whether a pod's template equals the present one, apart from the changes that a recovery asks
/// for: the seeds, and our mount of `scylla.yaml`.
pub(crate) fn differs_only_for_recovery(set: &StatefulSet, origin: &PodTemplateSpec) -> bool {
    let rest = |template: &PodTemplateSpec| {
        let mut template = template.clone();
        template.spec.iter_mut().for_each(remove_parts_of_recovery);
        hash(Some(&template))
    };

    set.spec.as_ref().is_some_and(|spec| rest(&spec.template) == rest(origin))
}

fn remove_parts_of_recovery(pod: &mut PodSpec) {
    if let Some(volumes) = &mut pod.volumes {
        volumes.retain(|volume| volume.name != FILE_VOLUME);
    }

    for container in &mut pod.containers {
        if let Some(mounts) = &mut container.volume_mounts {
            mounts.retain(|mount| mount.name != FILE_VOLUME);
        }
        if let Some(variables) = &mut container.env {
            variables.retain(|variable| !variable.name.to_lowercase().ends_with("seeds"));
        }

        let mut is_value = false;
        for argument in container.args.iter_mut().flatten() {
            let is_option = argument == "--seeds";
            if is_value || argument.starts_with("--seeds=") {
                argument.clear();
            }
            is_value = is_option;
        }
    }
}

fn stored(revision: &ControllerRevision) -> Option<PodTemplateSpec> {
    let data = serde_json::to_value(revision.data.as_ref()?).ok()?;

    // As text, because the client has this parser. `from_value` would be compiled as a second one.
    serde_json::from_str(&data.get("spec")?.get("template")?.to_string()).ok()
}

fn hash(template: Option<&PodTemplateSpec>) -> String {
    // The template was read from JSON, so this conversion cannot fail.
    let mut template = serde_json::to_value(template).unwrap_or_default();
    strip(&mut template);

    let digest = Sha256::digest(template.to_string().as_bytes());
    digest
        .iter()
        .flat_map(|byte| [byte >> 4, byte & 15])
        .take(DIGITS)
        .filter_map(|digit| char::from_digit(digit.into(), 16))
        .collect()
}

/// Removes the operator's two environment variables and all empty values from a pod template, so
/// that they do not change its hash. The fields need no sorting, because `serde_json` sorts maps.
fn strip(value: &mut Value) {
    match value {
        Value::Object(map) => {
            if let Some(Value::Array(env)) = map.get_mut("env") {
                env.retain(|entry| {
                    !matches!(entry.get("name").and_then(Value::as_str), Some(FLAG | HOLD))
                });
            }

            map.values_mut().for_each(strip);
            map.retain(|_, value| !is_empty(value));
        }
        Value::Array(list) => list.iter_mut().for_each(strip),
        _ => {}
    }
}

fn is_empty(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::Object(map) => map.is_empty(),
        Value::Array(list) => list.is_empty(),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn set(env: &Value, image: &str) -> StatefulSet {
        serde_json::from_value(json!({
            "metadata": {"name": "db"},
            "spec": {"selector": {}, "serviceName": "db", "template": {
                "metadata": {"labels": {"app": "db"}},
                "spec": {"containers": [{"name": "node", "image": image, "env": env}]}
            }}
        }))
        .unwrap()
    }

    #[test]
    fn the_operators_variables_do_not_change_the_template_hash() {
        let without = of_set(&set(&json!([]), "a:1"));
        let with = of_set(&set(
            &json!([{"name": FLAG, "value": "true"}, {"name": HOLD, "value": "true"}]),
            "a:1",
        ));
        assert_eq!(without, with);
        assert_ne!(without, of_set(&set(&json!([]), "a:2")));
        assert_ne!(without, of_set(&set(&json!([{"name": "OTHER", "value": "true"}]), "a:1")));
    }

    #[test]
    fn a_revision_has_the_same_hash_as_its_stateful_set() {
        let set = set(&json!([{"name": FLAG, "value": "true"}]), "a:1");
        let mut template = serde_json::to_value(&set.spec.as_ref().unwrap().template).unwrap();
        template["$patch"] = "replace".into();
        template["metadata"]["creationTimestamp"] = Value::Null;
        template["spec"]["securityContext"] = json!({});
        template["spec"]["aFieldOfLater"] = "x".into();
        let revision = json!({
            "metadata": {"name": "db-1"},
            "revision": 1,
            "data": {"spec": {"template": template}},
        });
        let revision = serde_json::from_value(revision).unwrap();
        let pod = json!({"metadata": {"labels": {REVISION: "db-1"}}});
        let pod = serde_json::from_value(pod).unwrap();

        assert_eq!(is_outdated(&set, &pod, Some(&revision)), Ok(false));
        assert!(is_outdated(&set, &pod, None).is_err());
    }

    #[test]
    fn a_new_seed_hides_no_other_change() {
        let with = |image, arguments: &str| {
            let mut set = set(&json!([]), image);
            set.spec.as_mut().unwrap().template.spec.as_mut().unwrap().containers[0].args =
                Some(arguments.split(' ').map(Into::into).collect());
            set
        };
        for name in ["--seeds ", "--seeds="] {
            let former = with("a:1", &format!("{name}db-0 --smp 1")).spec.unwrap().template;
            let is_same = |image, rest| {
                differs_only_for_recovery(&with(image, &format!("{name}{rest}")), &former)
            };
            assert!(is_same("a:1", "db-seed --smp 1"));
            assert!(!is_same("a:2", "db-seed --smp 1") && !is_same("a:1", "db-seed --smp 2"));
        }
    }

    #[test]
    fn variables_are_read_from_the_named_container_only() {
        let spec =
            set(&json!([{"name": FLAG, "value": "True"}, {"name": HOLD, "value": "no"}]), "a:1")
                .spec
                .unwrap()
                .template
                .spec
                .unwrap();
        assert_eq!(flag_and_hold(&spec.containers, "node"), (true, false));
        assert_eq!(flag_and_hold(&spec.containers, "sidecar"), (false, false));
    }
}
