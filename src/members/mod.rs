//! Compares the members of a cluster with its pods and volumes. Members come and go, so the nodes
//! say who belongs to the cluster, and the StatefulSets do not.
//!
//! `status.members` remembers where each member last answered. [`faults`] names the members that
//! have lost that place, and [`admission`] says which places no member needs.

pub(crate) mod admission;
pub(crate) mod faults;

use crate::{
    crd::MemberStatus,
    observation::{HostId, Neighbour, NodeFacts, NodeView, Observation, Part, Places, PodState},
    plan::report::ClusterReport,
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// The limit of a member's volumes in `status.members`.
pub(crate) const VOLUMES_MAX: usize = 4;

/// The members at one moment.
pub(crate) struct Census<'a, N> {
    observed: &'a Observation<N>,
    places: &'a Places,
    /// The addresses of the members that run in none of the pods.
    remote: &'a BTreeMap<HostId, String>,
    /// The members that some node sees up.
    seen_up: BTreeSet<HostId>,
    pub members: BTreeMap<HostId, MemberStatus>,
}

impl<'a, N: NodeFacts> Census<'a, N> {
    /// Returns `None` outside of Kubernetes. Unless `own_hosts` is empty, a node that it lacks has
    /// founded another cluster.
    pub fn of(
        observed: &'a Observation<N>,
        cluster: &'a ClusterReport,
        own_hosts: &BTreeSet<Uuid>,
        now: Timestamp,
    ) -> Option<Self> {
        let places = observed.environment.places.as_deref()?;
        let removed = &cluster.removed;
        let is_witness = |node: &&N| {
            let is_own = own_hosts.is_empty() || own_hosts.contains(&node.host().0);
            is_own && node.has_joined() && !removed.contains(&node.host())
        };

        let mut hosts = BTreeSet::new();
        let mut seen_up = BTreeSet::new();
        for node in observed.answers().filter(is_witness) {
            hosts.extend(node.peers().map(|(host, _)| host).chain(node.voters()));
            hosts.insert(node.host());
            seen_up.extend(node.peers().filter(|(_, is_up)| *is_up).map(|(host, _)| host));
        }

        // Without a witness, nobody is known to have left.
        if hosts.is_empty() {
            hosts.clone_from(&places.last_members);
        }

        let hosts = hosts.difference(removed);
        let mut members: BTreeMap<_, _> = hosts.map(|host| (*host, places.silent(*host))).collect();
        for (pod, view) in &observed.nodes {
            let Some(member) = view.node.known().and_then(|node| members.get_mut(&node.host()))
            else {
                continue;
            };

            // The last answer of a host must not give it the empty volume of its pod's successor.
            let volumes = places.volumes.get(pod).unwrap_or(&member.volumes).clone();
            let has_moved = volumes != member.volumes && !member.volumes.is_empty();
            if has_moved && !is_of_these_volumes(view, places.claimed_at.get(pod).copied(), now) {
                continue;
            }

            member.pod_name = Some(pod.name.clone());
            member.answers = true;
            member.volumes = volumes;
        }

        Some(Self { observed, places, remote: &cluster.remote, seen_up, members })
    }

    /// Returns the hosts that have left, and whose data a new pod would find. A host without known
    /// volumes counts until its pod is gone, or has another member.
    pub fn former_members(&self) -> impl Iterator<Item = MemberStatus> {
        let volumes = self.members.values().flat_map(|member| &member.volumes);
        let used: BTreeSet<_> = volumes.map(|volume| &volume.uid).collect();

        let has_vacant_pod = |former: &MemberStatus| {
            let mut pods = self.observed.nodes.keys();
            pods.any(|pod| former.pod_name.as_ref() == Some(&pod.name))
                && self.members.values().all(|member| member.pod_name != former.pod_name)
        };
        let gone = self.places.remembered.iter().filter(move |(host, former)| {
            let has_place = self.places.claimed.contains(host)
                || (former.volumes.is_empty() && has_vacant_pod(former));
            has_place && !self.members.contains_key(host)
        });

        gone.map(|(host, _)| self.places.silent(*host))
            .filter(move |former| former.volumes.iter().all(|volume| !used.contains(&volume.uid)))
    }

