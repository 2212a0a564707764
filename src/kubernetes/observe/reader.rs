//! Reads the StatefulSets, disruption budgets and pods of one cluster from the caches, and converts
//! them into the planner's types. Sends no requests to the API server.

use super::{
    caches::{Caches, ClusterCaches},
    pod::{self, PodContext},
    server_container::container_of,
    stateful_set::{self, ordinal},
    template, volume,
};
use crate::{
    crd::{ClusterRef, Group0UpgradeSpec, Group0UpgradeStatus, MAX_NODES},
    observation::{KubernetesNode, NodeName, Part, Pod, Set},
};
use k8s_openapi::{
    api::{
        apps::v1::{ControllerRevision, StatefulSet},
        core::v1::{PersistentVolume, PersistentVolumeClaim, Pod as ApiPod},
    },
    jiff::{SignedDuration, Timestamp},
};
use kube::ResourceExt as _;
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    sync::Arc,
};

const NO_SET: &str = "there is no such StatefulSet in this namespace. Create it, or correct \
                      spec.clusterRef.statefulSets. If no name of that list stays, delete the \
                      Group0Upgrade and create it again";

/// The cached Kubernetes objects of one cluster.
#[derive(Debug, PartialEq)]
pub struct Cached {
    /// The StatefulSets, in the order of spec.
    pub sets: Vec<Part<Set>>,
    /// The budgets that select any of the pods.
    pub budgets: Part<Vec<String>>,
    /// Each pod.
    pub members: BTreeMap<NodeName, Member>,
}

/// A pod that a StatefulSet has or should have.
#[derive(Debug, PartialEq)]
pub struct Member {
    /// The pod.
    pub pod: Part<Pod>,
    /// Where its Admin service listens, once it has an address.
    pub admin: Option<SocketAddr>,
    /// Whether the pod is known not to exist.
    pub is_missing: bool,
}

/// Reads the caches for one cluster.
pub struct Reader {
    /// The namespace of the object.
    pub namespace: String,
    /// The watches of that namespace.
    pub caches: Arc<Caches>,
    /// The watches of the whole Kubernetes cluster.
    pub cluster_caches: Arc<ClusterCaches>,
    /// The UIDs of existing upgrades, as far as they are needed to check who owns a StatefulSet.
    pub upgrades: BTreeSet<String>,
}

impl Reader {
    /// The StatefulSet with this name.
    pub fn set(&self, name: &str) -> Result<Arc<StatefulSet>, String> {
        let set = self.caches.sets.get(Some(&self.namespace), name)?;
        set.ok_or_else(|| NO_SET.into())
    }

    /// The StatefulSet at this position of the spec.
    pub(crate) fn rack(
        &self,
        cluster: &ClusterRef,
        rack: usize,
    ) -> Result<Arc<StatefulSet>, String> {
        self.set(cluster.stateful_sets.get(rack).ok_or(NO_SET)?)
    }

    /// Returns `None` if the pod does not exist, and an error if that is unknown.
    pub(crate) fn pod(&self, name: &str) -> Result<Option<Arc<ApiPod>>, String> {
        self.caches.pods.get(Some(&self.namespace), name)
    }

    /// Returns `None` if the PVC does not exist, and an error if that is unknown.
    pub(crate) fn pvc(&self, name: &str) -> Result<Option<Arc<PersistentVolumeClaim>>, String> {
        self.caches.pvcs.get(Some(&self.namespace), name)
    }

    /// Returns the names of all pods that this StatefulSet should have or still has. If the
    /// StatefulSet has more replicas than an upgrade supports, the list stops at that limit plus
    /// one. That is enough to detect that there are too many.
    fn members(&self, rack: usize, set: &StatefulSet) -> BTreeSet<NodeName> {
        let name = set.name_any();
        let mut ordinals: BTreeSet<_> = stateful_set::ordinals(set).take(MAX_NODES + 1).collect();

        // While the pods cannot be read, a surplus one is missed. But every other member is then
        // unknown, too.
        if let Ok(pods) = self.caches.pods.all() {
            for pod in pods.iter().filter(|pod| controls(set, pod)) {
                ordinals.extend(ordinal(&name, &pod.name_any()));
            }
        }

        ordinals.into_iter().map(|ordinal| NodeName::new(rack, &name, ordinal)).collect()
    }

