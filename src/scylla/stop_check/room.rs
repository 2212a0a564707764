//! Says whether the other nodes can take the replicas of a host: by their number, their racks and
//! their disks.

use super::{
    StopCheck,
    verdict::{StopCode, Verdict, WarningCode},
};
use crate::{
    scylla::{
        cluster::{
            members::{Member, names},
            view::View,
        },
        facts::placement::{Placement, WHOLE_CLUSTER},
    },
    text::listed,
};
use std::collections::BTreeSet;
use uuid::Uuid;

impl StopCheck<'_> {
    pub(super) fn check_room(&self, host: Uuid, away: &[&Member], verdict: &mut Verdict) {
        let Some(placement) = self.placement(verdict) else { return };
        let Some(leaving) = self.view.member(host) else { return };
        if !placement.stores(host) {
            return;
        }

        let takers = self.view.those(|member| {
            let is_away = away.iter().any(|other| other.host_id == member.host_id);
            member.host_id != host && !is_away && placement.stores(member.host_id)
        });
        let locations: Vec<_> = takers.iter().map(|member| member.location()).collect();
        let locations = Vec::from_iter(&locations);

        let mut too_wide = Vec::from_iter(self.counted_keyspaces(placement, verdict));
        too_wide.retain(|name| {
            let has_tablets = placement.with_tablets.contains(*name);
            !placement.keyspaces[*name].fits_without(&leaving.location(), has_tablets, &locations)
        });
        if !too_wide.is_empty() {
            let message = format!(
                "Too few nodes or racks would be left for the replicas of {}. Replace the node, \
                 add one to its rack, or first lower the replication in {}.",
                listed(&too_wide),
                leaving.data_center
            );
            return verdict.refuse(StopCode::Replicas, message);
        }

        verdict.covers.push("Enough nodes and racks stay for the replicas.".into());
        vnode_space(self.view, placement, &[host].into(), verdict);
        if placement.names(host) {
            tablet_space(placement, leaving, takers, verdict);
        }
    }
}

/// Returns why the tablets of a dead host do not fit on the nodes that answer, if they do not.
pub(crate) fn lack_of_space(view: &View<'_>, placement: &Placement, host: Uuid) -> Option<String> {
    let takers = view.those(|member| member.answers() && placement.stores(member.host_id));

    let mut verdict = Verdict::default();
    tablet_space(placement, view.member(host)?, takers, &mut verdict);
    verdict.reasons.pop().map(|reason| reason.message)
}

/// Compares the tablets of a host with the room on the nodes that would get them.
fn tablet_space(
    placement: &Placement,
    leaving: &Member,
    mut takers: Vec<&Member>,
    verdict: &mut Verdict,
) {
    takers.retain(|member| member.data_center == leaving.data_center);
    let racks: BTreeSet<_> = takers.iter().map(|member| &member.rack).collect();
    if placement.keeps_rack(&leaving.data_center, racks.len()) && racks.contains(&leaving.rack) {
        takers.retain(|member| member.rack == leaving.rack);
    }

    let disks: Vec<_> = takers.iter().filter_map(|member| member.disk).collect();
    if disks.is_empty() || disks.len() < takers.len() {
        let message = format!(
            "The disk space for the node's tablets is unknown. Check it with `df` on {}.",
            names(&takers)
        );
        return verdict.warn(WarningCode::Disks, message);
    }

    // The leader may have no figure of a dead host. ScyllaDB keeps the nodes of a rack about equal.
    let needed = if let Some(disk) = leaving.disk {
        disk.tablets
    } else {
        verdict.warn(
            WarningCode::Disks,
            "The size of the node's tablets is estimated from other nodes.",
        );
        disks.iter().map(|disk| disk.tablets).fold(0, u64::max)
    };
    let room = disks.iter().map(|disk| disk.room).fold(0, u64::saturating_add);

    let sizes = format!(
        "Its tablets need {} of disk space, and {} is left on {}.",
        gigabytes(needed),
        gigabytes(room),
        names(&takers)
    );
    if needed < room {
        verdict.covers.push(sizes);
    } else {
        let message = format!(
            "{sizes} A full node refuses writes. Replace the node, or first add one to its rack."
        );
        verdict.refuse(StopCode::Space, message);
    }
}

