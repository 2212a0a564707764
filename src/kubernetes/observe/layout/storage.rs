//! Reads which volumes a server writes, and what becomes of them when its pod ends.

use crate::{
    error::api_error_text,
    kubernetes::{
        api::objects::find,
        observe::{pod, reader::Reader, volume},
    },
    scylla::{
        findings::storage::LASTING_DATA,
        instance::{Backing, Mount, PvcState, Reading, Storage},
    },
};
use futures::future::join_all;
use k8s_openapi::api::core::v1::PersistentVolume;
use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{Container, Node, PersistentVolumeClaim, Pod, PodSpec, Volume},
};
use kube::{Api, Client, ResourceExt as _, api::ListParams};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};
use volume::HOSTNAME;

/// Cluster Autoscaler and Karpenter set these taints before they drain a machine and delete it.
const DELETION_TAINTS: [&str; 3] =
    ["ToBeDeletedByClusterAutoscaler", "karpenter.sh/disrupted", "karpenter.sh/disruption"];

/// Returns the mounts that the server of the pod with this name can write.
pub(super) fn mounts(
    set: &StatefulSet,
    name: &str,
    pod: &PodSpec,
    server: &Container,
) -> Vec<Mount> {
    let templates = || set.spec.iter().flat_map(|spec| &spec.volume_claim_templates).flatten();

    let mut mounts = Vec::new();
    for mount in server.volume_mounts.iter().flatten().filter(|it| it.read_only != Some(true)) {
        // A template of a claim wins over a volume of the same name.
        let volume = pod.volumes.iter().flatten().find(|volume| volume.name == mount.name);
        let backing = match volume {
            Some(volume) if templates().all(|pvc| pvc.name_any() != mount.name) => {
                backing(volume, pod)
            }
            _ => Backing::Pvc(format!("{}-{name}", mount.name)),
        };

        mounts.push(Mount {
            volume: mount.name.clone(),
            path: mount.mount_path.clone(),
            sub_path: mount.sub_path.clone().or(mount.sub_path_expr.clone()).unwrap_or_default(),
            backing,
        });
    }

    mounts
}

fn backing(volume: &Volume, pod: &PodSpec) -> Backing {
    if let Some(pvc) = &volume.persistent_volume_claim {
        return Backing::Pvc(pvc.claim_name.clone());
    }
    if let Some(folder) = &volume.host_path {
        return Backing::HostPath { path: folder.path.clone(), is_pinned: is_pinned(pod) };
    }

    // The one field beside the name is the type. The API server takes none for `emptyDir`.
    let fields = serde_json::to_value(volume).unwrap_or_default();
    let kind = fields.as_object().and_then(|fields| fields.keys().find(|key| *key != "name"));

    match kind.map_or("emptyDir", String::as_str) {
        kind @ ("emptyDir" | "ephemeral" | "csi" | "configMap" | "secret" | "projected"
        | "downwardAPI" | "gitRepo" | "image") => Backing::Scratch(kind.into()),
        _ => Backing::Network,
    }
}

/// Whether the pod can run on only one machine.
fn is_pinned(pod: &PodSpec) -> bool {
    if pod.node_name.is_some() || pod.node_selector.iter().any(|all| all.contains_key(HOSTNAME)) {
        return true;
    }

    let affinity = pod.affinity.as_ref().and_then(|affinity| affinity.node_affinity.as_ref());
    let required =
        affinity.and_then(|it| it.required_during_scheduling_ignored_during_execution.as_ref());
    let Some([term]) = required.map(|selector| &selector.node_selector_terms[..]) else {
        return false;
    };

    term.match_expressions.iter().chain(&term.match_fields).flatten().any(|rule| {
        let names_one =
            rule.operator == "In" && rule.values.as_ref().is_some_and(|it| it.len() == 1);
        names_one && matches!(rule.key.as_str(), HOSTNAME | "metadata.name")
    })
}

fn is_going(machine: &Node) -> bool {
    machine.metadata.deletion_timestamp.is_some()
        || DELETION_TAINTS.iter().any(|key| pod::has_taint(machine, key))
}

fn pvc_names(pod: &Pod) -> impl Iterator<Item = &String> {
    let volumes = pod.spec.iter().flat_map(|spec| &spec.volumes).flatten();
    volumes.flat_map(|volume| &volume.persistent_volume_claim).map(|pvc| &pvc.claim_name)
}

fn volume_name(pvc: &PersistentVolumeClaim) -> Option<&str> {
    pvc.spec.as_ref()?.volume_name.as_deref()
}

fn volume_names(
    pvcs: &Reading<BTreeMap<String, PersistentVolumeClaim>>,
    pods: &[&Pod],
) -> Vec<String> {
    let Ok(pvcs) = pvcs else { return Vec::new() };

    let used = pods.iter().flat_map(|pod| pvc_names(pod)).filter_map(|name| pvcs.get(name));
    used.filter_map(volume_name).map(str::to_owned).collect()
}

