//! Watches and caches the Kubernetes objects that show the state of the clusters: StatefulSets,
//! their ControllerRevisions, pods, volume claims, disruption budgets, Kubernetes nodes and
//! volumes.
//!
//! If a watch fails, its cache returns an error until all its objects have been read again.
//! Meanwhile the planner treats the objects of that cache as unknown.

use crate::error::error_text;
use futures::StreamExt as _;
use k8s_openapi::api::{
    apps::v1::{ControllerRevision, StatefulSet},
    core::v1::{Node, PersistentVolume, PersistentVolumeClaim, Pod},
    policy::v1::PodDisruptionBudget,
};
use kube::{
    Api, Client, Resource, ResourceExt as _,
    runtime::{
        WatchStreamExt as _,
        reflector::{self, ObjectRef, Store, store::Writer},
        watcher::{self, DefaultBackoff, watcher},
    },
};
use serde::de::DeserializeOwned;
use std::{fmt::Debug, hash::Hash, pin::pin, sync::Arc, time::Duration};
use tokio::{sync::watch, task::AbortHandle, time::sleep};

/// The longest pause between two attempts to watch.
const LONGEST_PAUSE: Duration = Duration::from_secs(30);

/// Whether a cache can be relied on.
#[derive(Clone, Debug, PartialEq, Eq)]
enum State {
    Loading,
    Complete,
    Failed(String),
}

/// The cache of one kind of object.
#[derive(Debug)]
pub struct Cache<K: Resource<DynamicType = ()> + 'static> {
    store: Store<K>,
    state: watch::Receiver<State>,
    task: AbortHandle,
}

/// The caches of one namespace.
#[derive(Debug)]
pub struct Caches {
    /// StatefulSets.
    pub sets: Cache<StatefulSet>,
    /// Pods.
    pub pods: Cache<Pod>,
    /// The templates that pods were created from.
    pub revisions: Cache<ControllerRevision>,
    /// The volume claims of pods.
    pub pvcs: Cache<PersistentVolumeClaim>,
    /// PodDisruptionBudgets.
    pub budgets: Cache<PodDisruptionBudget>,
    changed: watch::Receiver<u64>,
}

/// The caches of objects that belong to no namespace.
#[derive(Debug)]
pub struct ClusterCaches {
    /// Kubernetes nodes.
    pub kubernetes_nodes: Cache<Node>,
    /// Volumes, which name the Kubernetes nodes on which they can be used.
    pub volumes: Cache<PersistentVolume>,
}

impl ClusterCaches {
    /// Begins to watch.
    pub fn watch(client: &Client) -> Self {
        let kubernetes_nodes = Cache::watch(Api::all(client.clone()), watch::Sender::new(0));
        Self {
            kubernetes_nodes,
            volumes: Cache::watch(Api::all(client.clone()), watch::Sender::new(0)),
        }
    }
}

impl Caches {
    /// Begins to watch.
    pub fn watch(client: &Client, namespace: &str) -> Self {
        let (count, changed) = watch::channel(0);
        Self {
            sets: Cache::watch(Api::namespaced(client.clone(), namespace), count.clone()),
            pods: Cache::watch(Api::namespaced(client.clone(), namespace), count.clone()),
            revisions: Cache::watch(Api::namespaced(client.clone(), namespace), count.clone()),
            pvcs: Cache::watch(Api::namespaced(client.clone(), namespace), count.clone()),
            budgets: Cache::watch(Api::namespaced(client.clone(), namespace), count),
            changed,
        }
    }

    /// Waits until everything has been read once, or is known not to be readable.
    pub async fn read(&self) {
        self.sets.read().await;
        self.pods.read().await;
        self.revisions.read().await;
        self.pvcs.read().await;
        self.budgets.read().await;
    }

    /// A number that grows with every change in one of the caches.
    pub fn changed(&self) -> watch::Receiver<u64> {
        self.changed.clone()
    }
}

