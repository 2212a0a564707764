//! Finds the new nodes that cannot serve before a further one has joined.
//!
//! A new node opens CQL only when no tablet names its predecessor. After a raise of the replication,
//! ScyllaDB may first give it the added replica of such a tablet. Only another node can then take
//! the replica of the predecessor. Until then the balancer rebuilds no other tablet either, so the
//! next replacement must not wait.

use crate::{
    observation::HostId,
    scylla::facts::{node::Facts, placement::Placement},
    stored::journal::RecoveryState,
};
use std::collections::BTreeSet;
use uuid::Uuid;

/// Returns the new nodes that are up, and have a replica of a tablet that is still to be rebuilt.
/// There are none unless a further replacement follows.
pub(in crate::scylla::recovery) fn awaiting_next_node(
    recovery: &RecoveryState,
    leader: &Facts,
    placement: &Placement,
) -> BTreeSet<Uuid> {
    let is_member = |host: &HostId| leader.in_topology.contains(&host.0);

    let mut fates = recovery.led.iter().flat_map(|led| &led.fates);
    if !fates.any(|(host, fate)| fate.is_replaced && is_member(host)) {
        return BTreeSet::new();
    }

    let replaced: Vec<_> = recovery.lost.iter().filter(|host| !is_member(host)).collect();
    let tablets = placement.tables.iter().flat_map(|table| &table.tablets);
    let to_rebuild: Vec<_> = tablets
        .filter(|tablet| replaced.iter().any(|host| tablet.replicas.contains(&host.0)))
        .collect();

    let up = leader.members.iter().filter(|member| member.up).filter_map(|member| member.host_id);
    up.filter(|host| !recovery.served.contains(&HostId(*host)))
        .filter(|host| to_rebuild.iter().any(|tablet| tablet.replicas.contains(host)))
        .collect()
}
