//! Finds the `scylla.yaml` of ScyllaDB pods, and changes it in its ConfigMap. A container reads it
//! at its next start.

use super::{
    container::container,
    observed::namespace_of,
    requests::{failure, patching},
    scylla_operator, template, writers,
};
use crate::model::{act::Failure, crd::ClusterRef, observe::Configuration};
use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{ConfigMap, VolumeMount},
};
use kube::{
    Api, Client, ResourceExt as _,
    api::{ObjectMeta, Patch, PostParams},
};
use serde_json::json;

const FILE: &str = "scylla.yaml";
const FOLDER: &str = "/etc/scylla";

const NO_MAP: &str = "the operator cannot change scylla.yaml, because the pods take it from no \
                      ConfigMap that is mounted at /etc/scylla or at a file of that name";

/// The entry of a ConfigMap that holds `scylla.yaml`.
pub(super) struct Source {
    map: String,
    key: String,
}

/// Returns the entry from which the pods of a StatefulSet take `scylla.yaml`.
pub(super) fn source(set: &StatefulSet, cluster: &ClusterRef) -> Result<Source, &'static str> {
    if scylla_operator::manages(set) {
        let map = scylla_operator::config_map(set).ok_or(NO_MAP)?;
        return Ok(Source { map, key: FILE.into() });
    }

    // A file hides the folder in which it is mounted.
    let server = container(set, cluster).ok_or(NO_MAP)?;
    let mut mounts: Vec<_> = server.volume_mounts.iter().flatten().collect();
    mounts.sort_by_key(|mount| mount.sub_path.is_none());

    mounts.into_iter().find_map(|mount| source_of_mount(set, mount)).ok_or(NO_MAP)
}

fn source_of_mount(set: &StatefulSet, mount: &VolumeMount) -> Option<Source> {
    let path = match &mount.sub_path {
        Some(path) if mount.mount_path.rsplit('/').next() == Some(FILE) => path,
        None if mount.mount_path.trim_end_matches('/') == FOLDER => FILE,
        _ => return None,
    };

    let map = template::config_map(set, &mount.name)?;
    let key = match &map.items {
        Some(items) => &items.iter().find(|item| item.path == path)?.key,
        None => path,
    };

    Some(Source { map: map.name.clone(), key: key.to_owned() })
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
        set: &StatefulSet,
        cluster: &ClusterRef,
        dry_run: bool,
    ) -> Result<Self, Failure> {
        let Source { map, key } =
            source(set, cluster).map_err(|reason| Failure::Refused(reason.into()))?;
        let maps = Api::namespaced(client.clone(), namespace_of(set));
        Ok(Self { maps, map, key, is_optional: scylla_operator::manages(set), dry_run })
    }

    /// Returns the text, which is empty if the file is missing.
    pub async fn read(&self) -> Result<String, Failure> {
        let map = self.maps.get_opt(&self.map).await.map_err(|error| failure(&error))?;

        match map.as_ref().and_then(|map| self.text_in(map)) {
            Some(text) => Ok(text.to_owned()),
            // No write rests on this text: `change` refuses if a required file is missing.
            None => Ok(String::new()),
        }
    }

    fn text_in<'a>(&self, map: &'a ConfigMap) -> Option<&'a str> {
        map.data.as_ref()?.get(&self.key).map(String::as_str)
    }

    /// kubectl stores a file that is not UTF-8 as binary data.
    fn bytes_in(&self, map: &ConfigMap) -> Option<Vec<u8>> {
        match self.text_in(map) {
            Some(text) => Some(text.into()),
            None => Some(map.binary_data.as_ref()?.get(&self.key)?.0.clone()),
        }
    }

    /// Returns `None` if the operator may not read ConfigMaps. Its chart permits that only with
    /// `scylla.portForward`.
    pub async fn configuration(&self) -> Option<Result<Configuration, String>> {
        let map = match self.maps.get_opt(&self.map).await {
            Ok(map) => map,
            Err(kube::Error::Api(status)) if status.code == 403 => return None,
            Err(error) => return Some(Err(failure(&error).reason().into())),
        };

        let origin = format!("the ConfigMap {}", self.map);
        let mut file = match map.as_ref().and_then(|map| self.bytes_in(map)) {
            Some(bytes) => Configuration::new(origin, bytes),
            // Under scylla-operator, a missing file adds no settings, just as an empty one.
            None => Configuration {
                is_missing: !self.is_optional,
                ..Configuration::new(origin, Vec::new())
            },
        };

        if let Some(map) = &map {
            let field = format!("f:{}", self.key);
            file.shared = writers::of(map, |fields| fields["f:data"].get(&field).is_some());
        }

        Some(Ok(file))
    }

    pub fn refusal(&self, reason: &str) -> Failure {
        Failure::Refused(format!("{} in the ConfigMap {}: {reason}", self.key, self.map))
    }

    /// Changes the text. Fails if somebody else changes the ConfigMap meanwhile.
    pub async fn change(
        &self,
        edit: impl Fn(&str) -> Result<String, &'static str>,
    ) -> Result<(), Failure> {
        let Self { maps, map: name, key, is_optional, dry_run } = self;
        let map = maps.get_opt(name).await.map_err(|error| failure(&error))?;
        let text = match map.as_ref().and_then(|map| self.text_in(map)) {
            Some(text) => text,
            None if *is_optional => "",
            None => return Err(self.refusal("it does not exist")),
        };

        let edited = edit(text).map_err(|reason| self.refusal(reason))?;
        if edited == text {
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
