//! Reads from the caches what the admission policies must know about the StatefulSets of a cluster.

use super::{
    pod,
    reader::{Cached, Reader},
    scylla_operator,
    server_container::{container_of, server_of},
    stateful_set,
};
use crate::{
    crd::{ALLOW_EVICTION, ALLOW_MEMBER_LOSS, ClusterRef, Group0Upgrade, ProtectedSet},
    observation::{NodeName, Part, Places, PodState},
};
use k8s_openapi::api::apps::v1::StatefulSet;
use kube::ResourceExt as _;
use std::collections::BTreeMap;

/// The limit of `pvcPrefixes` in the status.
const PREFIXES_MAX: usize = 16;

pub(crate) fn add(reader: &Reader, cached: &Cached, object: &Group0Upgrade, places: &mut Places) {
    let cluster = &object.spec.cluster_ref;
    let status = object.status.as_ref();
    let unlisted = status.iter().flat_map(|status| &status.unlisted_stateful_sets);
    let stored = status.and_then(|status| status.admission.as_ref());

    for name in cluster.stateful_sets.iter().chain(unlisted) {
        if places.sets.iter().any(|set| set.name == *name) {
            continue;
        }

        // The PVCs of a deleted StatefulSet stay protected.
        let mut former = stored.iter().flat_map(|admission| &admission.stateful_sets);
        let former = former.find(|set| set.name == *name);
        let Ok(set) = reader.set(name) else {
            places.sets.extend(former.cloned());
            continue;
        };

        let protected = described(&set, object, former);
        add_overrides(reader, &protected, places);
        add_spare_volumes(reader, &set, &protected, places);
        places.sets.push(protected);
    }

    let stuck = cached.members.keys().filter(|pod| cannot_start(reader, cached, cluster, pod));
    places.stuck = stuck.cloned().collect();
}

/// Whether no node has run in this pod, and none is about to. The status would be too late for a pod
/// that only has not started yet.
fn cannot_start(reader: &Reader, cached: &Cached, cluster: &ClusterRef, name: &NodeName) -> bool {
    match reader.pod(&name.name) {
        Ok(Some(pod)) => {
            let observed = cached.members.get(name).and_then(|member| member.pod.known());
            observed.is_some_and(|pod| matches!(pod.state, PodState::Broken(_)))
                && !pod::has_started(&pod, &container_of(&pod, cluster))
        }
        Ok(None) => waits_for_its_turn(reader, cached, name),
        // A pod that cannot be read may run a node.
        Err(_) => false,
    }
}

/// With `OrderedReady`, Kubernetes creates a pod only after all earlier ones are Ready.
fn waits_for_its_turn(reader: &Reader, cached: &Cached, name: &NodeName) -> bool {
    let set = cached.sets.get(name.rack).and_then(Part::known);
    let is_unready = |earlier: &NodeName| match reader.pod(&earlier.name) {
        Ok(Some(pod)) => !pod::has_condition(&pod, "Ready"),
        Ok(None) | Err(_) => false,
    };

    let mut earlier =
        cached.members.keys().filter(|other| other.rack == name.rack && *other < name);
    set.is_some_and(|set| !set.parallel) && earlier.any(is_unready)
}

fn described(
    set: &StatefulSet,
    object: &Group0Upgrade,
    former: Option<&ProtectedSet>,
) -> ProtectedSet {
    let name = set.name_any();
    let templates = set.spec.iter().flat_map(|spec| &spec.volume_claim_templates).flatten();
    let prefixes = templates.map(|template| format!("{}-{name}-", template.name_any()));

    let policy = set.spec.as_ref().and_then(|spec| {
        spec.persistent_volume_claim_retention_policy.as_ref()?.when_scaled.as_deref()
    });

    let ordinals = stateful_set::ordinals(set);
    let first_ordinal = Some(ordinals.start).filter(|start| *start != 0);
    let replicas = Some(ordinals.end - ordinals.start);

    let allows_member_loss = is_set(set.annotations(), ALLOW_MEMBER_LOSS);
    let has_lost_pods = former.is_some_and(|former| {
        former.override_used || replicas < former.replicas || first_ordinal != former.first_ordinal
    });

    let is_managed = scylla_operator::manages(set);
    let rolls_out = object.wants_rollouts() && !object.spec.dry_run && !is_managed;
    let server = server_of(set, &object.spec.cluster_ref).ok().filter(|_| rolls_out);

    ProtectedSet {
        pvc_prefixes: prefixes.take(PREFIXES_MAX).collect(),
        removable_ordinals: Vec::new(),
        first_ordinal,
        deletes_scaled_pvcs: policy == Some("Delete"),
        allows_member_loss,
        override_used: allows_member_loss && has_lost_pods,
        replicas,
        guarded_container: server.map(|container| container.name.clone()),
        is_managed,
        name,
    }
}

fn is_set(annotations: &BTreeMap<String, String>, key: &str) -> bool {
    annotations.get(key).is_some_and(|value| value == "true")
}

/// Adds the objects of this StatefulSet on which an annotation overrules a protection.
fn add_overrides(reader: &Reader, set: &ProtectedSet, places: &mut Places) {
    if set.allows_member_loss {
        places.overrides.insert((format!("statefulset/{}", set.name), ALLOW_MEMBER_LOSS));
    }

    for pvc in reader.caches.pvcs.all().into_iter().flatten() {
        let name = pvc.name_any();
        if is_set(pvc.annotations(), ALLOW_MEMBER_LOSS) && set.ordinal_of_pvc(&name).is_some() {
            places.overrides.insert((format!("pvc/{name}"), ALLOW_MEMBER_LOSS));
        }
    }

    for pod in reader.caches.pods.all().into_iter().flatten() {
        let name = pod.name_any();
        if is_set(pod.annotations(), ALLOW_EVICTION) && set.ordinal_of(&name).is_some() {
            places.overrides.insert((format!("pod/{name}"), ALLOW_EVICTION));
        }
    }
}

/// Adds the volumes of the pods that this StatefulSet neither wants nor has.
fn add_spare_volumes(
    reader: &Reader,
    set: &StatefulSet,
    protected: &ProtectedSet,
    places: &mut Places,
) {
    // While the PVCs cannot be read, none is released.
    let Ok(pvcs) = reader.caches.pvcs.all() else { return };

    for pvc in pvcs {
        let ordinal = protected.ordinal_of_pvc(&pvc.name_any());
        let volume = pvc.spec.as_ref().and_then(|spec| spec.volume_name.clone());
        let (Some(ordinal), Some(volume)) = (ordinal, volume) else { continue };

        let pod = format!("{}-{ordinal}", protected.name);
        if !stateful_set::ordinals(set).contains(&ordinal) && matches!(reader.pod(&pod), Ok(None)) {
            places.spare_volumes.insert(volume, pod);
        }
    }
}
