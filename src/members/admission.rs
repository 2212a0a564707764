//! Decides which pods and volumes no member needs. The chart's admission policies protect all others,
//! so a place that the operator has not seen, or cannot judge, stays protected.

use super::Census;
use crate::{
    crd::{Admission, MemberStatus, MemberVolume},
    observation::{NodeFacts, NodeName},
    plan::effects::Effect,
};
use std::collections::BTreeSet;

/// The limits of `status.admission`.
const SETS_MAX: usize = 32;
const REMOVABLE_VOLUMES_MAX: usize = 400;

/// The facts beside the members.
pub(crate) struct Losses<'a> {
    /// The hosts that count as lost, by a declaration that is in force or by a proof.
    pub declared: &'a [String],
    /// The entries of the approved plans. A declaration alone releases nothing.
    pub approved: &'a [Effect],
    /// The last decision.
    pub before: Option<&'a Admission>,
}

impl Losses<'_> {
    fn gives_up(&self, member: &MemberStatus) -> bool {
        let is_listed = |entry: &Effect| matches!(entry, Effect::RemoveHost(host) if host.to_string() == member.host_id);
        self.declared.contains(&member.host_id) && self.approved.iter().any(is_listed)
    }

    fn empties(&self, pod: &NodeName) -> bool {
        self.approved.iter().any(|entry| entry.covers(&Effect::whole_pod(&pod.name)))
    }
}

/// The hosts that still need their place, and those that have given it up.
struct Tenants<'a> {
    staying: Vec<&'a MemberStatus>,
    gone: Vec<MemberStatus>,
}

impl Tenants<'_> {
    fn need_pod(&self, pod: &str) -> bool {
        self.staying.iter().any(|member| member.pod_name.as_deref() == Some(pod))
    }

    fn need_volume(&self, name: &str) -> bool {
        self.staying.iter().flat_map(|member| &member.volumes).any(|volume| volume.name == name)
    }

    /// A pod with other volumes than those of its former host may run a new node.
    fn have_left(&self, pod: &str, volumes: &[MemberVolume]) -> bool {
        self.gone.iter().any(|host| {
            let had_it =
                |volume: &MemberVolume| host.volumes.iter().any(|own| own.uid == volume.uid);
            host.pod_name.as_deref() == Some(pod) && volumes.iter().all(had_it)
        })
    }
}

impl<N: NodeFacts> Census<'_, N> {
    pub fn admission(&self, losses: &Losses<'_>) -> Admission {
        let (lost, staying): (Vec<_>, Vec<_>) =
            self.members.values().partition(|member| !member.answers && losses.gives_up(member));
        let gone = lost.into_iter().cloned().chain(self.former_members()).collect();
        let tenants = Tenants { staying, gone };

        // A member that is down, and that has never answered in a pod, may belong into any of them.
        let is_located = |(host, member): (_, &MemberStatus)| {
            member.pod_name.is_some() || self.seen_up.contains(host) || losses.gives_up(member)
        };
        let are_all_located = !self.members.is_empty() && self.members.iter().all(is_located);

        let left_behind = tenants.gone.iter().flat_map(|host| &host.volumes);
        let mut volumes: BTreeSet<_> = left_behind.map(|volume| &volume.name).collect();
        let mut pods = Vec::new();
        for pod in self.observed.nodes.keys() {
            let present = self.volumes_in(pod);
            if tenants.need_pod(&pod.name) || present.iter().any(|it| tenants.need_volume(&it.name))
            {
                continue;
            }

            // A recovery may empty a pod several times, until a replacement has joined in it.
            if losses.empties(pod)
                || tenants.have_left(&pod.name, present)
                || was_released(losses.before, pod, present)
            {
                pods.push(&pod.name);
                volumes.extend(present.iter().map(|volume| &volume.name));
            } else if are_all_located && self.places.stuck.contains(pod) {
                // Its node may still start while no operator runs, so its volumes stay protected.
                pods.push(&pod.name);
            }
        }

        if are_all_located {
            let spare = self.places.spare_volumes.iter().filter(|(_, pod)| !tenants.need_pod(pod));
            volumes.extend(spare.map(|(volume, _)| volume));
        }
        volumes.retain(|volume| !tenants.need_volume(volume));

        let mut stateful_sets = self.places.sets.clone();
        stateful_sets.truncate(SETS_MAX);
        for set in &mut stateful_sets {
            set.removable_ordinals = pods.iter().filter_map(|pod| set.ordinal_of(pod)).collect();
        }

        let removable_volumes = volumes.into_iter().take(REMOVABLE_VOLUMES_MAX).cloned().collect();
        Admission { stateful_sets, removable_volumes }
    }

    /// Returns none while the pod is missing, or one of its PVCs is not bound.
    fn volumes_in(&self, pod: &NodeName) -> &[MemberVolume] {
        self.places.volumes.get(pod).map_or(&[], Vec::as_slice)
    }
}

/// The pod of a host that a recovery has removed stays released afterwards, until it gets new volumes.
fn was_released(before: Option<&Admission>, pod: &NodeName, volumes: &[MemberVolume]) -> bool {
    let Some(before) = before else { return false };
    let is_released = |volume: &MemberVolume| before.removable_volumes.contains(&volume.name);

    before.releases_pod(&pod.name) && !volumes.is_empty() && volumes.iter().all(is_released)
}
