//! Reads from the caches on which volumes the members run, and which other pods may run one.

use super::{
    network::Network,
    pod, protected_sets,
    reader::{Cached, Reader},
    server_container::container_of,
    stateful_set, volume,
};
use crate::{
    crd::{Group0Upgrade, MemberStatus, MemberVolume},
    members::VOLUMES_MAX,
    observation::{Neighbour, Places},
};
use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::PersistentVolume};
use kube::ResourceExt as _;
use std::collections::BTreeMap;

pub(crate) fn read(
    reader: &Reader,
    cached: &Cached,
    object: &Group0Upgrade,
    network: &Network,
) -> Places {
    let mut places = Places {
        dialect: object.spec.cluster_ref.dialect,
        object: object.name_any(),
        neighbours: neighbours(reader, object, network),
        ..Places::default()
    };

    for name in cached.members.keys() {
        let Some(volumes) = volumes_of(reader, &name.name) else { continue };

        let created = |volume: &MemberVolume| reader.pvc(&volume.pvc).ok()??.creation_timestamp();
        if let Some(youngest) = volumes.iter().filter_map(created).max() {
            places.claimed_at.insert(name.clone(), youngest.0);
        }
        places.volumes.insert(name.clone(), volumes);
    }

    if let Some(status) = &object.status {
        places.recall(
            status,
            |member| with_present_policies(reader, member.clone()),
            |volume| is_claimed(reader, volume),
            |volume| is_wiped(reader, volume),
            |volume| is_orphaned(reader, volume),
        );
    }

    protected_sets::add(reader, cached, object, &mut places);
    places
}

/// Returns `None` unless the pod exists, and each of its own claims is bound to a known volume.
fn volumes_of(reader: &Reader, pod: &str) -> Option<Vec<MemberVolume>> {
    let pod = reader.pod(pod).ok()??;
    let bound = |pvc: &str| {
        let volume = reader.volume_of(pvc)?;
        let (name, uid) = (volume.name_any(), volume.uid()?);
        Some(MemberVolume { name, uid, pvc: pvc.into(), retained: is_retained(&volume) })
    };

    pod::own_pvcs(&pod).take(VOLUMES_MAX).map(bound).collect()
}

/// People set `Retain` just before they move a volume to another claim.
fn with_present_policies(reader: &Reader, mut member: MemberStatus) -> MemberStatus {
    for volume in &mut member.volumes {
        if let Ok(Some(present)) = reader.cluster_caches.volumes.get(None, &volume.name)
            && present.uid().as_ref() == Some(&volume.uid)
        {
            volume.retained = is_retained(&present);
        }
    }

    member
}

fn is_retained(volume: &PersistentVolume) -> bool {
    let policy =
        volume.spec.as_ref().and_then(|spec| spec.persistent_volume_reclaim_policy.as_ref());
    policy.is_none_or(|policy| policy != "Delete")
}

/// While the claim cannot be read, it counts as unchanged.
fn is_claimed(reader: &Reader, volume: &MemberVolume) -> bool {
    match reader.pvc(&volume.pvc) {
        Ok(Some(pvc)) => {
            pvc.spec.as_ref().and_then(|spec| spec.volume_name.as_ref()) == Some(&volume.name)
        }
        Ok(None) => false,
        Err(_) => true,
    }
}

/// Whether the data of this volume is known to be gone. A loss permits a removal, so an object
/// that cannot be read proves none.
fn is_wiped(reader: &Reader, volume: &MemberVolume) -> bool {
    let Ok(present) = reader.cluster_caches.volumes.get(None, &volume.name) else { return false };
    let Ok(pvc) = reader.pvc(&volume.pvc) else { return false };

    // The new claim may get a copy of the data, from a snapshot or another claim.
    let spec = pvc.as_ref().and_then(|pvc| pvc.spec.as_ref());
    let is_copy =
        spec.is_some_and(|spec| spec.data_source.is_some() || spec.data_source_ref.is_some());

    present.is_none() && !volume.retained && !is_copy
}

/// Whether this volume went with its Kubernetes node. A retained one may be attached to a new machine.
fn is_orphaned(reader: &Reader, recorded: &MemberVolume) -> bool {
    let caches = &reader.cluster_caches;
    let Ok(Some(present)) = caches.volumes.get(None, &recorded.name) else { return false };
    let Ok(nodes) = caches.kubernetes_nodes.all() else { return false };

    present.uid().as_ref() == Some(&recorded.uid)
        && !recorded.retained
        && volume::has_no_kubernetes_node(&present, &nodes)
}

/// While the caches cannot be read, no neighbour is known.
fn neighbours(
    reader: &Reader,
    object: &Group0Upgrade,
    network: &Network,
) -> BTreeMap<String, Neighbour> {
    let cluster = &object.spec.cluster_ref;
    let service = |set: &StatefulSet| set.spec.as_ref().and_then(|spec| spec.service_name.clone());
    let listed = cluster.stateful_sets.iter().filter_map(|name| reader.set(name).ok());
    let services: Vec<_> = listed.filter_map(|set| service(&set)).collect();

    let is_free = |set: &StatefulSet| {
        let owner = set.annotations().get(stateful_set::OWNED_BY).filter(|owner| !owner.is_empty());
        !cluster.stateful_sets.contains(&set.name_any())
            && owner.is_none_or(|owner| Some(owner) == object.metadata.uid.as_ref())
    };

    let mut neighbours = BTreeMap::new();
    for pod in reader.caches.pods.all().into_iter().flatten() {
        let owner = pod.owner_references().iter().find(|owner| owner.kind == "StatefulSet");
        let Some(set) = owner.and_then(|owner| reader.set(&owner.name).ok()) else { continue };
        if !is_free(&set) {
            continue;
        }

        // With `hostNetwork`, the pods of other programs have the address of a node, too.
        let server = container_of(&pod, cluster);
        if pod::containers(&pod).iter().any(|container| container.name == server) {
            let neighbour = Neighbour {
                set: set.name_any(),
                addresses: network.traces(&pod.name_any(), Some(&pod)).addresses,
                shares_service: service(&set).is_some_and(|name| services.contains(&name)),
            };
            neighbours.insert(pod.name_any(), neighbour);
        }
    }

    neighbours
}