/// The bytes that one node gets, and those that it has free.
struct Demand<'a> {
    node: &'a str,
    needed: u64,
    free: u64,
}

/// Estimates whether the other nodes have room for the vnodes of these hosts. It assumes that tokens
/// are spread evenly, and that all data grows like that of the keyspace that grows most.
pub(crate) fn vnode_space(
    view: &View<'_>,
    placement: &Placement,
    leaving: &BTreeSet<Uuid>,
    verdict: &mut Verdict,
) {
    let mut replications = Vec::new();
    for (name, replication) in &placement.keyspaces {
        if placement.is_of_users(name) && !placement.with_tablets.contains(name) {
            replications.push(&replication.0);
        }
    }
    if replications.is_empty() {
        return;
    }

    let storing = view.those(|member| placement.stores(member.host_id));
    let takers =
        storing.iter().filter(|member| member.answers() && !leaving.contains(&member.host_id));

    let mut demands = Vec::new();
    for taker in takers {
        let Some(volume) = view.cluster_facts.volumes.get(&taker.host_id) else {
            return verdict.warn(WarningCode::Disks, unread_volume(view, taker));
        };
        let data = volume.data.saturating_sub(taker.disk.map_or(0, |disk| disk.tablets));

        let mut needed = 0;
        for (place, copies) in replications.iter().copied().flatten() {
            if place == WHOLE_CLUSTER || *place == taker.data_center {
                let (peers, copies) = sharing(taker, &storing, leaving, place, *copies);
                let staying = peers.iter().filter(|peer| !leaving.contains(&peer.host_id)).count();
                needed = needed.max(growth(data, copies, peers.len(), staying));
            }
        }
        demands.push(Demand { node: &taker.node, needed, free: volume.free });
    }

    let excess = |demand: &Demand<'_>| i128::from(demand.needed) - i128::from(demand.free);
    let Some(Demand { node, needed, free }) = demands.into_iter().max_by_key(excess) else {
        return;
    };

    let sizes = format!(
        "{node} has the least room for vnodes: it gets about {}, and has {} of free space.",
        gigabytes(needed),
        gigabytes(free)
    );
    if needed <= free {
        verdict.covers.push(sizes);
    } else {
        let message =
            format!("{sizes} Delete snapshots that you do not need, or enlarge its disk.");
        verdict.refuse(StopCode::Space, message);
    }
}

fn unread_volume(view: &View<'_>, member: &Member) -> String {
    let remedy = if view.cluster_facts.pods.is_empty() {
        "Add --ssh"
    } else {
        &format!("Get the permission to run `df` in {} by pods/exec", member.node)
    };

    format!(
        "The disk space for keyspaces without tablets is unchecked. {remedy}, or compare `nodetool \
         status` with `df`."
    )
}

/// Returns the nodes with which the taker shares the replicas in this place, and how many replicas
/// they share.
fn sharing<'a>(
    taker: &Member,
    storing: &[&'a Member],
    leaving: &BTreeSet<Uuid>,
    place: &str,
    copies: usize,
) -> (Vec<&'a Member>, usize) {
    let mut peers = storing.to_vec();
    if place == WHOLE_CLUSTER {
        return (peers, copies);
    }

    peers.retain(|peer| peer.data_center == place);
    let staying = peers.iter().filter(|peer| !leaving.contains(&peer.host_id));
    let racks: BTreeSet<_> = staying.map(|peer| &peer.rack).collect();

    // With one replica in each rack, the data stays in its rack.
    if racks.len() == copies && peers.iter().all(|peer| racks.contains(&peer.rack)) {
        peers.retain(|peer| peer.rack == taker.rack);
        return (peers, 1);
    }

    (peers, copies)
}

/// Returns by how much the data of a node grows when fewer nodes share the replicas.
fn growth(data: u64, copies: usize, before: usize, after: usize) -> u64 {
    // Each of n nodes has min(copies, n) / n of all rows.
    let numerator = (copies.min(after) * before) as u64;
    let denominator = (copies.min(before) * after) as u64;

    let grown = data.saturating_mul(numerator).checked_div(denominator).unwrap_or(0);
    grown.saturating_sub(data)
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
