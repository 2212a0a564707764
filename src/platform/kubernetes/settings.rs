//! Finds the `scylla.yaml` of ScyllaDB pods, and changes it in its ConfigMap. A container reads it at its
//! next start.

use super::{FIELD_MANAGER, requests::failure, scylla_operator};
use crate::{
    dialect::scylla::CONTAINER,
    model::{act::Failure, crd::ClusterRef},
};
use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{ConfigMap, Container},
};
use kube::{
    Api, ResourceExt as _,
    api::{ObjectMeta, Patch, PatchParams, PostParams},
};
use serde_json::json;

const FILE: &str = "scylla.yaml";
const FOLDER: &str = "/etc/scylla";

const NO_MAP: &str = "the operator cannot change scylla.yaml, because the pods take it from no \
                      ConfigMap that is mounted at /etc/scylla or at a file of that name";

pub(super) fn container<'a>(set: &'a StatefulSet, cluster: &ClusterRef) -> Option<&'a Container> {
    let all = &set.spec.as_ref()?.template.spec.as_ref()?.containers;
    let named = |name: &str| all.iter().find(|container| container.name == name);
    named(&cluster.container).or_else(|| named(CONTAINER))
}

/// Returns the ConfigMap and the key from which the pods of a StatefulSet take `scylla.yaml`.
pub(super) fn place(
    set: &StatefulSet,
    cluster: &ClusterRef,
) -> Result<(String, String), &'static str> {
    if scylla_operator::manages(set) {
        return scylla_operator::config_map(set).map(|name| (name, FILE.into())).ok_or(NO_MAP);
    }
    let volumes =
        set.spec.iter().flat_map(|spec| &spec.template.spec).flat_map(|it| &it.volumes).flatten();
    let mounts = container(set, cluster).into_iter().flat_map(|it| &it.volume_mounts).flatten();
    let mut mounts: Vec<_> = mounts.collect();
    // A file hides the folder in which it is mounted.
    mounts.sort_by_key(|mount| mount.sub_path.is_none());
    let of_mount = mounts.into_iter().find_map(|mount| {
        let file = match &mount.sub_path {
            Some(file) if mount.mount_path.rsplit('/').next() == Some(FILE) => file,
            None if mount.mount_path.trim_end_matches('/') == FOLDER => FILE,
            _ => return None,
        };
        let map = volumes.clone().find(|volume| volume.name == mount.name)?.config_map.as_ref()?;
        let key = map.items.as_ref().map_or(Some(file), |items| {
            items.iter().find(|item| item.path == file).map(|item| item.key.as_str())
        });
        Some((map.name.clone(), key?.to_owned()))
    });
    of_mount.ok_or(NO_MAP)
}

/// Returns the text of `scylla.yaml`, which is empty if the file is missing.
pub(super) async fn read(
    maps: &Api<ConfigMap>,
    (name, file): &(String, String),
) -> Result<String, Failure> {
    let map = maps.get_opt(name).await.map_err(|error| failure(&error))?;
    Ok(map.and_then(|it| it.data?.remove(file)).unwrap_or_default())
}

/// Changes the text of `scylla.yaml`. `is_optional` says that the file only adds to other
/// settings, and is created if it is missing. Fails if somebody else changes the ConfigMap meanwhile.
pub(super) async fn configure(
    maps: &Api<ConfigMap>,
    (name, file): &(String, String),
    is_optional: bool,
    edit: impl Fn(&str) -> Result<String, &'static str>,
) -> Result<(), Failure> {
    let map = maps.get_opt(name).await.map_err(|error| failure(&error))?;
    let text = map.as_ref().and_then(|map| map.data.as_ref()?.get(file)).map(String::as_str);
    let text = text.or(is_optional.then_some(""));
    let edited = text.ok_or("it does not exist").and_then(edit);
    let edited =
        edited.map_err(|why| Failure::Refused(format!("{file} in the ConfigMap {name}: {why}")))?;
    if Some(edited.as_str()) == text {
        return Ok(());
    }
    let Some(map) = map else {
        let metadata = ObjectMeta { name: Some(name.clone()), ..ObjectMeta::default() };
        let map = ConfigMap {
            metadata,
            data: Some([(file.clone(), edited)].into()),
            ..ConfigMap::default()
        };
        return maps
            .create(&PostParams::default(), &map)
            .await
            .map(drop)
            .map_err(|error| failure(&error));
    };
    let patch =
        json!({"metadata": {"resourceVersion": map.resource_version()}, "data": {file: edited}});
    let parameters =
        PatchParams { field_manager: Some(FIELD_MANAGER.into()), ..PatchParams::default() };
    maps.patch(name, &parameters, &Patch::Merge(patch))
        .await
        .map(drop)
        .map_err(|error| failure(&error))
}
