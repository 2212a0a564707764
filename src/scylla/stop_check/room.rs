//! Says whether the other nodes can take the replicas of a host: by their number, their racks and
//! their disks.

use super::{
    StopCheck,
    answer::{Gap, Ground, Ruling},
    names,
};
use crate::{
    scylla::{
        cluster::{members::Member, view::View},
        facts::placement::{Placement, WHOLE_CLUSTER},
    },
    text::listed,
};
use std::collections::BTreeSet;
use uuid::Uuid;

impl StopCheck<'_> {
    pub(super) fn room(&self, host: Uuid, away: &[&Member], ruling: &mut Ruling) {
        let Some(placement) = self.placement(ruling) else { return };
        let stores = |it: &Member| placement.stores(it.host_id);
        let Some(own) = self.view.member(host).filter(|it| stores(it)) else { return };
        let others = self.view.those(|it| {
            it.host_id != host && stores(it) && away.iter().all(|other| other.host_id != it.host_id)
        });
        let places: Vec<_> = others.iter().map(|it| it.location()).collect();
        let (places, keyspaces) = (Vec::from_iter(&places), self.counted(placement, ruling));
        let fits = |name: &str| {
            placement.keyspaces[name].fits_without(
                &own.location(),
                placement.with_tablets.contains(name),
                &places,
            )
        };
        let short: Vec<_> = keyspaces.iter().filter(|it| !fits(it)).collect();
        if !short.is_empty() {
            let message = format!(
                "Too few nodes or racks would be left for the replicas of {}. Replace the node, \
                 add one to its rack, or first lower the replication in {}.",
                listed(&short),
                own.data_center
            );
            return ruling.object(Ground::Replicas, message);
        }
        ruling.covers.push("Enough nodes and racks stay for the replicas.".into());
        vnode_space(self.view, placement, &[host].into(), ruling);
        if placement.names(host) {
            space(placement, own, others, ruling);
        }
    }
}

/// Returns why the tablets of a dead host do not fit on the nodes that answer, if they do not.
pub(crate) fn lack_of_space(view: &View<'_>, placement: &Placement, host: Uuid) -> Option<String> {
    let mut ruling = Ruling::default();
    let others = view.those(|it| it.failure.is_none() && placement.stores(it.host_id));
    space(placement, view.member(host)?, others, &mut ruling);
    ruling.objections.pop().map(|it| it.message)
}

/// Compares the tablets of a host with the room on the nodes that would get them.
fn space(placement: &Placement, own: &Member, mut takers: Vec<&Member>, ruling: &mut Ruling) {
    takers.retain(|it| it.data_center == own.data_center);
    let racks: BTreeSet<_> = takers.iter().map(|it| &it.rack).collect();
    if placement.keeps_rack(&own.data_center, racks.len()) && racks.contains(&own.rack) {
        takers.retain(|it| it.rack == own.rack);
    }
    let disks: Option<Vec<_>> = takers.iter().map(|it| it.disk).collect();
    let Some(disks) = disks.filter(|it| !it.is_empty()) else {
        return ruling.except(
            Gap::Disks,
            format!(
                "The disk space for the node's tablets is unknown. Check it with `df` on {}.",
                names(&takers)
            ),
        );
    };
    // The leader may have no figure of a dead host. ScyllaDB keeps the nodes of a rack about equal.
    let need =
        own.disk.or(disks.iter().copied().max_by_key(|it| it.tablets)).map_or(0, |it| it.tablets);
    if own.disk.is_none() {
        ruling.except(Gap::Disks, "The size of the node's tablets is estimated from other nodes.");
    }
    let room = disks.iter().fold(0_u64, |sum, it| sum.saturating_add(it.room));
    let sizes = format!(
        "Its tablets need {} of disk space, and {} is left on {}.",
        gigabytes(need),
        gigabytes(room),
        names(&takers)
    );
    if need >= room {
        ruling.object(
            Ground::Space,
            format!(
                "{sizes} A full node refuses writes. Replace the node, or first add one to its \
                 rack."
            ),
        );
    } else {
        ruling.covers.push(sizes);
    }
}