    /// Returns the StatefulSets that run members, although the object does not list them.
    pub fn unlisted_sets(&self) -> BTreeSet<&'a str> {
        self.members.iter().flat_map(|(host, member)| self.sets_of(*host, member)).collect()
    }

    /// Returns the unlisted StatefulSets in which this member may run.
    fn sets_of(&self, host: HostId, member: &MemberStatus) -> Vec<&'a str> {
        let neighbours = &self.places.neighbours;
        if member.answers {
            return Vec::new();
        }
        if let Some(pod) = &member.pod_name {
            return Vec::from_iter(neighbours.get(pod).map(|neighbour| neighbour.set.as_str()));
        }

        let address = self.remote.get(&host).map(|address| address.parse());
        let is_elsewhere = self.seen_up.contains(&host) && self.all_pods_answer();
        let may_have_it = |neighbour: &&Neighbour| match &address {
            Some(Ok(address)) => neighbour.addresses.contains(address),
            // A `group0-node` does not report the addresses of its peers.
            _ => is_elsewhere && neighbour.shares_service,
        };

        neighbours.values().filter(may_have_it).map(|neighbour| neighbour.set.as_str()).collect()
    }

    fn all_pods_answer(&self) -> bool {
        self.observed.nodes.values().all(|view| view.node.known().is_some())
    }
}

/// Whether the answer is younger than the start of the pod's container, and than its claims. The
/// cache of the pods can lag behind that of the claims.
///
/// Both times have whole seconds, and come from other machines. So the answer must be younger by
/// the node's clock, too.
fn is_of_these_volumes(
    view: &NodeView<impl NodeFacts>,
    claimed_at: Option<Timestamp>,
    now: Timestamp,
) -> bool {
    let Part::Known { value: node, age } = &view.node else { return false };
    let Some(pod) = view.pod.known() else { return false };

    let since = claimed_at.map_or(pod.since, |at| at.max(pod.since));
    let by_operator = now.duration_since(since);
    let by_node = by_operator.saturating_add(node.clock_offset());

    pod.state == PodState::Running && by_operator.min(by_node) > *age + SignedDuration::from_secs(1)
}

/// The page that explains each fault of the members, and leads to its fix.
const RUNBOOK: &str = "operator/members";

#[cfg(test)]
mod tests {
    use super::*;
    use crate::observation::{KubernetesNode, Pod};
    use std::{iter::empty, time::Duration};

    /// A node of which only the offset of its clock matters, in seconds.
    #[derive(Clone)]
    struct Ahead(i64);

    impl NodeFacts for Ahead {
        fn host(&self) -> HostId {
            HostId::of(1)
        }
        fn sequence(&self) -> u64 {
            1
        }
        fn has_joined(&self) -> bool {
            true
        }
        fn has_moved(&self) -> bool {
            true
        }
        fn peers(&self) -> impl Iterator<Item = (HostId, bool)> {
            empty()
        }
        fn voters(&self) -> impl Iterator<Item = HostId> {
            empty()
        }
        fn learners(&self) -> impl Iterator<Item = HostId> {
            empty()
        }
        fn heard(&self) -> impl Iterator<Item = (HostId, Duration)> {
            empty()
        }
        fn clock_offset(&self) -> SignedDuration {
            SignedDuration::from_secs(self.0)
        }
    }

    /// Judges an answer of the second 100 by the operator's clock.
    fn counts(node: Ahead, started: i64, claimed: i64) -> bool {
        let at = |second| Timestamp::from_second(second).unwrap();
        let pod = Pod {
            uid: "u".into(),
            version: 1,
            state: PodState::Running,
            since: at(started),
            flag: false,
            hold: false,
            template_hash: "v1".into(),
            kubernetes_node: KubernetesNode::Exists,
            volume_gone: false,
        };

        let age = SignedDuration::from_secs(3);
        let view = NodeView {
            pod: Part::Known { value: pod, age },
            node: Part::Known { value: node, age },
        };
        is_of_these_volumes(&view, Some(at(claimed)), at(103))
    }

    #[test]
    fn only_an_answer_after_the_start_and_the_claim_is_of_the_present_volumes() {
        assert!(counts(Ahead(0), 96, 95));
        assert!(!counts(Ahead(0), 101, 95), "the container is younger");
        assert!(!counts(Ahead(0), 10, 101), "the cache still has the former pod");
        assert!(!counts(Ahead(-5), 96, 95), "the operator's clock is ahead");
        assert!(!counts(Ahead(5), 101, 101), "the node's clock is ahead");
    }
}
