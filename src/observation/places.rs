//! The pods and volumes of the members.

use super::{HostId, NodeName};
use crate::crd::{Dialect, Group0UpgradeStatus, MemberStatus, MemberVolume, ProtectedSet};
use k8s_openapi::jiff::Timestamp;
use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
};

/// All that Kubernetes shows about the places of the members.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Places {
    pub dialect: Dialect,
    /// The name of the `Group0Upgrade`.
    pub object: String,
    /// The hosts of `status.members`.
    pub last_members: BTreeSet<HostId>,
    /// These and the former members, with the present reclaim policy of each volume that exists.
    pub remembered: BTreeMap<HostId, MemberStatus>,
    /// Those of them whose claim may still be bound to their volume.
    pub claimed: BTreeSet<HostId>,
    /// The volumes to which the claims of each pod are bound, as far as they can be read.
    pub volumes: BTreeMap<NodeName, Vec<MemberVolume>>,
    /// When the youngest claim of each pod was created.
    pub claimed_at: BTreeMap<NodeName, Timestamp>,
    /// The members of which a volume was deleted together with its data.
    pub wiped: BTreeSet<HostId>,
    /// Those with a local volume that is not retained, and whose Kubernetes node no longer exists.
    pub orphaned: BTreeSet<HostId>,
    /// The pods that may run a node, in StatefulSets that no `Group0Upgrade` has.
    pub neighbours: BTreeMap<String, Neighbour>,
    /// The StatefulSets of the cluster, without their removable ordinals.
    pub sets: Vec<ProtectedSet>,
    /// The objects on which an annotation overrules a protection, as `KIND/NAME`, each with that annotation.
    pub overrides: BTreeSet<(String, &'static str)>,
    /// The pods whose server has never started, and cannot start now.
    pub stuck: BTreeSet<NodeName>,
    /// The volumes whose pod is neither wanted nor present, each with the name of that pod.
    pub spare_volumes: BTreeMap<String, String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Neighbour {
    pub set: String,
    /// Those of the pod, and of the Service of its name.
    pub addresses: Vec<IpAddr>,
    /// Whether its StatefulSet has the governing Service of a listed one.
    pub shares_service: bool,
}

impl Places {
    /// Adds the hosts that this status remembers. The functions say what has become of their volumes.
    pub fn recall(
        &mut self,
        status: &Group0UpgradeStatus,
        refreshed: impl Fn(&MemberStatus) -> MemberStatus,
        is_claimed: impl Fn(&MemberVolume) -> bool,
        is_wiped: impl Fn(&MemberVolume) -> bool,
        is_orphaned: impl Fn(&MemberVolume) -> bool,
    ) {
        let host_of = |member: &MemberStatus| member.host_id.parse().ok().map(HostId);
        self.last_members = status.members.iter().filter_map(host_of).collect();

        for member in status.members.iter().chain(&status.former_members) {
            let Some(host) = host_of(member) else { continue };
            let member = refreshed(member);

            if member.volumes.iter().any(&is_claimed) {
                self.claimed.insert(host);
            }
            if member.volumes.iter().any(&is_wiped) {
                self.wiped.insert(host);
            }
            if member.volumes.iter().any(&is_orphaned) {
                self.orphaned.insert(host);
            }
            self.remembered.insert(host, member);
        }
    }

    /// Returns the record of a member that does not answer.
    pub fn silent(&self, host: HostId) -> MemberStatus {
        match self.remembered.get(&host) {
            Some(member) => MemberStatus { answers: false, ..member.clone() },
            None => MemberStatus { host_id: host.to_string(), ..MemberStatus::default() },
        }
    }
}
