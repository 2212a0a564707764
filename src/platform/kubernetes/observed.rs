//! Reads the StatefulSets, disruption budgets and pods of one cluster from the caches, and converts
//! them into the planner's types. Sends no requests to the API server.

use super::{
    caches::{Caches, ClusterCaches},
    pod::{self, PodContext},
    set, template, volume,
};
use crate::{
    dialect::profile,
    model::{
        crd::{ClusterRef, Group0UpgradeSpec, Group0UpgradeStatus, MAX_NODES},
        observe::{KubernetesNode, Part, Pod, PodName, Set},
    },
};
use k8s_openapi::{
    api::{apps::v1::StatefulSet, core::v1::Pod as ApiPod},
    jiff::{SignedDuration, Timestamp},
};
use kube::ResourceExt as _;
use std::{
    collections::{BTreeMap, BTreeSet},
    net::{IpAddr, SocketAddr},
    sync::Arc,
};

/// The label by which a pod names the revision that it was made from.
pub(super) const REVISION: &str = "controller-revision-hash";

/// The cached Kubernetes objects of one cluster.
#[derive(Debug, PartialEq)]
pub struct Cached {
    /// The StatefulSets, in the order of spec.
    pub sets: Vec<Part<Set>>,
    /// The budgets that select any of the pods.
    pub budgets: Part<Vec<String>>,
    /// Each pod.
    pub members: BTreeMap<PodName, Member>,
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
        self.caches
            .sets
            .get(Some(&self.namespace), name)?
            .ok_or_else(|| "there is no such StatefulSet".into())
    }

    /// Returns the names of all pods that this StatefulSet should have or still has. If the
    /// StatefulSet has more replicas than an upgrade supports, the list stops at that limit plus
    /// one. That is enough to detect that there are too many.
    fn members(&self, rack: usize, set: &StatefulSet) -> BTreeSet<PodName> {
        let name = set.name_any();
        let spec = set.spec.as_ref();
        let count = spec
            .and_then(|spec| spec.replicas)
            .and_then(|count| u32::try_from(count).ok())
            .unwrap_or(1);
        let first = spec
            .and_then(|spec| spec.ordinals.as_ref()?.start)
            .and_then(|start| u32::try_from(start).ok())
            .unwrap_or_default();
        let ordinals = (first..first.saturating_add(count)).take(MAX_NODES + 1);
        let mut members: BTreeSet<_> =
            ordinals.map(|ordinal| PodName::new(rack, &name, ordinal)).collect();
        for pod in self.caches.pods.all().unwrap_or_default() {
            let is_its = pod.owner_references().iter().any(|owner| {
                owner.controller == Some(true) && Some(&owner.uid) == set.metadata.uid.as_ref()
            });
            let ordinal =
                pod.name_any().strip_prefix(&format!("{name}-")).and_then(|text| text.parse().ok());
            if let Some(ordinal) = ordinal.filter(|_| is_its) {
                members.insert(PodName::new(rack, &name, ordinal));
            }
        }
        members
    }

    /// Returns the pods of a StatefulSet as recorded in the last status of the `Group0Upgrade`.
    /// This is needed while the StatefulSet cannot be read. Without these pods, the journal would
    /// drop what it has recorded about them.
    fn former_members(
        rack: usize,
        set: &str,
        status: Option<&Group0UpgradeStatus>,
    ) -> BTreeSet<PodName> {
        let names =
            status.iter().flat_map(|status| &status.nodes).map(|node| node.pod_name.as_str());
        let ordinal = |name: &str| name.strip_prefix(set)?.strip_prefix('-')?.parse().ok();
        names.filter_map(ordinal).map(|ordinal| PodName::new(rack, set, ordinal)).collect()
    }

    /// Everything that the caches have for this spec. `status` names the pods of StatefulSets that
    /// cannot be read.
    pub fn read(&self, spec: &Group0UpgradeSpec, status: Option<&Group0UpgradeStatus>) -> Cached {
        let names = &spec.cluster_ref.stateful_sets;
        let mut sets: Vec<_> = names.iter().map(|name| self.set(name)).collect();
        let members = |(rack, set): (usize, &Result<Arc<StatefulSet>, String>)| match set {
            Ok(set) => self.members(rack, set),
            Err(_) => Self::former_members(rack, &names[rack], status),
        };
        let mut members: BTreeSet<_> = sets.iter().enumerate().flat_map(members).collect();
        if members.len() > MAX_NODES {
            let why = format!(
                "all StatefulSets together have more than {MAX_NODES} pods, which is the limit for \
                 one upgrade"
            );
            sets.fill(Err(why));
            members = members.into_iter().take(MAX_NODES).collect();
        }
        let observed_set = |set: Result<Arc<StatefulSet>, String>| match set {
            Ok(set) => known(set::observed(&set, &spec.cluster_ref.container, |uid| {
                self.upgrades.contains(uid)
            })),
            Err(why) => Part::Unknown(why),
        };
        Cached {
            budgets: self.budgets(&members),
            members: members
                .into_iter()
                .map(|name| (name.clone(), self.member(&name, spec)))
                .collect(),
            sets: sets.into_iter().map(observed_set).collect(),
        }
    }

    fn member(&self, name: &PodName, spec: &Group0UpgradeSpec) -> Member {
        let unknown = |why| Member { pod: Part::Unknown(why), admin: None, is_missing: false };
        let pod = match self.caches.pods.get(Some(&self.namespace), &name.name) {
            Ok(Some(pod)) => pod,
            Ok(None) => {
                return Member { is_missing: true, ..unknown("there is no such pod".into()) };
            }
            Err(why) => return unknown(why),
        };
        let template_hash = match self.template_of(&pod) {
            Ok(hash) => hash,
            Err(why) => return unknown(why),
        };
        let context = PodContext {
            template_hash,
            kubernetes_node: self.kubernetes_node_of(&pod),
            volume_gone: self.has_lost_its_volume(&pod),
            container: container_of(&pod, &spec.cluster_ref),
            now: Timestamp::now(),
        };
        Member {
            admin: address(&pod, spec.cluster_ref.admin_port),
            pod: known(pod::observed(&pod, context)),
            is_missing: false,
        }
    }

    /// Returns the hash of the template from which this pod was created. The template is read from
    /// the pod's ControllerRevision. Returns an error if that ControllerRevision is not in the
    /// cache, which can lag behind the pod.
    fn template_of(&self, pod: &ApiPod) -> Result<String, String> {
        let name =
            pod.labels().get(REVISION).ok_or_else(|| format!("its pod has no label {REVISION}"))?;
        let revision = self.caches.revisions.get(Some(&self.namespace), name)?;
        revision
            .and_then(|revision| template::of_revision(&revision))
            .ok_or_else(|| format!("there is no ControllerRevision {name}"))
    }

    fn kubernetes_node_of(&self, pod: &ApiPod) -> KubernetesNode {
        if self.has_no_kubernetes_node_for_its_volumes(pod) {
            return KubernetesNode::VolumeOutOfService;
        }
        let name = pod.spec.as_ref().and_then(|spec| spec.node_name.as_deref());
        match name.map(|name| self.cluster_caches.kubernetes_nodes.get(None, name)) {
            Some(Ok(node)) => {
                pod::kubernetes_node(name, node.as_deref(), pod::own_claims(pod).next().is_some())
            }
            // While the Kubernetes nodes cannot be watched, none is known to be gone.
            Some(Err(_)) | None => KubernetesNode::Exists,
        }
    }

    fn has_no_kubernetes_node_for_its_volumes(&self, pod: &ApiPod) -> bool {
        let Ok(nodes) = self.cluster_caches.kubernetes_nodes.all() else { return false };
        let volume_of = |claim: &str| {
            let claim = self.caches.claims.get(Some(&self.namespace), claim).ok()??;
            self.cluster_caches
                .volumes
                .get(None, claim.spec.as_ref()?.volume_name.as_deref()?)
                .ok()?
        };
        pod::own_claims(pod)
            .filter_map(volume_of)
            .any(|volume| volume::is_out_of_service(&volume, &nodes))
    }

    fn has_lost_its_volume(&self, pod: &ApiPod) -> bool {
        pod::own_claims(pod).any(|name| match self.caches.claims.get(Some(&self.namespace), name) {
            Ok(Some(claim)) => {
                claim.status.as_ref().and_then(|status| status.phase.as_deref()) == Some("Lost")
            }
            Ok(None) => true,
            Err(_) => false,
        })
    }

    /// The budgets that select any of these pods.
    fn budgets(&self, members: &BTreeSet<PodName>) -> Part<Vec<String>> {
        let labels: Result<Vec<_>, String> = members
            .iter()
            .filter_map(|name| self.caches.pods.get(Some(&self.namespace), &name.name).transpose())
            .map(|pod| pod.map(|pod| pod.labels().clone()))
            .collect();
        match labels.and_then(|labels| Ok((labels, self.caches.budgets.all()?))) {
            Ok((labels, budgets)) => {
                known(set::budgets(budgets.iter().map(AsRef::as_ref), &labels))
            }
            Err(why) => Part::Unknown(why),
        }
    }
}

/// Returns the container in which the node runs: that of `spec`, or else the usual one of its dialect.
pub fn container_of(pod: &ApiPod, cluster: &ClusterRef) -> String {
    let mut containers = pod.spec.iter().flat_map(|spec| &spec.containers);
    let is_missing = !containers.any(|it| it.name == cluster.container);
    let fallback = profile(cluster.dialect).fallback_container.filter(|_| is_missing);
    fallback.unwrap_or(&cluster.container).to_owned()
}

fn address(pod: &ApiPod, port: u16) -> Option<SocketAddr> {
    let ip: IpAddr = pod.status.as_ref()?.pod_ip.as_ref()?.parse().ok()?;
    Some(SocketAddr::new(ip, port))
}

/// Wraps a cached value as an observation of age zero. A cached value is always current: a watch
/// keeps the cache up to date, and the cache returns an error while that watch is broken.
const fn known<T>(value: T) -> Part<T> {
    Part::Known { value, age: SignedDuration::ZERO }
}
