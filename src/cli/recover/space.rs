//! Judges, before a person approves a recovery, whether the disks of the survivors have room for their
//! snapshots, and for the vnodes of the removed hosts.

use crate::{
    cli::connection::source::{ClusterReading, Source},
    scylla::{
        instance::SnapshotLife,
        procedure::request::Request,
        recovery::{RecoveryPlan, safety_snapshot},
        stop_check::{room::vnode_space, verdict::Verdict},
    },
    text::{
        byte_size, listed,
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
    verdict.covers.extend(of_snapshots(cluster, plan, accepts_little_space)?);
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

/// Refuses if a survivor has too little room for its snapshot. Returns sentences about what is left unchecked.
fn of_snapshots(
    cluster: &ClusterReading,
    plan: &RecoveryPlan,
    accepts_little_space: bool,
) -> Result<Vec<String>, Section> {
    let cluster_facts = &cluster.cluster_facts;
    let mut tight = Vec::new();
    let mut unread = Vec::new();

    for name in safety_snapshot::open(plan) {
        let node = cluster_facts.nodes.iter().find(|node| node.name == *name);
        let Some(volume) = node.and_then(|node| cluster_facts.volumes.get(&node.host_id?)) else {
            unread.push(name);
            continue;
        };

        let needed = SnapshotLife::Short.needed_space(volume.data);
        if volume.free < needed {
            tight.push(format!(
                "The snapshot can fill the disk of {name}, which has {} free, and should have {}.",
                byte_size(volume.free),
                byte_size(needed)
            ));
        }
    }

    if !tight.is_empty() && !accepts_little_space {
        let title = "A survivor has little room for its snapshot. This run has changed nothing.";
        let next_step = "Free some space, or add --accept little-space and watch that disk.";
        return Err(Section::new(
            title,
            tight.into_iter().map(Entry::Item).chain([Entry::item(next_step)]),
        ));
    }

    if !unread.is_empty() {
        tight.push(format!(
            "The room for the snapshot is unchecked on {}, because `df` could not be run there.",
            listed(&unread)
        ));
    }
    Ok(tight)
}

/// Returns the sentences for a plan whose disks could not be judged.
pub(crate) fn unchecked(why: &str) -> Vec<String> {
    vec![format!(
        "The disk space is unchecked: {}. If the plan removes a node, compare `nodetool status` \
         with `df` yourself.",
        why.trim_end_matches('.')
    )]
}
