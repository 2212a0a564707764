//! Implements [`Platform`] for one `Group0Upgrade` in Kubernetes: reads and writes the object,
//! observes its cluster, and carries out actions.

mod scylla_pods;

use crate::{
    crd,
    crd::{ClusterRef, Dialect, Group0Upgrade, Group0UpgradeSpec, Group0UpgradeStatus},
    error::api_error_text,
    kubernetes::{
        actions::{backup, event, preconditions::Preconditions, requests},
        api::{errors, upgrades},
        observe::{
            caches::{Caches, ClusterCaches},
            database,
            diagnostics::recent::RecentDiagnostics,
            group0_node, member_volumes,
            network::Network,
            next_pod::{self, Stop},
            pod,
            reader::{Cached, Reader},
            scylla,
            server_container::container_of,
            stateful_set,
        },
        webhook::Proof,
    },
    observation::{Environment, NodeName, Object, Observation, Part},
    plan::{
        act::{Event, Order, Stored},
        details::Needs,
    },
    reconcile::{act::Platform, database::Observed},
    scylla::facts::gossip_key::{GOSSIP_KEY, GossipKey},
    stored::journal::{Action, DatabaseTask, Failure, MaintenanceTask},
};
use k8s_openapi::{
    api::{
        apps::v1::StatefulSet,
        core::v1::{ConfigMap, PersistentVolumeClaim, Pod as ApiPod},
    },
    jiff::Timestamp,
};
use kube::{
    Api, Client, Resource, ResourceExt as _,
    api::{ListParams, PostParams},
    runtime::events::Recorder,
};
use serde_json::json;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};
use tokio::sync::{Notify, watch};

const OLD_CRD: &str = "the CustomResourceDefinition group0upgrades.group0.dev is from an older \
     release than the running operator. It would drop fields of spec and status, so nothing was \
     changed. Install the CustomResourceDefinition of the operator's release: upgrade the chart \
     group0-operator with crd.install=true, or run kubectl apply --server-side -f \
     crds/group0upgrades.yaml";

/// One `Group0Upgrade`, and the access to its cluster.
pub struct KubernetesPlatform {
    client: Client,
    name: String,
    /// The Lease of this operator, as `NAMESPACE/NAME`.
    lease: String,
    /// Whether it runs in the plugin, and so only recovers.
    is_embedded: bool,
    webhook: Proof,
    recorder: Recorder,
    reader: Reader,
    group0: group0_node::Nodes,
    scylla: scylla::Nodes,
    preconditions: Preconditions,
    diagnostics: RecentDiagnostics,
    /// Notified of every change of a node.
    nodes_changed: Arc<Notify>,
    /// The object as it was last read.
    object: Option<Group0Upgrade>,
    /// The cached objects that the last reconcile read.
    cached: Option<Cached>,
}

impl KubernetesPlatform {
    /// Creates the platform for the object with this namespace and name.
    pub fn new(
        [client, forwards]: [Client; 2],
        (namespace, name): &(String, String),
        caches: Arc<Caches>,
        cluster_caches: Arc<ClusterCaches>,
        recorder: Recorder,
        lease: String,
        has_webhook: bool,
    ) -> Self {
        let reader = Reader {
            namespace: namespace.clone(),
            caches,
            cluster_caches,
            upgrades: BTreeSet::new(),
        };
        let nodes_changed = Arc::<Notify>::default();
        Self {
            client,
            name: name.clone(),
            lease,
            is_embedded: false,
            webhook: Proof::new(has_webhook),
            recorder,
            reader,
            group0: group0_node::Nodes::default(),
            scylla: scylla::Nodes::new(forwards, nodes_changed.clone()),
            preconditions: Preconditions::default(),
            diagnostics: RecentDiagnostics::default(),
            nodes_changed,
            object: None,
            cached: None,
        }
    }

    /// Makes it the platform of the plugin, on a machine outside of the pods' network.
    pub(crate) const fn embed(&mut self) {
        self.is_embedded = true;
        self.scylla.reaches_pod_ips = false;
    }