    /// Returns the pods of a StatefulSet as recorded in the last status of the `Group0Upgrade`.
    /// This is needed while the StatefulSet cannot be read. Without these pods, the journal would
    /// drop what it has recorded about them.
    fn former_members(
        rack: usize,
        set: &str,
        status: Option<&Group0UpgradeStatus>,
    ) -> BTreeSet<NodeName> {
        let nodes = status.iter().flat_map(|status| &status.nodes);
        let ordinals = nodes.filter_map(|node| ordinal(set, &node.pod_name));
        ordinals.map(|ordinal| NodeName::new(rack, set, ordinal)).collect()
    }

    /// Everything that the caches have for this spec. `status` names the pods of StatefulSets that
    /// cannot be read.
    pub fn read(&self, spec: &Group0UpgradeSpec, status: Option<&Group0UpgradeStatus>) -> Cached {
        let cluster = &spec.cluster_ref;
        let upgrade_exists = |uid: &str| self.upgrades.contains(uid);

        let mut sets = Vec::new();
        let mut pods = BTreeSet::new();
        for (rack, name) in cluster.stateful_sets.iter().enumerate() {
            match self.set(name) {
                Ok(set) => {
                    pods.extend(self.members(rack, &set));
                    sets.push(known(stateful_set::observed(
                        &set,
                        &cluster.container,
                        upgrade_exists,
                    )));
                }
                Err(reason) => {
                    pods.extend(Self::former_members(rack, name, status));
                    sets.push(Part::Unknown(reason));
                }
            }
        }

        if pods.len() > MAX_NODES {
            sets.fill(Part::Unknown(format!(
                "all StatefulSets together have more than {MAX_NODES} pods, which is the limit for \
                 one upgrade"
            )));
            pods = pods.into_iter().take(MAX_NODES).collect();
        }

        Cached {
            sets,
            budgets: self.budgets(&pods).map_or_else(Part::Unknown, known),
            members: pods
                .iter()
                .map(|name| (name.clone(), self.member(name, spec, status)))
                .collect(),
        }
    }

    fn member(
        &self,
        name: &NodeName,
        spec: &Group0UpgradeSpec,
        status: Option<&Group0UpgradeStatus>,
    ) -> Member {
        let unknown =
            |reason| Member { pod: Part::Unknown(reason), admin: None, is_missing: false };
        let pod = match self.pod(&name.name) {
            Ok(Some(pod)) => pod,
            Ok(None) => {
                return Member { is_missing: true, ..unknown("there is no such pod".into()) };
            }
            Err(reason) => return unknown(reason),
        };
        let template_hash = match self.template_of(&pod, &spec.cluster_ref, name.rack) {
            Ok(hash) => hash,
            Err(reason) => return unknown(reason),
        };

        let context = PodContext {
            template_hash,
            kubernetes_node: self.kubernetes_node_of(&pod),
            volume_gone: self.has_lost_its_volume(&pod, status),
            container: container_of(&pod, &spec.cluster_ref),
            now: Timestamp::now(),
        };
        Member {
            admin: pod::present_address(&pod)
                .map(|ip| SocketAddr::new(ip, spec.cluster_ref.admin_port)),
            pod: known(pod::observed(&pod, context)),
            is_missing: false,
        }
    }

    /// Returns the hash of the template from which this pod was created. The template is read from
    /// the pod's ControllerRevision. Returns an error if that ControllerRevision is not in the
    /// cache, which can lag behind the pod.
    fn template_of(
        &self,
        pod: &ApiPod,
        cluster: &ClusterRef,
        rack: usize,
    ) -> Result<String, String> {
        // Without its StatefulSet, only the revision shows the template.
        let set = self.rack(cluster, rack).unwrap_or_default();
        template::of_pod(&set, pod, self.revision_of(&set, pod)?.as_deref())
    }

