//! Remembers the `Group0Upgrade`s, so that their pods stay protected while the API server is slow.

use super::{ANSWER_MAX, reading};
use crate::{
    crd::{Group0Upgrade, Phase},
    error::api_error_text,
    kubernetes::{
        api::{
            objects::watches,
            upgrades::{self, Listed},
        },
        observe::stateful_set::ordinal,
    },
};
use futures::{StreamExt as _, future::join_all, stream::select_all};
use kube::{
    Client, ResourceExt as _,
    runtime::{WatchStreamExt as _, watcher},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};
use tokio::{
    sync::{Mutex, Notify},
    time::timeout,
};

/// The names of StatefulSets, by their namespace.
pub(super) type Sets = BTreeMap<String, BTreeSet<String>>;

pub(super) struct ListFailure {
    pub text: String,
    is_forbidden: bool,
}

pub(super) struct Watchers {
    client: Client,
    /// Empty for all namespaces.
    namespaces: Vec<String>,
    known: Mutex<Vec<Listed>>,
}

impl Watchers {
    pub fn new(client: &Client, namespaces: &[String]) -> Self {
        Self { client: client.clone(), namespaces: namespaces.to_vec(), known: Mutex::default() }
    }

    /// Returns each watched namespace, or `None` for all.
    fn scopes(&self) -> Vec<Option<&str>> {
        if self.namespaces.is_empty() {
            return vec![None];
        }

        self.namespaces.iter().map(|name| Some(name.as_str())).collect()
    }

    /// Notifies `changed` whenever the StatefulSets of an object may differ from the remembered ones.
    /// `client` must have no time limit.
    pub async fn watch(&self, client: &Client, changed: &Notify) {
        let of_scope =
            |scope| watcher(upgrades::untyped(client, scope), watches()).default_backoff();
        let mut events = select_all(self.scopes().into_iter().map(|scope| of_scope(scope).boxed()));

        while let Some(event) = events.next().await {
            let is_news = match event {
                Ok(watcher::Event::Apply(stored)) => {
                    let sets = upgrades::stateful_sets(&stored);
                    let known = self.known.lock().await;
                    !known.iter().any(|listed| listed.is(&stored) && listed.stateful_sets == sets)
                }
                // No list may follow, because the operator's Role ends with a namespace.
                Ok(watcher::Event::Delete(stored)) => {
                    self.known.lock().await.retain(|listed| !listed.is(&stored));
                    true
                }
                Ok(watcher::Event::InitDone) => true,
                // The leader logs why a watch fails.
                Ok(watcher::Event::Init | watcher::Event::InitApply(_)) | Err(_) => false,
            };

            if is_news {
                changed.notify_one();
            }
        }
    }

    /// Reads every watched namespace. One that fails keeps its last list.
    pub async fn refresh(&self) -> Result<(), String> {
        let readings = self.scopes().into_iter().map(|scope| self.read(scope, ANSWER_MAX));

        // A deleted namespace must not keep the others from being protected.
        let mut failures = join_all(readings).await.into_iter().filter_map(Result::err);
        failures.find(|failure| !failure.is_forbidden).map_or(Ok(()), |failure| Err(failure.text))
    }

    /// Replaces the objects of this namespace, or of all.
    pub async fn read(&self, namespace: Option<&str>, limit: Duration) -> Result<(), ListFailure> {
        let failure = |reason: &str, is_forbidden| ListFailure {
            text: format!("The Group0Upgrades cannot be read: {reason}."),
            is_forbidden,
        };
        let objects = match timeout(limit, upgrades::list(&self.client, namespace)).await {
            Ok(Ok(objects)) => objects,
            // Without the CRD, there is no object.
            Ok(Err(kube::Error::Api(status))) if status.code == 404 => Vec::new(),
            Ok(Err(error)) => {
                let is_forbidden = matches!(&error, kube::Error::Api(status) if status.code == 403);
                return Err(failure(&api_error_text(&error), is_forbidden));
            }
            Err(_) => return Err(failure("no answer", false)),
        };

        let mut known = self.known.lock().await;
        match namespace {
            Some(namespace) => known.retain(|listed| listed.namespace != namespace),
            None => known.clear(),
        }
        known.extend(objects.into_iter().filter(|listed| !listed.is_deleted));
        Ok(())
    }

    /// Returns the StatefulSets whose pods the webhook judges.
    pub async fn sets(&self) -> Sets {
        let mut sets = Sets::new();
        for listed in self.known.lock().await.iter() {
            let names = sets.entry(listed.namespace.clone()).or_default();
            names.extend(listed.stateful_sets.iter().cloned());
        }

        sets
    }

    /// Returns the object that watches this pod, or why that object cannot be read. Of several for one
    /// StatefulSet, all but its owner have failed.
    pub async fn of(&self, namespace: &str, pod: &str) -> Option<Result<Group0Upgrade, String>> {
        let known = self.known.lock().await;
        let candidates = known.iter().filter(|listed| {
            listed.namespace == namespace
                && listed.stateful_sets.iter().any(|set| ordinal(set, pod).is_some())
        });

        let owner = candidates.min_by_key(|listed| {
            let Ok(object) = &listed.object else { return (true, true, true, None) };

            // An object without a status owns nothing yet, so it ranks with those that have failed.
            let has_failed =
                object.status.as_ref().is_none_or(|status| status.phase == Phase::Failed);
            let is_unlisted = reading::rack(&object.spec.cluster_ref, pod).is_none();
            (false, is_unlisted, has_failed, object.creation_timestamp())
        })?;

        Some(owner.object.clone().map(with_unlisted))
    }
}

/// The members decide which pods are judged, so the object gets the StatefulSets that it lacks.
fn with_unlisted(mut object: Group0Upgrade) -> Group0Upgrade {
    let sets = &mut object.spec.cluster_ref.stateful_sets;

    for set in object.status.iter().flat_map(|status| &status.unlisted_stateful_sets) {
        if !sets.contains(set) {
            sets.push(set.clone());
        }
    }

    object
}

/// Whether this pod is judged only because it may run a member.
pub(super) fn is_unlisted(object: &Group0Upgrade, pod: &str) -> bool {
    let set = reading::rack(&object.spec.cluster_ref, pod);
    let mut unlisted = object.status.iter().flat_map(|status| &status.unlisted_stateful_sets);

    unlisted.any(|name| Some(name) == set)
}
