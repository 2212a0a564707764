//! Begins the replacement of a lost node. A pod keeps its place, so it first needs an empty disk.

use super::{
    context::Context,
    due,
    waits::{self, by_a_person},
};
use crate::{
    observation::{HostId, NodeName},
    scylla::upgrade::Wait,
    stored::{journal::DatabaseTask, names::Pvc},
};
use k8s_openapi::jiff::SignedDuration;

/// Fails until the node may be told which host it replaces.
pub(super) fn before_key(context: Context<'_>, node: &NodeName) -> Result<(), Wait> {
    let supervisor = context.supervisor(node);

    if !supervisor.keeps_places {
        Ok(())
    } else if supervisor.replaces_by_file {
        // The key comes before the empty disk, with which a seed would create a cluster of its own.
        due::known_instance(context.input, node).map(drop)
    } else {
        // A pod at the bootstrap barrier then starts the replacement at once, and no person may delete it.
        pvcs_to_delete(context, node).map(drop)
    }
}

/// Returns the task that gives this pod a new node.
pub(super) fn in_pod(
    context: Context<'_>,
    node: &NodeName,
    host: HostId,
) -> Result<DatabaseTask, Wait> {
    let pvcs = pvcs_to_delete(context, node)?;

    // Without a PVC to delete, nothing else ends a pod that began without the lost host's id.
    if pvcs.is_empty()
        && let Some(pod) = context.input.pod(node)
        && context.state.restarted.get(node) == Some(&pod.uid)
    {
        return Ok(DatabaseTask::RestartPod { uid: pod.uid.clone() });
    }

    Ok(DatabaseTask::Replace { host, pvcs })
}

/// Returns the approved PVCs of a lost pod, unless they are gone. Fails if a person must act first.
fn pvcs_to_delete(context: Context<'_>, pod: &NodeName) -> Result<Vec<Pvc>, Wait> {
    let Context { input, state } = context;
    let instance = due::fenced_instance(input, pod)?;
    let mut fates = state.led.iter().flat_map(|led| led.fates.values());

    let Some(fate) = fates.find(|fate| fate.pvcs.iter().any(|pvc| instance.pvcs.contains(pvc)))
    else {
        // Release 0.2 named no PVCs of a pod that it had never seen. Such a PVC is older than the plan.
        if instance
            .emptied_at
            .is_some_and(|at| state.began_at.duration_since(at) > SignedDuration::from_mins(1))
        {
            return Err(by_a_person(
                waits::UNAPPROVED,
                Some(due::deletion(input, &pod.name, &instance.pvcs)),
            ));
        }
        return Ok(Vec::new());
    };

    if context.powers().deletes_pvcs {
        return Ok(fate.pvcs.clone());
    }

    let left: Vec<_> =
        instance.pvcs.iter().filter(|pvc| fate.pvcs.contains(pvc)).cloned().collect();
    Err(by_a_person(waits::BY_A_PERSON, Some(due::deletion(input, &pod.name, &left))))
}
