//! Remembers the `Group0Upgrade`s, so that their pods stay guarded while the API server is slow.

use super::{ANSWER_MAX, reading};
use crate::{
    model::{
        crd::{Group0Upgrade, Phase},
        error::api_error_text,
    },
    platform::kubernetes::namespace::namespace_of,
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
        let mut scopes: Vec<_> = self.namespaces.iter().map(|name| Some(name.as_str())).collect();
        if scopes.is_empty() {
            scopes.push(None);
        }

        join_all(scopes.into_iter().map(|scope| self.read(scope, ANSWER_MAX))).await;
    }

    /// Replaces the objects of this namespace, or of all.
    pub async fn read(&self, namespace: Option<&str>, limit: Duration) -> Result<(), String> {
        let api: Api<Group0Upgrade> = match namespace {
            Some(namespace) => Api::namespaced(self.client.clone(), namespace),
            None => Api::all(self.client.clone()),
        };

        let failure = |reason: &str| format!("The Group0Upgrades cannot be read: {reason}.");
        let mut objects = match timeout(limit, api.list(&ListParams::default())).await {
            Ok(Ok(list)) => list.items,
            Ok(Err(error)) => return Err(failure(&api_error_text(&error))),
            Err(_) => return Err(failure("no answer")),
        };
        objects.retain(|object| object.metadata.deletion_timestamp.is_none());
        objects.iter_mut().for_each(add_unlisted);

        let mut known = self.known.lock().await;
        match namespace {
            Some(namespace) => known.retain(|object| namespace_of(object) != namespace),
            None => known.clear(),
        }
        known.extend(objects);
        Ok(())
    }

    pub async fn all(&self, namespace: &str) -> Vec<Group0Upgrade> {
        let known = self.known.lock().await;
        known.iter().filter(|object| namespace_of(*object) == namespace).cloned().collect()
    }

    /// Returns the object that watches this pod. Of several for one StatefulSet, all but its owner
    /// have failed.
    pub async fn of(&self, namespace: &str, pod: &str) -> Option<Group0Upgrade> {
        let known = self.known.lock().await;
        let candidates = known.iter().filter(|object| {
            namespace_of(*object) == namespace
                && reading::rack(&object.spec.cluster_ref, pod).is_some()
        });

        // An object without a status owns nothing yet, so it ranks with those that have failed.
        let owner = candidates.min_by_key(|object| {
            let has_failed =
                object.status.as_ref().is_none_or(|status| status.phase == Phase::Failed);
            (is_unlisted(object, pod), has_failed, object.creation_timestamp())
        });
        owner.cloned()
    }
}

/// The members decide which pods are judged, so the object gets the StatefulSets that it lacks.
fn add_unlisted(object: &mut Group0Upgrade) {
    let sets = &mut object.spec.cluster_ref.stateful_sets;

    for set in object.status.iter().flat_map(|status| &status.unlisted_stateful_sets) {
        if !sets.contains(set) {
            sets.push(set.clone());
        }
    }
}

/// Whether this pod is judged only because it may run a member.
pub(super) fn is_unlisted(object: &Group0Upgrade, pod: &str) -> bool {
    let set = reading::rack(&object.spec.cluster_ref, pod);
    let mut unlisted = object.status.iter().flat_map(|status| &status.unlisted_stateful_sets);

    unlisted.any(|name| Some(name) == set)
}
