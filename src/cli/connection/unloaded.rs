//! Finds the rows that only a snapshot has. The journal of the last recovery names their tables, and the
//! nodes show whether those were loaded since.

use super::source::ClusterReading;
use crate::{
    client::scylla::ask::Access,
    crd::Group0Upgrade,
    scylla::facts::cluster::Unloaded,
    stored::journal::{SnapshotLoad, snapshot_name},
};

/// Whether a node has the snapshot of a recovery. Only then is a journal worth its reading.
pub(super) fn is_possible(cluster: &ClusterReading) -> bool {
    let start = snapshot_name("before-");
    cluster.cluster_facts.snapshots.values().flatten().any(|(name, _)| name.starts_with(&start))
}

/// `objects` may also belong to other clusters, whose snapshots have other names.
pub(super) async fn find(
    access: &Access,
    cluster: &ClusterReading,
    objects: &[Group0Upgrade],
) -> Vec<Unloaded> {
    let states = objects
        .iter()
        .filter_map(|object| object.status.as_ref()?.journal.as_ref()?.recovery_state());
    let loads: Vec<_> =
        states.flat_map(|state| state.loads()).filter(|load| !load.is_done).collect();

    let mut found = Vec::new();
    for SnapshotLoad { snapshot, tables, .. } in loads {
        let mut unloaded = Unloaded { snapshot, ..Unloaded::default() };

        for node in &cluster.cluster_facts.nodes {
            let listed = node.host_id.and_then(|host| cluster.cluster_facts.snapshots.get(&host));
            let route = cluster.found.routes.get(&node.name);
            let (Some(listed), Some(route)) = (listed, route) else { continue };
            if !listed.contains_key(&unloaded.snapshot) {
                continue;
            }

            // A list that cannot be read shows no load.
            let kept = access.tables_in_snapshot(route, &unloaded.snapshot).await.ok();
            let mut open = tables.clone();
            open.retain(|table| kept.as_ref().is_none_or(|kept| kept.contains(table)));
            if !open.is_empty() {
                unloaded.nodes.push(node.name.clone());
                unloaded.tables.extend(open);
            }
        }

        if !unloaded.tables.is_empty() {
            found.push(unloaded);
        }
    }

    found
}