impl<K> Cache<K>
where
    K: Resource<DynamicType = ()> + Clone + Debug + DeserializeOwned + Send + Sync + 'static,
    <K as Resource>::DynamicType: Hash + Eq + Clone,
{
    /// Begins to watch. `changed` counts the changes.
    pub fn watch(api: Api<K>, changed: watch::Sender<u64>) -> Self {
        let (store, mut writer) = reflector::store();
        let (sender, state) = watch::channel(State::Loading);
        let task = tokio::spawn(async move {
            let mut pauses = DefaultBackoff::default();
            loop {
                let error = watch_until_failure(&api, &mut writer, &sender, &changed).await;
                tracing::warn!(
                    error,
                    "{}s cannot be watched; the operator tries again",
                    K::kind(&())
                );
                set_state(&sender, &changed, &State::Failed(error));
                sleep(pauses.next().unwrap_or(LONGEST_PAUSE)).await;
            }
        });
        Self { store, state, task: task.abort_handle() }
    }

    /// One object; an error while the watch is broken.
    pub fn get(&self, namespace: Option<&str>, name: &str) -> Result<Option<Arc<K>>, String> {
        self.ready()?;
        let mut reference = ObjectRef::new(name);
        if let Some(namespace) = namespace {
            reference = reference.within(namespace);
        }
        Ok(self.store.get(&reference))
    }

    /// All objects; an error while the watch is broken.
    pub fn all(&self) -> Result<Vec<Arc<K>>, String> {
        self.ready()?;
        Ok(self.store.state())
    }

    async fn read(&self) {
        // The sender lives as long as the watch, so this cannot fail.
        let _ = self.state.clone().wait_for(|state| *state != State::Loading).await;
    }

    fn ready(&self) -> Result<(), String> {
        let state = self.state.borrow();
        let why = match &*state {
            State::Complete => return Ok(()),
            State::Loading => "they have not been read yet",
            State::Failed(why) => why,
        };
        Err(format!("{}s cannot be watched: {why}", K::kind(&())))
    }
}

/// Reads all objects of one kind, and then follows their changes until the watch fails. Returns the
/// error of the watch.
///
/// After an error, the caller must begin a new watch instead of resuming this one. The cache counts
/// as incomplete until a watch reports again. A new watch reads all objects immediately, whereas a
/// resumed watch would report nothing until an object changes.
async fn watch_until_failure<K>(
    api: &Api<K>,
    writer: &mut Writer<K>,
    sender: &watch::Sender<State>,
    changed: &watch::Sender<u64>,
) -> String
where
    K: Resource<DynamicType = ()> + Clone + Debug + DeserializeOwned + Send + Sync + 'static,
{
    let mut events = pin!(
        watcher(api.clone(), crate::kubernetes::api::objects::watches())
            .modify(drop_managed_fields)
    );
    while let Some(event) = events.next().await {
        match event {
            Ok(event) => {
                writer.apply_watcher_event(&event);
                if !matches!(event, watcher::Event::Init | watcher::Event::InitApply(_)) {
                    set_state(sender, changed, &State::Complete);
                }
            }
            Err(error) => return error_text(&error),
        }
    }
    "the watch has ended".into()
}

fn set_state(sender: &watch::Sender<State>, changed: &watch::Sender<u64>, state: &State) {
    sender.send_if_modified(|current| std::mem::replace(current, state.clone()) != *state);
    changed.send_modify(|count| *count += 1);
}

impl<K: Resource<DynamicType = ()> + 'static> Drop for Cache<K> {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Removes the `managedFields`, which are the largest part of an object. The operator reads only those of
/// StatefulSets.
fn drop_managed_fields<K: Resource<DynamicType = ()>>(object: &mut K) {
    if K::kind(&()) != StatefulSet::kind(&()) {
        object.managed_fields_mut().clear();
    }
}
