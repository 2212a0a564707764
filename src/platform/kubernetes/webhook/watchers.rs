//! Remembers the `Group0Upgrade`s of ScyllaDB clusters, so that their pods stay guarded while the API server is slow.

use super::{ANSWER_MAX, reading};
use crate::model::{
    crd::{Dialect, Group0Upgrade, Phase},
    error::api_error_text,
};
use futures::future::join_all;
use kube::{Api, Client, ResourceExt as _, api::ListParams};
use std::time::Duration;
use tokio::{sync::Mutex, time::timeout};

pub(super) struct Watchers {
    client: Client,
    /// Empty for all namespaces.
    namespaces: Vec<String>,
    known: Mutex<Vec<Group0Upgrade>>,
}

impl Watchers {
    pub fn new(client: &Client, namespaces: &[String]) -> Self {
        Self { client: client.clone(), namespaces: namespaces.to_vec(), known: Mutex::default() }
    }

    /// Reads every watched namespace. One that fails keeps its last list.
    pub async fn refresh(&self) {
        let named = self.namespaces.iter().map(|it| Some(it.as_str()));
        let scopes = named.chain(self.namespaces.is_empty().then_some(None));
        join_all(scopes.map(|it| self.read(it, ANSWER_MAX))).await;
    }

    /// Replaces the objects of this namespace, or of all.
    pub async fn read(&self, namespace: Option<&str>, patience: Duration) -> Result<(), String> {
        let api: Api<Group0Upgrade> = namespace.map_or_else(
            || Api::all(self.client.clone()),
            |it| Api::namespaced(self.client.clone(), it),
        );
        let failed = |why: &str| format!("The Group0Upgrades cannot be read: {why}.");
        let listed = timeout(patience, api.list(&ListParams::default()))
            .await
            .map_err(|_| failed("no answer"))?;
        let listed = listed.map_err(|it| failed(&api_error_text(&it)))?;
        let mut known = self.known.lock().await;
        known.retain(|it| namespace.is_some() && it.metadata.namespace.as_deref() != namespace);
        known.extend(listed.into_iter().filter(|it| {
            it.spec.cluster_ref.dialect == Dialect::ScyllaDb
                && it.metadata.deletion_timestamp.is_none()
        }));
        Ok(())
    }

    /// Returns the object that watches this pod. Of several for one StatefulSet, all but its owner have failed.
    pub async fn of(&self, namespace: &str, pod: &str) -> Option<Group0Upgrade> {
        let known = self.known.lock().await;
        let watching = known.iter().filter(|it| {
            it.metadata.namespace.as_deref() == Some(namespace)
                && reading::rack(&it.spec.cluster_ref, pod).is_some()
        });
        let has_failed =
            |it: &Group0Upgrade| it.status.as_ref().is_none_or(|it| it.phase == Phase::Failed);
        watching.min_by_key(|it| (has_failed(it), it.creation_timestamp())).cloned()
    }
}
