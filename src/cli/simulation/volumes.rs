//! Shows the claims of a simulated Kubernetes to the operator, and judges requests by its status.

use crate::{
    crd::{Admission, Group0Upgrade, MemberVolume, ProtectedSet},
    observation::{Neighbour, NodeName, Observation, Places},
    reconcile::database::Observed,
    scylla::{
        findings::storage::USUAL_FOLDER,
        instance::{
            Arguments, Backing, FileSource, Instance, Layout, Layouts, Mount, PvcState, SeedRole,
            Server, StopHook, Storage, Updater, User,
        },
        inventory::Pods,
    },
};
use k8s_openapi::jiff::Timestamp;
use std::{collections::BTreeMap, net::IpAddr};

/// The claims of a namespace. Each pod has one, whose volume is deleted with it.
#[derive(Clone, Debug, Default)]
pub struct Volumes {
    /// The claims by the names of their pods, which may be gone.
    pub pvcs: BTreeMap<String, BoundPvc>,
    /// The pods of the StatefulSets that the object does not list, with their addresses.
    pub neighbours: BTreeMap<String, IpAddr>,
}

/// A claim, and its volume.
#[derive(Clone, Debug)]
pub struct BoundPvc {
    /// The name and the UID of the volume.
    pub volume: String,
    /// Whether only its pod still keeps the claim.
    pub is_deleted: bool,
    /// When the claim was created, if that is known.
    pub created_at: Option<Timestamp>,
}

fn claim_name(pod: &str) -> String {
    format!("data-{pod}")
}

fn set_name(pod: &str) -> &str {
    pod.rsplit_once('-').map_or(pod, |(set, _)| set)
}

fn admission(object: &Group0Upgrade) -> Option<&Admission> {
    object.status.as_ref()?.admission.as_ref()
}

impl Volumes {
    /// Adds the places of the members, and the layouts of their pods.
    pub fn show(&self, object: &Group0Upgrade, observed: &mut Observed) {
        match observed {
            Observed::Group0(observed) => self.add_places(object, observed),
            Observed::Scylla(pods) => {
                self.add_places(object, &mut pods.observed);
                self.add_layouts(pods);
            }
        }
    }

    /// Whether the status lets the PVC of this pod be deleted.
    pub fn may_delete(&self, object: &Group0Upgrade, pod: &str) -> bool {
        let Some(pvc) = self.pvcs.get(pod) else { return true };

        admission(object).is_some_and(|known| known.removable_volumes.contains(&pvc.volume))
    }

    /// Whether the status lets a scale-down remove this pod.
    pub fn may_remove(object: &Group0Upgrade, pod: &str) -> bool {
        admission(object).is_some_and(|known| known.releases_pod(pod))
    }

    fn add_places<N>(&self, object: &Group0Upgrade, observed: &mut Observation<N>) {
        let mut places = Places {
            dialect: object.spec.cluster_ref.dialect,
            object: object.metadata.name.clone().unwrap_or_default(),
            ..Places::default()
        };

        for name in &object.spec.cluster_ref.stateful_sets {
            places.sets.push(ProtectedSet { name: name.clone(), ..ProtectedSet::default() });
        }

        for (pod, address) in &self.neighbours {
            let set = set_name(pod).into();
            let neighbour = Neighbour { set, addresses: vec![*address], shares_service: true };
            places.neighbours.insert(pod.clone(), neighbour);
        }

        for (pod, view) in &observed.nodes {
            if let (Some(_), Some(pvc)) = (view.pod.known(), self.pvcs.get(&pod.name)) {
                let (name, uid) = (pvc.volume.clone(), pvc.volume.clone());
                let volume =
                    MemberVolume { name, uid, pvc: claim_name(&pod.name), retained: false };
                places.volumes.insert(pod.clone(), vec![volume]);
                places.claimed_at.extend(pvc.created_at.map(|at| (pod.clone(), at)));
            }
        }

        let exists = |volume: &MemberVolume| self.pvcs.values().any(|it| it.volume == volume.name);
        if let Some(status) = &object.status {
            places.recall(status, Clone::clone, exists, |volume| !exists(volume), |_| false);
        }

        observed.environment.places = Some(places.into());
    }

    fn add_layouts(&self, pods: &mut Pods) {
        let namespace = &pods.observed.object.namespace;

        let mut layouts = Layouts::default();
        for (pod, instance) in &pods.instances {
            layouts.pods.insert(pod.clone(), self.layout(namespace, pod, instance));
        }

        pods.layouts = Some(layouts.into());
    }

    fn layout(&self, namespace: &str, pod: &NodeName, instance: &Instance) -> Layout {
        let state = |pvc: &BoundPvc| {
            let state = if pvc.is_deleted { PvcState::Deleted } else { PvcState::Lasting };
            (claim_name(&pod.name), state)
        };
        let pvcs = Ok(self.pvcs.get(&pod.name).map(state).into_iter().collect());

        Layout {
            namespace: namespace.into(),
            set: set_name(&pod.name).into(),
            updater: Updater::Nobody,
            next: Ok(server(pod, instance.image.next_release.clone())),
            present: Ok(server(pod, instance.image.release.clone())),
            is_outdated: Ok(instance.image.changes),
            file: FileSource::Mounted("the ConfigMap settings".into()),
            unwatched: Vec::new(),
            seed: Ok(SeedRole::None),
            storage: Some(Storage {
                pvcs,
                claimed_at: instance.emptied_at,
                going_machine: None,
                is_vouched: false,
                is_cordoned: false,
                unread_volumes: None,
            }),
        }
    }
}

fn server(pod: &NodeName, release: Option<String>) -> Server {
    let mount = Mount {
        volume: "data".into(),
        path: USUAL_FOLDER.into(),
        sub_path: String::new(),
        backing: Backing::Pvc(claim_name(&pod.name)),
    };

    Server {
        container: "scylla".into(),
        image: format!("scylla:{}", release.as_deref().unwrap_or("latest")),
        release: release.ok_or_else(|| "its tag names no release".into()),
        arguments: Arguments::default(),
        has_command: false,
        checksum: None,
        revision: None,
        stop_hook: Ok(StopHook::Harmless),
        user: User::Id(999),
        changes_owner: false,
        new_owner: None,
        data_mounts: vec![(mount.volume.clone(), mount.path.clone())],
        mounts: vec![mount],
    }
}
