//! Performs the work of the elected leader. Runs one task for each `Group0Upgrade`, and caches the
//! objects of each namespace that has a `Group0Upgrade`. All tasks and watches end when the future
//! of [`Leader::lead`] is dropped.

use super::{
    lease::Leadership,
    platform::KubernetesPlatform,
    task::{self, TaskContext},
};
use crate::{
    crd::Group0Upgrade,
    error::error_text,
    kubernetes::{
        FIELD_MANAGER,
        metrics::Metrics,
        observe::caches::{Caches, ClusterCaches},
    },
};
use futures::{StreamExt as _, stream::select_all};
use kube::{
    Api, Client, ResourceExt as _,
    core::PartialObjectMeta,
    runtime::{
        WatchStreamExt as _,
        events::{Recorder, Reporter},
        reflector::ObjectRef,
        watcher,
    },
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::{
    sync::Notify,
    task::{AbortHandle, JoinSet},
};
use tracing::Instrument as _;

/// The metadata of a `Group0Upgrade`. Its task reads the rest, so an object that cannot be parsed does
/// not end the watch.
type Watched = PartialObjectMeta<Group0Upgrade>;

/// The watch of a deleted namespace fails once a second.
const WARN_EVERY: Duration = Duration::from_mins(5);

/// Namespace and name.
type Name = (String, String);

/// The clients and settings that the elected leader works with.
pub struct Leader {
    /// The API server.
    pub client: Client,
    /// A client for watches. It has no time limit for answers, because a watch may be silent for
    /// long.
    pub watches: Client,
    /// A client for port-forwards, over which a node may answer only after a long task.
    pub forwards: Client,
    /// The namespaces whose upgrades are performed. Empty means all.
    pub namespaces: Vec<String>,
    /// The name of this process in the lease.
    pub identity: String,
    /// That lease, as `NAMESPACE/NAME`.
    pub lease: String,
    /// Whether this process, and so each replica, judges evictions.
    pub has_webhook: bool,
    /// When this process last knew that it leads.
    pub leads: Leadership,
    /// The metrics to update.
    pub metrics: Metrics,
}

impl Leader {
    /// Performs all upgrades. Never returns by itself.
    pub async fn lead(&self) {
        let recorder = self.recorder();
        let cluster_caches = Arc::new(ClusterCaches::watch(&self.watches));
        let mut tasks = Tasks {
            leader: self,
            recorder,
            cluster_caches,
            namespaces: BTreeMap::new(),
            running: BTreeMap::new(),
            set: JoinSet::new(),
        };
        let watches = self.apis().into_iter().enumerate().map(|(number, api)| {
            watcher(api, crate::kubernetes::api::objects::watches())
                .default_backoff()
                .map(move |event| (number, event))
                .boxed()
        });
        let mut events = select_all(watches);
        let mut listed: BTreeMap<usize, BTreeSet<Name>> = BTreeMap::new();
        let mut warned: BTreeMap<usize, Instant> = BTreeMap::new();
        while let Some((number, event)) = events.next().await {
            let listed = listed.entry(number).or_default();
            match event {
                Ok(watcher::Event::Init) => listed.clear(),
                Ok(watcher::Event::InitApply(object) | watcher::Event::Apply(object)) => {
                    let name = name_of(&object);
                    tasks.begin(&name, object.metadata.generation);
                    listed.insert(name);
                }
                Ok(watcher::Event::Delete(object)) => tasks.end(&name_of(&object)),
                Ok(watcher::Event::InitDone) => tasks.keep(self.namespaces.get(number), listed),
                Err(_) if warned.get(&number).is_some_and(|at| at.elapsed() < WARN_EVERY) => {}
                Err(error) => {
                    warned.insert(number, Instant::now());
                    tracing::warn!(error = why(&error), "Group0Upgrades cannot be watched");
                }
            }
        }
    }

    pub fn recorder(&self) -> Recorder {
        let reporter =
            Reporter { controller: FIELD_MANAGER.into(), instance: Some(self.identity.clone()) };
        Recorder::new(self.client.clone(), reporter)
    }

    fn apis(&self) -> Vec<Api<Watched>> {
        let client = || self.watches.clone();
        if self.namespaces.is_empty() {
            return vec![Api::all(client())];
        }
        self.namespaces.iter().map(|namespace| Api::namespaced(client(), namespace)).collect()
    }
}

fn why(error: &watcher::Error) -> String {
    match error {
        watcher::Error::InitialListFailed(kube::Error::Api(status)) if status.code == 404 => {
            "the API server does not know the kind Group0Upgrade. Install its CRD with the chart \
             group0-operator, or run: group0-operator crd | kubectl apply --server-side -f -"
                .into()
        }
        watcher::Error::InitialListFailed(kube::Error::Api(status)) if status.code == 403 => {
            format!(
                "{}. If that namespace was deleted, remove it from watchNamespaces of the chart",
                error_text(error)
            )
        }
        error => error_text(error),
    }
}

fn name_of(object: &Watched) -> Name {
    (object.namespace().unwrap_or_default(), object.name_any())
}

/// The task of one object.
struct Running {
    task: AbortHandle,
    /// The generation of the object when the watch last reported it. It counts changes of the spec.
    generation: Option<i64>,
    /// Wakes the task.
    wake: Arc<Notify>,
}

struct Tasks<'a> {
    leader: &'a Leader,
    recorder: Recorder,
    cluster_caches: Arc<ClusterCaches>,
    namespaces: BTreeMap<String, Arc<Caches>>,
    running: BTreeMap<Name, Running>,
    set: JoinSet<()>,
}

