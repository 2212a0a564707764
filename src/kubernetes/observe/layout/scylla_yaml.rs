//! Finds the `scylla.yaml` of ScyllaDB pods, and changes it in its ConfigMap. A container reads it
//! at its next start.

use super::mounts::{self, Entry, FILE, Location};
use crate::{
    crd::ClusterRef,
    kubernetes::{
        actions::requests::{failure, patching},
        api::objects::namespace_of,
        observe::{scylla_operator, server_container, writers},
    },
    observation::{Configuration, FileSource},
    plan::act::Failure,
};
use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::ConfigMap};
use kube::{
    Api, Client, ResourceExt as _,
    api::{ObjectMeta, Patch, PostParams},
};
use serde_json::json;
use std::sync::Arc;

const FORBIDDEN: &str = "the permission to get ConfigMaps is missing";

/// The result of the search for the `scylla.yaml` of one StatefulSet.
pub(crate) struct FoundFile {
    pub source: FileSource,
    /// `None` if the file comes from no ConfigMap, or if that may not be read. The operator's chart
    /// permits that only with `scylla.portForward`.
    pub configuration: Option<Result<Arc<Configuration>, String>>,
    /// Whether its ConfigMap has further keys.
    pub has_neighbours: bool,
    entry: Option<Entry>,
}

impl FoundFile {
    const fn without_map(source: FileSource) -> Self {
        Self { source, configuration: None, has_neighbours: false, entry: None }
    }

    fn unread(error: &kube::Error) -> Self {
        if matches!(error, kube::Error::Api(status) if status.code == 403) {
            return Self::without_map(FileSource::Unread(FORBIDDEN.into()));
        }

        let reason = failure(error).reason().to_owned();
        let source = FileSource::Unread(reason.clone());
        Self { configuration: Some(Err(reason)), ..Self::without_map(source) }
    }
}

/// Reads the ConfigMaps that may have the file, until one has it.
pub(crate) async fn find(client: &Client, set: &StatefulSet, cluster: &ClusterRef) -> FoundFile {
    let is_managed = scylla_operator::manages(set);
    let location = match scylla_operator::config_map(set) {
        Some(map) if is_managed => {
            Ok(Location::AtPath(vec![Entry { map, key: FILE.into(), is_named: true }]))
        }
        _ => server_container::location(set, cluster),
    };
    let (entries, volume, is_at_path) = match location {
        Ok(Location::AtPath(entries)) => (entries, None, true),
        Ok(Location::Apart { entries, volume }) => (entries, volume, false),
        Err(reason) => return FoundFile::without_map(FileSource::Unread(reason)),
    };

    let maps = Api::<ConfigMap>::namespaced(client.clone(), namespace_of(set));
    let is_only_choice = is_at_path && entries.len() == 1;
    for entry in entries {
        let map = match maps.get_opt(&entry.map).await {
            Ok(map) => map,
            Err(error) => return FoundFile::unread(&error),
        };

        // A file that must be in this ConfigMap is found there even if it is missing.
        let has_file = map.as_ref().is_some_and(|map| bytes_in(map, &entry.key).is_some());
        if !has_file && !entry.is_named && !is_only_choice {
            continue;
        }

        let mut file = configuration(&entry, map.as_ref(), is_managed);
        let source = if is_at_path {
            FileSource::Mounted(file.place.clone())
        } else {
            // A script may fill placeholders in, which are no YAML.
            file.invalid_line = None;
            FileSource::Copied(file.place.clone())
        };

        let mut keys = map.iter().flat_map(|map| &map.data).flat_map(|data| data.keys());
        let has_neighbours = keys.any(|key| *key != entry.key);
        let configuration = Some(Ok(Arc::new(file)));
        return FoundFile { source, configuration, has_neighbours, entry: Some(entry) };
    }

    let volume = volume.or(is_at_path.then(|| "a projected volume".to_owned()));
    FoundFile::without_map(volume.map_or(FileSource::Image, FileSource::Elsewhere))
}

fn configuration(entry: &Entry, map: Option<&ConfigMap>, is_optional: bool) -> Configuration {
    let place = mounts::config_map(&entry.map);
    let mut file = match map.and_then(|map| bytes_in(map, &entry.key)) {
        Some(bytes) => Configuration::new(place, bytes),
        // Under scylla-operator, a missing file adds no settings, just as an empty one.
        None => Configuration { is_missing: !is_optional, ..Configuration::new(place, Vec::new()) },
    };

    if let Some(map) = map {
        let field = format!("f:{}", entry.key);
        file.shared = writers::of(map, |fields| fields["f:data"].get(&field).is_some());
        file.is_writable = map.immutable != Some(true);
    }

    file
}

fn text_in<'a>(map: &'a ConfigMap, key: &str) -> Option<&'a str> {
    map.data.as_ref()?.get(key).map(String::as_str)
}

/// kubectl stores a file that is not UTF-8 as binary data.
fn bytes_in(map: &ConfigMap, key: &str) -> Option<Vec<u8>> {
    match text_in(map, key) {
        Some(text) => Some(text.into()),
        None => Some(map.binary_data.as_ref()?.get(key)?.0.clone()),
    }
}

/// The `scylla.yaml` that the pods of one StatefulSet share.
pub(crate) struct SharedFile {
    maps: Api<ConfigMap>,
    map: String,
    key: String,
    /// Whether the file only adds to other settings, and is created if it is missing.
    is_optional: bool,
    dry_run: bool,
}

impl SharedFile {
    /// With `dry_run`, the API server checks each change, and stores none.
    pub async fn of(
        client: &Client,
        set: &StatefulSet,
        cluster: &ClusterRef,
        dry_run: bool,
    ) -> Result<Self, Failure> {
        let found = find(client, set, cluster).await;
        let Some(Entry { map, key, .. }) = found.entry else {
            let reason = match found.source {
                FileSource::Unread(reason) => format!("scylla.yaml cannot be read: {reason}"),
                _ => FileSource::NO_CONFIG_MAP.into(),
            };
            return Err(Failure::Refused(reason));
        };

        let maps = Api::namespaced(client.clone(), namespace_of(set));
        Ok(Self { maps, map, key, is_optional: scylla_operator::manages(set), dry_run })
    }

    /// Returns the text, which is empty if the file is missing.
    pub async fn read(&self) -> Result<String, Failure> {
        let map = self.maps.get_opt(&self.map).await.map_err(|error| failure(&error))?;

        match map.as_ref().and_then(|map| text_in(map, &self.key)) {
            Some(text) => Ok(text.to_owned()),
            // No write rests on this text: `change` refuses if a required file is missing.
            None => Ok(String::new()),
        }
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
        let text = match map.as_ref().and_then(|map| text_in(map, &self.key)) {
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