/// Estimates whether the other nodes have room for the vnodes of these hosts. It assumes that tokens are spread
/// evenly, and that all data grows like that of the keyspace that grows most.
pub(crate) fn vnode_space(
    view: &View<'_>,
    placement: &Placement,
    leaving: &BTreeSet<Uuid>,
    ruling: &mut Ruling,
) {
    let keyspaces: Vec<_> = placement
        .keyspaces
        .iter()
        .filter(|it| placement.is_of_users(it.0) && !placement.with_tablets.contains(it.0))
        .map(|it| it.1)
        .collect();
    if keyspaces.is_empty() {
        return;
    }
    let storing = view.those(|it| placement.stores(it.host_id));
    let mut needs = Vec::new();
    for own in storing.iter().filter(|it| !leaving.contains(&it.host_id) && it.failure.is_none()) {
        let Some(volume) = view.cluster_facts.volumes.get(&own.host_id) else {
            let way = if view.cluster_facts.pods.is_empty() {
                "Add --ssh".to_owned()
            } else {
                format!("Get the permission to run `df` in {} by pods/exec", own.node)
            };
            return ruling.except(
                Gap::Disks,
                format!(
                    "The disk space for keyspaces without tablets is unchecked. {way}, or compare \
                     `nodetool status` with `df`."
                ),
            );
        };
        let data = volume.data.saturating_sub(own.disk.map_or(0, |it| it.tablets));
        let of_place = |(place, copies): (&String, &usize)| {
            let mut peers: Vec<_> = storing
                .iter()
                .filter(|it| place == WHOLE_CLUSTER || it.data_center == *place)
                .collect();
            let racks: BTreeSet<_> = peers
                .iter()
                .filter(|it| !leaving.contains(&it.host_id))
                .map(|it| &it.rack)
                .collect();
            // With one replica in each rack, the data stays in its rack.
            let by_rack = place != WHOLE_CLUSTER
                && racks.len() == *copies
                && peers.iter().all(|it| racks.contains(&it.rack));
            peers.retain(|it| !by_rack || it.rack == own.rack);
            let staying = peers.iter().filter(|it| !leaving.contains(&it.host_id)).count();
            growth(data, if by_rack { 1 } else { *copies }, peers.len(), staying)
        };
        let places = keyspaces
            .iter()
            .flat_map(|it| &it.0)
            .filter(|it| it.0 == WHOLE_CLUSTER || *it.0 == own.data_center);
        needs.push((places.map(of_place).max().unwrap_or_default(), volume.free, &own.node));
    }
    let Some((need, free, node)) =
        needs.into_iter().max_by_key(|it| i128::from(it.0) - i128::from(it.1))
    else {
        return;
    };
    let sizes = format!(
        "{node} has the least room for vnodes: it gets about {}, and has {} of free space.",
        gigabytes(need),
        gigabytes(free)
    );
    if need > free {
        ruling.object(
            Ground::Space,
            format!("{sizes} Delete snapshots that you do not need, or enlarge its disk."),
        );
    } else {
        ruling.covers.push(sizes);
    }
}

/// Returns by how much the data of a node grows when fewer nodes share the replicas.
fn growth(data: u64, copies: usize, before: usize, after: usize) -> u64 {
    let [gains, loses] =
        [copies.min(after) * before, copies.min(before) * after].map(|it| it as u64);
    data.saturating_mul(gains).checked_div(loses).unwrap_or_default().saturating_sub(data)
}

pub(crate) fn gigabytes(bytes: u64) -> String {
    let tenths = bytes / 100_000_000;
    format!("{}.{} GB", tenths / 10, tenths % 10)
}

#[test]
fn a_node_grows_only_until_it_has_every_row() {
    let all = [(3, 3, 1), (3, 4, 3), (3, 6, 2), (1, 2, 1), (3, 6, 6), (0, 3, 2)];
    assert_eq!(
        all.map(|(copies, before, after)| growth(300, copies, before, after)),
        [0, 100, 300, 300, 0, 0]
    );
}
