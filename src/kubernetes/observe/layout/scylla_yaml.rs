//! Finds the `scylla.yaml` of ScyllaDB pods.

use super::mounts::{self, Entry, FILE, Location};
use crate::{
    crd::ClusterRef,
    kubernetes::{
        api::{errors::failure, objects::namespace_of},
        observe::{
            scylla_operator,
            server_container::{NO_TEMPLATE, server_in},
            template, writers,
        },
    },
    scylla::instance::{Configuration, FileSource, Reading},
};
use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::ConfigMap};
use kube::{Api, Client};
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
    pub(in crate::kubernetes) entry: Option<Entry>,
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
        _ => location(set, cluster),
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

pub(crate) fn text_in<'a>(map: &'a ConfigMap, key: &str) -> Option<&'a str> {
    map.data.as_ref()?.get(key).map(String::as_str)
}

/// kubectl stores a file that is not UTF-8 as binary data.
fn bytes_in(map: &ConfigMap, key: &str) -> Option<Vec<u8>> {
    match text_in(map, key) {
        Some(text) => Some(text.into()),
        None => Some(map.binary_data.as_ref()?.get(key)?.0.clone()),
    }
}

/// Returns where the template of this StatefulSet has `scylla.yaml`.
fn location(set: &StatefulSet, cluster: &ClusterRef) -> Reading<Location> {
    let pod = template::pod_spec(set).ok_or(NO_TEMPLATE)?;
    Ok(mounts::location(pod, server_in(pod, cluster)?))
}
