//! Finds the `scylla.yaml` of ScyllaDB pods, and changes it in its ConfigMap. A container reads it at its
//! next start.

use super::{
    container::container,
    requests::{failure, patching},
    scylla_operator, writers,
};
use crate::model::{act::Failure, crd::ClusterRef, observe::Configuration};
use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::ConfigMap};
use kube::{
    Api, Client, ResourceExt as _,
    api::{ObjectMeta, Patch, PostParams},
};
use serde_json::json;

const FILE: &str = "scylla.yaml";
const FOLDER: &str = "/etc/scylla";

const NO_MAP: &str = "the operator cannot change scylla.yaml, because the pods take it from no \
                      ConfigMap that is mounted at /etc/scylla or at a file of that name";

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

/// The `scylla.yaml` that the pods of one StatefulSet share.
pub(super) struct SharedFile {
    maps: Api<ConfigMap>,
    map: String,
    key: String,
    /// Whether the file only adds to other settings, and is created if it is missing.
    is_optional: bool,
    dry_run: bool,
}

impl SharedFile {
    /// With `dry_run`, the API server checks each change, and stores none.
    pub fn of(
        client: &Client,
        (set, cluster): (&StatefulSet, &ClusterRef),
        dry_run: bool,
    ) -> Result<Self, Failure> {
        let (map, key) = place(set, cluster).map_err(|why| Failure::Refused(why.into()))?;
        let maps = Api::namespaced(client.clone(), &set.namespace().unwrap_or_default());
        Ok(Self { maps, map, key, is_optional: scylla_operator::manages(set), dry_run })
    }

    /// Returns the text, which is empty if the file is missing.
    pub async fn read(&self) -> Result<String, Failure> {
        let map = self.maps.get_opt(&self.map).await.map_err(|error| failure(&error))?;
        Ok(map.and_then(|it| it.data?.remove(&self.key)).unwrap_or_default())
    }

    /// Returns `None` if the operator may not read ConfigMaps. Its chart permits that only with `scylla.portForward`.
    pub async fn configuration(&self) -> Option<Result<Configuration, String>> {
        let map = match self.maps.get_opt(&self.map).await {
            Ok(map) => map,
            Err(kube::Error::Api(status)) if status.code == 403 => return None,
            Err(error) => return Some(Err(failure(&error).reason().into())),
        };
        let field = format!("f:{}", self.key);
        let shared = map
            .as_ref()
            .and_then(|it| writers::of(it, |fields| fields["f:data"].get(&field).is_some()));
        // kubectl stores a file that is not UTF-8 as binary data.
        let bytes = map.and_then(|it| {
            let text = it.data.and_then(|mut it| it.remove(&self.key));
            text.map(String::into_bytes).or_else(|| Some(it.binary_data?.remove(&self.key)?.0))
        });
        let is_missing = bytes.is_none() && !self.is_optional;
        Some(Ok(Configuration {
            is_missing,
            shared,
            ..Configuration::new(format!("the ConfigMap {}", self.map), bytes.unwrap_or_default())
        }))
    }

    pub fn refusal(&self, why: &str) -> Failure {
        Failure::Refused(format!("{} in the ConfigMap {}: {why}", self.key, self.map))
    }

    /// Changes the text. Fails if somebody else changes the ConfigMap meanwhile.
    pub async fn change(
        &self,
        edit: impl Fn(&str) -> Result<String, &'static str>,
    ) -> Result<(), Failure> {
        let Self { maps, map: name, key, is_optional, dry_run } = self;
        let map = maps.get_opt(name).await.map_err(|error| failure(&error))?;
        let text = map.as_ref().and_then(|map| map.data.as_ref()?.get(key)).map(String::as_str);
        let text = text.or(is_optional.then_some(""));
        let edited = text.ok_or("it does not exist").and_then(edit);
        let edited = edited.map_err(|why| self.refusal(why))?;
        if Some(edited.as_str()) == text {
            return Ok(());
        }
        let written = if let Some(map) = map {
            let version = map.resource_version();
            let patch = json!({"metadata": {"resourceVersion": version}, "data": {key: edited}});
            maps.patch(name, &patching(*dry_run), &Patch::Merge(patch)).await
        } else {
            let metadata = ObjectMeta { name: Some(name.clone()), ..ObjectMeta::default() };
            let data = Some([(key.clone(), edited)].into());
            let parameters = PostParams { dry_run: *dry_run, ..PostParams::default() };
            maps.create(&parameters, &ConfigMap { metadata, data, ..ConfigMap::default() }).await
        };
        written.map(drop).map_err(|error| failure(&error))
    }
}
