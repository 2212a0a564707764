//! Finds the other writer of an object, by the marks of Flux, Argo CD and Helm, or else by its field managers.

use super::FIELD_MANAGER;
use crate::model::{
    crd::PERSON,
    observe::{FLUX_SWITCH, Shared, Writer},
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

/// Returns the tool that writes this object. One without a mark counts if it `owns` the field in question.
pub(crate) fn of<K: Resource<DynamicType = ()>>(
    object: &K,
    owns: impl Fn(&Value) -> bool,
) -> Option<Shared> {
    let meta = object.meta();
    Some(Shared {
        writer: marked(meta)
            .or_else(|| Some(Writer::FieldManager(printable(manager(meta, owns)?))))?,
        kind: K::kind(&()).into(),
        namespace: meta.namespace.clone()?,
        name: meta.name.clone()?,
    })
}

/// Returns the last manager that has a source, and whose `fieldsV1` satisfy `owns`.
pub(crate) fn manager(meta: &ObjectMeta, owns: impl Fn(&Value) -> bool) -> Option<&str> {
    let is_it = |it: &&ManagedFieldsEntry| {
        it.manager.as_deref().is_some_and(|it| !BY_HAND.contains(&it))
            && it.fields_v1.as_ref().is_some_and(|it| owns(&it.0))
    };
    meta.managed_fields.iter().flatten().filter(is_it).max_by_key(|it| &it.time)?.manager.as_deref()
}

/// Flux and Argo CD also install Helm charts, so their marks come first.
pub(super) fn marked(meta: &ObjectMeta) -> Option<Writer> {
    let mark = |key: &str| {
        [&meta.annotations, &meta.labels].into_iter().find_map(|it| it.as_ref()?.get(key))
    };
    // A name goes into commands, so it must not look like an option.
    let name = |key: &str| {
        let name = mark(key)?.split(':').next()?;
        let is_plain = name.starts_with(char::is_alphanumeric)
            && name.chars().all(|it| it.is_ascii_alphanumeric() || "-._".contains(it));
        (is_plain && name.len() <= NAME_MAX).then(|| name.to_owned())
    };
    let flux = |tool| {
        name(&format!("{tool}.toolkit.fluxcd.io/namespace"))
            .zip(name(&format!("{tool}.toolkit.fluxcd.io/name")))
    };
    // Before release 3, Argo CD tracks an object by a label that Helm charts set, too.
    let is_of_argo = meta
        .managed_fields
        .iter()
        .flatten()
        .any(|it| it.manager.as_ref().is_some_and(|it| it.starts_with("argocd-")));
    let application = name("argocd.argoproj.io/tracking-id")
        .or_else(|| name("argocd.argoproj.io/instance"))
        .or_else(|| name("app.kubernetes.io/instance").filter(|_| is_of_argo));
    if let Some((namespace, name)) = flux("kustomize") {
        let is_suspended = mark(FLUX_SWITCH).is_some_and(|it| it.eq_ignore_ascii_case("disabled"));
        Some(Writer::Flux { kustomization: format!("{namespace}/{name}"), is_suspended })
    } else if let Some((namespace, release)) = flux("helm") {
        Some(Writer::FluxHelm { namespace, release })
    } else if let Some(application) = application {
        Some(Writer::ArgoCd { application: application.replace('_', "/") })
    } else {
        name("meta.helm.sh/release-name").map(|release| Writer::Helm { release })
    }
}

#[test]
fn each_tool_is_known_by_its_marks() {
    use serde_json::json;
    let helm = json!({"meta.helm.sh/release-name": "db", "app.kubernetes.io/instance": "shop"});
    for (marks, manager, expected) in [
        (
            json!({"helm.toolkit.fluxcd.io/name": "db", "helm.toolkit.fluxcd.io/namespace": "a", "meta.helm.sh/release-name": "db"}),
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
        let map: k8s_openapi::api::core::v1::ConfigMap = serde_json::from_value(json!({"metadata": {
            "name": "m", "namespace": "n", "annotations": marks, "managedFields": [{"manager": manager, "fieldsV1": {}}],
        }})).unwrap();
        let found =
            of(&map, |_| true).map(|it| it.suspension().unwrap_or_else(|| it.writer.to_string()));
        assert_eq!(found.unwrap_or_default(), expected);
    }
}
