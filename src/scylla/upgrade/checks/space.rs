//! Checks that every pod has room for the snapshot of a new release, and chooses the earlier
//! snapshots that it replaces. Machines have this check in [`preflight`](super::preflight).

use super::inspections::READ_AFTER;
use crate::{
    scylla::{
        findings::storage,
        instance::{SnapshotLife, Space},
        upgrade::{
            context::{ActiveRoll, Context},
            reason::{PendingReason, pod::PodReason, wait::Wait},
        },
    },
    stored::{
        journal::{Job, snapshot_name},
        request::Risk,
    },
};
use uuid::Uuid;

/// A snapshot first flushes the memtables, which needs at least so many bytes.
pub(super) const FREE_MIN: u64 = 256 << 20;

/// Returns the tags of the snapshots that this object has taken before earlier releases. A rollback
/// may still need them.
pub(crate) fn replaced_tags(context: Context<'_>, job: &Job) -> Vec<String> {
    if job.undoes.is_some() {
        return Vec::new();
    }

    context.run.snapshot_tags.iter().filter(|tag| **tag < job.tag()).cloned().collect()
}

/// Fails before the first snapshot unless all pods have room, so that no rollout ends halfway.
pub(crate) fn require_room(active: ActiveRoll<'_>) -> Result<(), Wait> {
    let ActiveRoll { context, job, .. } = active;
    if !job.snapshots.is_empty() || job.undoes.is_some() || context.accepts(Risk::LittleSpace) {
        return Ok(());
    }

    for host in active.roll.hosts().filter(|host| active.serves(*host)) {
        if let Err(mut wait) = of_host(context, job, host) {
            wait.needs.space = true;
            return Err(wait);
        }
    }

    Ok(())
}

fn of_host(context: Context<'_>, job: &Job, host: Uuid) -> Result<(), Wait> {
    let (Some(pod), Some(instance)) = (context.node(host), context.instance(host)) else {
        return Err(Wait::held(PodReason::HostWithoutPod));
    };
    let unknown = |why: &str| {
        Wait::refused(PodReason::UnknownSpace { pod: pod.clone(), why: why.to_owned() })
    };
    let space = match &instance.space {
        None => return Err(Wait::on(PendingReason::FreeSpace).lasting(READ_AFTER)),
        Some(Err(why)) => return Err(unknown(why)),
        Some(Ok(space)) => space,
    };

    let pvc = context.view.and_then(|view| storage::data_pvc(view.cluster_facts, &pod.name, host));
    let replaced = replaced_tags(context, job);
    let Some(free) = room(space, pvc, &replaced) else {
        return Err(unknown("the server does not report it, and the data is on no PVC"));
    };

    let needed = needed_bytes(context, job, space.data);
    if free >= needed {
        return Ok(());
    }

    let is_estimate = space.free.is_none();
    Err(Wait::refused(PodReason::LittleSpace { pod: pod.clone(), free, needed, is_estimate }))
}

/// Returns the free space that a node with so much data needs for the snapshot of this job.
pub(super) fn needed_bytes(context: Context<'_>, job: &Job, data: u64) -> u64 {
    // People try a feature release for weeks before they give it to the last node.
    let is_patch = job
        .target()
        .is_some_and(|target| context.releases().all(|release| release.series() == target.series));
    let life = if is_patch { SnapshotLife::Short } else { SnapshotLife::Long };

    let kept = if context.request.snapshots_only_system { 0 } else { life.needed_space(data) };
    kept.saturating_add(FREE_MIN)
}

/// Returns the free space once the snapshots with these tags are deleted.
fn room(space: &Space, pvc: Option<&str>, replaced: &[String]) -> Option<u64> {
    let freed = replaced.iter().filter_map(|tag| space.snapshots.get(&snapshot_name(tag)));
    Some(freed.copied().fold(space.free_bytes(pvc)?, u64::saturating_add))
}

#[test]
fn only_replaced_snapshots_count_as_room() {
    let space = Space {
        data: 30,
        commit_log: 5,
        snapshots: [("group0-old".into(), 20), ("backup".into(), 10)].into(),
        free: None,
        capacities: [("data".into(), 100), ("other".into(), 900)].into(),
    };
    let old = ["old".to_owned()];

    assert_eq!(room(&space, Some("data"), &[]), Some(35));
    assert_eq!(room(&space, Some("data"), &old), Some(55));
    assert_eq!(room(&space, None, &old), None);
    assert_eq!(room(&Space { free: Some(7), ..space }, Some("data"), &old), Some(27));
}
