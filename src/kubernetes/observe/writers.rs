//! Finds the other writer of an object, by the marks of Flux, Argo CD and Helm, or else by its
//! field managers.

use crate::{
    crd::PERSON,
    kubernetes::FIELD_MANAGER,
    observation::{FLUX_SWITCH, Shared, Writer},
    text::printable,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ManagedFieldsEntry;
use kube::{Resource, api::ObjectMeta};
use serde_json::Value;

/// These managers write once, and have no source from which they would write again.
const BY_HAND: [&str; 8] = [
    FIELD_MANAGER,
    PERSON,
    "kubectl-group0",
    "kubectl-create",
    "kubectl-edit",
    "kubectl-patch",
    "kubectl-set",
    "unknown",
];
/// The longest name in Kubernetes. An annotation may be far longer.
const NAME_MAX: usize = 253;

/// Returns the tool that writes this object. One without a mark counts if it `owns` the field in
/// question.
pub(crate) fn of<K: Resource<DynamicType = ()>>(
    object: &K,
    owns: impl Fn(&Value) -> bool,
) -> Option<Shared> {
    let meta = object.meta();
    let writer = match marked(meta) {
        Some(writer) => writer,
        None => Writer::FieldManager(printable(manager(meta, owns)?)),
    };

    Some(Shared {
        writer,
        kind: K::kind(&()).into(),
        namespace: meta.namespace.clone()?,
        name: meta.name.clone()?,
    })
}

/// Returns the last manager that has a source, and whose `fieldsV1` satisfy `owns`.
pub(crate) fn manager(meta: &ObjectMeta, owns: impl Fn(&Value) -> bool) -> Option<&str> {
    let would_write_again = |entry: &&ManagedFieldsEntry| {
        entry.manager.as_deref().is_some_and(|manager| !BY_HAND.contains(&manager))
            && entry.fields_v1.as_ref().is_some_and(|fields| owns(&fields.0))
    };

    let entries = meta.managed_fields.iter().flatten().filter(would_write_again);
    entries.max_by_key(|entry| &entry.time)?.manager.as_deref()
}

/// Flux and Argo CD also install Helm charts, so their marks come first.
pub(crate) fn marked(meta: &ObjectMeta) -> Option<Writer> {
    if let Some((namespace, name)) = flux_object(meta, "kustomize") {
        let is_suspended =
            mark(meta, FLUX_SWITCH).is_some_and(|value| value.eq_ignore_ascii_case("disabled"));
        return Some(Writer::Flux { kustomization: format!("{namespace}/{name}"), is_suspended });
    }

    if let Some((namespace, release)) = flux_object(meta, "helm") {
        return Some(Writer::FluxHelm { namespace, release });
    }

    if let Some(application) = argo_application(meta) {
        return Some(Writer::ArgoCd { application: application.replace('_', "/") });
    }

    marked_name(meta, "meta.helm.sh/release-name").map(|release| Writer::Helm { release })
}

/// Returns the namespace and the name of the object for which this controller of Flux writes.
fn flux_object(meta: &ObjectMeta, controller: &str) -> Option<(String, String)> {
    let namespace = marked_name(meta, &format!("{controller}.toolkit.fluxcd.io/namespace"))?;
    let name = marked_name(meta, &format!("{controller}.toolkit.fluxcd.io/name"))?;
    Some((namespace, name))
}

fn argo_application(meta: &ObjectMeta) -> Option<String> {
    let mut keys = vec!["argocd.argoproj.io/tracking-id", "argocd.argoproj.io/instance"];

    // Before release 3, Argo CD tracks an object by a label that Helm charts set, too.
    let mut managers = meta.managed_fields.iter().flatten().flat_map(|entry| &entry.manager);
    if managers.any(|manager| manager.starts_with("argocd-")) {
        keys.push("app.kubernetes.io/instance");
    }

    keys.into_iter().find_map(|key| marked_name(meta, key))
}

/// Returns the annotation with this key, or else the label.
fn mark<'a>(meta: &'a ObjectMeta, key: &str) -> Option<&'a String> {
    meta.annotations.iter().chain(&meta.labels).find_map(|marks| marks.get(key))
}

/// Returns the name in a mark. It goes into commands, so it must not look like an option.
fn marked_name(meta: &ObjectMeta, key: &str) -> Option<String> {
    let name = mark(meta, key)?.split(':').next()?;
    let is_plain = name.starts_with(char::is_alphanumeric)
        && name.chars().all(|letter| letter.is_ascii_alphanumeric() || "-._".contains(letter));
    (is_plain && name.len() <= NAME_MAX).then(|| name.to_owned())
}

#[test]
fn each_tool_is_known_by_its_marks() {
    use serde_json::json;
    let helm = json!({"meta.helm.sh/release-name": "db", "app.kubernetes.io/instance": "shop"});
    for (marks, manager, expected) in [
        (
            json!({
                "helm.toolkit.fluxcd.io/name": "db",
                "helm.toolkit.fluxcd.io/namespace": "a",
                "meta.helm.sh/release-name": "db",
            }),
            "helm-controller",
            "flux suspend helmrelease -n a db",
        ),
        (
            json!({"argocd.argoproj.io/tracking-id": "team_shop:/ConfigMap:n/m"}),
            "x",
            "argocd app set team/shop --sync-policy none",
        ),
        (json!({"argocd.argoproj.io/tracking-id": "--all; rm"}), "x", "the field manager x"),
        (helm.clone(), "argocd-controller", "argocd app set shop --sync-policy none"),
        (helm, "helm", "Helm (release db)"),
        (json!({}), "Terraform", "the field manager Terraform"),
        (json!({}), "kubectl-edit", ""),
    ] {
        let map = json!({
            "metadata": {
                "name": "m",
                "namespace": "n",
                "annotations": marks,
                "managedFields": [{"manager": manager, "fieldsV1": {}}],
            },
        });
        let map: k8s_openapi::api::core::v1::ConfigMap = serde_json::from_value(map).unwrap();
        let found = of(&map, |_| true)
            .map(|tool| tool.suspension().unwrap_or_else(|| tool.writer.to_string()));
        assert_eq!(found.unwrap_or_default(), expected);
    }
}
