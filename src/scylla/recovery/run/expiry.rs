//! Checks that the pods have room for the snapshot of a recovery, and deletes that snapshot at the end.

use super::context::Context;
use crate::{
    observation::NodeName,
    plan::effects::Effect,
    scylla::{
        facts::cluster::ClusterFacts,
        findings::storage,
        input::PlanInput,
        instance::SnapshotLife,
        recovery::{RecoveryPlan, safety_snapshot},
    },
    stored::journal::{Exposure, MaintenanceTask, Mark, TableLoss},
    text::{byte_size, outline::Section},
};

/// The room for the snapshot in the pods of the survivors. On servers, the command checks that itself.
pub(super) enum Room {
    Enough,
    /// The operator reads the figures before its next reconcile.
    Unmeasured,
    /// A sentence that names a pod with too little free space, or whose free space is unknown.
    Doubtful(String),
}

impl Room {
    pub fn of(input: &PlanInput<'_>, cluster_facts: &ClusterFacts, plan: &RecoveryPlan) -> Self {
        if input.inventory.pods().is_none() {
            return Self::Enough;
        }

        let is_open = |pod: &&NodeName| safety_snapshot::open(plan).any(|node| *node == pod.name);
        for pod in input.inventory.names().filter(is_open) {
            let measured =
                input.inventory.instance(pod).and_then(|instance| instance.space.as_ref());
            let (Some(measured), Some(node)) = (measured, input.node(pod)) else {
                return Self::Unmeasured;
            };

            let pvc = storage::data_pvc(cluster_facts, &pod.name, node.facts.host_id);
            let figures =
                measured.as_ref().ok().and_then(|space| Some((space.free_bytes(pvc)?, space.data)));
            let Some((free, data)) = figures else {
                return Self::Doubtful(format!(
                    "The free space of {pod} is unknown, so check that it has room for the snapshot."
                ));
            };

            let needed = SnapshotLife::Short.needed_space(data);
            if free < needed {
                return Self::Doubtful(format!(
                    "The snapshot can fill the disk of {pod}, which has {} free, and should have {}. \
                     Free some space first, or watch that disk.",
                    byte_size(free),
                    byte_size(needed)
                ));
            }
        }

        Self::Enough
    }
}

fn loses_rows(loss: &[TableLoss]) -> bool {
    loss.iter().any(|tables| tables.billionths.contains_key(&Exposure::Lost))
}

/// Returns the tag of the snapshot that this plan deletes at its end. If rows are lost or must be loaded, the
/// snapshot stays, because a person may want to compare it with the result.
pub(super) fn tag(plan: &RecoveryPlan) -> Option<&String> {
    let keeps_all_rows =
        plan.dropped.is_empty() && plan.data.as_deref().is_some_and(|loss| !loses_rows(loss));

    safety_snapshot::orders(plan).map(|(_, tag)| tag).next().filter(|_| keeps_all_rows)
}

pub(super) fn remark(plan: &RecoveryPlan) -> Option<Section> {
    let effect = Effect::DeleteSnapshot(tag(plan)?.clone());
    Some(Section::text(format!(
        "If the recovery ends completely, and has had to load no row, it will then {effect}."
    )))
}

/// Returns the next deletion. Each node is asked once, and the final summary names a snapshot that has stayed.
pub(super) fn deletion(context: Context<'_>) -> Option<(&NodeName, MaintenanceTask)> {
    let Context { input, state } = context;
    let tag = state.snapshot_tag();

    let is_verified = state.is_whole() && state.loads().is_empty();
    if !is_verified || !state.has(&Mark::ExpiringSnapshot { tag: tag.clone() }) {
        return None;
    }

    let is_open = |name: &&NodeName| {
        let node = || name.name.clone();
        state.has(&Mark::Snapshot { tag: Some(tag.clone()), node: node() })
            && !state.has(&Mark::DeletedSnapshot { tag: tag.clone(), node: node() })
            && !state.has(&Mark::UndeletedSnapshot { tag: tag.clone(), node: node() })
    };
    let node = input.inventory.names().find(is_open)?;
    Some((node, MaintenanceTask::DeleteSnapshot { tag }))
}