    /// Makes this the object of the next observation, and returns it as the reconcile must see it.
    pub(crate) fn serve(&mut self, object: Option<Group0Upgrade>) -> Option<Stored> {
        // An object that is being deleted stays until its finalizers are removed. The operator does
        // nothing more for it.
        self.object = object.filter(is_not_being_deleted);

        // A rollout or a move must not depend on a terminal. A write of the status ignores the spec.
        if self.is_embedded
            && let Some(object) = &mut self.object
            && !object.spec.dry_run
        {
            object.spec.dry_run = true;
            object.spec.recovery.despite_dry_run = Some(true);
        }

        self.object.clone().map(|object| {
            let version = object.metadata.resource_version.clone().unwrap_or_default();
            Stored { object, version }
        })
    }

    /// Waits until everything has been read once, as far as possible.
    pub async fn begin(&self) {
        self.reader.caches.read().await;
    }

    /// Returns a handle that is notified of every change of a node.
    pub fn nodes_changed(&self) -> Arc<Notify> {
        self.nodes_changed.clone()
    }

    /// Whether the Secret with the certificate for `group0-node` cannot be used.
    pub(crate) fn lacks_certificate(&self) -> bool {
        self.group0.unusable_secret().is_some()
    }

    /// Takes the measurements that the last plan needs for the next observation.
    pub(crate) async fn measure(&mut self, needs: &Needs) {
        if let Some(cached) = &self.cached
            && let Some(object) = &self.object
            && object.spec.cluster_ref.dialect == Dialect::ScyllaDb
            && (object.wants_rollouts() || needs.space)
        {
            Box::pin(self.scylla.measure(cached, needs)).await;
        }
    }

    /// Removes each override that the stored `status` shows as used. The policy no longer accepts it anyway, so a
    /// failure can wait for the next reconcile.
    pub(crate) async fn end_used_overrides(&self, status: &Group0UpgradeStatus) {
        if self.spec().is_none_or(|spec| spec.paused || spec.dry_run) {
            return;
        }

        let sets = status.admission.iter().flat_map(|admission| &admission.stateful_sets);
        for name in sets.filter(|set| set.override_used).map(|set| &set.name) {
            let version =
                self.reader.set(name).ok().and_then(|set| set.resource_version()?.parse().ok());
            if let Some(version) = version
                && let Err(failure) = requests::end_override(&self.sets(), name, version).await
            {
                tracing::warn!(%failure, name, "a used override stays on the StatefulSet");
            }
        }
    }

    fn upgrades(&self) -> Api<Group0Upgrade> {
        Api::namespaced(self.client.clone(), &self.reader.namespace)
    }

    fn sets(&self) -> Api<StatefulSet> {
        Api::namespaced(self.client.clone(), &self.reader.namespace)
    }

    fn pods(&self) -> Api<ApiPod> {
        Api::namespaced(self.client.clone(), &self.reader.namespace)
    }

    fn spec(&self) -> Option<&Group0UpgradeSpec> {
        self.object.as_ref().map(|object| &object.spec)
    }

    fn uid(&self) -> String {
        self.object.as_ref().and_then(|object| object.metadata.uid.clone()).unwrap_or_default()
    }

    fn read_caches(&self, object: &Group0Upgrade) -> Cached {
        self.reader.read(&object.spec, object.status.as_ref())
    }

    /// Returns the existing `Group0Upgrade` objects by their UIDs, each with its name if that is known.
    /// Requests their list only if a StatefulSet names an owner other than this upgrade.
    async fn existing_upgrades(
        &self,
        spec: &Group0UpgradeSpec,
    ) -> BTreeMap<String, Option<String>> {
        let own = self.uid();
        let sets: Vec<_> =
            spec.cluster_ref.stateful_sets.iter().map(|name| self.reader.set(name)).collect();
        let mut existing = BTreeMap::from([(own.clone(), None)]);
        let owners =
            sets.iter().flatten().filter_map(|set| set.annotations().get(stateful_set::OWNED_BY));

        if owners.clone().any(|owner| !owner.is_empty() && *owner != own) {
            match self.upgrades().list_metadata(&ListParams::default()).await {
                Ok(list) => {
                    let objects = list.items.into_iter().filter(is_not_being_deleted);
                    existing.extend(
                        objects.filter_map(|it| Some((it.metadata.uid?, it.metadata.name))),
                    );
                }
                // The upgrades could not be listed, so each owner that a StatefulSet names counts
                // as existing.
                Err(_) => existing.extend(owners.map(|uid| (uid.clone(), None))),
            }
        }
        existing
    }

    fn other_database(&self, cluster: &ClusterRef) -> Option<(String, Dialect)> {
        cluster.stateful_sets.iter().find_map(|name| {
            let runs = database::of(&*self.reader.set(name).ok()?)?;
            (runs != cluster.dialect).then(|| (name.clone(), runs))
        })
    }

