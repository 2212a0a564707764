//! Says whether the other nodes can take the replicas of a host: by their number, their racks and
//! their disks.

use super::{
    Gate,
    answer::{Gap, Ground, Ruling},
    names,
};
use crate::{
    dialect::scylla::{
        cluster::{members::Member, view::View},
        placement::Placement,
    },
    model::text::listed,
};
use std::collections::BTreeSet;
use uuid::Uuid;

impl Gate<'_> {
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
        if keyspaces.iter().any(|it| !placement.with_tablets.contains(*it)) {
            ruling.except(
                Gap::Disks,
                "The disk space for keyspaces without tablets is unchecked. Compare `nodetool \
                 status` with `df`.",
            );
        }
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
                "The disk space for its tablets is unknown. Check it with `df` on {}.",
                names(&takers)
            ),
        );
    };
    // The leader may have no figure of a dead host. ScyllaDB keeps the nodes of a rack about equal.
    let need =
        own.disk.or(disks.iter().copied().max_by_key(|it| it.tablets)).map_or(0, |it| it.tablets);
    if own.disk.is_none() {
        ruling.except(Gap::Disks, "The size of its tablets is estimated from its neighbours.");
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

pub(crate) fn gigabytes(bytes: u64) -> String {
    let tenths = bytes / 100_000_000;
    format!("{}.{} GB", tenths / 10, tenths % 10)
}
