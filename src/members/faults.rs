//! Finds the members that have lost their pod or their volume, and words the fix.

use super::{Census, RUNBOOK};
use crate::{
    crd::{Dialect, MemberStatus, PROTECTION_OVERRIDDEN},
    observation::{HostId, NodeFacts, NodeName},
    plan::remedy::{Evidence, Remedy},
    text::{listed, manual},
};
use serde_json::json;
use std::collections::BTreeSet;

/// The reason and the message of a condition, and of its event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct MemberFinding {
    pub reason: &'static str,
    pub message: String,
}

/// The reasons that a [`MemberFinding`] can have.
pub(crate) const REASONS: [&str; 5] =
    [EMPTY_VOLUME, WITHOUT_POD, LEFT, UNLISTED, PROTECTION_OVERRIDDEN];
const EMPTY_VOLUME: &str = "EmptyVolume";
const WITHOUT_POD: &str = "MemberWithoutPod";
const LEFT: &str = "ClaimOfRemovedHost";
const UNLISTED: &str = "StatefulSetUnlisted";

impl<N: NodeFacts> Census<'_, N> {
    /// Returns the fault of the first member that no restart of a pod brings back. A missing pod
    /// comes first, because its return may restore the majority that each other fix needs.
    pub fn homeless(&self, lacks_quorum: bool) -> Option<MemberFinding> {
        let silent = self.members.iter().filter(|(_, member)| !member.answers);
        let mut faults: Vec<_> =
            silent.filter_map(|(host, member)| self.fault(*host, member)).collect();
        faults.extend(self.surplus().filter(|_| lacks_quorum));
        faults.sort_by_key(|fault| fault.reason != WITHOUT_POD);

        let mut faults = faults.into_iter();
        let mut first = faults.next()?;
        let others = match faults.count() {
            0 => String::new(),
            count => format!(". Further members without their pod or volume: {count}"),
        };
        first.message = format!("{}{others}; see {}", first.message, manual::link(RUNBOOK));
        Some(first)
    }

    /// Returns what shows that this silent member is lost, if anything does.
    pub fn evidence(&self, host: HostId) -> Option<Evidence> {
        let member = self.members.get(&host).filter(|member| !member.answers)?;
        let has_lost_volume =
            self.fault(host, member).is_some_and(|fault| fault.reason == EMPTY_VOLUME);

        if self.places.orphaned.contains(&host) {
            Some(Evidence::LostKubernetesNode)
        } else {
            has_lost_volume.then_some(Evidence::LostVolume)
        }
    }

    /// Returns the remedy for a member without a pod, or for a pod without a member.
    pub fn remedy(&self, lacks_quorum: bool) -> Option<Remedy> {
        if self.homeless(lacks_quorum).is_some_and(|fault| fault.reason == WITHOUT_POD) {
            return Some(Remedy::change(
                "a member that is down has no pod. If you have lowered replicas, raise it again, \
                 and decommission that node first",
            ));
        }

        let (former, pod) = self.former_member_with_pod()?;
        let set = self.observed.sets.get(pod.rack)?.known()?;
        if self.is_last(pod) {
            let replicas = set.replicas.checked_sub(1)?;
            let text = format!(
                "the node of {pod} has left the cluster, so lower replicas to {replicas}. If Helm \
                 or Git sets that value, change it there instead"
            );
            let arguments = format!("statefulset/{} --replicas={replicas}", set.name);
            return Some(Remedy::change(text).kubectl("scale", arguments));
        }

        let pvcs: Vec<_> = former.volumes.iter().map(|it| format!("pvc/{} ", it.pvc)).collect();
        let text = format!(
            "the node of {pod} has left the cluster, and cannot return. Save what you need of its \
             data, and then start a new node in that pod"
        );
        Some(Remedy::irreversible(text).kubectl("delete", format!("{}pod/{pod}", pvcs.concat())))
    }

    /// Returns the former member in the last pod of a StatefulSet, if all members answer.
    pub fn departed(&self) -> Option<(HostId, &NodeName)> {
        let (former, pod) = self.former_member_with_pod()?;
        let is_whole = self.members.values().all(|member| member.answers);

        (is_whole && self.is_last(pod)).then_some((HostId(former.host_id.parse().ok()?), pod))
    }

    fn is_last(&self, pod: &NodeName) -> bool {
        let mut pods = self.observed.nodes.keys();
        pods.all(|other| other.rack != pod.rack || other.ordinal <= pod.ordinal)
    }

    /// The last pod comes first, because a scale-down begins with it.
    fn former_member_with_pod(&self) -> Option<(MemberStatus, &NodeName)> {
        let with_pod = |former: MemberStatus| {
            let (pod, _) = self.places.volumes.iter().find(|(pod, volumes)| {
                former.pod_name.as_ref() == Some(&pod.name) && **volumes == former.volumes
            })?;
            Some((former, pod))
        };

        let formers = self.former_members().filter(|former| !former.volumes.is_empty());
        formers.filter_map(with_pod).max_by_key(|(_, pod)| pod.ordinal)
    }

    /// Returns the first pod that has the data of a former member, with which no node can start.
    pub fn leftover(&self) -> Option<MemberFinding> {
        let (former, _) = self.former_member_with_pod()?;

        let pvcs: Vec<_> = former.volumes.iter().map(|volume| volume.pvc.as_str()).collect();
        let message = format!(
            "{pod} has the data of the host {}, which has left the cluster and cannot return. If \
             the cluster is to shrink, lower replicas; see {}. For a new node in that pod, save \
             what you need of that data, and run: kubectl delete -n {} pvc/{} pod/{pod}",
            former.host_id,
            manual::link(RUNBOOK),
            self.observed.object.namespace,
            pvcs.join(" pvc/"),
            pod = former.pod_name.as_deref()?,
        );

        Some(MemberFinding { reason: LEFT, message })
    }

    /// Returns the change of the object that is due for a new rack.
    pub fn unlisted(&self) -> Option<MemberFinding> {
        self.addition(
            &Vec::from_iter(self.unlisted_sets()),
            "Members of the cluster run there, but no run and no recovery includes them",
        )
    }

    /// Returns that change for a rack without a member. Ask for it only while an eviction fails.
    pub fn unborn_rack(&self) -> Option<MemberFinding> {
        let racks = self.places.neighbours.values().filter(|neighbour| neighbour.shares_service);
        let sets: BTreeSet<_> = racks.map(|neighbour| neighbour.set.as_str()).collect();

        self.addition(
            &Vec::from_iter(sets),
            "It shares the Service of this cluster. Its pods can use up the disruption budget, and \
             no rollout reaches them. If its nodes have left, scale it to zero. Otherwise it is a \
             new rack",
        )
    }

    /// Names the annotations that overrule a protection, with the commands that remove them.
    pub fn overrides(&self) -> Option<MemberFinding> {
        let namespace = &self.observed.object.namespace;
        let describe = |(object, annotation): &(String, &str)| {
            format!(
                "{object} has the annotation {annotation}, which lets one request pass without a \
                 check. To withdraw it, run `kubectl annotate -n {namespace} {object} {annotation}-`"
            )
        };

        let sentences: Vec<_> = self.places.overrides.iter().map(describe).collect();
        (!sentences.is_empty())
            .then(|| MemberFinding { reason: PROTECTION_OVERRIDDEN, message: sentences.join(". ") })
    }

    fn addition(&self, sets: &[&str], harm: &str) -> Option<MemberFinding> {
        if sets.is_empty() {
            return None;
        }

        let addition =
            |set| json!({"op": "add", "path": "/spec/clusterRef/statefulSets/-", "value": set});
        let patch = json!(sets.iter().map(addition).collect::<Vec<_>>());
        let message = format!(
            "spec.clusterRef.statefulSets lacks {}. {harm}. Change that list in Git, or run: \
             kubectl patch -n {} group0upgrade/{} --type=json -p '{patch}'",
            listed(sets),
            self.observed.object.namespace,
            self.places.object,
        );

        Some(MemberFinding { reason: UNLISTED, message })
    }

    fn fault(&self, host: HostId, member: &MemberStatus) -> Option<MemberFinding> {
        let Some(pod) = &member.pod_name else { return self.never_seen(host) };
        let Some((name, view)) = self.observed.nodes.iter().find(|(name, _)| name.name == *pod)
        else {
            let has_pod = self.places.neighbours.contains_key(pod);
            return (!has_pod).then(|| MemberFinding {
                reason: WITHOUT_POD,
                message: format!(
                    "{pod} is gone, but its host {host} is still a member, and counts as down. \
                     Raise replicas again, and decommission that node first. If its volume is gone, \
                     too, remove the host"
                ),
            });
        };

        let mut present = self.places.volumes.get(name).into_iter().flatten();
        let has_other_volume = present.any(|volume| {
            member.volumes.iter().any(|own| own.pvc == volume.pvc && own.uid != volume.uid)
        });
        let has_other_host = view.node.known().is_some();
        if !has_other_volume && !has_other_host && !self.places.wiped.contains(&host) {
            return None;
        }

        let retained = member.volumes.iter().filter(|volume| volume.retained);
        let retained: Vec<_> = retained.map(|volume| &volume.name).collect();
        let rescue = if self.places.wiped.contains(&host) {
            "Its volume is deleted, so".into()
        } else if has_other_volume && !retained.is_empty() {
            format!("The retained volume {} may still have it. Otherwise", listed(&retained))
        } else {
            "If that data is lost,".into()
        };
        let message = format!(
            "{pod} has lost the data of its host {host}, which is still a member, and counts as \
             down. {rescue} replace the host with `kubectl group0 recover -n {} --lost {pod}`",
            self.observed.object.namespace
        );
        Some(MemberFinding { reason: EMPTY_VOLUME, message })
    }

    /// A member of ScyllaDB may run in another Kubernetes cluster, and `health` names it if it is down.
    fn never_seen(&self, host: HostId) -> Option<MemberFinding> {
        let is_homeless = self.places.dialect == Dialect::Group0
            && self.all_pods_answer()
            && !self.seen_up.contains(&host);

        is_homeless.then(|| MemberFinding {
            reason: WITHOUT_POD,
            message: format!(
                "the member {host} runs in none of the pods, and no node sees it up. Start it \
                 again. If its volume is gone, remove the host"
            ),
        })
    }

    /// Counts the members that an object has never seen in a pod, as after a scale-down before its
    /// creation. Some of them have no pod if they outnumber the pods without a known member.
    fn surplus(&self) -> Option<MemberFinding> {
        let is_unplaced = |(host, member): &(&HostId, &MemberStatus)| {
            member.pod_name.is_none() && !self.seen_up.contains(host)
        };
        let is_vacant = |pod: &&NodeName| {
            self.members.values().all(|member| member.pod_name.as_ref() != Some(&pod.name))
        };

        let unplaced = self.members.iter().filter(is_unplaced).count();
        let vacant = self.observed.nodes.keys().filter(is_vacant).count();
        (unplaced > vacant).then(|| MemberFinding {
            reason: WITHOUT_POD,
            message:
                "a member that is down runs in none of the pods. If you have lowered replicas, \
                      raise it again: that may restore the majority. If an earlier pod is not Ready, the \
                      StatefulSet also needs podManagementPolicy: Parallel"
                    .into(),
        })
    }
}