    /// Waits until the cached objects of this cluster differ from those that the last reconcile
    /// read. The channel `changed` signals every change in the caches, even a change that concerns
    /// another cluster.
    pub async fn changed(&self, changed: &mut watch::Receiver<u64>) {
        let Some(object) = &self.object else { return };
        loop {
            // The sender lives as long as the watches, so this cannot fail.
            let _ = changed.changed().await;
            if self.cached.as_ref() != Some(&self.read_caches(object)) {
                return;
            }
        }
    }

    /// Replaces the status of the object and returns the object as it is stored then.
    async fn replace_status(
        &self,
        object: &Group0Upgrade,
        dry_run: bool,
    ) -> Result<Group0Upgrade, Failure> {
        let parameters = PostParams { dry_run, ..PostParams::default() };
        let mut stored = json!(object);
        crd::pack(&mut stored);

        self.upgrades()
            .replace_subresource("status", &self.name, &parameters, &stored)
            .await
            .map_err(|error| errors::failure(&error))
    }

    async fn back_up(&self, node: &NodeName, run_id: &str) -> Result<(), Failure> {
        let wanted = self.spec().and_then(|spec| spec.backup.config_map_name.clone());
        let name = format!("{}-{node}", wanted.unwrap_or_else(|| format!("{}-schema", self.name)));
        let rows = self.group0.admin(node).await?.schema().await.map_err(Failure::Unknown)?;
        let maps: Api<ConfigMap> = Api::namespaced(self.client.clone(), &self.reader.namespace);
        for map in backup::config_maps(&name, run_id, &rows)
            .map_err(|why| Failure::Refused(format!("{node}: {why}")))?
        {
            requests::write_map(&maps, &map).await?;
        }
        Ok(())
    }

    /// Refuses to stop a running server whose pod would not come back. Like a disruption budget, only
    /// Kubernetes can answer that, and only at the moment of the stop.
    async fn require_next_pod(&self, node: &NodeName, uid: &str) -> Result<(), Failure> {
        let (Ok(Some(pod)), Some(spec)) = (self.reader.pod(&node.name), self.spec()) else {
            return Ok(());
        };

        let runs = pod.metadata.uid.as_deref() == Some(uid)
            && is_not_being_deleted(&*pod)
            && pod::is_running(&pod, &container_of(&pod, &spec.cluster_ref));
        if !runs {
            return Ok(());
        }

        let next = next_pod::check(&self.client, &pod, Stop::Restart).await;
        next.unless_blocked().map_err(Failure::Refused)
    }

    /// Deletes the volume claims of a lost node, and then its pod. Kubernetes keeps the claims
    /// until the pod is gone, because the pod uses them. The controller of the StatefulSet then
    /// creates new claims and a new pod.
    async fn replace(&self, node: &NodeName, uid: &str) -> Result<(), Failure> {
        let namespace = &self.reader.namespace;
        let pod =
            self.reader.caches.pods.get(Some(namespace), &node.name).map_err(Failure::Refused)?;
        let pod = pod.filter(|pod| pod.metadata.uid.as_deref() == Some(uid));
        let pod = pod.ok_or_else(|| {
            Failure::Refused(format!(
                "the pod {node} does not exist, or was recreated in the meantime: the request was \
                 for UID '{uid}'"
            ))
        })?;

        let pvcs = Api::<PersistentVolumeClaim>::namespaced(self.client.clone(), namespace);
        for name in pod::own_pvcs(&pod) {
            let pvc = self.reader.caches.pvcs.get(Some(namespace), name);
            if let Some(pvc) = pvc.map_err(Failure::Refused)? {
                requests::delete(&pvcs, name, pvc.metadata.uid.as_deref()).await?;
            }
        }
        requests::delete(&self.pods(), &node.name, Some(uid)).await
    }
}

fn is_not_being_deleted<K: Resource>(object: &K) -> bool {
    object.meta().deletion_timestamp.is_none()
}

impl Platform for KubernetesPlatform {
    fn now(&self) -> Timestamp {
        Timestamp::now()
    }

