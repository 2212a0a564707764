//! Implements [`Platform`] for one `Group0Upgrade` in Kubernetes: reads and writes the object,
//! observes its cluster, and carries out actions.

use super::{
    backup,
    caches::{Caches, ClusterCaches},
    databases::Databases,
    event,
    nodes::Nodes,
    observed::{Cached, Member, Reader},
    pod, requests, set,
};
use crate::{
    act::{Event, Failure, Order, Platform, Stored},
    crd::{Group0Upgrade, Group0UpgradeSpec, Group0UpgradeStatus},
    observe::{DatabaseCluster, Object, Observation, Part, PodName},
    plan::{Action, DatabaseTask},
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
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};
use tokio::sync::{Notify, watch};

/// The error that the operator reports if the CustomResourceDefinition is from an older release.
/// The API server would then drop `status.journal`, in which the operator stores its progress.
/// Therefore the operator does not write the status at all.
const OLD_CRD: &str = "the CustomResourceDefinition group0upgrades.group0.dev is from an older \
                       release than the running operator. It would drop status.journal, in which \
                       the operator stores its progress, so nothing was changed. Install the \
                       CustomResourceDefinition of the operator's release: upgrade the chart \
                       group0-operator with crd.install=true, or run kubectl apply --server-side \
                       -f crds/group0upgrades.yaml";

/// One `Group0Upgrade`, and the access to its cluster.
pub struct KubernetesPlatform {
    client: Client,
    name: String,
    recorder: Recorder,
    reader: Reader,
    nodes: Nodes,
    /// The nodes, if they run ScyllaDB.
    databases: Databases,
    /// The object as it was last read.
    object: Option<Group0Upgrade>,
    /// The cached objects that the last reconcile read.
    cached: Option<Cached>,
}

impl KubernetesPlatform {
    /// Creates the platform for the object with this namespace and name.
    pub fn new(
        client: Client,
        (namespace, name): &(String, String),
        caches: Arc<Caches>,
        cluster_caches: Arc<ClusterCaches>,
        recorder: Recorder,
    ) -> Self {
        let reader = Reader {
            namespace: namespace.clone(),
            caches,
            cluster_caches,
            upgrades: BTreeSet::new(),
        };
        let nodes = Nodes::default();
        let databases = Databases::new(nodes.changed());
        Self {
            client,
            name: name.clone(),
            recorder,
            reader,
            nodes,
            databases,
            object: None,
            cached: None,
        }
    }

    /// Waits until everything has been read once, as far as possible.
    pub async fn begin(&self) {
        self.reader.caches.read().await;
    }

