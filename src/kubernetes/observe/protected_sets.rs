//! Reads from the caches what the admission policies must know about the StatefulSets of a cluster.

use super::{
    pod,
    reader::{Cached, Reader},
    scylla_operator,
    server_container::container_of,
    stateful_set,
};
use crate::{
    crd::{ClusterRef, Group0Upgrade, ProtectedSet},
    observation::{NodeName, Part, Places, PodState},
};
use k8s_openapi::api::apps::v1::StatefulSet;
use kube::ResourceExt as _;

/// The annotation with which a person overrules the refusal of a scale-down.
const OVERRULE: &str = "group0.dev/allow-member-loss";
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
        let Ok(set) = reader.set(name) else {
            let mut former = stored.iter().flat_map(|admission| &admission.stateful_sets);
            places.sets.extend(former.find(|set| set.name == *name).cloned());
            continue;
        };

        let protected = described(&set);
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

fn described(set: &StatefulSet) -> ProtectedSet {
    let name = set.name_any();
    let templates = set.spec.iter().flat_map(|spec| &spec.volume_claim_templates).flatten();
    let prefixes = templates.map(|template| format!("{}-{name}-", template.name_any()));

    let policy = set.spec.as_ref().and_then(|spec| {
        spec.persistent_volume_claim_retention_policy.as_ref()?.when_scaled.as_deref()
    });

    ProtectedSet {
        pvc_prefixes: prefixes.take(PREFIXES_MAX).collect(),
        removable_ordinals: Vec::new(),
        first_ordinal: Some(stateful_set::ordinals(set).start).filter(|start| *start != 0),
        deletes_scaled_pvcs: policy == Some("Delete"),
        allows_member_loss: set.annotations().get(OVERRULE).is_some_and(|value| value == "true"),
        is_managed: scylla_operator::manages(set),
        name,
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
        let name = pvc.name_any();
        let mut prefixes = protected.pvc_prefixes.iter();
        let ordinal = prefixes.find_map(|prefix| name.strip_prefix(prefix)?.parse::<u32>().ok());
        let volume = pvc.spec.as_ref().and_then(|spec| spec.volume_name.clone());
        let (Some(ordinal), Some(volume)) = (ordinal, volume) else { continue };

        let pod = format!("{}-{ordinal}", protected.name);
        if !stateful_set::ordinals(set).contains(&ordinal) && matches!(reader.pod(&pod), Ok(None)) {
            places.spare_volumes.insert(volume, pod);
        }
    }
}
