//! Changes the `scylla.yaml` of ScyllaDB pods in its ConfigMap. A container reads it at its next
//! start.

use super::requests::patching;
use crate::{
    crd::ClusterRef,
    kubernetes::{
        api::{errors::failure, objects::namespace_of},
        observe::{
            layout::{
                mounts::Entry,
                scylla_yaml::{self, text_in},
            },
            scylla_operator,
        },
    },
    scylla::instance::FileSource,
    stored::journal::Failure,
};
use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::ConfigMap};
use kube::{
    Api, Client, ResourceExt as _,
    api::{ObjectMeta, Patch, PostParams},
};
use serde_json::json;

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
        let found = scylla_yaml::find(client, set, cluster).await;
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