/// The claims, machines and volumes of some pods.
pub(crate) struct Disks {
    pvcs: Reading<BTreeMap<String, PersistentVolumeClaim>>,
    /// A machine that cannot be read is not known to be going.
    machines: BTreeMap<String, Arc<Node>>,
    /// The volumes of the pods' claims, by their names. One that does not exist has no entry.
    volumes: BTreeMap<String, Reading<Arc<PersistentVolume>>>,
}

impl Disks {
    /// Asks the API server.
    pub async fn read(client: &Client, namespace: &str, pods: &[&Pod]) -> Self {
        let api = Api::<PersistentVolumeClaim>::namespaced(client.clone(), namespace);
        let pvcs = match api.list(&ListParams::default()).await {
            Ok(list) => Ok(list.into_iter().map(|pvc| (pvc.name_any(), pvc)).collect()),
            Err(error) => Err(api_error_text(&error)),
        };

        let names: BTreeSet<_> = pods.iter().filter_map(|pod| pod::node_name(pod)).collect();
        let machines =
            join_all(names.iter().map(|name| find::<Node>(Api::all(client.clone()), name)));
        let names = volume_names(&pvcs, pods);
        let volumes = join_all(names.iter().map(|name| find(Api::all(client.clone()), name)));
        let (machines, volumes) = tokio::join!(machines, volumes);

        let machines = machines.into_iter().flatten().flatten();
        let volumes = names
            .iter()
            .zip(volumes)
            .filter_map(|(name, found)| Some((name.clone(), found.transpose()?.map(Arc::new))));
        Self {
            machines: machines.map(|machine| (machine.name_any(), Arc::new(machine))).collect(),
            volumes: volumes.collect(),
            pvcs,
        }
    }

    /// Returns the same for one pod, from the operator's caches.
    pub(in crate::kubernetes) fn cached(reader: &Reader, pod: Option<&Pod>) -> Self {
        let caches = &reader.cluster_caches;
        let pvcs = pod.into_iter().flat_map(pvc_names).filter_map(|name| {
            let pvc = reader.pvc(name).transpose()?;
            Some(pvc.map(|pvc| (name.clone(), (*pvc).clone())))
        });
        let pvcs = pvcs.collect();

        let name = pod.and_then(pod::node_name);
        let machine = name.and_then(|name| caches.kubernetes_nodes.get(None, name).ok()?);
        let volumes = volume_names(&pvcs, pod.as_slice()).into_iter().filter_map(|name| {
            let found = caches.volumes.get(None, &name).transpose()?;
            Some((name, found))
        });

        Self {
            machines: machine.into_iter().map(|machine| (machine.name_any(), machine)).collect(),
            volumes: volumes.collect(),
            pvcs,
        }
    }

    fn machine(&self, pod: &Pod) -> Option<&Node> {
        Some(self.machines.get(pod::node_name(pod)?)?)
    }

    fn volume(&self, pvc: &PersistentVolumeClaim) -> Option<&Reading<Arc<PersistentVolume>>> {
        self.volumes.get(volume_name(pvc)?)
    }

    pub fn of_pod(&self, set: &StatefulSet, pod: &Pod) -> Storage {
        let pvcs = self.pvcs.as_ref().map_err(String::clone).map(|all| {
            let own = pvc_names(pod).filter_map(|name| all.get_key_value(name));
            own.map(|(name, pvc)| (name.clone(), self.state(pvc, pod))).collect()
        });

        let own =
            || self.pvcs.iter().flat_map(|all| pvc_names(pod).filter_map(|name| all.get(name)));
        let machine = self.machine(pod);

        Storage {
            pvcs,
            claimed_at: own().filter_map(|pvc| Some(pvc.creation_timestamp()?.0)).max(),
            going_machine: machine.filter(|machine| is_going(machine)).map(Node::name_any),
            is_cordoned: machine.is_some_and(|machine| {
                is_going(machine)
                    || machine.spec.as_ref().is_some_and(|spec| spec.unschedulable == Some(true))
            }),
            unread_volumes: own().find_map(|pvc| self.volume(pvc)?.as_ref().err()).cloned(),
            is_vouched: set.annotations().get(LASTING_DATA).is_some_and(|value| value == "true"),
        }
    }

    fn state(&self, pvc: &PersistentVolumeClaim, pod: &Pod) -> PvcState {
        let mut owners = pvc.owner_references().iter();
        let volume = self.volume(pvc);
        let may_be_local =
            volume.is_some_and(|found| found.as_deref().map_or(true, volume::is_local));

        if pvc.metadata.deletion_timestamp.is_some() {
            PvcState::Deleted
        } else if owners.any(|owner| Some(&owner.uid) == pod.metadata.uid.as_ref()) {
            PvcState::OwnedByPod
        } else if matches!(volume, Some(Ok(volume)) if volume.metadata.deletion_timestamp.is_some())
        {
            PvcState::VolumeDeleted
        } else if may_be_local && self.machine(pod).is_some_and(is_going) {
            PvcState::OnGoingMachine
        } else {
            PvcState::Lasting
        }
    }
}