    /// Returns `None` if the pod has the present template, or if its revision does not exist.
    pub(crate) fn revision_of(
        &self,
        set: &StatefulSet,
        pod: &ApiPod,
    ) -> Result<Option<Arc<ControllerRevision>>, String> {
        match template::former_revision(set, pod) {
            Some(name) => self.caches.revisions.get(Some(&self.namespace), name),
            None => Ok(None),
        }
    }

    fn kubernetes_node_of(&self, pod: &ApiPod) -> KubernetesNode {
        if self.has_no_kubernetes_node_for_its_volumes(pod) {
            return KubernetesNode::VolumeOutOfService;
        }

        let Some(name) = pod::node_name(pod) else { return KubernetesNode::Exists };
        let has_pvcs = pod::own_pvcs(pod).next().is_some();
        match self.cluster_caches.kubernetes_nodes.get(None, name) {
            Ok(node) => pod::kubernetes_node(Some(name), node.as_deref(), has_pvcs),
            // While the Kubernetes nodes cannot be watched, none is known to be gone.
            Err(_) => KubernetesNode::Exists,
        }
    }

    fn has_no_kubernetes_node_for_its_volumes(&self, pod: &ApiPod) -> bool {
        // A loss permits a removal, so an object that cannot be read must not prove one.
        let Ok(nodes) = self.cluster_caches.kubernetes_nodes.all() else { return false };
        let mut volumes = pod::own_pvcs(pod).filter_map(|pvc| self.volume_of(pvc));
        volumes.any(|volume| volume::is_out_of_service(&volume, &nodes))
    }

    pub(crate) fn volume_of(&self, pvc: &str) -> Option<Arc<PersistentVolume>> {
        let pvc = self.pvc(pvc).ok()??;
        let name = pvc.spec.as_ref()?.volume_name.as_deref()?;
        self.cluster_caches.volumes.get(None, name).ok()?
    }

    fn has_lost_its_volume(&self, pod: &ApiPod, status: Option<&Group0UpgradeStatus>) -> bool {
        // The volume of a deleted claim can be bound again, as long as it exists.
        let may_return = |pvc: &str| {
            let volumes =
                status.iter().flat_map(|status| &status.members).flat_map(|member| &member.volumes);
            volumes.filter(|volume| volume.pvc == pvc).any(|volume| {
                !matches!(self.cluster_caches.volumes.get(None, &volume.name), Ok(None))
            })
        };

        pod::own_pvcs(pod).any(|name| match self.pvc(name) {
            Ok(Some(pvc)) => {
                pvc.status.as_ref().and_then(|status| status.phase.as_deref()) == Some("Lost")
            }
            Ok(None) => !may_return(name),
            // A PVC that cannot be read proves no loss.
            Err(_) => false,
        })
    }

    /// The budgets that select any of these pods.
    fn budgets(&self, members: &BTreeSet<NodeName>) -> Result<Vec<String>, String> {
        let mut labels = Vec::new();
        for member in members {
            if let Some(pod) = self.pod(&member.name)? {
                labels.push(pod.labels().clone());
            }
        }

        let budgets = self.caches.budgets.all()?;
        Ok(stateful_set::budgets(budgets.iter().map(AsRef::as_ref), &labels))
    }
}

fn controls(set: &StatefulSet, pod: &ApiPod) -> bool {
    let mut owners = pod.owner_references().iter();
    owners.any(|owner| {
        owner.controller == Some(true) && Some(&owner.uid) == set.metadata.uid.as_ref()
    })
}

/// Wraps a cached value as an observation of age zero. A cached value is always current: a watch
/// keeps the cache up to date, and the cache returns an error while that watch is broken.
const fn known<T>(value: T) -> Part<T> {
    Part::Known { value, age: SignedDuration::ZERO }
}