impl Tasks<'_> {
    /// Starts the task of an object, or wakes it if the object has changed.
    fn begin(&mut self, name: &Name, generation: Option<i64>) {
        while self.set.try_join_next().is_some() {}
        if let Some(running) =
            self.running.get_mut(name).filter(|running| !running.task.is_finished())
        {
            if std::mem::replace(&mut running.generation, generation) != generation {
                running.wake.notify_one();
            }
            return;
        }
        let caches = self.caches(&name.0);
        let changed = caches.changed();
        let platform = KubernetesPlatform::new(
            [self.leader.client.clone(), self.leader.forwards.clone()],
            name,
            caches,
            self.cluster_caches.clone(),
            self.recorder.clone(),
            self.leader.lease.clone(),
            self.leader.has_webhook,
        );
        let wake = platform.nodes_changed();
        let context = TaskContext {
            changed,
            leads: self.leader.leads.clone(),
            metrics: self.leader.metrics.clone(),
        };
        let object = ObjectRef::new(&name.1).within(&name.0);

        // The level keeps the span in every line, whatever the filter of the log is.
        let span = tracing::error_span!("upgrade", namespace = %name.0, name = %name.1);
        let task = self
            .set
            .spawn(task::reconcile_until_deleted(platform, object, context).instrument(span));
        self.running.insert(name.clone(), Running { task, generation, wake });
    }

    /// Returns the caches of this namespace, and creates them if they do not exist yet. All
    /// upgrades in the namespace share them, so that the load on the API server does not grow with
    /// the number of upgrades.
    fn caches(&mut self, namespace: &str) -> Arc<Caches> {
        let make = || Arc::new(Caches::watch(&self.leader.watches, namespace));
        self.namespaces.entry(namespace.to_owned()).or_insert_with(make).clone()
    }

    fn end(&mut self, name: &Name) {
        if let Some(running) = self.running.remove(name) {
            running.task.abort();
            self.leader.metrics.forget(&name.0, &name.1);
        }
        if !self.running.keys().any(|(namespace, _)| *namespace == name.0) {
            self.namespaces.remove(&name.0);
        }
    }

    /// Ends the task of each `Group0Upgrade` that no longer exists. `listed` contains the names of
    /// all objects that one watch has found. `namespace` is the namespace of that watch, or `None`
    /// if the watch covers all namespaces.
    fn keep(&mut self, namespace: Option<&String>, listed: &BTreeSet<Name>) {
        let belongs_to_watch =
            |name: &&Name| namespace.is_none_or(|namespace| *namespace == name.0);
        let gone: Vec<_> = self
            .running
            .keys()
            .filter(belongs_to_watch)
            .filter(|name| !listed.contains(name))
            .cloned()
            .collect();
        for name in &gone {
            self.end(name);
        }
    }
}