    /// Returns a handle that is notified of every change of a node.
    pub fn nodes_changed(&self) -> Arc<Notify> {
        self.nodes.changed()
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

    /// Returns the UIDs of existing `Group0Upgrade` objects, to check whether the owner of a
    /// StatefulSet still exists. Requests the list of these objects only if a StatefulSet names an
    /// owner other than this upgrade.
    async fn existing_upgrades(&self, spec: &Group0UpgradeSpec) -> BTreeSet<String> {
        let own = self.uid();
        let sets: Vec<_> =
            spec.cluster_ref.stateful_sets.iter().map(|name| self.reader.set(name)).collect();
        let mut existing = BTreeSet::from([own.clone()]);
        let owners = sets.iter().flatten().filter_map(|set| set.annotations().get(set::OWNED_BY));
        if owners.clone().any(|owner| !owner.is_empty() && *owner != own) {
            match self.upgrades().list_metadata(&ListParams::default()).await {
                Ok(list) => existing.extend(
                    list.items
                        .into_iter()
                        .filter(is_not_being_deleted)
                        .filter_map(|object| object.metadata.uid),
                ),
                // The upgrades could not be listed, so each owner that a StatefulSet names counts
                // as existing.
                Err(_) => existing.extend(owners.cloned()),
            }
        }
        existing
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
        self.upgrades()
            .replace_status(&self.name, &parameters, object)
            .await
            .map_err(|error| requests::failure(&error))
    }

    async fn back_up(&self, node: &PodName, run_id: &str) -> Result<(), Failure> {
        let wanted = self.spec().and_then(|spec| spec.backup.config_map_name.clone());
        let name = format!("{}-{node}", wanted.unwrap_or_else(|| format!("{}-schema", self.name)));
        let rows = self.nodes.admin(node).await?.schema().await.map_err(Failure::Unknown)?;
        let maps: Api<ConfigMap> = Api::namespaced(self.client.clone(), &self.reader.namespace);
        for map in backup::config_maps(&name, run_id, &rows)
            .map_err(|why| Failure::Refused(format!("{node}: {why}")))?
        {
            requests::write_map(&maps, &map).await?;
        }
        Ok(())
    }

    /// Deletes the volume claims of a lost node, and then its pod. Kubernetes keeps the claims
    /// until the pod is gone, because the pod uses them. The controller of the StatefulSet then
    /// creates new claims and a new pod.
    async fn replace(&self, node: &PodName, uid: &str) -> Result<(), Failure> {
        let pod = self
            .reader
            .caches
            .pods
            .get(Some(&self.reader.namespace), &node.name)
            .map_err(Failure::Refused)?;
        let pod = pod.filter(|pod| pod.metadata.uid.as_deref() == Some(uid));
        let pod = pod.ok_or_else(|| {
            Failure::Refused(format!(
                "the pod {node} does not exist, or was recreated in the meantime: the request was \
                 for UID '{uid}'"
            ))
        })?;
        let claims: Api<PersistentVolumeClaim> =
            Api::namespaced(self.client.clone(), &self.reader.namespace);
        for name in pod::own_claims(&pod) {
            if let Some(claim) = self
                .reader
                .caches
                .claims
                .get(Some(&self.reader.namespace), name)
                .map_err(Failure::Refused)?
            {
                requests::delete(&claims, name, claim.metadata.uid.as_deref()).await?;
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
        let object =
            self.upgrades().get_opt(&self.name).await.map_err(|error| requests::failure(&error))?;
        // An object that is being deleted stays until its finalizers are removed. The operator does
        // nothing more for it.
        self.object = object.filter(is_not_being_deleted);
        Ok(self.object.clone().map(|object| {
            let version = object.metadata.resource_version.clone().unwrap_or_default();
            Stored { object, version }
        }))
    }

    /// Stores the status of the object. With an older CRD, the API server would drop
    /// `status.journal`. Before the first write of a journal, this function therefore checks with a
    /// dry run that the API server keeps the field.
    async fn write(
        &mut self,
        version: &str,
        status: &Group0UpgradeStatus,
    ) -> Result<String, Failure> {
        let has_journal = |object: &Group0Upgrade| {
            object.status.as_ref().is_some_and(|status| status.journal.is_some())
        };
        let stored = self
            .object
            .as_ref()
            .ok_or_else(|| Failure::Refused("the object has not been read".into()))?;
        let is_first = !has_journal(stored);
        let mut object = stored.clone();
        object.metadata.resource_version = Some(version.into());
        object.metadata.managed_fields = None;
        object.status = Some(status.clone());
        if is_first && !has_journal(&self.replace_status(&object, true).await?) {
            return Err(Failure::Refused(OLD_CRD.into()));
        }
        let written = self.replace_status(&object, false).await?;
        Ok(written.metadata.resource_version.unwrap_or_default())
    }

    async fn observe(&mut self) -> Observation {
        let Some(object) = self.object.clone() else { return empty_observation() };
        let secrets = Api::namespaced(self.client.clone(), &self.reader.namespace);
        self.reader.upgrades = self.existing_upgrades(&object.spec).await;
        let mut cached = self.read_caches(&object);
        let (limit, secret) =
            (object.spec.deadlines.rpc.into(), object.spec.cluster_ref.tls_secret_ref.as_deref());
        let is_database = object.spec.cluster_ref.moves_on_request();
        if is_database {
            self.databases
                .follow_all(
                    &cached,
                    &object.spec.cluster_ref,
                    limit,
                    &self.client,
                    &self.reader.namespace,
                )
                .await;
            self.databases.add_replacement(&self.client, &self.reader, &mut cached.sets).await;
        } else {
            self.nodes.follow_all(&cached, limit, &secrets, secret).await;
        }
        let Self { nodes, databases, .. } = self;
        let view = |(name, member): (&PodName, &Member)| {
            (
                name.clone(),
                if is_database { databases.view(name, member) } else { nodes.view(name, member) },
            )
        };
        let nodes = cached.members.iter().map(view).collect();
        let observation = Observation {
            object: Object {
                uid: self.uid(),
                namespace: self.reader.namespace.clone(),
                generation: object.metadata.generation.unwrap_or_default(),
                approvals: object.approvals(),
            },
            budgets: cached.budgets.clone(),
            nodes,
            databases: self.databases.cluster(&cached),
            sets: cached.sets.clone(),
        };
        self.cached = Some(cached);
        observation
    }

    async fn act(&mut self, action: &Action, order: &Order) -> Result<(), Failure> {
        let (sets, pods, uid) = (self.sets(), self.pods(), self.uid());
        let container =
            self.spec().map(|spec| spec.cluster_ref.container.clone()).unwrap_or_default();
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
            Action::Recreate { node, uid, version } => {
                requests::evict(&pods, &node.name, uid, *version).await
            }
            Action::ClaimEpoch { node } => {
                self.nodes.admin(node).await?.claim_epoch(order.epoch).await
            }
            Action::Restart { node, generation } => {
                self.nodes.admin(node).await?.restart(order, *generation).await
            }
            Action::Backup { node } => self.back_up(node, &order.run_id).await,
            Action::Proceed { node } => self.nodes.admin(node).await?.proceed(order).await,
            Action::RetryUpgrade { node } => {
                self.nodes.admin(node).await?.retry_upgrade(order).await
            }
            Action::Recover { node, plan, verb } => {
                self.nodes.admin(node).await?.recover(order, *plan, *verb).await
            }
            Action::RemoveHost { node, host, ignore } => {
                self.nodes.admin(node).await?.remove_host(order, *host, ignore).await
            }
            Action::Replace { node, uid } => self.replace(node, uid).await,
            Action::UpgradeTopology { node } => self.databases.upgrade_topology(node).await,
            Action::RecoverDatabase { node, task: DatabaseTask::RestartPod { uid } } => {
                // An eviction would fail, because the lost pods use the disruption budget up.
                requests::delete(&pods, &node.name, Some(uid)).await
            }
            Action::RecoverDatabase { node, task } => self.databases.recover(node, task).await,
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
                error = super::api_error_text(&error),
                reason = event.reason,
                "an event could not be published"
            );
        }
    }
}

/// Returns the observation for the time before the object was read. It contains no StatefulSets and
/// no nodes.
fn empty_observation() -> Observation {
    let why = || "the object has not been read".to_owned();
    Observation {
        object: Object::default(),
        sets: Vec::new(),
        budgets: Part::Unknown(why()),
        nodes: BTreeMap::new(),
        databases: DatabaseCluster::default(),
    }
}
