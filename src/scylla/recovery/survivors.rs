//! Reads from the answer of each surviving node how far its recovery is.

use super::losses::Location;
use crate::scylla::facts::{
    answer::Node,
    node::{Facts, Migration},
    placement::Placement,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Debug,
};
use uuid::Uuid;

pub use crate::scylla::facts::details::{Details, suggest_recovery};

/// How far a survivor has come in a recovery by the state `recovery`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RecoveryStage {
    /// The node is in its group 0, or in none. Recovery was not ordered on it.
    Nothing,
    /// The state `recovery` is stored. The node must restart.
    Ordered,
    /// The node runs in recovery mode.
    InRecovery,
    /// The node has forgotten its former group 0.
    Forgot,
    /// The state `recovery` is deleted. The node must restart and join the new group 0.
    Left,
    /// The node is in a group 0 without the lost hosts.
    Joined,
}

/// A node that answered, and that is not declared lost.
#[derive(Clone, Copy, Debug)]
pub struct Survivor<'a> {
    /// Its address, or the name of its pod.
    pub name: &'a str,
    /// Its answer.
    pub facts: &'a Facts,
    /// The rest of its answer.
    pub details: &'a Details,
    /// The mode of operation that its REST API reports.
    pub mode: Option<&'a str>,
    /// How far it is.
    pub reached: RecoveryStage,
}

impl Survivor<'_> {
    /// Whether its schema may never have reached Raft. The state `recovery` overwrites the proof, so a group 0
    /// without any change stands for it.
    pub(crate) fn has_unfinished_move(&self) -> bool {
        self.facts.has_raft_only_for_schema()
            && self.facts.schema != Migration::Raft
            && self.details.history.is_none()
    }
}

pub(super) fn among<'a>(
    nodes: &'a [Node],
    details: &'a BTreeMap<Uuid, Details>,
    lost: &BTreeSet<Uuid>,
) -> Vec<Survivor<'a>> {
    let mut survivors = Vec::new();

    for node in nodes {
        let Ok(facts) = &node.answer else { continue };
        let Some(details) = details.get(&facts.host_id) else { continue };

        if facts.unread.is_empty() && !lost.contains(&facts.host_id) {
            let mode = node.api.mode.as_deref();
            survivors.push(Survivor {
                name: &node.name,
                facts,
                details,
                mode,
                reached: reached(facts, lost),
            });
        }
    }

    survivors.sort_by_key(|node| node.name);
    survivors
}

pub(super) fn names<'a>(survivors: impl IntoIterator<Item = &'a Survivor<'a>>) -> Vec<String> {
    survivors.into_iter().map(|node| node.name.to_owned()).collect()
}

/// Returns the address under which the survivors know this host, or else its id.
pub(super) fn address(members: &BTreeMap<Uuid, Location>, host: Uuid) -> String {
    members.get(&host).map_or_else(|| host.to_string(), |member| member.address.clone())
}

/// Returns how far this node has come in the recovery. If its group 0 has a lost host, voter or not,
/// the node is still in the former group. Otherwise it is in the new one. A node in recovery mode
/// reports no voters, because it does not start group 0.
fn reached(facts: &Facts, lost: &BTreeSet<Uuid>) -> RecoveryStage {
    let is_new = !facts.voters.is_empty()
        && !lost.is_empty()
        && facts.in_group().all(|host| !lost.contains(host));

    // A host that was lost early in the schema's move is in no group 0, and may have kept the others from forming one.
    let lists_lost =
        facts.has_raft_only_for_schema() && facts.member_ids().any(|host| lost.contains(&host));

    match (&facts.schema, facts.group) {
        _ if facts.is_before_raft() => RecoveryStage::Nothing,
        (Migration::NotYet | Migration::Moving(_), _) if lists_lost => RecoveryStage::Nothing,
        (Migration::Recovery, None) if facts.awaits_restart => RecoveryStage::Ordered,
        (Migration::Recovery, None) if lists_lost => RecoveryStage::InRecovery,
        (Migration::Recovery, None) => RecoveryStage::Forgot,
        (Migration::Recovery, _) if facts.voters.is_empty() => RecoveryStage::InRecovery,
        (Migration::Recovery, _) => RecoveryStage::Ordered,
        (_, Some(_)) if is_new => RecoveryStage::Joined,
        (Migration::Raft, _) => RecoveryStage::Nothing,
        _ if facts.has_interrupted_join() => RecoveryStage::Nothing,
        // The state `recovery` was deleted too early: the node must forget its group 0 first.
        (_, Some(_)) if facts.voters.is_empty() => RecoveryStage::InRecovery,
        (_, Some(_)) => RecoveryStage::Nothing,
        (_, None) => RecoveryStage::Left,
    }
}

/// Returns all members of the cluster that any survivor knows, the survivors included.
pub fn members(survivors: &[Survivor<'_>]) -> BTreeMap<Uuid, Location> {
    let mut lists: Vec<_> = survivors.iter().map(|node| &node.facts.members).collect();
    lists.dedup();

    let mut unplaced = BTreeMap::new();
    for member in lists.into_iter().flatten() {
        let Some(host) = member.host_id else { continue };
        unplaced.entry(host).or_insert_with(|| Location {
            address: member.peer.to_string(),
            ..Location::default()
        });
    }

    // The last survivor that knows the place of a host decides. Usually that one knows them all.
    let mut known = BTreeMap::new();
    for Survivor { facts, .. } in survivors.iter().rev() {
        if unplaced.is_empty() {
            break;
        }

        let own = (Some(facts.host_id), Some(&facts.data_center), &facts.rack);
        let peers = facts.peers.iter().rev();
        let places = peers.map(|peer| (peer.host_id, peer.data_center.as_ref(), &peer.rack));
        for (host, data_center, rack) in std::iter::once(own).chain(places) {
            if let Some((host, mut location)) = host.and_then(|host| unplaced.remove_entry(&host)) {
                location.data_center = data_center.cloned();
                location.rack.clone_from(rack);
                known.insert(host, location);
            }
        }
    }

    known.append(&mut unplaced);
    known
}

/// Returns the replicas of the data as this survivor knows them, or a survivor that is as far.
pub(super) fn placement<'a>(
    survivors: &[Survivor<'a>],
    of: &Survivor<'a>,
) -> Option<&'a Placement> {
    let mut all = survivors.iter().filter_map(|node| node.details.placement.as_deref());
    of.details
        .placement
        .as_deref()
        .filter(|placement| placement.history == of.details.history)
        .or_else(|| all.find(|placement| placement.history == of.details.history))
}