    async fn read(&mut self) -> Result<Option<Stored>, Failure> {
        let error = match self.upgrades().get_opt(&self.name).await {
            Ok(object) => return Ok(self.serve(object)),
            Err(error) => error,
        };

        if matches!(error, kube::Error::SerdeError(_)) {
            let report =
                upgrades::report_unreadable(&self.client, &self.reader.namespace, &self.name);
            if let Some(message) = report.await.map_err(|error| errors::failure(&error))? {
                return Err(Failure::Refused(message));
            }
        }

        Err(errors::failure(&error))
    }

    /// With an older CRD, the API server would drop fields without an error. So a dry run first
    /// checks that it keeps the newest one, unless the stored status has that.
    async fn write(
        &mut self,
        version: &str,
        status: &Group0UpgradeStatus,
    ) -> Result<String, Failure> {
        let has_newest = |object: &Group0Upgrade| {
            object.status.as_ref().is_some_and(|status| status.verdict.is_some())
        };
        let stored = self
            .object
            .as_ref()
            .ok_or_else(|| Failure::Refused("the object has not been read".into()))?;

        // The API server keeps times in whole seconds, so a status can differ only in memory.
        let text = |status: Option<&Group0UpgradeStatus>| serde_json::to_string(&status).ok();
        let is_current = stored.metadata.resource_version.as_deref() == Some(version);
        if is_current && text(stored.status.as_ref()) == text(Some(status)) {
            return Ok(version.to_owned());
        }

        let is_first = !has_newest(stored);
        let mut object = stored.clone();
        object.metadata.resource_version = Some(version.into());
        object.metadata.managed_fields = None;
        object.status = Some(Group0UpgradeStatus {
            operator_lease: Some(self.lease.clone()),
            // Until the first plan, nothing is released.
            admission: Some(status.admission.clone().unwrap_or_default()),
            verdict: status.verdict.clone().or(Some("Unknown".into())),
            ..status.clone()
        });

        if is_first && !has_newest(&self.replace_status(&object, true).await?) {
            return Err(Failure::Refused(OLD_CRD.into()));
        }

        // The actions that follow need the journal of their own plan.
        let written = self.replace_status(&object, false).await?;
        if let Some(stored) = &mut self.object {
            stored.status = written.status;
            stored.metadata.resource_version.clone_from(&written.metadata.resource_version);
        }

        Ok(written.metadata.resource_version.unwrap_or_default())
    }

    async fn observe(&mut self) -> Observed {
        let Some(upgrade) = self.object.clone() else {
            return Observed::Group0(Observation {
                object: Object::default(),
                sets: Vec::new(),
                budgets: Part::Unknown("the object has not been read".into()),
                nodes: BTreeMap::new(),
                environment: Environment::default(),
            });
        };

        let spec = &upgrade.spec;
        let upgrades = self.existing_upgrades(spec).await;
        self.reader.upgrades = upgrades.keys().cloned().collect();
        let mut cached = self.read_caches(&upgrade);
        let object = Object {
            uid: self.uid(),
            namespace: self.reader.namespace.clone(),
            generation: upgrade.metadata.generation.unwrap_or_default(),
            approvals: upgrade.approvals(),
        };

        let mut observed = match spec.cluster_ref.dialect {
            Dialect::Group0 => {
                let secrets = Api::namespaced(self.client.clone(), &self.reader.namespace);
                let nodes = self.group0.observe(&cached, spec, &secrets, &self.nodes_changed).await;
                let mut environment = group0_node::environment(&self.reader, &spec.cluster_ref);
                environment.lease = Some(self.lease.clone());
                environment.unusable_secret = self.group0.unusable_secret();
                let places =
                    member_volumes::read(&self.reader, &cached, &upgrade, &Network::default());
                environment.places = Some(places.into());

                Observed::Group0(Observation {
                    object,
                    sets: cached.sets.clone(),
                    budgets: cached.budgets.clone(),
                    nodes,
                    environment,
                })
            }
            Dialect::ScyllaDb => {
                Observed::Scylla(self.observe_database(&upgrade, object, &mut cached).await)
            }
        };

        let api = (&self.client, &self.reader);
        let environment = match &mut observed {
            Observed::Group0(observed) => {
                self.diagnostics
                    .add(api, &spec.cluster_ref, observed, |node| node.ready.is_ok())
                    .await;
                &mut observed.environment
            }
            Observed::Scylla(pods) => {
                self.diagnostics.add(api, &spec.cluster_ref, &mut pods.observed, |_| true).await;
                &mut pods.observed.environment
            }
        };
        environment.other_database = self.other_database(&spec.cluster_ref);
        environment.owner_names =
            upgrades.into_iter().filter_map(|(uid, name)| Some((uid, name?))).collect();

        self.cached = Some(cached);
        observed
    }

