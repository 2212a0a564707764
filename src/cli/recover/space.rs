//! Judges, before a person approves a recovery, whether the disks of the survivors have room for their
//! snapshots, and for the vnodes of the removed hosts.

use crate::{
    cli::connection::source::{ClusterReading, Source},
    scylla::{
        procedure::request::Request,
        recovery::{RecoveryPlan, safety_snapshot},
        stop_check::{room::vnode_space, verdict::Verdict},
    },
    text::{
        listed,
        outline::{Entry, Section},
    },
};
use std::collections::BTreeSet;

/// Returns sentences for the plan, or a refusal. Only the removals that are still to come count.
pub(crate) async fn of_removals(
    source: &Source,
    cluster: &mut ClusterReading,
    plan: &RecoveryPlan,
    accepts_little_space: bool,
) -> Result<Vec<String>, Section> {
    let mut removed = BTreeSet::new();
    for order in plan.steps.iter().flat_map(|step| &step.orders) {
        if let (Request::Remove { host, .. }, false) = (&order.request, order.done) {
            removed.insert(*host);
        }
    }
    if !removed.is_empty() || safety_snapshot::open(plan).next().is_some() {
        source.add_volumes(cluster).await;
    }

    let mut verdict = Verdict::default();
    verdict.covers.extend(of_snapshots(cluster, plan));
    if !removed.is_empty() {
        match (cluster.view(), &cluster.placement) {
            (Some(view), Ok(placement)) => vnode_space(&view, placement, &removed, &mut verdict),
            (None, _) => return Ok(unchecked("no node answers")),
            (_, Err(why)) => return Ok(unchecked(&format!("the replicas are not known: {why}"))),
        }
    }

    let Verdict { reasons, covers, warnings } = verdict;
    if !accepts_little_space && let Some(reason) = reasons.first() {
        let title = "The removal of the lost nodes may fill a disk. This run has changed nothing.";
        let next_step = "This is an estimate. To continue anyway, add --accept little-space.";
        return Err(Section::new(title, [Entry::item(&reason.message), Entry::item(next_step)]));
    }

    Ok(covers.into_iter().chain(warnings.into_iter().map(|warning| warning.message)).collect())
}

/// Names the survivors whose snapshots can outgrow their disks. That takes days, so it refuses nothing.
fn of_snapshots(cluster: &ClusterReading, plan: &RecoveryPlan) -> Option<String> {
    let cluster_facts = &cluster.cluster_facts;
    let is_tight = |name: &&String| {
        let node = cluster_facts.nodes.iter().find(|node| node.name == **name);
        let volume = node.and_then(|node| cluster_facts.volumes.get(&node.host_id?));
        volume.is_some_and(|volume| volume.free < volume.data)
    };
    let tight: Vec<_> = safety_snapshot::open(plan).filter(is_tight).collect();

    (!tight.is_empty()).then(|| {
        format!(
            "The snapshot can fill the disk of {}, which has more data than free space. Watch that \
             disk, and delete the snapshot soon after the recovery.",
            listed(&tight)
        )
    })
}

/// Returns the sentences for a plan whose disks could not be judged.
pub(crate) fn unchecked(why: &str) -> Vec<String> {
    vec![format!(
        "The disk space is unchecked: {}. If the plan removes a node, compare `nodetool status` \
         with `df` yourself.",
        why.trim_end_matches('.')
    )]
}