    async fn act(&mut self, action: &Action, order: &Order) -> Result<(), Failure> {
        let sets = self.sets();
        let pods = self.pods();
        let uid = self.uid();
        let container = self.spec().map_or_default(|spec| spec.cluster_ref.container.clone());
        let is_database =
            self.spec().is_some_and(|spec| spec.cluster_ref.dialect == Dialect::ScyllaDb);

        if let Action::Recreate { node, uid, .. }
        | Action::RecoverDatabase { node, task: DatabaseTask::RestartPod { uid } } = action
        {
            self.require_next_pod(node, uid).await?;
        }

        match action {
            Action::Own { set, version } => requests::own(&sets, set, *version, Some(&uid)).await,
            Action::Disown { set, version } => requests::own(&sets, set, *version, None).await,
            Action::TouchSet { set, version } => {
                requests::touch_set(&sets, set, *version, order.epoch).await
            }
            Action::SetTemplate { set, version, flag } => {
                requests::set_template(&sets, set, *version, &container, *flag).await
            }
            Action::TouchPod { node, uid } => {
                requests::touch_pod(&pods, &node.name, uid, order.epoch).await
            }
            Action::Recreate { node, uid, version } if is_database => {
                self.evict_database(action, node, uid, *version).await
            }
            Action::Recreate { node, uid, version } => {
                requests::evict(&pods, &node.name, uid, *version).await
            }
            Action::RemoveForcedGossip { node } => self.configure(node, GOSSIP_KEY, None).await,
            Action::EnableRaftSchema { node } => {
                self.configure(node, GossipKey::Schema.name(), GossipKey::Schema.value()).await
            }
            Action::Maintain { node, task: MaintenanceTask::Admit { uid } } => {
                requests::admit(&pods, &node.name, uid).await
            }
            Action::Maintain { node, task: task @ MaintenanceTask::Prepare(work) } => {
                let status = self.object.as_ref().and_then(|object| object.status.as_ref());
                let recovery =
                    status.and_then(|status| status.journal.as_ref()?.active_recovery_state());
                let is_of_recovery = recovery.is_some_and(|recovery| recovery.owns(task));

                self.scylla
                    .prepare(node, action, (**work).clone(), order.run_id.clone(), is_of_recovery)
                    .await
            }
            Action::Backup { node } => self.back_up(node, &order.run_id).await,
            Action::Replace { node, uid } => self.replace(node, uid).await,
            Action::RecoverDatabase { node, task: DatabaseTask::RestartPod { uid } } => {
                // An eviction would fail, because the lost pods use the disruption budget up.
                requests::delete(&pods, &node.name, Some(uid)).await
            }
            Action::RecoverDatabase { node, task: DatabaseTask::Configure { key, value } } => {
                self.configure(node, key, value.as_deref()).await
            }
            Action::RecoverDatabase {
                node,
                task: DatabaseTask::Replace { pvcs, .. } | DatabaseTask::AddNode { pvcs },
            } => self.replace_database(node, pvcs).await,
            Action::RecoverDatabase { task: DatabaseTask::Load { tag, .. }, .. } => {
                let status = self.object.as_ref().and_then(|object| object.status.as_ref());
                let load = status.and_then(|status| {
                    status.journal.as_ref()?.active_recovery_state()?.load_of(tag)
                });

                self.scylla.await_load(action, load).await
            }
            Action::ClaimEpoch { node }
            | Action::Restart { node, .. }
            | Action::Proceed { node }
            | Action::RetryUpgrade { node }
            | Action::Recover { node, .. }
            | Action::RemoveHost { node, .. } => {
                self.group0.admin(node).await?.perform(action, order).await
            }
            Action::UpgradeTopology { node }
            | Action::Maintain { node, .. }
            | Action::RecoverDatabase { node, .. } => self.scylla.perform(node, action).await,
        }
    }

    async fn event(&mut self, event: &Event) {
        let Some(object) = &self.object else { return };
        if let Err(error) = self
            .recorder
            .publish(&event::to_kubernetes(event, &self.reader.namespace), &object.object_ref(&()))
            .await
        {
            tracing::warn!(
                error = api_error_text(&error),
                reason = event.reason,
                "an event could not be published"
            );
        }
    }
}
